//! Finds a path from a peer's certificate to a trusted one, for clients and brokers.
//!
//! WebPKI builds the paths, and checks signatures, dates and most constraints. Each path that passes then gets the
//! checks of Java's `PKIXValidator` and `EndEntityChecker` that WebPKI lacks.

use std::cell::Cell;
use std::sync::Arc;

use der::asn1::{AnyRef, BitStringRef, ObjectIdentifier};
use der::oid::db::rfc5280::{ID_KP_CLIENT_AUTH, ID_KP_SERVER_AUTH};
use der::{Decode, Encode, Tag};
use rustls::pki_types::{CertificateDer, SignatureVerificationAlgorithm, TrustAnchor, UnixTime};
use rustls::{CertificateError, OtherError, RootCertStore};
use webpki::{EndEntityCert, KeyUsage, VerifiedPath};
use x509_cert::ext::pkix::{KeyUsages, NameConstraints};

use super::certificate::Certificate;
use super::name_constraints::Constraints;
use super::policies;
use super::relaxed::Chain;

const NETSCAPE_TYPE: ObjectIdentifier = ObjectIdentifier::new_unwrap("2.16.840.1.113730.1.1");

/// Why a chain is refused although its signatures and dates are right. Each text follows "the certificate".
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Violation {
    #[error("has a name that the name constraints of its CA do not permit")]
    Name,
    #[error("lacks the certificate policy that its CA requires")]
    Policy,
    #[error("has a critical certificate policy with qualifiers in its chain")]
    PolicyQualifiers,
    #[error("is from a CA whose key usage lacks keyCertSign")]
    IssuerUsage,
    #[error("is from a CA whose extended key usage is for another purpose, which only ssl.truststore.* can permit")]
    IssuerPurpose,
    #[error("has a key usage without digitalSignature")]
    Usage,
    #[error("has a Netscape certificate type for another purpose")]
    NetscapeType,
    #[error("has a malformed extension in its chain")]
    Malformed,
}

impl From<der::Error> for Violation {
    fn from(_: der::Error) -> Self {
        Self::Malformed
    }
}

#[derive(Clone, Copy)]
pub(super) enum Peer {
    Server,
    Client,
}

pub(super) struct Rules<'a> {
    pub peer: Peer,
    pub issuers: &'a RootCertStore,
    pub algorithms: &'a [&'a dyn SignatureVerificationAlgorithm],
    /// Java ignores the purposes of a CA. Public authorities rely on them to limit the CAs of their customers.
    pub checks_purpose_of_issuers: bool,
    /// The host name, if the certificate has it only in its common name, where WebPKI does not look.
    pub host_in_common_name: Option<&'a str>,
}

