//! What the `ssl.*` settings name: trusted certificates and one's own, from PEM, PKCS12 and JKS stores (Kafka:
//! `DefaultSslEngineFactory`, KIP-651). Clients, brokers and the schema registry all read them here.

use std::io;
use std::sync::Arc;

use rustls::ClientConfig;
use rustls_pki_types::CertificateDer;

use super::{Alternatives, Identity, TlsError, client_config, settings};
use crate::wire::system_properties::SystemProperties;

/// Kafka's own classes for `ssl.engine.factory.class`. The second only logs more.
const ENGINE_FACTORIES: [&str; 2] = [
    "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
    "org.apache.kafka.common.security.ssl.CommonNameLoggingSslEngineFactory",
];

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
    #[error(
        "ssl.engine.factory.class={0} is a Java class, which kt cannot run without a JVM. Remove the setting, and name \
         the certificates with ssl.truststore.* and ssl.keystore.*"
    )]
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
    /// The other keys of the key store.
    pub alternatives: Alternatives,
    pub verify_hostname: bool,
}

impl Default for TlsMaterial {
    fn default() -> Self {
        Self {
            trusted: None,
            identity: None,
            alternatives: Alternatives::default(),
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
        let factory = get("ssl.engine.factory.class").map(str::trim);
        if let Some(class) = factory.filter(|class| !class.is_empty() && !ENGINE_FACTORIES.contains(class)) {
            return Err(SettingsError::EngineFactory(class.to_owned()));
        }
        let trusted = settings::trusted(get)?;
        let mut identities = settings::identities(get)?.into_iter();
        let key_manager = get("ssl.keymanager.algorithm").unwrap_or_default().trim();
        Ok(Self {
            trusted,
            identity: identities.next(),
            alternatives: Alternatives {
                identities: identities.collect(),
                prefer_usable: ["PKIX", "NewSunX509"]
                    .iter()
                    .any(|name| name.eq_ignore_ascii_case(key_manager)),
            },
            verify_hostname: get("ssl.endpoint.identification.algorithm").is_none_or(|name| !name.trim().is_empty()),
        })
    }

    /// Takes the stores that the settings did not name from `-Djavax.net.ssl.trustStore` and `.keyStore`.
    ///
    /// # Errors
    /// A store cannot be read. A missing file is no error, as it is none for Java's clients.
    pub fn or_system_stores(mut self, system: &SystemProperties) -> Result<Self, SettingsError> {
        let get = |setting: &str| {
            let (store, part) = setting.strip_prefix("ssl.")?.split_once("store.")?;
            let property = |suffix: &str| system.get(&format!("javax.net.ssl.{store}Store{suffix}"));
            let location = property("").filter(|path| std::path::Path::new(path).is_file())?;
            match (part, store) {
                ("location", _) => Some(location),
                ("type", _) => property("Type"),
                ("password", "key") if property("Type") != Some("PEM") => property("Password").or(Some("")),
                ("password", _) => property("Password").filter(|password| !password.is_empty()),
                _ => None,
            }
        };
        if self.trusted.is_none() {
            self.trusted = settings::trusted(&get)?;
        }
        if self.identity.is_none() {
            let mut identities = settings::identities(&get)?.into_iter();
            self.identity = identities.next();
            self.alternatives.identities = identities.collect();
        }
        Ok(self)
    }

    /// Creates a client's configuration.
    ///
    /// # Errors
    /// No trusted certificate is usable, or the key is invalid.
    pub fn client_config(&self) -> Result<Arc<ClientConfig>, TlsError> {
        client_config(self)
    }
}
