//! Lets WebPKI verify certificates that Java accepts and WebPKI refuses for their form: X.509 version 1, a peer's
//! certificate with `CA:TRUE` or with any purpose, and critical policies.
//!
//! WebPKI gets a copy without that trait, and applies all its other rules to it. Signatures are checked against what
//! the issuer really signed.

use rustls::pki_types::{AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm};

use super::der::{self, BOOLEAN, Der, INTEGER, OCTET_STRING, OID, SEQUENCE, encode};
use super::trust::{self, BASIC_CONSTRAINTS, EXTENDED_KEY_USAGE};

const CERTIFICATE_POLICIES: &[u8] = &[0x55, 0x1d, 0x20];
const VERSION: u8 = 0xa0;
const EXTENSIONS: u8 = 0xa3;

/// A peer's certificates, as WebPKI gets them.
pub(super) struct Chain<'a> {
    pub end_entity: CertificateDer<'a>,
    pub intermediates: Vec<CertificateDer<'a>>,
    /// The signed parts of the end entity and the intermediates: as changed, and as signed.
    originals: Vec<(Vec<u8>, &'a [u8])>,
}

impl<'a> Chain<'a> {
    pub fn new(end_entity: &'a [u8], intermediates: &'a [CertificateDer<'_>]) -> Self {
        let mut originals = Vec::new();
        let mut relax = |certificate: &'a [u8], is_end_entity| {
            let Some((signed, signature)) = split(certificate) else {
                return CertificateDer::from(certificate);
            };
            let Some(changed) = relax(certificate, signed, is_end_entity) else {
                return CertificateDer::from(certificate);
            };
            let copy = der::sequence(&[&changed, signature]);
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
    originals: &'a [(Vec<u8>, &'a [u8])],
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

/// Splits a certificate into its signed part, with tag and length, and the signature with its algorithm.
fn split(certificate: &[u8]) -> Option<(&[u8], &[u8])> {
    let (content, trailing) = Der(certificate).expect(SEQUENCE)?;
    let (_, signature) = content.expect(SEQUENCE)?;
    let parts = content.0.split_at(content.0.len() - signature.0.len());
    trailing.0.is_empty().then_some(parts)
}

/// Returns all values, or `None` if one is malformed: dropping that one could hide a constraint.
fn all_values(mut rest: Der<'_>) -> Option<Vec<(u8, Der<'_>)>> {
    let mut values = Vec::new();
    while !rest.0.is_empty() {
        let (tag, content, next) = rest.next()?;
        values.push((tag, content));
        rest = next;
    }
    Some(values)
}

/// Returns the signed part as WebPKI accepts it, or `None` if it stays as it is.
fn relax(certificate: &[u8], signed: &[u8], is_end_entity: bool) -> Option<Vec<u8>> {
    let fields = all_values(Der(signed).expect(SEQUENCE)?.0)?;
    let mut out = Vec::new();
    if is_end_entity && fields.first()?.0 != VERSION {
        out = encode(VERSION, &encode(INTEGER, &[2]));
    }
    for (tag, field) in fields {
        if tag != EXTENSIONS {
            out.extend(encode(tag, field.0));
            continue;
        }
        let [(SEQUENCE, extensions)] = all_values(field)?[..] else {
            return None;
        };
        let mut kept = Vec::new();
        for (tag, extension) in all_values(extensions)? {
            if !is_without_effect(certificate, extension, is_end_entity)? {
                kept.extend(encode(tag, extension.0));
            }
        }
        if !kept.is_empty() {
            out.extend(encode(EXTENSIONS, &encode(SEQUENCE, &kept)));
        }
    }
    Some(encode(SEQUENCE, &out)).filter(|changed| changed != signed)
}

/// Whether Java accepts the certificate as if it lacked this extension, where WebPKI would not.
fn is_without_effect(certificate: &[u8], extension: Der<'_>, is_end_entity: bool) -> Option<bool> {
    let (id, rest) = extension.expect(OID)?;
    Some(match id.0 {
        // Java accepts any policy.
        CERTIFICATE_POLICIES => rest.expect(BOOLEAN).is_some(),
        // A key that may only sign certificates is refused by Java, too.
        BASIC_CONSTRAINTS => is_end_entity && trust::is_ca(certificate) && trust::may_sign_handshakes(certificate),
        EXTENDED_KEY_USAGE => {
            let (_, purposes) = rest.values().find(|(tag, _)| *tag == OCTET_STRING)?;
            trust::lists_purpose(purposes, trust::ANY_PURPOSE)
        }
        _ => false,
    })
}
