//! Why a JVM could not be read.

use std::time::Duration;
use std::{fmt, io};

use kt_client::ApiError;
use kt_client::config::Address;
use kt_formats::wire::tls::{SettingsError, TlsError};

use crate::serialization::{Graph, Item};
use crate::{DecodeError, NameError, StreamError, UrlError};

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    #[error("kt.jmx.{key} must be {expected}")]
    Setting { key: &'static str, expected: &'static str },
    #[error(
        "unknown property kt.jmx.{0}; kt.jmx.* has port, username, password, timeout.ms, ssl, registry.ssl, \
         and Kafka's ssl.* properties for stores and host names"
    )]
    UnknownSetting(String),
    #[error("kt.jmx.port has no port for broker {0}")]
    NoPort(i32),
    #[error("{}", .0.text())]
    Route(Box<ApiError>),
    #[error("cannot set up TLS for JMX: {}", .0.with_cause())]
    Stores(#[from] SettingsError),
    #[error("cannot set up TLS for JMX: {0}")]
    Certificates(#[from] TlsError),
    #[error(transparent)]
    Url(#[from] UrlError),
    #[error("invalid MBean name: {0}")]
    Name(#[from] NameError),

    /// The look-up at the JMX port failed.
    #[error(transparent)]
    Registry(Box<Error>),
    #[error("the RMI registry has no entry '{0}'")]
    NotBound(String),
    /// The look-up succeeded, but the address that it returned cannot be reached.
    #[error(
        "{0}. The JMX port redirects to this address. Use --map or --via, or set java.rmi.server.hostname and \
         com.sun.management.jmxremote.rmi.port in the JVM"
    )]
    Redirect(Box<Error>),
    #[error("cannot connect to {0}: {1}")]
    Connect(Address, io::Error),
    #[error("the TLS handshake with {0} failed: {1}{hint}", hint = handshake_hint(.1))]
    Handshake(Address, io::Error),
    #[error("the JMX server at {0} refused access: {1}; check kt.jmx.username and kt.jmx.password")]
    Authentication(Address, Exception),
    #[error("{0} is not a JMX port, or requires TLS (--jmx-ssl-enable true, or kt.jmx.registry.ssl=true)")]
    NotRmi(Address),
    #[error("TLS is required, but the JMX server at {0} does not use it")]
    Plaintext(Address),
    #[error("the JMX server requires the socket factory {0}, which kt cannot run without a JVM")]
    SocketFactory(String),
    #[error("no response from {0} within {1:?}")]
    Timeout(Address, Duration),
    #[error(transparent)]
    Stream(#[from] StreamError),
    #[error("unexpected JMX response: {0}")]
    Response(#[from] DecodeError),
    #[error("{0}")]
    Remote(Exception),
}

impl Error {
    /// Whether the MBean does not exist.
    pub fn is_instance_not_found(&self) -> bool {
        matches!(self, Self::Remote(e) if e.class == "javax.management.InstanceNotFoundException")
    }

    /// Whether a new session may help. A JVM ends a session that is idle for about two minutes.
    pub(crate) fn is_session_lost(&self) -> bool {
        match self {
            Self::Remote(e) => ["java.rmi.NoSuchObjectException", "java.io.IOException"].contains(&e.class.as_str()),
            Self::Connect(..) | Self::Stream(StreamError::Io(_)) => true,
            _ => false,
        }
    }
}

/// A plaintext RMI server closes the socket when it gets a TLS greeting.
fn handshake_hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset => {
            "; the port may not use TLS (see --jmx-ssl-enable and kt.jmx.registry.ssl)"
        }
        _ => "",
    }
}

/// An exception in the JVM.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Exception {
    pub class: String,
    pub message: String,
}

impl Exception {
    pub(crate) fn of(graph: &Graph, item: &Item) -> Result<Self, DecodeError> {
        let object = graph.object(item)?;
        let message = graph.text(object.field("detailMessage")?).unwrap_or_default();

        Ok(Self {
            class: object.class.name.clone(),
            message: message.to_owned(),
        })
    }
}

impl fmt::Display for Exception {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.class.as_str() {
            "java.lang.SecurityException" => f.write_str(&self.message),
            "java.io.NotSerializableException" => write!(f, "{} is not serializable", self.message),
            "javax.management.InstanceNotFoundException" => write!(f, "the MBean {} does not exist", self.message),
            class => write!(f, "{class}: {}", self.message),
        }
    }
}
