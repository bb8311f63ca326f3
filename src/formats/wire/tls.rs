//! rustls configurations for clients and brokers.
//!
//! Java's clients accept some certificates that WebPKI rejects: a host name in the common name only, X.509 version 1,
//! and a server certificate that is itself in the trust store. A client accepts these as well, and relaxes
//! nothing else. [`server_config`] accepts version 1 and trusted certificates from clients, as Java's brokers do.

mod client_verifier;
mod der;
mod ec_key;
#[cfg(feature = "keystores")]
mod hash;
#[cfg(feature = "keystores")]
mod jks;
mod material;
#[cfg(feature = "keystores")]
mod pbe;
mod pem;
#[cfg(feature = "keystores")]
pub mod pkcs12;
mod settings;
pub mod store;
mod trust;
mod verifier;
mod version1;

use std::sync::Arc;

use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, DistinguishedName, RootCertStore, ServerConfig};

use client_verifier::JavaCompatibleClientVerifier;
pub use der::{Der, common_name, dotted, has_dns_names, subject};
pub use material::{SettingsError, TlsMaterial};
use verifier::JavaCompatibleVerifier;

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

fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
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

fn certified_key(identity: Identity) -> Result<CertifiedKey, TlsError> {
    let completed = match (&identity.key, identity.chain.first()) {
        (PrivateKeyDer::Pkcs8(key), Some(certificate)) => {
            ec_key::with_public_key(key.secret_pkcs8_der(), certificate).map(PrivateKeyDer::Pkcs8)
        }
        _ => None,
    };
    let key = provider()
        .key_provider
        .load_private_key(completed.unwrap_or(identity.key))?;
    Ok(CertifiedKey::new(identity.chain, key))
}

/// Wraps an identity for rustls, whose simpler API rejects X.509 version 1 certificates that the peer may accept.
fn certified(identity: Identity) -> Result<Arc<SingleCertAndKey>, TlsError> {
    Ok(Arc::new(certified_key(identity)?.into()))
}

fn client_config(
    trusted: Option<&[CertificateDer<'static>]>,
    identity: Option<Identity>,
    verify_hostname: bool,
) -> Result<Arc<ClientConfig>, TlsError> {
    let verifier = match trusted {
        Some(trusted) => server_verifier(trusted, verify_hostname)?,
        None => default_server_verifier(verify_hostname)?,
    };
    let builder = ClientConfig::builder_with_provider(provider())
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let config = match identity {
        Some(identity) => builder.with_client_cert_resolver(certified(identity)?),
        None => builder.with_no_client_auth(),
    };
    Ok(Arc::new(config))
}

/// Builds a broker's configuration.
///
/// # Errors
/// No trusted certificate is usable, or the key is invalid.
pub fn server_config(identity: Identity, client_auth: &ClientAuth) -> Result<Arc<ServerConfig>, TlsError> {
    let builder = ServerConfig::builder_with_provider(provider()).with_safe_default_protocol_versions()?;
    let builder = match client_auth {
        ClientAuth::None => builder.with_no_client_auth(),
        ClientAuth::Requested(trusted) => builder.with_client_cert_verifier(client_verifier(trusted, false)?),
        ClientAuth::Required(trusted) => builder.with_client_cert_verifier(client_verifier(trusted, true)?),
    };
    Ok(Arc::new(builder.with_cert_resolver(certified(identity)?)))
}

fn server_verifier(
    trusted: &[CertificateDer<'static>],
    verify_hostname: bool,
) -> Result<JavaCompatibleVerifier, TlsError> {
    Ok(JavaCompatibleVerifier {
        issuers: issuers(trusted)?,
        trusted: trusted.to_vec(),
        verify_hostname,
        algorithms: provider().signature_verification_algorithms,
    })
}

/// Trusts what the system trusts. If it has no certificates, as in a bare container, trusts Mozilla's authorities.
fn default_server_verifier(verify_hostname: bool) -> Result<JavaCompatibleVerifier, TlsError> {
    let system = rustls_native_certs::load_native_certs();
    if !system.certs.is_empty() || !system.errors.is_empty() {
        return server_verifier(&system.certs, verify_hostname);
    }
    Ok(JavaCompatibleVerifier {
        issuers: webpki_roots::TLS_SERVER_ROOTS.iter().cloned().collect(),
        trusted: Vec::new(),
        verify_hostname,
        algorithms: provider().signature_verification_algorithms,
    })
}

fn client_verifier(
    trusted: &[CertificateDer<'static>],
    is_required: bool,
) -> Result<Arc<JavaCompatibleClientVerifier>, TlsError> {
    let issuers = issuers(trusted)?;
    let webpki = match issuers.is_empty() {
        true => None,
        false => {
            let builder = WebPkiClientVerifier::builder_with_provider(Arc::new(issuers), provider());
            Some(builder.build().map_err(|e| TlsError(e.to_string()))?)
        }
    };
    let subjects = trusted.iter().filter_map(|t| subject(t));
    Ok(Arc::new(JavaCompatibleClientVerifier {
        webpki,
        trusted: trusted.to_vec(),
        subjects: subjects.map(|name| DistinguishedName::in_sequence(name.0)).collect(),
        is_required,
        algorithms: provider().signature_verification_algorithms,
    }))
}
