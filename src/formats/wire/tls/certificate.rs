//! The fields of an X.509 certificate.
//!
//! `x509_cert::Certificate` refuses, even in its relaxed profile, what Java accepts: times before 1970, identifiers with
//! numbers above 32 bits (`2.25.UUID`), and `UniversalString`. It also sorts the parts of a name, which would change
//! principals. So the structures here leave such values as they are until somebody asks for them.

use der::asn1::{AnyRef, BitStringRef, ObjectIdentifier, OctetStringRef};
use der::oid::AssociatedOid;
use der::{Decode, Sequence, Tag, TagNumber, Tagged};
use x509_cert::Version;
use x509_cert::ext::pkix::{BasicConstraints, ExtendedKeyUsage, KeyUsage, KeyUsages, SubjectAltName};
use x509_cert::spki::SubjectPublicKeyInfoRef;

use super::name::Name;
use super::tlv::Der;
use super::validity::Validity;

pub(super) const ANY_PURPOSE: ObjectIdentifier = der::oid::db::rfc5280::ANY_EXTENDED_KEY_USAGE;

// The tags of general names.
pub(super) const DNS_NAME: Tag = general_name(2);
pub(super) const EMAIL: Tag = general_name(1);
pub(super) const IP_ADDRESS: Tag = general_name(7);
pub(super) const DIRECTORY_NAME: Tag = Tag::ContextSpecific {
    constructed: true,
    number: TagNumber(4),
};

const fn general_name(number: u32) -> Tag {
    Tag::ContextSpecific {
        constructed: false,
        number: TagNumber(number),
    }
}

#[derive(Clone, Sequence)]
pub(super) struct Certificate<'a> {
    pub signed: Signed<'a>,
    algorithm: AnyRef<'a>,
    signature: AnyRef<'a>,
}

/// A `TBSCertificate`: what the issuer has signed.
#[derive(Clone, Sequence)]
pub(super) struct Signed<'a> {
    /// Absent in version 1.
    #[asn1(context_specific = "0", optional = "true")]
    pub version: Option<Version>,
    serial_number: AnyRef<'a>,
    algorithm: AnyRef<'a>,
    issuer: AnyRef<'a>,
    pub validity: Validity<'a>,
    pub subject: AnyRef<'a>,
    public_key: AnyRef<'a>,
    #[asn1(context_specific = "1", tag_mode = "IMPLICIT", optional = "true")]
    issuer_id: Option<BitStringRef<'a>>,
    #[asn1(context_specific = "2", tag_mode = "IMPLICIT", optional = "true")]
    subject_id: Option<BitStringRef<'a>>,
    #[asn1(context_specific = "3", optional = "true")]
    pub extensions: Option<AnyRef<'a>>,
}

#[derive(Sequence)]
pub(super) struct Extension<'a> {
    id: AnyRef<'a>,
    pub critical: Option<bool>,
    pub value: &'a OctetStringRef,
}

impl Extension<'_> {
    pub fn is<T: AssociatedOid>(&self) -> bool {
        self.id.value() == T::OID.as_bytes()
    }

    /// Whether the value is a list of identifiers that has this one.
    pub fn lists(&self, id: ObjectIdentifier) -> bool {
        let all = Vec::<AnyRef<'_>>::from_der_partial(self.value.as_bytes());
        all.is_ok_and(|(all, _)| all.iter().any(|listed| listed.value() == id.as_bytes()))
    }
}

/// `BasicConstraints`, with a path of any length. `keytool` writes 2147483647.
#[derive(Sequence)]
struct Constraints<'a> {
    ca: Option<bool>,
    path_length: Option<AnyRef<'a>>,
}

