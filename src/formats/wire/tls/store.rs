//! Reads Java's key and trust stores: JKS and PKCS12.

use rustls_pki_types::CertificateDer;

use super::Identity;
#[cfg(feature = "keystores")]
use super::{jks, pkcs12};

/// The contents of a store.
#[derive(Debug, Default)]
pub struct Contents {
    pub trusted: Vec<CertificateDer<'static>>,
    pub identity: Option<Identity>,
}

/// Reads a JKS or PKCS12 store, told apart by the first bytes, as in Java. `key_password` defaults to `password`.
///
/// # Errors
/// A wrong password or a damaged store.
#[cfg(feature = "keystores")]
pub fn read(bytes: &[u8], password: Option<&str>, key_password: Option<&str>) -> Result<Contents, String> {
    if bytes.starts_with(&jks::MAGIC) {
        jks::read(bytes, password, key_password)
    } else {
        pkcs12::read(bytes, password, key_password)
    }
}

#[cfg(not(feature = "keystores"))]
pub fn read(_: &[u8], _: Option<&str>, _: Option<&str>) -> Result<Contents, String> {
    Err("JKS and PKCS12 stores need the feature `keystores`. PEM works without it".to_owned())
}
