//! Lets WebPKI verify certificates that Java accepts and WebPKI refuses for their form: X.509 version 1, a peer's
//! certificate with `CA:TRUE` or with any purpose, and critical policies.
//!
//! WebPKI gets a copy without that trait, and applies all its other rules to it. Signatures are checked against what
//! the issuer really signed.

use der::asn1::AnyRef;
use der::{Decode, Encode};
use rustls::pki_types::{AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm};
use x509_cert::Version;
use x509_cert::ext::pkix::{BasicConstraints, CertificatePolicies, ExtendedKeyUsage, KeyUsages};

use super::certificate::{ANY_PURPOSE, Certificate, Extension};

/// A peer's certificates, as WebPKI gets them.
pub(super) struct Chain<'a> {
    pub end_entity: CertificateDer<'a>,
    pub intermediates: Vec<CertificateDer<'a>>,
    /// The signed parts of the end entity and the intermediates: as changed, and as signed.
    originals: Vec<(Vec<u8>, Vec<u8>)>,
}

impl<'a> Chain<'a> {
    pub fn new(end_entity: &'a [u8], intermediates: &'a [CertificateDer<'_>]) -> Self {
        let mut originals = Vec::new();
        let mut relax = |certificate: &'a [u8], is_end_entity| {
            let Ok(Some(Relaxed { copy, changed, signed })) = relax(certificate, is_end_entity) else {
                return CertificateDer::from(certificate);
            };
            originals.push((changed, signed));
            CertificateDer::from(copy)
        };
        Self {
            end_entity: relax(end_entity, true),
            intermediates: intermediates.iter().map(|c| relax(c, false)).collect(),
            originals,
        }
    }

    /// Calls `verify` with algorithms that check the signatures of the copies.
    pub fn with_algorithms<T>(
        &self,
        algorithms: &[&dyn SignatureVerificationAlgorithm],
        verify: impl FnOnce(&[&dyn SignatureVerificationAlgorithm]) -> T,
    ) -> T {
        let originals = &self.originals[..];
        let wrapped = algorithms
            .iter()
            .map(|&algorithm| OverOriginal { algorithm, originals });
        let wrapped: Vec<_> = wrapped.collect();
        verify(&wrapped.iter().map(|algorithm| algorithm as _).collect::<Vec<_>>())
    }
}

#[derive(Debug)]
struct OverOriginal<'a> {
    algorithm: &'a dyn SignatureVerificationAlgorithm,
    originals: &'a [(Vec<u8>, Vec<u8>)],
}

impl SignatureVerificationAlgorithm for OverOriginal<'_> {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let original = self.originals.iter().find(|(changed, _)| changed == message);
        let signed = original.map_or(message, |(_, original)| original);
        self.algorithm.verify_signature(key, signed, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}

struct Relaxed {
    copy: Vec<u8>,
    /// The signed part of the copy, and that of the original.
    changed: Vec<u8>,
    signed: Vec<u8>,
}

/// Returns the certificate as WebPKI accepts it, or `None` if it stays as it is.
fn relax(bytes: &[u8], is_end_entity: bool) -> der::Result<Option<Relaxed>> {
    let original = Certificate::from_der(bytes)?;
    // A malformed extension is an error: dropping it could hide a constraint.
    let mut kept = original.extensions()?;
    kept.retain(|extension| !is_without_effect(&original, extension, is_end_entity));
    let encoded = kept.to_der()?;
    let mut copy = original.clone();
    copy.signed.extensions = Some(AnyRef::from_der(&encoded)?).filter(|_| !kept.is_empty());
    if is_end_entity && original.is_version_1() {
        copy.signed.version = Some(Version::V3);
    }
    let relaxed = Relaxed {
        copy: copy.to_der()?,
        changed: copy.signed.to_der()?,
        signed: original.signed.to_der()?,
    };
    Ok((relaxed.changed != relaxed.signed).then_some(relaxed))
}

/// Whether Java accepts the certificate as if it lacked this extension, where WebPKI would not.
fn is_without_effect(certificate: &Certificate<'_>, extension: &Extension<'_>, is_end_entity: bool) -> bool {
    if extension.is::<CertificatePolicies>() {
        // Java accepts any policy.
        extension.critical.is_some()
    } else if extension.is::<BasicConstraints>() {
        // A key that may only sign certificates is refused by Java, too.
        is_end_entity && certificate.is_ca() && certificate.has_usage(KeyUsages::DigitalSignature)
    } else {
        extension.is::<ExtendedKeyUsage>() && extension.lists(ANY_PURPOSE)
    }
}
