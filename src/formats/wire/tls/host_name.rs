//! Host names that Java finds in a certificate and WebPKI does not (Java: `HostnameChecker`).

use rustls::pki_types::ServerName;

use super::certificate::{Certificate, common_name};

/// Whether the common name is that of `host`. It counts only without DNS names, and never for an IP address.
pub(super) fn is_common_name(certificate: &[u8], host: &ServerName<'_>) -> bool {
    let ServerName::DnsName(host) = host else { return false };
    dns_names(certificate).is_some_and(|names| names.is_empty())
        && common_name(certificate).is_some_and(|name| matches(&name, host.as_ref()))
}

/// Whether a DNS name covers `host`, even one that no public authority would issue: `*.kafka`, `broker-*.example.com`.
pub(super) fn is_private_name(certificate: &[u8], host: &ServerName<'_>) -> bool {
    let ServerName::DnsName(host) = host else { return false };
    let mut names = dns_names(certificate).into_iter().flatten();
    names.any(|name| str::from_utf8(name).is_ok_and(|name| matches(name, host.as_ref())))
}

/// `None` if they cannot be read.
fn dns_names(certificate: &[u8]) -> Option<Vec<&[u8]>> {
    Certificate::parse(certificate)?.dns_names().ok()
}

/// The first label of `pattern` may have a `*`.
fn matches(pattern: &str, host: &str) -> bool {
    let (pattern, host) = (pattern.to_ascii_lowercase(), host.to_ascii_lowercase());
    let host = host.strip_suffix('.').unwrap_or(&host);
    let with_wildcard = || {
        let ((first, domain), (label, rest)) = (pattern.split_once('.')?, host.split_once('.')?);
        let (before, after) = first.split_once('*')?;
        Some(domain == rest && label.strip_prefix(before)?.ends_with(after))
    };
    pattern == host || with_wildcard() == Some(true)
}

#[cfg(test)]
mod tests {
    use super::matches;

    #[test]
    fn a_wildcard_stands_for_part_of_the_first_label() {
        for (pattern, host, expected) in [
            ("Broker.example", "broker.EXAMPLE.", true),
            ("*.kafka", "b1.kafka", true),
            ("b-*.example.com", "b-12.example.com", true),
            ("b-*.example.com", "c-12.example.com", false),
            ("ab*ba.example", "aba.example", false),
            ("*.example.com", "a.b.example.com", false),
            ("*.example.com", "example.com", false),
            ("a.*.com", "a.example.com", false),
            ("*", "localhost", false),
        ] {
            assert_eq!(matches(pattern, host), expected, "{pattern} {host}");
        }
    }
}
