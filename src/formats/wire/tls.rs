//! rustls configurations for clients and brokers.
//!
//! Java accepts some certificates that WebPKI rejects: a host name in the common name only (`host_name`), X.509 version
//! 1 or `CA:TRUE` (`relaxed`), the curve P-521 (`curves`), and a certificate that is itself in the trust store (`trust`).
//! Clients and brokers accept these as well. `path` adds the checks that Java has and WebPKI lacks, and `transcript`
//! says why a handshake has failed.

mod certificate;
mod client_verifier;
#[cfg(feature = "p521")]
mod curves;
mod ec_key;
#[cfg(feature = "keystores")]
mod hash;
mod host_name;
#[cfg(feature = "keystores")]
mod jks;
mod key_choice;
mod material;
mod name;
mod name_constraints;
mod path;
#[cfg(feature = "keystores")]
mod pbe;
mod pem;
#[cfg(feature = "keystores")]
pub mod pkcs12;
mod policies;
mod relaxed;
mod settings;
pub mod store;
#[cfg(test)]
mod tests;
mod tlv;
mod transcript;
mod trust;
mod validity;
mod verifier;

use std::sync::Arc;

use der::oid::db::rfc5280::{ID_KP_CLIENT_AUTH, ID_KP_SERVER_AUTH};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::CertifiedKey;
use rustls::{ClientConfig, DistinguishedName, RootCertStore, ServerConfig};

pub use certificate::{common_name, has_dns_names, subject};
use client_verifier::JavaCompatibleClientVerifier;
pub use key_choice::Alternatives;
use key_choice::KeyChoice;
pub use material::{SettingsError, TlsMaterial};
pub use name::{Attribute, Name};
pub use pem::private_key;
pub use tlv::{Der, dotted};
pub use transcript::Transcript;
use verifier::JavaCompatibleVerifier;

use super::system_properties::SystemProperties;

/// An invalid TLS configuration.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct TlsError(pub String);

impl From<rustls::Error> for TlsError {
    fn from(e: rustls::Error) -> Self {
        TlsError(e.to_string())
    }
}

/// A certificate chain, leaf first, and its private key.
#[derive(Debug)]
pub struct Identity {
    pub chain: Vec<CertificateDer<'static>>,
    pub key: PrivateKeyDer<'static>,
}

impl Clone for Identity {
    fn clone(&self) -> Self {
        Self {
            chain: self.chain.clone(),
            key: self.key.clone_key(),
        }
    }
}

/// Whether a broker asks clients for certificates (Kafka: `ssl.client.auth`), and the certificates it trusts.
#[derive(Clone, Debug, Default)]
pub enum ClientAuth {
    #[default]
    None,
    /// Clients without a certificate are anonymous.
    Requested(Vec<CertificateDer<'static>>),
    Required(Vec<CertificateDer<'static>>),
}

/// ring's algorithms, without those that kt adds.
#[expect(
    deprecated,
    reason = "rustls wants post-quantum key exchange, but its provider for that is a large C library"
)]
#[doc(hidden)]
pub fn ring_provider() -> rustls::crypto::CryptoProvider {
    rustls::crypto::ring::default_provider()
}

fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    #[cfg(feature = "p521")]
    let provider = curves::provider();
    #[cfg(not(feature = "p521"))]
    let provider = ring_provider();
    Arc::new(provider)
}

