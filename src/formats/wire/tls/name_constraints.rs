//! The name constraints that WebPKI does not check: those on subjects, on email addresses, and on a host name in the
//! common name (Java: `NameConstraintsExtension`). WebPKI checks the other names, and refuses what it cannot check.

use std::net::IpAddr;

use der::asn1::AnyRef;
use der::oid::db::rfc3280::EMAIL_ADDRESS;
use der::{Sequence, Tag, Tagged};

use super::certificate::{Certificate, DIRECTORY_NAME, DNS_NAME, EMAIL, IP_ADDRESS};
use super::name::Name;
use super::path::Violation;

/// `GeneralSubtrees`. Each is a name, and maybe two limits that nobody uses.
type Subtrees<'a> = Vec<Vec<AnyRef<'a>>>;

#[derive(Clone, Default, Sequence)]
pub(super) struct Constraints<'a> {
    #[asn1(context_specific = "0", tag_mode = "IMPLICIT", optional = "true")]
    permitted: Option<Subtrees<'a>>,
    #[asn1(context_specific = "1", tag_mode = "IMPLICIT", optional = "true")]
    excluded: Option<Subtrees<'a>>,
}

impl Constraints<'_> {
    /// Leaves out those that [`Self::check_subject`] checks.
    pub fn for_webpki(mut self) -> Self {
        for subtrees in [&mut self.permitted, &mut self.excluded].into_iter().flatten() {
            subtrees.retain(|subtree| !matches!(subtree[..], [base] if [DIRECTORY_NAME, EMAIL].contains(&base.tag())));
        }
        self
    }

    pub fn check_subject(&self, certificate: &Certificate<'_>) -> Result<(), Violation> {
        let subject = certificate.subject();

        let mut names = Vec::new();
        if !subject.0.is_empty() {
            names.push(subject);
        }
        for alternative in certificate.alternative_names(DIRECTORY_NAME)? {
            names.push(Name::parse(alternative).ok_or(Violation::Malformed)?);
        }
        for name in names {
            self.check(DIRECTORY_NAME, |base| {
                Some(name.canonical()?.starts_with(&Name::parse(base)?.canonical()?))
            })?;
        }

        let mut addresses = certificate.alternative_names(EMAIL)?;
        if addresses.is_empty() {
            let attributes = subject.parts().unwrap_or_default().concat();
            let in_subject = attributes
                .iter()
                .filter(|attribute| attribute.id == EMAIL_ADDRESS.as_bytes());
            addresses.extend(in_subject.map(|attribute| attribute.content));
        }
        for address in addresses {
            self.check(EMAIL, |base| Some(has_address(&lowercase(base)?, &lowercase(address)?)))?;
        }
        Ok(())
    }

    /// A common name counts if it looks like a host, and the certificate has no alternative name of that kind.
    pub fn check_common_name(&self, certificate: &Certificate<'_>) -> Result<(), Violation> {
        let Some(name) = certificate.subject().common_name() else {
            return Ok(());
        };

        match name.parse::<IpAddr>() {
            Ok(_) if !certificate.alternative_names(IP_ADDRESS)?.is_empty() => Ok(()),
            Ok(IpAddr::V4(ip)) => self.check(IP_ADDRESS, |base| Some(has_ip(base, &ip.octets()))),
            Ok(IpAddr::V6(ip)) => self.check(IP_ADDRESS, |base| Some(has_ip(base, &ip.octets()))),
            Err(_) if is_host_name(&name) && certificate.dns_names()?.is_empty() => self.check_host(&name),
            Err(_) => Ok(()),
        }
    }

    pub fn check_host(&self, host: &str) -> Result<(), Violation> {
        let host = host.trim_end_matches('.').to_ascii_lowercase();

        self.check(DNS_NAME, |base| Some(has_host(&lowercase(base)?, &host)))
    }

    /// `contains` says whether a subtree of this kind has the name, or `None` if one of them is malformed.
    fn check(&self, kind: Tag, contains: impl Fn(&[u8]) -> Option<bool>) -> Result<(), Violation> {
        let results = |subtrees: &Option<Subtrees<'_>>| {
            let bases = subtrees.iter().flatten().filter_map(|subtree| subtree.first());
            let results = bases
                .filter(|base| base.tag() == kind)
                .map(|base| contains(base.value()));

            results.collect::<Option<Vec<bool>>>().ok_or(Violation::Malformed)
        };

        let permitted = results(&self.permitted)?;
        let is_permitted = permitted.is_empty() || permitted.contains(&true);
        if !is_permitted || results(&self.excluded)?.contains(&true) {
            return Err(Violation::Name);
        }
        Ok(())
    }
}

fn lowercase(bytes: &[u8]) -> Option<String> {
    Some(str::from_utf8(bytes).ok()?.to_ascii_lowercase())
}

fn is_host_name(name: &str) -> bool {
    let is_in_label = |c: char| c.is_ascii_alphanumeric() || c == '-';

    name.split('.')
        .all(|label| label.starts_with(|c: char| c.is_ascii_alphanumeric()) && label.chars().all(is_in_label))
}

/// `example.com` has itself and its subdomains, and `.example.com` only those.
fn has_host(base: &str, host: &str) -> bool {
    let is_whole_labels = |front: &str| front.is_empty() || front.ends_with('.') || base.starts_with('.');

    base.is_empty() || host.strip_suffix(base).is_some_and(is_whole_labels)
}

/// `base` is an address, a host, or `.domain`.
fn has_address(base: &str, address: &str) -> bool {
    let host = address.rsplit('@').next().unwrap_or(address);

    base == address || base == host || (base.starts_with('.') && host.ends_with(base))
}

/// `base` is an address and its mask.
fn has_ip(base: &[u8], ip: &[u8]) -> bool {
    let (network, mask) = base.split_at(base.len() / 2);

    network.len() == ip.len() && (0..ip.len()).all(|at| (network[at] ^ ip[at]) & mask[at] == 0)
}
