//! Completes EC keys that Java wrote. They lack the public key, which the format makes optional but ring requires.

use der::asn1::{AnyRef, BitStringRef, OctetStringRef};
use der::oid::db::rfc5912::ID_EC_PUBLIC_KEY;
use der::{Decode, Encode, Sequence};
use rustls::pki_types::PrivatePkcs8KeyDer;
use x509_cert::spki::AlgorithmIdentifierRef;

use super::certificate::Certificate;

/// A `OneAsymmetricKey` (RFC 5958).
#[derive(Sequence)]
struct Pkcs8<'a> {
    version: u8,
    algorithm: AlgorithmIdentifierRef<'a>,
    key: &'a OctetStringRef,
    attributes: Option<AnyRef<'a>>,
    public_key: Option<AnyRef<'a>>,
}

/// An `ECPrivateKey` (RFC 5915).
#[derive(Sequence)]
struct EcKey<'a> {
    version: u8,
    secret: &'a OctetStringRef,
    #[asn1(context_specific = "0", optional = "true")]
    curve: Option<AnyRef<'a>>,
    #[asn1(context_specific = "1", optional = "true")]
    public_key: Option<BitStringRef<'a>>,
}

/// Adds the public key of `certificate` to a PKCS#8 key. Returns `None` if the key is complete or not an EC key.
pub(super) fn with_public_key(pkcs8: &[u8], certificate: &[u8]) -> Option<PrivatePkcs8KeyDer<'static>> {
    let (info, _) = Pkcs8::from_der_partial(pkcs8).ok()?;
    let mut key = EcKey::from_der(info.key.as_bytes()).ok()?;
    if info.algorithm.oid != ID_EC_PUBLIC_KEY || key.public_key.is_some() {
        return None;
    }
    key.public_key = Some(Certificate::parse(certificate)?.public_key().ok()?);
    let key = key.to_der().ok()?;
    let completed = Pkcs8 {
        version: 0,
        algorithm: info.algorithm,
        key: OctetStringRef::new(&key).ok()?,
        attributes: None,
        public_key: None,
    };
    Some(PrivatePkcs8KeyDer::from(completed.to_der().ok()?))
}
