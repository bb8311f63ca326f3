//! The hosts of ACLs: `*`, an address, or a range of addresses such as `10.0.0.0/8` (Kafka: `CidrUtils`).

use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use kt_formats::features::MetadataVersion;
use kt_formats::wire::ErrorCode;

use crate::metadata::RequestError;

/// Where a request comes from.
pub(super) struct Host {
    address: IpAddr,
    /// Kafka compares this text, so the ACL host `::1` does not match the client `0:0:0:0:0:0:0:1`.
    text: String,
    knows_ranges: bool,
}

impl Host {
    pub fn new(address: IpAddr, knows_ranges: bool) -> Self {
        Self {
            address,
            text: kt_java::lang::host_address(address),
            knows_ranges,
        }
    }

    pub fn matches(&self, pattern: &str) -> bool {
        let is_inside = |range: IpNet| range.contains(&self.address.to_canonical());
        self.text == pattern || (self.knows_ranges && pattern.parse().is_ok_and(is_inside))
    }
}

/// Checks the host of a new ACL.
pub(crate) fn validate(host: &str, metadata_version: i16) -> Result<(), RequestError> {
    let invalid = |why: String| Err(RequestError::new(ErrorCode::INVALID_REQUEST, why));
    if host.is_empty() {
        return invalid("Host pattern cannot be null or empty".to_owned());
    }
    let Some((address, bits)) = host.split_once('/') else {
        return Ok(());
    };
    let needed = MetadataVersion::WITH_CIDR_ACLS;
    if metadata_version < needed.level() {
        let why = format!("CIDR-based ACL host patterns require metadata version {needed} or higher.");
        return Err(RequestError::new(ErrorCode::UNSUPPORTED_VERSION, why));
    }
    if host.parse::<IpNet>().is_ok() {
        return Ok(());
    }
    let why = match (address.parse::<Ipv4Addr>(), bits.parse::<u8>()) {
        (Ok(_), Ok(bits)) => format!("Value [{bits}] not in range [0,32]"),
        _ => format!("Could not parse [{host}]"),
    };
    invalid(format!("Invalid CIDR notation '{host}': {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_matches_only_as_java_writes_it() {
        let matches = |address: &str, pattern| Host::new(address.parse().unwrap(), true).matches(pattern);

        assert!(matches("::1", "0:0:0:0:0:0:0:1"));
        assert!(!matches("::1", "::1"));
        assert!(matches("::ffff:192.0.2.1", "192.0.2.1"));
    }

    #[test]
    fn a_range_has_its_first_and_last_address_and_only_those_of_its_family() {
        for (address, range, is_inside) in [
            ("192.0.2.0", "192.0.2.7/24", true),
            ("192.0.2.255", "192.0.2.0/24", true),
            ("192.0.3.0", "192.0.2.0/24", false),
            ("::ffff:192.0.2.1", "192.0.2.0/24", true),
            ("2001:db8::1", "2001:db8::/32", true),
            ("192.0.2.1", "::/0", false),
        ] {
            let address = address.parse().unwrap();
            assert_eq!(
                Host::new(address, true).matches(range),
                is_inside,
                "{address} in {range}"
            );
            assert!(!Host::new(address, false).matches(range));
        }
    }
}
