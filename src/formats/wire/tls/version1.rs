//! Reads the version and the dates of any certificate. WebPKI cannot parse X.509 version 1, which `openssl x509 -req`
//! creates by default, and does not check the dates of a certificate that is itself trusted.

use rustls::CertificateError;
use rustls::pki_types::UnixTime;

use super::der::{Der, SEQUENCE};

const UTC_TIME: u8 = 0x17;

struct Parts {
    is_version_1: bool,
    not_before: i64,
    not_after: i64,
}

fn parts(certificate: &[u8]) -> Option<Parts> {
    let (outer, _) = Der(certificate).expect(SEQUENCE)?;
    let (tbs, _) = outer.expect(SEQUENCE)?;
    let is_version_1 = tbs.next()?.0 != 0xa0;
    // version, serial, signature, issuer, validity
    let (_, validity) = tbs.values().nth(if is_version_1 { 3 } else { 4 })?;
    let (before_tag, before, rest) = validity.next()?;
    let (after_tag, after, _) = rest.next()?;
    Some(Parts {
        is_version_1,
        not_before: seconds(before_tag, before.0)?,
        not_after: seconds(after_tag, after.0)?,
    })
}

/// Parses a `UTCTime` (`YYMMDDhhmmssZ`) or `GeneralizedTime` (`YYYYMMDDhhmmssZ`) into seconds since 1970.
fn seconds(tag: u8, text: &[u8]) -> Option<i64> {
    let text = std::str::from_utf8(text).ok()?.strip_suffix('Z')?;
    let text = match tag {
        UTC_TIME => format!(
            "{}{text}",
            if text.get(..2)?.parse::<u8>().ok()? < 50 {
                "20"
            } else {
                "19"
            }
        ),
        _ => text.to_string(),
    };
    let time = chrono::NaiveDateTime::parse_from_str(&text, "%Y%m%d%H%M%S").ok()?;
    Some(time.and_utc().timestamp())
}

pub(super) fn is_version_1(certificate: &[u8]) -> bool {
    parts(certificate).is_some_and(|p| p.is_version_1)
}

/// Checks that a certificate of any version is currently valid.
pub(super) fn check_dates(certificate: &[u8], now: UnixTime) -> Result<(), CertificateError> {
    let parts = parts(certificate).ok_or(CertificateError::BadEncoding)?;
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    if now < parts.not_before {
        return Err(CertificateError::NotValidYet);
    }
    if now > parts.not_after {
        return Err(CertificateError::Expired);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::client::danger::ServerCertVerifier;
    use rustls::pki_types::{CertificateDer, ServerName};
    use std::time::Duration;

    fn fixture(name: &str) -> CertificateDer<'static> {
        use base64::Engine as _;
        let path = format!("{}/../../tests/fixtures/tls/{name}", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(path).unwrap();
        let body: String = text.lines().filter(|l| !l.starts_with("-----")).collect();
        CertificateDer::from(base64::engine::general_purpose::STANDARD.decode(body).unwrap())
    }

    #[test]
    fn a_version_1_certificate_needs_a_trusted_issuer_and_must_be_current() {
        let (leaf, ca) = (fixture("version1.pem"), fixture("ca.pem"));
        assert!(is_version_1(&leaf) && !is_version_1(&ca));
        let verify = |leaf: &CertificateDer<'_>, trusted: &CertificateDer<'static>, secs| {
            let verifier = super::super::server_verifier(std::slice::from_ref(trusted), true).unwrap();
            let (host, now) = (ServerName::try_from("localhost").unwrap(), Duration::from_secs(secs));
            let verified = verifier.verify_server_cert(leaf, &[], &host, &[], UnixTime::since_unix_epoch(now));
            verified.map(drop)
        };
        assert_eq!(verify(&leaf, &ca, 1_900_000_000), Ok(()));
        let early = verify(&leaf, &ca, 1_000_000_000).unwrap_err();
        assert!(early.to_string().contains("not valid yet"), "{early}");
        assert_eq!(
            verify(&leaf, &fixture("client.pem"), 1_900_000_000),
            Err(CertificateError::UnknownIssuer.into())
        );
        let mut forged = leaf.to_vec();
        let last = forged.len() - 1;
        forged[last] ^= 1;
        assert_eq!(
            verify(&CertificateDer::from(forged), &ca, 1_900_000_000),
            Err(CertificateError::BadSignature.into())
        );
        for cut in 0..leaf.len() {
            assert!(parts(&leaf[..cut]).is_none());
        }
    }
}
