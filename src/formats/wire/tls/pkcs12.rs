//! Reads and writes PKCS#12 stores (RFC 7292), Java's default format since version 9.
//!
//! A store is a sequence of "safes", each plain or encrypted as a whole, and a MAC over all of them. A safe is a sequence
//! of "bags" with a certificate or a key, which is usually encrypted by itself. Attributes say what belongs together: a
//! key and its certificate have the same `localKeyId`, and Java marks the certificates that it trusts.

mod ber;
#[cfg(test)]
mod tests;
mod write;

use rustls_pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};

use super::Identity;
use super::certificate::Certificate;
use super::hash::{Hash, Purpose};
use super::pbe::{self, Password, PbeError};
use super::store::Contents;
use super::tlv::{Der, INTEGER, OCTET_STRING, OID, SEQUENCE, SET, dotted};
pub use write::{key_store, trust_store};

const DATA: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x07, 0x01];
const ENCRYPTED_DATA: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x07, 0x06];
const PBMAC1: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x05, 0x0e];
const X509_CERTIFICATE: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x09, 0x16, 0x01];

const KEY_BAG: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x0c, 0x0a, 0x01, 0x01];
const ENCRYPTED_KEY_BAG: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x0c, 0x0a, 0x01, 0x02];
const CERTIFICATE_BAG: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x0c, 0x0a, 0x01, 0x03];

const FRIENDLY_NAME: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x09, 0x14];
const LOCAL_KEY_ID: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x09, 0x15];
/// Java's mark of a trusted certificate. Without it, Java only uses a certificate to complete chains.
const TRUSTED_KEY_USAGE: &[u8] = &[0x60, 0x86, 0x48, 0x01, 0x86, 0xf9, 0x66, 0xad, 0xca, 0x7b, 0x01, 0x01];

/// The tag of an explicitly tagged value.
const WRAPPED: u8 = 0xa0;

const MALFORMED: PbeError = PbeError::Malformed("PKCS12 store");

/// Reads a store. Without `password`, its MAC is not verified, as in Java, and encrypted keys are skipped.
pub(super) fn read(bytes: &[u8], password: Option<&str>, key_password: Option<&str>) -> Result<Contents, String> {
    read_store(bytes, password, key_password, true)
}

/// Reads the trusted certificates of a store, which needs no password for keys.
pub(super) fn trusted(bytes: &[u8], password: Option<&str>) -> Result<Vec<CertificateDer<'static>>, String> {
    Ok(read_store(bytes, password, None, false)?.trusted)
}

fn read_store(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
    needs_keys: bool,
) -> Result<Contents, String> {
    let store = ber::to_der(bytes).ok_or("Invalid keystore format")?;
    for form in Password::forms(password.unwrap_or_default()) {
        let mut reader = Reader {
            password: form,
            has_password: password.is_some(),
            is_verified: false,
            needs_keys,
            key_password: key_password.map(Password::new),
            certificates: Vec::new(),
            keys: Vec::new(),
        };
        match reader.store(&store) {
            Ok(()) => return Ok(reader.contents()),
            Err(PbeError::WrongPassword) => {}
            Err(e) => return Err(e.to_string()),
        }
    }
    Err(match password {
        Some(_) => "keystore password was incorrect".into(),
        None => "the keystore is encrypted, and no password is set".into(),
    })
}

/// A certificate or a key, and its attributes.
#[derive(Debug)]
struct Bag {
    content: Vec<u8>,
    /// The alias in UTF-16.
    name: Vec<u8>,
    key_id: Option<Vec<u8>>,
    is_trusted: bool,
}

struct Reader {
    password: Password,
    has_password: bool,
    is_verified: bool,
    needs_keys: bool,
    key_password: Option<Password>,
    certificates: Vec<Bag>,
    keys: Vec<Bag>,
}

/// Returns the octet string in an explicitly tagged value.
fn octets(wrapped: Der<'_>) -> Option<&[u8]> {
    Some(wrapped.expect(WRAPPED)?.0.expect(OCTET_STRING)?.0.0)
}

