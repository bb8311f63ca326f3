//! Verifies a server's certificate with WebPKI, and accepts what Java's clients accept beyond that.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::relaxed::Chain;
use super::{host_name, trust};

#[derive(Debug)]
pub(super) struct JavaCompatibleVerifier {
    /// The trusted certificates that may issue others.
    pub issuers: RootCertStore,
    pub trusted: Vec<CertificateDer<'static>>,
    /// Whether they come from a trust store of the user, not from the system.
    pub is_private: bool,
    pub verify_hostname: bool,
    pub algorithms: WebPkiSupportedAlgorithms,
}

impl ServerCertVerifier for JavaCompatibleVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let chain = Chain::new(end_entity, intermediates);
        let parsed = ParsedCertificate::try_from(&chain.end_entity)?;
        if !trust::contains(&self.trusted, end_entity, now)? {
            chain.with_algorithms(self.algorithms.all, |algorithms| {
                verify_server_cert_signed_by_trust_anchor(&parsed, &self.issuers, &chain.intermediates, now, algorithms)
            })?;
        }
        let is_named = host_name::is_common_name(end_entity, server_name)
            || (self.is_private && host_name::is_private_name(end_entity, server_name));
        if self.verify_hostname && !is_named {
            verify_server_name(&parsed, server_name)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, &Chain::new(cert, &[]).end_entity, dss, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, &Chain::new(cert, &[]).end_entity, dss, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
