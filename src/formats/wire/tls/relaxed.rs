//! Lets WebPKI verify certificates that Java accepts and WebPKI refuses for their form: X.509 version 1, a peer's
//! certificate with `CA:TRUE` or with any purpose, and the constraints that `path` checks in its place.
//!
//! WebPKI gets a copy without that trait, and applies all its other rules to it. Signatures are checked against what
//! the issuer really signed.
//!
//! WebPKI also compares names byte by byte, although a CA that was renewed may encode its name differently. So it gets
//! one more copy of such a CA, with the name as the certificates of the chain encode it.

use der::asn1::{AnyRef, OctetStringRef};
use der::{Decode, Encode, Tag};
use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm, TrustAnchor,
};
use x509_cert::Version;
use x509_cert::ext::pkix::{BasicConstraints, ExtendedKeyUsage, KeyUsages, NameConstraints};

use super::certificate::{ANY_PURPOSE, Certificate, Extension};
use super::name::Name;
use super::name_constraints::Constraints;
use super::policies;

/// `BasicConstraints` with `CA:TRUE`, and without a limit.
const UNLIMITED_CA: &[u8] = &[0x30, 3, 1, 1, 0xff];
/// WebPKI builds no longer path. The limit keeps a peer from causing a quadratic number of copies.
const MAX_ISSUER_NAMES: usize = 8;

/// A peer's certificates, as WebPKI gets them.
pub(super) struct Chain<'a> {
    pub end_entity: CertificateDer<'a>,
    pub intermediates: Vec<CertificateDer<'a>>,
    /// Of all certificates, the end entity first. If two have the same copy, the first stands for both, in every check.
    originals: Vec<Original<'a>>,
    /// The issuers of the certificates.
    issuer_names: Vec<Name<'a>>,
}

#[derive(Debug)]
struct Original<'a> {
    bytes: &'a [u8],
    /// The signed part of the copy, and that of the original.
    changed: Vec<u8>,
    signed: Vec<u8>,
}

impl<'a> Chain<'a> {
    pub fn new(end_entity: &'a [u8], intermediates: &'a [CertificateDer<'_>]) -> Self {
        let all = std::iter::once(end_entity).chain(intermediates.iter().map(|c| c.as_ref()));
        let parsed = all.take(MAX_ISSUER_NAMES).filter_map(Certificate::parse);
        let issuer_names: Vec<_> = parsed.map(|certificate| certificate.issuer()).collect();

        let mut originals = Vec::new();
        let mut relax = |certificate: &'a [u8], is_end_entity, subject| {
            let Ok((copy, original)) = relax(certificate, is_end_entity, subject) else {
                return CertificateDer::from(certificate);
            };
            originals.push(original);
            CertificateDer::from(copy)
        };

        let end_entity = relax(end_entity, true, None);
        let mut copies = Vec::new();
        for intermediate in intermediates {
            copies.push(relax(intermediate, false, None));

            if let Some(subject) = Name::subject_of(intermediate) {
                for name in other_encodings(subject, &issuer_names) {
                    copies.push(relax(intermediate, false, Some(name)));
                }
            }
        }

        Self {
            end_entity,
            intermediates: copies,
            originals,
            issuer_names,
        }
    }

    /// Returns the trusted CAs, and a copy of each CA whose name this chain encodes differently.
    pub fn with_aliases(&self, roots: &'a [TrustAnchor<'_>]) -> Vec<TrustAnchor<'a>> {
        let mut anchors = Vec::new();

        for root in roots {
            let subject = Name(&root.subject);
            for name in std::iter::once(subject).chain(other_encodings(subject, &self.issuer_names)) {
                anchors.push(TrustAnchor {
                    subject: name.0.into(),
                    subject_public_key_info: root.subject_public_key_info.as_ref().into(),
                    name_constraints: root.name_constraints.as_deref().map(Into::into),
                });
            }
        }
        anchors
    }

    /// The certificate whose signature was checked for this copy. `None` if it is malformed.
    pub fn original_of(&self, copy: &[u8]) -> Option<Certificate<'a>> {
        let changed = Certificate::parse(copy)?.signed.to_der().ok()?;
        let original = self.originals.iter().find(|original| original.changed == changed)?;

        Certificate::parse(original.bytes)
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
    originals: &'a [Original<'a>],
}

impl SignatureVerificationAlgorithm for OverOriginal<'_> {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let original = self.originals.iter().find(|original| original.changed == message);
        let signed = original.map_or(message, |original| &original.signed);
        self.algorithm.verify_signature(key, signed, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}

/// Returns those of `names` that are equal to `subject`, but encoded differently.
fn other_encodings<'a>(subject: Name<'_>, names: &[Name<'a>]) -> Vec<Name<'a>> {
    let Some(canonical) = subject.canonical() else {
        return Vec::new();
    };

    let is_other_encoding = |name: &Name<'_>| name.0 != subject.0 && name.canonical().as_ref() == Some(&canonical);
    names.iter().copied().filter(is_other_encoding).collect()
}

/// Returns the certificate as WebPKI accepts it. `subject` is another encoding of its subject.
fn relax<'a>(bytes: &'a [u8], is_end_entity: bool, subject: Option<Name<'a>>) -> der::Result<(Vec<u8>, Original<'a>)> {
    let original = Certificate::from_der(bytes)?;
    let constraints = original.extension::<NameConstraints, Constraints<'_>>()?;
    let constraints = constraints.unwrap_or_default().for_webpki().to_der()?;

    // A malformed extension is an error: dropping it could hide a constraint.
    let mut kept = original.extensions()?;
    kept.retain(|extension| !is_hidden(&original, extension, is_end_entity));
    for extension in &mut kept {
        if extension.is::<NameConstraints>() {
            extension.value = OctetStringRef::new(&constraints)?;
        } else if extension.is::<BasicConstraints>() && original.has_huge_path_length() {
            extension.value = OctetStringRef::new(UNLIMITED_CA)?;
        }
    }

    let encoded = kept.to_der()?;
    let mut copy = original.clone();
    copy.signed.extensions = (!kept.is_empty()).then_some(AnyRef::from_der(&encoded)?);
    if is_end_entity && original.is_version_1() {
        copy.signed.version = Some(Version::V3);
    }
    if let Some(subject) = subject {
        copy.signed.subject = AnyRef::new(Tag::Sequence, subject.0)?;
    }

    let changed = copy.signed.to_der()?;
    let signed = original.signed.to_der()?;
    Ok((copy.to_der()?, Original { bytes, changed, signed }))
}

/// Whether Java ignores this extension, or `path` checks it.
fn is_hidden(certificate: &Certificate<'_>, extension: &Extension<'_>, is_end_entity: bool) -> bool {
    if extension.is::<BasicConstraints>() {
        // A key that may only sign certificates is refused by Java, too.
        is_end_entity && certificate.is_ca() && certificate.has_usage(KeyUsages::DigitalSignature)
    } else if extension.is::<ExtendedKeyUsage>() {
        !is_end_entity || extension.lists(ANY_PURPOSE)
    } else {
        policies::is_checked(extension)
    }
}