impl Reader {
    fn store(&mut self, store: &[u8]) -> Result<(), PbeError> {
        let parts = || {
            let (_, rest) = Der(store).expect(SEQUENCE)?.0.expect(INTEGER)?;
            let (kind, content, mac) = rest.expect_oid_sequence()?;
            (kind.0 == DATA).then_some((octets(content)?, mac))
        };
        let (safes, mac) = parts().ok_or(MALFORMED)?;
        if self.has_password
            && let Some((mac, _)) = mac.expect(SEQUENCE)
        {
            self.verify(mac, safes)?;
            self.is_verified = true;
        }
        let safes = ber::to_der(safes).ok_or(MALFORMED)?;
        let (mut safes, _) = Der(&safes).expect(SEQUENCE).ok_or(MALFORMED)?;
        while let Some((kind, content, rest)) = safes.expect_oid_sequence() {
            match kind.0 {
                DATA => self.bags(octets(content).ok_or(MALFORMED)?)?,
                // A wrong password can also decrypt to nonsense.
                ENCRYPTED_DATA => match self.bags(&self.decrypted(content)?) {
                    Err(PbeError::Malformed(_)) => return Err(PbeError::WrongPassword),
                    done => done?,
                },
                _ => {}
            }
            safes = rest;
        }
        Ok(())
    }

    fn verify(&self, mac: Der<'_>, data: &[u8]) -> Result<(), PbeError> {
        let parts = || {
            let (info, salt) = mac.expect(SEQUENCE)?;
            let (kind, parameters, digest) = info.expect_oid_sequence()?;
            let (digest, _) = digest.expect(OCTET_STRING)?;
            (digest.0.len() <= 64).then_some((kind, parameters, digest.0, salt))
        };
        let (kind, parameters, digest, salt) = parts().ok_or(MALFORMED)?;
        let (hash, key) = if kind.0 == PBMAC1 {
            let (parameters, _) = parameters.expect(SEQUENCE).ok_or(MALFORMED)?;
            let (key, rest) = pbe::pbkdf2(parameters, &self.password, digest.len())?;
            let (hmac, ..) = rest.expect_oid_sequence().ok_or(MALFORMED)?;
            (Hash::from_hmac_oid(hmac.0), key)
        } else {
            let (salt, _) = pbe::salt(salt)?;
            let hash = Hash::from_digest_oid(kind.0);
            let key = hash.map(|hash| self.password.pkcs12_key(hash, Purpose::Mac, salt, digest.len()));
            (hash, key.unwrap_or_default())
        };
        let hash = hash.ok_or_else(|| PbeError::Unsupported(dotted(kind.0)))?;
        match hash.hmac(&key, data) == digest {
            true => Ok(()),
            false => Err(PbeError::WrongPassword),
        }
    }

    /// Decrypts the content of an `EncryptedData`.
    fn decrypted(&self, content: Der<'_>) -> Result<Vec<u8>, PbeError> {
        let parts = || {
            let (data, _) = content.expect(WRAPPED)?.0.expect(SEQUENCE)?;
            let (_, info) = data.expect(INTEGER)?;
            let (_, info, _) = info.expect_oid_sequence()?;
            let (kind, parameters, encrypted) = info.expect_oid_sequence()?;
            Some((kind, parameters, encrypted.next()?))
        };
        let (kind, parameters, (tag, encrypted, _)) = parts().ok_or(MALFORMED)?;
        let encrypted = match tag {
            WRAPPED => ber::joined(encrypted),
            _ => encrypted.0.to_vec(),
        };
        pbe::decrypt(kind, parameters, &encrypted, &self.password)
    }

