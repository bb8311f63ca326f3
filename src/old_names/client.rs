//! `kt_client`, and the old names of its items.

pub use kt_client::*;

pub mod admin {
    pub use kt_client::admin::NodeInfo as Node;
    pub use kt_client::admin::format_topic_id as topic_id_text;
    pub use kt_client::admin::*;
}

pub mod cluster {
    pub use kt_client::router::ANY_VERSION;
    pub use kt_client::router::CallSpec;
    pub use kt_client::router::NodeInfo as Node;
    pub use kt_client::router::Router as Cluster;
    pub use kt_client::router::Target;
    pub use kt_client::router::Verdict;
    pub use kt_client::router::View;
}

#[cfg(feature = "cli")]
pub mod produce {
    pub use kt_client::produce::FailedRecord as Failed;
    pub use kt_client::produce::OutgoingRecord as Outgoing;
    pub use kt_client::produce::to_api_error as error_of;
    pub use kt_client::produce::*;
}

#[cfg(feature = "cli")]
pub mod record_size {
    pub use kt_client::record_size::max_request_size as most;
    pub use kt_client::record_size::size_error as refusal;
    pub use kt_client::record_size::*;
}

pub mod jaas {
    use kt_client::ApiError;
    use kt_formats::wire::jaas;

    /// [`jaas::JaasEntry`], with the client's type of errors.
    #[derive(Clone, PartialEq, Eq)]
    pub struct JaasEntry {
        pub login_module: String,
        pub options: Vec<(String, String)>,
    }

    /// Shows only the names of the options, as they contain passwords.
    impl std::fmt::Debug for JaasEntry {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            let Self { login_module, options } = self.clone();
            std::fmt::Debug::fmt(&jaas::JaasEntry { login_module, options }, f)
        }
    }

    impl JaasEntry {
        pub fn parse(config: &str) -> Result<Self, ApiError> {
            let jaas::JaasEntry { login_module, options } = jaas::JaasEntry::parse(config)?;
            Ok(Self { login_module, options })
        }

        pub fn option(&self, key: &str) -> Option<&str> {
            let last = self.options.iter().rfind(|(name, _)| name == key);
            last.map(|(_, value)| value.as_str())
        }
    }
}

pub mod tls {
    use std::sync::Arc;

    use base64::prelude::{BASE64_STANDARD, Engine as _};
    use kt_client::ApiError;
    use kt_client::props::Properties;
    use kt_formats::wire::tls;
    use rustls::pki_types::{CertificateDer, PrivateKeyDer};

    /// [`tls::TlsMaterial`], with the client's types of properties and errors.
    #[derive(Clone, Debug)]
    pub struct TlsMaterial(tls::TlsMaterial);

    impl TlsMaterial {
        pub fn from_props(props: &Properties) -> Result<Self, ApiError> {
            Ok(Self(tls::TlsMaterial::read(&|name| props.get(name))?))
        }

        pub fn client_config(&self) -> Result<Arc<rustls::ClientConfig>, ApiError> {
            Ok(self.0.client_config()?)
        }

        /// `None` means the system's certificates.
        pub fn trusted_pem(&self) -> Option<String> {
            self.0.trusted.as_deref().map(certificates_pem)
        }

        /// The client's chain of certificates, and its key.
        pub fn identity_pem(&self) -> Option<(String, String)> {
            let tls::Identity { chain, key } = self.0.identity.as_ref()?;
            let label = match key {
                PrivateKeyDer::Pkcs1(_) => "RSA PRIVATE KEY",
                PrivateKeyDer::Sec1(_) => "EC PRIVATE KEY",
                _ => "PRIVATE KEY",
            };
            Some((certificates_pem(chain), pem(label, key.secret_der())))
        }

        pub fn verifies_hostname(&self) -> bool {
            self.0.verify_hostname
        }
    }

    fn certificates_pem(certificates: &[CertificateDer<'static>]) -> String {
        certificates.iter().map(|der| pem("CERTIFICATE", der)).collect()
    }

    fn pem(label: &str, der: &[u8]) -> String {
        let lines: Vec<String> = der.chunks(48).map(|line| BASE64_STANDARD.encode(line)).collect();
        format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
    }
}
