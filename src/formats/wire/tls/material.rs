//! What the `ssl.*` settings name: trusted certificates and one's own, from PEM, PKCS12 and JKS stores (Kafka:
//! `DefaultSslEngineFactory`, KIP-651). Clients, brokers and the schema registry all read them here.

use std::io;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls_pki_types::CertificateDer;

use super::{Identity, TlsError, client_config, settings};

/// Why the settings cannot be used. The texts are Kafka's.
#[derive(Debug, thiserror::Error)]
pub enum SettingsError {
    /// Settings contradict each other, or PEM text lacks something.
    #[error("{0}")]
    Invalid(String),
    #[error("Private key could not be loaded")]
    Undecryptable(#[source] TlsError),
    #[error("Failed to load SSL keystore {location} of type {store_type}")]
    Unreadable {
        location: String,
        store_type: String,
        source: io::Error,
    },
    #[error("ssl.engine.factory.class={0} needs a JVM and is not supported")]
    EngineFactory(String),
}

impl SettingsError {
    pub(super) fn invalid(text: impl Into<String>) -> Self {
        Self::Invalid(text.into())
    }

    /// The error and its cause, in one line.
    pub fn with_cause(&self) -> String {
        match std::error::Error::source(self) {
            Some(cause) => format!("{self}: {cause}"),
            None => self.to_string(),
        }
    }
}

/// Certificates and keys, read from their stores.
#[derive(Clone)]
pub struct TlsMaterial {
    /// `None` means the system's certificates.
    pub trusted: Option<Vec<CertificateDer<'static>>>,
    pub identity: Option<Identity>,
    pub verify_hostname: bool,
}

impl Default for TlsMaterial {
    fn default() -> Self {
        Self {
            trusted: None,
            identity: None,
            verify_hostname: true,
        }
    }
}

/// Omits the key.
impl std::fmt::Debug for TlsMaterial {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TlsMaterial")
            .field("trusted", &self.trusted.as_ref().map(Vec::len))
            .field("identity", &self.identity.is_some())
            .field("verify_hostname", &self.verify_hostname)
            .finish()
    }
}

impl TlsMaterial {
    /// Reads the stores that the settings name. `get` looks up a setting, such as `ssl.keystore.type`.
    ///
    /// # Errors
    /// The settings contradict each other, or a store cannot be read.
    pub fn read(get: settings::Lookup<'_, '_>) -> Result<Self, SettingsError> {
        if let Some(class) = get("ssl.engine.factory.class") {
            return Err(SettingsError::EngineFactory(class.to_owned()));
        }
        Ok(Self {
            trusted: settings::trusted(get)?,
            identity: settings::identity(get)?,
            verify_hostname: get("ssl.endpoint.identification.algorithm").is_none_or(|name| !name.trim().is_empty()),
        })
    }

    /// Creates a client's configuration.
    ///
    /// # Errors
    /// No trusted certificate is usable, or the key is invalid.
    pub fn client_config(&self) -> Result<Arc<ClientConfig>, TlsError> {
        client_config(self.trusted.as_deref(), self.identity.clone(), self.verify_hostname)
    }
}