    fn bags(&mut self, safe: &[u8]) -> Result<(), PbeError> {
        let safe = ber::to_der(safe).ok_or(MALFORMED)?;
        let (mut bags, _) = Der(&safe).expect(SEQUENCE).ok_or(MALFORMED)?;
        while let Some((kind, bag, rest)) = bags.expect_oid_sequence() {
            let (value, attributes) = bag.expect(WRAPPED).ok_or(MALFORMED)?;
            match kind.0 {
                CERTIFICATE_BAG => {
                    let (kind, content, _) = value.expect_oid_sequence().ok_or(MALFORMED)?;
                    if kind.0 == X509_CERTIFICATE {
                        let certificate = octets(content).ok_or(MALFORMED)?.to_vec();
                        self.certificates.push(Bag::new(certificate, attributes));
                    }
                }
                KEY_BAG => self.keys.push(Bag::new(value.0.to_vec(), attributes)),
                ENCRYPTED_KEY_BAG if !self.needs_keys => self.keys.push(Bag::new(Vec::new(), attributes)),
                ENCRYPTED_KEY_BAG => match self.decrypted_key(value.0) {
                    Err(PbeError::WrongPassword) if !self.has_password => {}
                    key => self.keys.push(Bag::new(key?, attributes)),
                },
                _ => {}
            }
            bags = rest;
        }
        Ok(())
    }

    /// Decrypts a key with its own password or with that of the store.
    fn decrypted_key(&self, key: &[u8]) -> Result<Vec<u8>, PbeError> {
        let own = self.key_password.as_ref().map(|own| pbe::decrypt_key_with(key, own));
        match own.unwrap_or(Err(PbeError::WrongPassword)) {
            Err(_) => pbe::decrypt_key_with(key, &self.password).map_err(|e| match e {
                PbeError::WrongPassword if self.is_verified => PbeError::WrongKeyPassword,
                e => e,
            }),
            decrypted => decrypted,
        }
    }

    /// Java also trusts the certificates of keys.
    fn contents(mut self) -> Contents {
        let trusted = self.certificates.iter().filter(|bag| bag.is_trusted);
        let mut trusted: Vec<_> = trusted.map(|bag| CertificateDer::from(bag.content.clone())).collect();
        let mut keys = Vec::new();
        let mut unnamed = 0;
        for key in std::mem::take(&mut self.keys) {
            let is_owner = |bag: &&Bag| bag.key_id == key.key_id && !bag.is_trusted;
            let Some(owner) = self.certificates.iter().find(is_owner) else {
                continue;
            };
            let chain = self.chain(&owner.content);
            trusted.push(chain[0].clone());
            let units: Vec<u16> = key
                .name
                .as_chunks()
                .0
                .iter()
                .map(|unit| u16::from_be_bytes(*unit))
                .collect();
            let mut alias = String::from_utf16_lossy(&units);
            if alias.is_empty() {
                unnamed += 1;
                alias = unnamed.to_string();
            }
            let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(key.content));
            keys.push((alias, Identity { chain, key }));
        }
        Contents::new(trusted, keys)
    }

    /// Returns a certificate, its issuer, the issuer's issuer and so on.
    fn chain(&self, certificate: &[u8]) -> Vec<CertificateDer<'static>> {
        let mut chain = vec![CertificateDer::from(certificate.to_vec())];
        loop {
            let issuer = chain
                .last()
                .and_then(|last| Certificate::parse(last)?.issuer().comparable());
            let is_issuer =
                |bag: &&Bag| Certificate::parse(&bag.content).and_then(|c| c.subject().comparable()) == issuer;
            match self.certificates.iter().find(is_issuer) {
                Some(bag) if issuer.is_some() && !chain.iter().any(|known| **known == *bag.content) => {
                    chain.push(CertificateDer::from(bag.content.clone()));
                }
                _ => return chain,
            }
        }
    }
}

impl Bag {
    fn new(content: Vec<u8>, attributes: Der<'_>) -> Self {
        let attributes = attributes.expect(SET).map_or(Der(&[]), |(attributes, _)| attributes);
        let attribute = |wanted: &[u8]| {
            attributes.values().find_map(|(_, attribute)| {
                let (oid, values) = attribute.expect(OID)?;
                let (value, _) = values.expect(SET)?;
                (oid.0 == wanted).then_some(value.next()?.1.0.to_vec())
            })
        };
        Self {
            content,
            name: attribute(FRIENDLY_NAME).unwrap_or_default(),
            key_id: attribute(LOCAL_KEY_ID),
            is_trusted: attribute(TRUSTED_KEY_USAGE).is_some(),
        }
    }
}