impl<'a> Certificate<'a> {
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        Self::from_der_partial(bytes).ok().map(|(certificate, _)| certificate)
    }

    /// `openssl x509 -req` creates these by default, and WebPKI cannot parse them.
    pub fn is_version_1(&self) -> bool {
        self.signed.version.is_none()
    }

    pub fn issuer(&self) -> Name<'a> {
        Name(self.signed.issuer.value())
    }

    pub fn subject(&self) -> Name<'a> {
        Name(self.signed.subject.value())
    }

    pub fn public_key(&self) -> der::Result<BitStringRef<'a>> {
        let info: SubjectPublicKeyInfoRef<'a> = self.signed.public_key.decode_as()?;
        Ok(info.subject_public_key)
    }

    pub fn extensions(&self) -> der::Result<Vec<Extension<'a>>> {
        self.signed.extensions.map_or(Ok(Vec::new()), AnyRef::decode_as)
    }

    /// Decodes the extension `T` as a `V`, if the certificate has it.
    pub fn extension<T: AssociatedOid, V: Decode<'a, Error = der::Error>>(&self) -> der::Result<Option<V>> {
        self.extension_with_id(T::OID)
    }

    pub fn extension_with_id<V: Decode<'a, Error = der::Error>>(&self, id: ObjectIdentifier) -> der::Result<Option<V>> {
        let found = self
            .extensions()?
            .into_iter()
            .find(|extension| extension.id.value() == id.as_bytes());
        found
            .map(|found| Ok(V::from_der_partial(found.value.as_bytes())?.0))
            .transpose()
    }

    pub fn is_ca(&self) -> bool {
        let constraints = self.extension::<BasicConstraints, Constraints<'_>>();
        matches!(constraints, Ok(Some(Constraints { ca: Some(true), .. })))
    }

    /// Whether it is a CA whose limit on the length of paths has more than one byte, which no real path reaches.
    pub fn has_huge_path_length(&self) -> bool {
        let constraints = self.extension::<BasicConstraints, Constraints<'_>>().ok().flatten();
        let length = constraints.and_then(|constraints| constraints.path_length);

        self.is_ca() && length.is_some_and(|length| matches!(length.value(), [1..=0x7f, _, ..]))
    }

    pub fn is_self_issued(&self) -> bool {
        self.issuer().0 == self.subject().0
    }

    /// Whether the key usage, if there is one, permits `usage`.
    pub fn has_usage(&self, usage: KeyUsages) -> bool {
        let usages = self.extension::<KeyUsage, KeyUsage>();
        usages.is_ok_and(|usages| usages.is_none_or(|usages| usages.0.contains(usage)))
    }

    /// Whether the extended key usage, if there is one, permits `purpose`.
    pub fn has_purpose(&self, purpose: ObjectIdentifier) -> bool {
        self.extensions().is_ok_and(|all| {
            let purposes = all.iter().find(|extension| extension.is::<ExtendedKeyUsage>());
            purposes.is_none_or(|purposes| purposes.lists(purpose) || purposes.lists(ANY_PURPOSE))
        })
    }

    /// The DNS names among the subject alternative names.
    pub fn dns_names(&self) -> der::Result<Vec<&'a [u8]>> {
        self.alternative_names(DNS_NAME)
    }

    /// The contents of the subject alternative names of one kind.
    pub fn alternative_names(&self, kind: Tag) -> der::Result<Vec<&'a [u8]>> {
        let names: Vec<AnyRef<'a>> = self.extension::<SubjectAltName, _>()?.unwrap_or_default();
        Ok(names
            .into_iter()
            .filter(|name| name.tag() == kind)
            .map(AnyRef::value)
            .collect())
    }
}

/// Returns the content of a certificate's subject: its relative distinguished names.
pub fn subject(certificate: &[u8]) -> Option<Der<'_>> {
    Some(Der(Certificate::parse(certificate)?.subject().0))
}

/// Returns the last common name of a certificate's subject.
pub fn common_name(certificate: &[u8]) -> Option<String> {
    Certificate::parse(certificate)?.subject().common_name()
}

/// Whether a certificate has DNS names among its subject alternative names.
pub fn has_dns_names(certificate: &[u8]) -> bool {
    Certificate::parse(certificate).is_some_and(|c| c.dns_names().is_ok_and(|names| !names.is_empty()))
}