impl Rules<'_> {
    pub fn verify(
        &self,
        end_entity: &[u8],
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<(), CertificateError> {
        let chain = Chain::new(end_entity, intermediates);
        let parsed = EndEntityCert::try_from(&chain.end_entity).map_err(certificate_error)?;
        let roots = chain.with_aliases(&self.issuers.roots);
        let anchors: Vec<_> = roots.iter().map(for_webpki).collect();

        let violation = Cell::new(None);
        let check = |path: &VerifiedPath<'_>| {
            let mut originals = anchors.iter().zip(&roots);
            let anchor = originals.find(|(copy, _)| std::ptr::eq(*copy, path.anchor()));
            let (_, anchor) = anchor.ok_or(webpki::Error::UnknownIssuer)?;

            // With this error, WebPKI goes on to the next path.
            self.check(&chain, path, anchor).map_err(|found| {
                violation.set(Some(found));
                webpki::Error::UnknownIssuer
            })
        };

        let usage = match self.peer {
            Peer::Server => KeyUsage::server_auth(),
            Peer::Client => KeyUsage::client_auth(),
        };
        let verified = chain.with_algorithms(self.algorithms, |algorithms| {
            let path = parsed.verify_for_usage(
                algorithms,
                &anchors,
                &chain.intermediates,
                now,
                usage,
                None,
                Some(&check),
            );
            path.map(drop)
        });
        verified.map_err(|e| violation.get().map_or_else(|| certificate_error(e), other))
    }

    fn check(&self, chain: &Chain<'_>, path: &VerifiedPath<'_>, anchor: &TrustAnchor<'_>) -> Result<(), Violation> {
        let copies = path.intermediate_certificates().rev().map(webpki::Cert::der);
        let originals = copies
            .chain([path.end_entity().der()])
            .map(|copy| chain.original_of(&copy));
        let certificates: Vec<_> = originals.collect::<Option<_>>().ok_or(Violation::Malformed)?;
        let (leaf, issuers) = certificates.split_last().ok_or(Violation::Malformed)?;

        self.check_usages(leaf, issuers)?;
        policies::check(&certificates)?;

        // Java ignores the constraints of a trusted certificate, so they do not get its rule for common names.
        self.check_names(&constraints_of(anchor)?, &certificates, false)?;
        for (index, issuer) in issuers.iter().enumerate() {
            if let Some(constraints) = issuer.extension::<NameConstraints, Constraints<'_>>()? {
                self.check_names(&constraints, &certificates[index + 1..], true)?;
            }
        }
        Ok(())
    }

    fn check_usages(&self, leaf: &Certificate<'_>, issuers: &[Certificate<'_>]) -> Result<(), Violation> {
        let (purpose, netscape_bit) = match self.peer {
            Peer::Server => (ID_KP_SERVER_AUTH, 1),
            Peer::Client => (ID_KP_CLIENT_AUTH, 0),
        };

        for issuer in issuers {
            if !issuer.has_usage(KeyUsages::KeyCertSign) {
                return Err(Violation::IssuerUsage);
            }
            if self.checks_purpose_of_issuers && !issuer.has_purpose(purpose) {
                return Err(Violation::IssuerPurpose);
            }
        }

        if !leaf.has_usage(KeyUsages::DigitalSignature) {
            return Err(Violation::Usage);
        }
        match leaf.extension_with_id::<BitStringRef<'_>>(NETSCAPE_TYPE)? {
            Some(types) if types.bits().nth(netscape_bit) != Some(true) => Err(Violation::NetscapeType),
            _ => Ok(()),
        }
    }

    /// `below` are the certificates that follow the CA with these constraints.
    fn check_names(
        &self,
        constraints: &Constraints<'_>,
        below: &[Certificate<'_>],
        with_common_names: bool,
    ) -> Result<(), Violation> {
        for (index, certificate) in below.iter().enumerate() {
            if certificate.is_self_issued() && index + 1 < below.len() {
                continue;
            }

            constraints.check_subject(certificate)?;
            if with_common_names {
                constraints.check_common_name(certificate)?;
            }
        }

        self.host_in_common_name
            .map_or(Ok(()), |host| constraints.check_host(host))
    }
}

fn constraints_of<'a>(anchor: &'a TrustAnchor<'_>) -> der::Result<Constraints<'a>> {
    match &anchor.name_constraints {
        Some(content) => AnyRef::new(Tag::Sequence, content)?.decode_as(),
        None => Ok(Constraints::default()),
    }
}

/// Returns the anchor without the constraints that are checked here. Malformed ones stay, and refuse every path.
fn for_webpki<'a>(anchor: &'a TrustAnchor<'_>) -> TrustAnchor<'a> {
    let narrow = || {
        let encoded = constraints_of(anchor)?.for_webpki().to_der()?;
        der::Result::Ok(AnyRef::from_der(&encoded)?.value().to_vec())
    };

    TrustAnchor {
        subject: anchor.subject.as_ref().into(),
        subject_public_key_info: anchor.subject_public_key_info.as_ref().into(),
        name_constraints: anchor
            .name_constraints
            .as_ref()
            .map(|all| narrow().unwrap_or_else(|_| all.to_vec()).into()),
    }
}

/// The kind of error decides which alert the peer gets.
fn certificate_error(e: webpki::Error) -> CertificateError {
    use webpki::Error as E;
    match e {
        E::BadDer | E::BadDerTime | E::TrailingData(_) => CertificateError::BadEncoding,
        E::CertExpired { .. } | E::InvalidCertValidity => CertificateError::Expired,
        E::CertNotValidYet { .. } => CertificateError::NotValidYet,
        E::UnknownIssuer => CertificateError::UnknownIssuer,
        E::InvalidSignatureForPublicKey => CertificateError::BadSignature,
        E::RequiredEkuNotFoundContext(_) => CertificateError::InvalidPurpose,
        e => other(e),
    }
}

fn other(e: impl std::error::Error + Send + Sync + 'static) -> CertificateError {
    CertificateError::Other(OtherError(Arc::new(e)))
}
