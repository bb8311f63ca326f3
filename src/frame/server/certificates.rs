//! Certificates for `kt broker --tls`: a CA and the server and client certificates it signs, as PEM and PKCS12.

use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use kt_formats::text;
use kt_formats::wire::tls::pkcs12;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair, KeyUsagePurpose,
};

/// The password of the PKCS12 files. Java requires one, but only the file permissions protect the keys.
pub const STORE_PASSWORD: &str = "changeit";

/// The client's common name. Its principal in ACLs is `User:CN=client`.
const CLIENT: &str = "client";

/// The directory with the certificate files.
#[derive(Debug)]
pub struct Certificates {
    dir: PathBuf,
}

impl Certificates {
    /// Creates the missing files in `dir`. An existing CA is kept, so that clients still trust the broker. The server
    /// certificate is always replaced, because the broker may listen on another host now.
    ///
    /// # Errors
    /// Files that cannot be read, written or parsed.
    pub fn create(dir: &Path, host: &str) -> io::Result<Self> {
        fs::create_dir_all(dir)?;
        let this = Self { dir: dir.to_owned() };
        let key = match text::read_settings(this.path("tls-ca.key")) {
            Ok(pem) => KeyPair::from_pem(&pem).map_err(failed)?,
            Err(e) if e.kind() == io::ErrorKind::NotFound => generate_key().map_err(failed)?,
            Err(e) => return Err(e),
        };
        let params = authority()?;
        // A new certificate with the same name and key would do as well, but clients may have the old one.
        let authority = match text::read_settings(this.path("tls-ca.pem")) {
            Ok(pem) => der_of(&pem)?,
            Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
            Err(_) => {
                let certificate = params.self_signed(&key).map_err(failed)?;
                this.write("tls-ca.key", key.serialize_pem().as_bytes())?;
                this.write("tls-ca.pem", certificate.pem().as_bytes())?;
                certificate.der().to_vec()
            }
        };
        this.write("tls-ca.p12", &pkcs12::trust_store("ca", &authority, STORE_PASSWORD))?;
        let issuer = Issuer::new(params, key);
        let mut names = vec![host.to_owned(), "localhost".into(), "127.0.0.1".into(), "::1".into()];
        names.dedup();
        this.issue("tls-server", "server", names, (&issuer, &authority))?;
        if !this.path("tls-client.pem").exists() {
            this.issue("tls-client", CLIENT, Vec::new(), (&issuer, &authority))?;
        }
        Ok(this)
    }

    pub fn dir(&self) -> &Path {
        &self.dir
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.join(name)
    }

    fn issue(
        &self,
        file: &str,
        name: &str,
        hosts: Vec<String>,
        (issuer, authority): (&Issuer<'_, KeyPair>, &[u8]),
    ) -> io::Result<()> {
        let usage = match name {
            CLIENT => ExtendedKeyUsagePurpose::ClientAuth,
            _ => ExtendedKeyUsagePurpose::ServerAuth,
        };
        let mut params = CertificateParams::new(hosts).map_err(failed)?;
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.distinguished_name.push(DnType::CommonName, name);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.extended_key_usages = vec![usage];
        // Python 3.13 refuses certificates that do not name the key that signed them.
        params.use_authority_key_identifier_extension = true;
        let key = generate_key().map_err(failed)?;
        let certificate = params.signed_by(&key, issuer).map_err(failed)?;
        let pem = format!("{}{}", key.serialize_pem(), certificate.pem());
        self.write(&format!("{file}.pem"), pem.as_bytes())?;
        let chain = [certificate.der().as_ref(), authority];
        let store = pkcs12::key_store(name, key.serialized_der(), &chain, STORE_PASSWORD);
        self.write(&format!("{file}.p12"), &store)
    }

    /// Writes a file that only its owner can read. Only keys need this, but one mode for all files is simpler.
    fn write(&self, name: &str, content: &[u8]) -> io::Result<()> {
        kt_formats::files::create_file_for_owner(&self.path(name))?.write_all(content)
    }
}

fn authority() -> io::Result<CertificateParams> {
    let mut params = CertificateParams::new(Vec::new()).map_err(failed)?;
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params.distinguished_name = rcgen::DistinguishedName::new();
    params
        .distinguished_name
        .push(DnType::CommonName, "kt broker authority");
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

fn der_of(pem: &str) -> io::Result<Vec<u8>> {
    use rustls_pki_types::pem::PemObject;
    let der = rustls_pki_types::CertificateDer::from_pem_slice(pem.as_bytes()).map_err(failed)?;
    Ok(der.to_vec())
}

fn failed(e: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("certificates: {e}"))
}

/// P-256 is faster than rcgen's default, and every client has it.
fn generate_key() -> Result<KeyPair, rcgen::Error> {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_existing_ca_is_kept_and_files_are_private() {
        use std::os::unix::fs::PermissionsExt;
        let dir = tempfile::tempdir().unwrap();
        let read = |name: &str| fs::read(dir.path().join(name)).unwrap();
        Certificates::create(dir.path(), "127.0.0.1").unwrap();
        let (authority, client) = (read("tls-ca.pem"), read("tls-client.pem"));
        Certificates::create(dir.path(), "example.org").unwrap();
        assert_eq!((read("tls-ca.pem"), read("tls-client.pem")), (authority, client));
        for entry in fs::read_dir(dir.path()).unwrap() {
            let entry = entry.unwrap();
            let mode = entry.metadata().unwrap().permissions().mode();
            assert_eq!(mode & 0o077, 0, "{:?}", entry.file_name());
        }
    }
}