#[cfg(test)]
mod tests {
    use der::Encode;
    use rcgen::{CertificateParams, CustomExtension, DnType, DnValue, IsCa, Issuer, KeyPair, SerialNumber};
    use rustls::client::danger::ServerCertVerifier;
    use rustls::pki_types::UnixTime;

    use super::super::server_verifier;
    use super::*;

    fn params(dns_names: &[&str]) -> CertificateParams {
        let names: Vec<String> = dns_names.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).unwrap();
        params.distinguished_name.push(DnType::CommonName, "broker.example");
        params
    }

    fn self_signed(params: &CertificateParams) -> Vec<u8> {
        params
            .self_signed(&KeyPair::generate().unwrap())
            .unwrap()
            .der()
            .to_vec()
    }

    #[test]
    fn common_name_and_dns_names_are_found() {
        let plain = self_signed(&params(&[]));
        assert_eq!(common_name(&plain).as_deref(), Some("broker.example"));
        assert!(!has_dns_names(&plain));
        assert!(has_dns_names(&self_signed(&params(&["a.example"]))));
        for cut in 0..plain.len() {
            assert!(Certificate::parse(&plain[..cut]).is_none());
        }
    }

    #[test]
    fn odd_certificates_that_java_accepts_are_verified() {
        let changes: [fn(&mut CertificateParams); 6] = [
            |p| p.serial_number = Some(SerialNumber::from_slice(&[0x7f; 32])),
            |p| p.not_after = rcgen::date_time_ymd(9999, 12, 31),
            |p| {
                p.custom_extensions
                    .push(CustomExtension::from_oid_content(&[2, 25, u64::MAX], vec![5, 0]))
            },
            |p| {
                p.distinguished_name
                    .push(DnType::CustomDnType(vec![2, 25, u64::MAX]), "x")
            },
            |p| {
                p.distinguished_name
                    .push(DnType::LocalityName, DnValue::BmpString("Köln".try_into().unwrap()))
            },
            |p| {
                p.distinguished_name.push(
                    DnType::LocalityName,
                    DnValue::UniversalString("Köln".try_into().unwrap()),
                )
            },
        ];
        for (case, change) in changes.into_iter().enumerate() {
            let (mut ca, mut leaf, key) = (params(&[]), params(&[]), KeyPair::generate().unwrap());
            // CA:TRUE with a path of 2147483647, and a start before 1970.
            let constraints = vec![0x30, 9, 1, 1, 0xff, 2, 4, 0x7f, 0xff, 0xff, 0xff];
            ca.custom_extensions
                .push(CustomExtension::from_oid_content(&[2, 5, 29, 19], constraints));
            ca.not_before = rcgen::date_time_ymd(1960, 1, 1);
            ca.distinguished_name.push(DnType::CommonName, "ca");
            // WebPKI accepts it only as a relaxed copy.
            leaf.is_ca = IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
            change(&mut ca);
            change(&mut leaf);
            let trusted = ca.self_signed(&key).unwrap().der().clone();
            let leaf = leaf
                .signed_by(&KeyPair::generate().unwrap(), &Issuer::new(ca, key))
                .unwrap();
            let verifier = server_verifier(std::slice::from_ref(&trusted), true).unwrap();
            let verify = |presented, host: &'static str| {
                let host = host.try_into().unwrap();
                verifier
                    .verify_server_cert(presented, &[], &host, &[], UnixTime::now())
                    .map(drop)
            };
            assert_eq!(verify(leaf.der(), "broker.example"), Ok(()), "{case}");
            assert_eq!(verify(&trusted, "ca"), Ok(()), "{case}");
            assert!(verify(leaf.der(), "other.example").is_err(), "{case}");
        }
    }

    #[test]
    fn a_serial_number_may_be_negative_or_padded() {
        let bytes = self_signed(&params(&[]));
        for serial_number in [&[0x80, 1][..], &[0, 0, 1]] {
            let mut certificate = Certificate::parse(&bytes).unwrap();
            certificate.signed.serial_number = AnyRef::new(Tag::Integer, serial_number).unwrap();
            assert_eq!(
                common_name(&certificate.to_der().unwrap()).as_deref(),
                Some("broker.example")
            );
        }
    }
}
