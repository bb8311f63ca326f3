//! Reads JKS, Java's legacy key store format, and decrypts the keys in it.
//!
//! All numbers are big-endian. The file has a magic number (`feedfeed`), a version and an entry count, then the entries
//! (1: key with chain, 2: trusted certificate), each with alias and timestamp, and finally a SHA-1 digest of the salted
//! password and everything before it. Keys are XORed with a stream of SHA-1 digests of the password. This is weak
//! encryption, so JKS is never written.

use ring::digest::{Context, Digest, SHA1_FOR_LEGACY_USE_ONLY};
use rustls_pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};

use super::Identity;
use super::store::Contents;
use super::tlv::{Der, OCTET_STRING, SEQUENCE};

pub(super) const MAGIC: [u8; 4] = [0xfe, 0xed, 0xfe, 0xed];

const SALT: &[u8] = b"Mighty Aphrodite";
const SHA1_LEN: usize = 20;

struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    fn take(&mut self, n: usize) -> Result<&'a [u8], String> {
        let taken = self.0.get(..n).ok_or("the file is truncated")?;
        self.0 = &self.0[n..];
        Ok(taken)
    }

    fn u32(&mut self) -> Result<u32, String> {
        let b = self.take(4)?;
        Ok(u32::from_be_bytes([b[0], b[1], b[2], b[3]]))
    }

    /// Reads bytes with a 32-bit length prefix.
    fn block(&mut self) -> Result<&'a [u8], String> {
        let n = self.u32()?;
        self.take(usize::try_from(n).map_err(|e| e.to_string())?)
    }

    /// Reads a string with a 16-bit length prefix.
    fn text(&mut self) -> Result<&'a [u8], String> {
        let b = self.take(2)?;
        self.take(usize::from(u16::from_be_bytes([b[0], b[1]])))
    }

    /// Reads a certificate. In version 2 of the format, its type comes first.
    fn certificate(&mut self, version: u32) -> Result<CertificateDer<'static>, String> {
        if version == 2 {
            self.text()?;
        }
        Ok(CertificateDer::from(self.block()?.to_vec()))
    }
}

fn sha1(parts: &[&[u8]]) -> Digest {
    let mut sum = Context::new(&SHA1_FOR_LEGACY_USE_ONLY);
    parts.iter().for_each(|part| sum.update(part));
    sum.finish()
}

/// Reads a store. Without `password` it is not verified, as in Java. Without any password its keys are skipped.
pub(super) fn read(bytes: &[u8], password: Option<&str>, key_password: Option<&str>) -> Result<Contents, String> {
    read_store(bytes, password, key_password.or(password))
}

/// Reads the trusted certificates of a store, which needs no password for keys.
pub(super) fn trusted(bytes: &[u8], password: Option<&str>) -> Result<Vec<CertificateDer<'static>>, String> {
    Ok(read_store(bytes, password, None)?.trusted)
}

fn read_store(bytes: &[u8], password: Option<&str>, key_password: Option<&str>) -> Result<Contents, String> {
    let body_len = bytes.len().checked_sub(SHA1_LEN).ok_or("the file is truncated")?;
    let (body, digest) = bytes.split_at(body_len);
    if let Some(password) = password
        && sha1(&[&utf16(password), SALT, body]).as_ref() != digest
    {
        return Err("keystore password was incorrect".into());
    }
    let mut reader = Reader(body);
    reader.take(MAGIC.len())?;
    let version = reader.u32()?;
    if !matches!(version, 1 | 2) {
        return Err(format!("Invalid keystore format: version {version}"));
    }
    let (mut trusted, mut keys, mut locked) = (Vec::new(), Vec::new(), None);
    for _ in 0..reader.u32()? {
        let kind = reader.u32()?;
        let alias = String::from_utf8_lossy(reader.text()?).into_owned();
        reader.take(8)?;
        match kind {
            1 => {
                let protected = reader.block()?;
                let mut chain = Vec::new();
                for _ in 0..reader.u32()? {
                    chain.push(reader.certificate(version)?);
                }
                trusted.extend(chain.first().cloned());
                match key_password.map(|password| unprotect(protected, password)) {
                    Some(Ok(key)) => {
                        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key));
                        keys.push((alias, Identity { chain, key }));
                    }
                    Some(Err(why)) => locked = Some(why),
                    None => {}
                }
            }
            2 => trusted.push(reader.certificate(version)?),
            other => return Err(format!("Unrecognized keystore entry: {other}")),
        }
    }
    match locked {
        Some(why) if keys.is_empty() => Err(why),
        _ => Ok(Contents::new(trusted, keys)),
    }
}

fn utf16(password: &str) -> Vec<u8> {
    password.encode_utf16().flat_map(u16::to_be_bytes).collect()
}

/// Decrypts a key: an `EncryptedPrivateKeyInfo` that holds salt, key and checksum. Java:
/// `sun.security.provider.KeyProtector.recover`.
fn unprotect(protected: &[u8], password: &str) -> Result<Vec<u8>, String> {
    let sealed = || {
        let (info, _) = Der(protected).expect(SEQUENCE)?;
        let (_, rest) = info.expect(SEQUENCE)?;
        Some(rest.expect(OCTET_STRING)?.0.0)
    };
    let sealed = sealed().ok_or("malformed private key entry")?;
    if sealed.len() < 2 * SHA1_LEN {
        return Err("malformed private key entry".into());
    }
    let (salt, rest) = sealed.split_at(SHA1_LEN);
    let (locked, check) = rest.split_at(rest.len() - SHA1_LEN);
    let password = utf16(password);
    let mut sum = salt.to_vec();
    let mut key = Vec::with_capacity(locked.len());
    for chunk in locked.chunks(SHA1_LEN) {
        sum = sha1(&[&password, &sum]).as_ref().to_vec();
        key.extend(chunk.iter().zip(&sum).map(|(a, b)| a ^ b));
    }
    if sha1(&[&password, &key]).as_ref() != check {
        return Err("Cannot recover key".into());
    }
    Ok(key)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_stores_never_panic() {
        let path = format!("{}/../../tests/fixtures/tls/client.jks", env!("CARGO_MANIFEST_DIR"));
        let good = std::fs::read(path).unwrap();
        assert!(
            read(&good, Some("secret"), Some("keysecret"))
                .unwrap()
                .identity
                .is_some()
        );
        assert_eq!(
            read(&good, Some("secret"), Some("other")).err().as_deref(),
            Some("Cannot recover key")
        );
        for cut in 0..good.len() {
            assert!(read(&good[..cut], Some("secret"), None).is_err());
            let _ = read(&good[..cut], None, None);
        }
        let mut seed = 11u64;
        for _ in 0..2000 {
            let mut bad = good.clone();
            seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            let at = (seed >> 33) as usize % bad.len();
            bad[at] ^= 1 << (seed % 8);
            let _ = read(&bad, None, Some("keysecret"));
        }
    }
}