/// Returns the trusted certificates that may issue others, which may be none.
///
/// # Errors
/// No trusted certificate is usable at all.
fn issuers(trusted: &[CertificateDer<'static>]) -> Result<RootCertStore, TlsError> {
    let (mut issuers, mut leaves) = (RootCertStore::empty(), RootCertStore::empty());
    for certificate in trusted {
        let store = match trust::may_issue(certificate) {
            true => &mut issuers,
            false => &mut leaves,
        };
        // Trust stores of old systems contain certificates that cannot be parsed. Use the others.
        store.add_parsable_certificates([certificate.clone()]);
    }
    if issuers.is_empty() && leaves.is_empty() {
        return Err(TlsError("the trust store contains no usable certificate".into()));
    }
    Ok(issuers)
}

const KINDS_OF_KEYS: &str = match cfg!(feature = "p521") {
    true => "RSA with 2048 to 4096 bits, EC on P-256, P-384 or P-521, Ed25519",
    false => "RSA with 2048 to 4096 bits, EC on P-256 or P-384, Ed25519. P-521 needs the feature `p521`",
};

fn certified_key(identity: Identity) -> Result<CertifiedKey, TlsError> {
    let completed = match (&identity.key, identity.chain.first()) {
        (PrivateKeyDer::Pkcs8(key), Some(certificate)) => {
            ec_key::with_public_key(key.secret_pkcs8_der(), certificate).map(PrivateKeyDer::Pkcs8)
        }
        _ => None,
    };
    let key = provider()
        .key_provider
        .load_private_key(completed.unwrap_or(identity.key));
    let key = key.map_err(|_| TlsError(format!("the private key is damaged, or none of: {KINDS_OF_KEYS}")))?;
    // rustls's own check of key against certificate would reject X.509 version 1, which the peer may accept.
    Ok(CertifiedKey::new(identity.chain, key))
}

/// Java's switch for checking a peer's certificate against revocation lists or OCSP. kt has no such check, and must
/// not trust a certificate that Java would have refused.
fn refuse_revocation_checks() -> Result<(), TlsError> {
    const SWITCH: &str = "com.sun.net.ssl.checkRevocation";

    let system = SystemProperties::from_env();
    if !system
        .get(SWITCH)
        .is_some_and(|value| value.eq_ignore_ascii_case("true"))
    {
        return Ok(());
    }

    Err(TlsError(format!(
        "-D{SWITCH}=true asks for a check for revoked certificates, which kt cannot make; to do without it, append \
         -D{SWITCH}=false to KAFKA_OPTS"
    )))
}

fn client_config(material: &TlsMaterial) -> Result<Arc<ClientConfig>, TlsError> {
    refuse_revocation_checks()?;

    let verifier = match &material.trusted {
        Some(trusted) => server_verifier(trusted, material.verify_hostname)?,
        None => default_server_verifier(material.verify_hostname)?,
    };
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let keys = match material.identity.clone() {
        Some(identity) => KeyChoice::new(identity, &material.alternatives, ID_KP_CLIENT_AUTH)?,
        None => Arc::default(),
    };
    let config = builder.with_client_cert_resolver(keys);
    Ok(Arc::new(config))
}

/// Builds a broker's configuration.
///
/// # Errors
/// No trusted certificate is usable, or the key is invalid.
pub fn server_config(identity: Identity, client_auth: &ClientAuth) -> Result<Arc<ServerConfig>, TlsError> {
    server_config_choosing(identity, &Alternatives::default(), client_auth)
}

/// Like [`server_config`], for a store with several keys.
///
/// # Errors
/// No trusted certificate is usable, or no key is valid.
pub fn server_config_choosing(
    identity: Identity,
    alternatives: &Alternatives,
    client_auth: &ClientAuth,
) -> Result<Arc<ServerConfig>, TlsError> {
    let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    let builder = match client_auth {
        ClientAuth::None => builder.with_no_client_auth(),
        ClientAuth::Requested(trusted) => builder.with_client_cert_verifier(client_verifier(trusted, false)?),
        ClientAuth::Required(trusted) => builder.with_client_cert_verifier(client_verifier(trusted, true)?),
    };
    let keys = KeyChoice::new(identity, alternatives, ID_KP_SERVER_AUTH)?;
    Ok(Arc::new(builder.with_cert_resolver(keys)))
}

fn server_verifier(
    trusted: &[CertificateDer<'static>],
    verify_hostname: bool,
) -> Result<JavaCompatibleVerifier, TlsError> {
    Ok(JavaCompatibleVerifier {
        issuers: issuers(trusted)?,
        trusted: trusted.to_vec(),
        is_private: true,
        verify_hostname,
        algorithms: provider().signature_verification_algorithms,
    })
}

/// Trusts what the system trusts. If it has no certificates, as in a bare container, trusts Mozilla's authorities.
fn default_server_verifier(verify_hostname: bool) -> Result<JavaCompatibleVerifier, TlsError> {
    let system = rustls_native_certs::load_native_certs();
    if !system.certs.is_empty() || !system.errors.is_empty() {
        return Ok(JavaCompatibleVerifier {
            is_private: false,
            ..server_verifier(&system.certs, verify_hostname)?
        });
    }
    Ok(JavaCompatibleVerifier {
        issuers: webpki_roots::TLS_SERVER_ROOTS.iter().cloned().collect(),
        trusted: Vec::new(),
        is_private: false,
        verify_hostname,
        algorithms: provider().signature_verification_algorithms,
    })
}

fn client_verifier(
    trusted: &[CertificateDer<'static>],
    is_required: bool,
) -> Result<Arc<JavaCompatibleClientVerifier>, TlsError> {
    refuse_revocation_checks()?;

    let subjects = trusted.iter().filter_map(|t| subject(t));
    Ok(Arc::new(JavaCompatibleClientVerifier {
        issuers: issuers(trusted)?,
        trusted: trusted.to_vec(),
        subjects: subjects.map(|name| DistinguishedName::in_sequence(name.0)).collect(),
        is_required,
        algorithms: provider().signature_verification_algorithms,
    }))
}
