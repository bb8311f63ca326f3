//! What a trust store permits, as in Java: a peer may present a trusted certificate itself, whatever its purpose, but only
//! those of CAs may issue others. WebPKI knows neither rule.

use rustls::CertificateError;
use rustls::pki_types::{CertificateDer, UnixTime};
use x509_cert::ext::pkix::KeyUsages;

use super::certificate::Certificate;
use super::validity;

/// Returns whether a peer's certificate is itself in the trust store.
///
/// # Errors
/// It is, but is not valid now.
pub(super) fn contains(
    trusted: &[CertificateDer<'static>],
    certificate: &CertificateDer<'_>,
    now: UnixTime,
) -> Result<bool, CertificateError> {
    if !trusted.iter().any(|t| t.as_ref() == certificate.as_ref()) {
        return Ok(false);
    }
    validity::check_dates(certificate, now).map(|()| true)
}

/// Returns whether a trusted certificate may issue others.
pub(super) fn may_issue(certificate: &[u8]) -> bool {
    // Version 1 has no extensions that could tell.
    Certificate::parse(certificate)
        .is_some_and(|c| c.is_version_1() || (c.is_ca() && c.has_usage(KeyUsages::KeyCertSign)))
}

#[cfg(test)]
mod tests {
    use super::super::{client_verifier, server_verifier};
    use super::*;
    use rcgen::{BasicConstraints, CertificateParams, DnType, DnValue, IsCa, Issuer, KeyPair, KeyUsagePurpose};
    use rustls::Error;
    use rustls::client::danger::ServerCertVerifier;
    use rustls::pki_types::ServerName;
    use rustls::pki_types::pem::PemObject;
    use rustls::server::danger::ClientCertVerifier;

    /// Returns a self-signed certificate and one that it issued.
    fn issue(is_ca: IsCa, key_usages: Vec<KeyUsagePurpose>) -> [CertificateDer<'static>; 2] {
        let params = |name: &str| {
            let mut params = CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
            params.distinguished_name.push(DnType::CommonName, name);
            params
        };
        let mut alice = params("alice");
        (alice.is_ca, alice.key_usages) = (is_ca, key_usages);
        let key = KeyPair::generate().unwrap();
        let certificate = alice.self_signed(&key).unwrap();
        let issuer = Issuer::new(alice, key);
        let issued = params("admin").signed_by(&KeyPair::generate().unwrap(), &issuer);
        [certificate.der().clone(), issued.unwrap().der().clone()]
    }

    /// Presents a certificate to a broker and to a client.
    fn verify(trusted: &CertificateDer<'static>, presented: &CertificateDer<'_>) -> [Result<(), Error>; 2] {
        let trusted = std::slice::from_ref(trusted);
        let (now, host) = (UnixTime::now(), ServerName::try_from("localhost").unwrap());
        let broker = client_verifier(trusted, true).unwrap();
        let client = server_verifier(trusted, true).unwrap();
        [
            broker.verify_client_cert(presented, &[], now).map(|_| ()),
            client.verify_server_cert(presented, &[], &host, &[], now).map(|_| ()),
        ]
    }

    #[test]
    fn only_a_trusted_certificate_of_a_ca_can_issue_others() {
        let ca = || IsCa::Ca(BasicConstraints::Unconstrained);
        let unknown = || Err(CertificateError::UnknownIssuer.into());
        for (is_ca, usages, expected) in [
            (ca(), vec![], Ok(())),
            (ca(), vec![KeyUsagePurpose::KeyCertSign], Ok(())),
            (ca(), vec![KeyUsagePurpose::DigitalSignature], unknown()),
            (IsCa::ExplicitNoCa, vec![], unknown()),
            (IsCa::NoCa, vec![], unknown()),
        ] {
            let case = format!("{is_ca:?} {usages:?}");
            let [trusted, issued] = issue(is_ca, usages);
            assert_eq!(verify(&trusted, &trusted), [Ok(()), Ok(())], "{case}");
            assert_eq!(verify(&trusted, &issued), [expected.clone(), expected], "{case}");
        }
    }

    #[test]
    fn a_renewed_ca_may_encode_its_name_differently() {
        let ca = |name: DnValue| {
            let mut params = CertificateParams::default();
            params.distinguished_name.push(DnType::CommonName, name);
            params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
            params
        };
        let printable = |name: &str| DnValue::PrintableString(name.try_into().unwrap());
        let [root_key, team_key, broker_key, other_key] = [(); 4].map(|()| KeyPair::generate().unwrap());

        let old_root = Issuer::new(ca("Shop Root".into()), &root_key);
        let old_team = Issuer::new(ca("Team".into()), &team_key);
        let broker = CertificateParams::new(vec!["localhost".to_owned()]).unwrap();
        let broker = broker.signed_by(&broker_key, &old_team).unwrap();

        for (root_name, root_key, team_name, team_key, is_accepted) in [
            ("Shop Root", &root_key, "Team", &team_key, true),
            ("shop  root", &root_key, "TEAM", &team_key, true),
            ("Shop Root", &other_key, "Team", &team_key, false),
            ("Shop Root", &root_key, "Team", &other_key, false),
            ("Other Root", &root_key, "Team", &team_key, false),
            ("Shop Root", &root_key, "Other Team", &team_key, false),
        ] {
            let root = ca(printable(root_name)).self_signed(root_key).unwrap();
            let team = ca(printable(team_name)).signed_by(team_key, &old_root).unwrap();
            let trusted = [root.der().clone()];
            let sent = [team.der().clone()];

            let host = ServerName::try_from("localhost").unwrap();
            let client = server_verifier(&trusted, true).unwrap();
            let by_client = client.verify_server_cert(broker.der(), &sent, &host, &[], UnixTime::now());
            assert_eq!(by_client.is_ok(), is_accepted, "{root_name}, {team_name}");

            let server = client_verifier(&trusted, true).unwrap();
            let by_server = server.verify_client_cert(broker.der(), &sent, UnixTime::now());
            assert_eq!(by_server.is_ok(), is_accepted, "{root_name}, {team_name}");
        }
    }

    #[test]
    fn a_trusted_certificate_of_version_1_can_issue_others() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/tls/version1.pem");
        assert!(may_issue(&CertificateDer::from_pem_file(path).unwrap()));
    }

    #[test]
    fn clients_without_a_ca_learn_that_their_certificate_is_trusted() {
        let [trusted, _] = issue(IsCa::NoCa, Vec::new());
        let verifier = client_verifier(&[trusted], true).unwrap();
        assert_eq!(verifier.root_hint_subjects().len(), 1);
    }
}
