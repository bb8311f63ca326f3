//! Encryption with passwords: PBES2 (RFC 8018), and the older algorithms of PKCS#12 (RFC 7292, appendix C).

use cbc::cipher::block_padding::Pkcs7;
use cbc::cipher::{BlockCipherDecrypt, BlockModeDecrypt, KeyInit, KeyIvInit};
use der::{Decode, Encode, ErrorKind};
use des::{TdesEde2, TdesEde3};
use pkcs5::pbes2::{self, PBES2_OID, PBKDF2_OID};
use rc2::Rc2;

use super::hash::{Hash, Purpose, Salt};
use super::tlv::{Der, INTEGER, OCTET_STRING, OID, SEQUENCE, dotted, encode, sequence};

const PKCS12_PBE: &[u8] = &[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x0c, 0x01];

/// Java's limit. More would keep the reader busy for minutes.
const MAX_ITERATIONS: u32 = 5_000_000;
/// What keytool uses.
pub(super) const ITERATIONS: u16 = 10_000;

/// Why something could not be decrypted.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum PbeError {
    #[error("the password is wrong")]
    WrongPassword,
    /// The password of the store is right.
    #[error("Cannot recover key")]
    WrongKeyPassword,
    #[error("malformed {0}")]
    Malformed(&'static str),
    #[error("the iteration count is not between 1 and {MAX_ITERATIONS}")]
    Iterations,
    #[error(
        "unsupported algorithm {0}; encrypt a PEM key again with 'openssl pkcs8 -topk8 -v2 aes256 -provider legacy -provider \
         default -in FILE -out new.key' and append its certificates, or a store with 'keytool -importkeystore -srckeystore FILE -destkeystore new.p12'"
    )]
    Unsupported(String),
}

fn unsupported(oid: Der<'_>) -> PbeError {
    PbeError::Unsupported(dotted(oid.0))
}

const MALFORMED: PbeError = PbeError::Malformed("encryption parameters");

/// A password as the algorithms need it.
pub(super) struct Password {
    utf8: Vec<u8>,
    /// Big-endian UTF-16 with a final zero, for PKCS#12's own algorithms.
    utf16: Vec<u8>,
}

impl Password {
    pub fn new(text: &str) -> Self {
        Self {
            utf8: text.as_bytes().to_vec(),
            utf16: text.encode_utf16().chain([0]).flat_map(u16::to_be_bytes).collect(),
        }
    }

    /// Returns the password in all forms that stores are written with, the right one first.
    pub fn forms(text: &str) -> Vec<Self> {
        let mut forms = vec![Self::new(text)];
        if text.is_empty() {
            // Some programs leave out the final zero.
            let utf16 = Vec::new();
            forms.push(Self {
                utf16,
                ..Self::new(text)
            });
        } else if !text.is_ascii() {
            // OpenSSL before 1.1 took each byte for a character.
            let utf16 = text.bytes().chain([0]).flat_map(|b| [0, b]).collect();
            forms.push(Self {
                utf16,
                ..Self::new(text)
            });
        }
        forms
    }

    pub fn pkcs12_key(&self, hash: Hash, purpose: Purpose, salt: Salt<'_>, len: usize) -> Vec<u8> {
        hash.pkcs12_key(purpose, &self.utf16, salt, len)
    }
}

fn decrypt_cbc<C: BlockCipherDecrypt + KeyInit>(key: &[u8], iv: &[u8], data: &[u8]) -> Result<Vec<u8>, PbeError> {
    let cipher = cbc::Decryptor::<C>::new_from_slices(key, iv).map_err(|_| MALFORMED)?;
    cipher
        .decrypt_padded_vec::<Pkcs7>(data)
        .map_err(|_| PbeError::WrongPassword)
}

/// Reads a salt and an iteration count, which is 1 by default. Returns the values after them, too.
pub(super) fn salt(values: Der<'_>) -> Result<(Salt<'_>, Der<'_>), PbeError> {
    let (bytes, rest) = values.expect(OCTET_STRING).ok_or(MALFORMED)?;
    let (iterations, rest) = match rest.expect(INTEGER) {
        Some((count, _)) if count.0.len() > 4 => return Err(PbeError::Iterations),
        Some((count, rest)) => (count.0.iter().fold(0, |n, b| (n << 8) | u32::from(*b)), rest),
        None => (1, rest),
    };
    if !(1..=MAX_ITERATIONS).contains(&iterations) {
        return Err(PbeError::Iterations);
    }
    let bytes = bytes.0;
    Ok((Salt { bytes, iterations }, rest))
}

/// Derives a key with the PBKDF2 `AlgorithmIdentifier` that comes next. Returns the values after it, too.
pub(super) fn pbkdf2<'a>(values: Der<'a>, password: &Password, len: usize) -> Result<(Vec<u8>, Der<'a>), PbeError> {
    let (oid, parameters, rest) = values.expect_oid_sequence().ok_or(MALFORMED)?;
    if oid.0 != PBKDF2_OID.as_bytes() {
        return Err(unsupported(oid));
    }
    let (parameters, _) = parameters.expect(SEQUENCE).ok_or(MALFORMED)?;
    let (salt, after) = salt(parameters)?;
    // The key's length, which the cipher determines anyway.
    let after = after.expect(INTEGER).map_or(after, |(_, after)| after);
    let hash = match after.expect_oid_sequence() {
        Some((oid, ..)) => Hash::from_hmac_oid(oid.0).ok_or_else(|| unsupported(oid))?,
        None => Hash::Sha1,
    };
    Ok((hash.pbkdf2(&password.utf8, salt, len), rest))
}

/// Decrypts `data` with the algorithm of `oid`.
pub(super) fn decrypt(
    oid: Der<'_>,
    parameters: Der<'_>,
    data: &[u8],
    password: &Password,
) -> Result<Vec<u8>, PbeError> {
    let (parameters, _) = parameters.expect(SEQUENCE).ok_or(MALFORMED)?;
    if oid.0 == PBES2_OID.as_bytes() {
        return decrypt_pbes2(parameters, data, password);
    }

    let Some(&[number @ 3..=6]) = oid.0.strip_prefix(PKCS12_PBE) else {
        return Err(unsupported(oid));
    };
    let (salt, _) = salt(parameters)?;
    let key = |len| password.pkcs12_key(Hash::Sha1, Purpose::Key, salt, len);
    let iv = password.pkcs12_key(Hash::Sha1, Purpose::Iv, salt, 8);

    match number {
        3 => decrypt_cbc::<TdesEde3>(&key(24), &iv, data),
        4 => decrypt_cbc::<TdesEde2>(&key(16), &iv, data),
        5 => decrypt_cbc::<Rc2>(&key(16), &iv, data),
        _ => decrypt_cbc::<Rc2>(&key(5), &iv, data),
    }
}

fn decrypt_pbes2(parameters: Der<'_>, data: &[u8], password: &Password) -> Result<Vec<u8>, PbeError> {
    // pkcs5 panics if the IV of 3DES is too short.
    let (_, _, scheme) = parameters.next().ok_or(MALFORMED)?;
    let (_, iv, _) = scheme.expect_oid_sequence().ok_or(MALFORMED)?;
    if iv.expect(OCTET_STRING).is_some_and(|(iv, _)| iv.0.len() < 8) {
        return Err(MALFORMED);
    }

    let parameters = pbes2::Parameters::from_der(&encode(SEQUENCE, parameters.0)).map_err(|e| match e.kind() {
        ErrorKind::OidUnknown { oid } => PbeError::Unsupported(oid.to_string()),
        _ => PbeError::Unsupported(format!("{PBES2_OID} with these parameters")),
    })?;

    // Java does not read scrypt either, whose parameters can ask for any amount of memory.
    let Some(derivation) = parameters.kdf.pbkdf2() else {
        return Err(PbeError::Unsupported(parameters.kdf.oid().to_string()));
    };
    if !(1..=MAX_ITERATIONS).contains(&derivation.iteration_count) {
        return Err(PbeError::Iterations);
    }

    parameters.decrypt(&password.utf8, data).map_err(|e| match e {
        pkcs5::Error::DecryptFailed => PbeError::WrongPassword,
        _ => MALFORMED,
    })
}

/// Decrypts an `EncryptedPrivateKeyInfo` into a PKCS#8 key.
pub(super) fn decrypt_key_with(der: &[u8], password: &Password) -> Result<Vec<u8>, PbeError> {
    let parts = || {
        let (info, _) = Der(der).expect(SEQUENCE)?;
        let (oid, parameters, rest) = info.expect_oid_sequence()?;
        Some((oid, parameters, rest.expect(OCTET_STRING)?.0))
    };
    let (oid, parameters, data) = parts().ok_or(PbeError::Malformed("encrypted key"))?;
    let key = decrypt(oid, parameters, data.0, password)?;
    // About one wrong password in 256 happens to produce valid padding.
    Der(&key).expect(SEQUENCE).ok_or(PbeError::WrongPassword)?;
    Ok(key)
}

/// Decrypts an `EncryptedPrivateKeyInfo`, such as an `ENCRYPTED PRIVATE KEY` in PEM, into a PKCS#8 key.
///
/// # Errors
/// A wrong password, an unsupported algorithm or malformed bytes.
pub fn decrypt_key(der: &[u8], password: &str) -> Result<Vec<u8>, PbeError> {
    decrypt_key_with(der, &Password::new(password))
}

/// Encrypts as keytool does: with AES-256 and a key from PBKDF2 with HMAC-SHA256. Returns the `AlgorithmIdentifier` and
/// the encrypted bytes.
pub(super) fn encrypt(data: &[u8], password: &Password) -> (Vec<u8>, Vec<u8>) {
    let salt: [u8; 20] = rand::random();
    let parameters = pbes2::Parameters::generate_pbkdf2_sha256_aes256cbc(ITERATIONS.into(), &salt, rand::random())
        .expect("a valid salt and iteration count");

    let encrypted = parameters.encrypt(&password.utf8, data).expect("valid parameters");
    let parameters = parameters.to_der().expect("parameters of a fixed size");
    (sequence(&[&encode(OID, PBES2_OID.as_bytes()), &parameters]), encrypted)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn iteration_counts_are_bounded_as_in_java() {
        let count = |count: &[u8]| {
            let values = [encode(OCTET_STRING, b"salt"), encode(INTEGER, count)].concat();
            salt(Der(&values)).map(|(salt, _)| salt.iterations)
        };
        assert_eq!(count(&[0x4c, 0x4b, 0x40]), Ok(5_000_000));
        for refused in [&[0x4c, 0x4b, 0x41][..], &[0], &[], &[1, 0, 0, 0, 0]] {
            assert_eq!(count(refused), Err(PbeError::Iterations));
        }
        let values = encode(OCTET_STRING, b"salt");
        assert_eq!(salt(Der(&values)).unwrap().0.iterations, 1);
    }

    #[test]
    fn a_short_iv_is_malformed() {
        let salt = sequence(&[&encode(OCTET_STRING, b"salt"), &encode(INTEGER, &[1])]);
        let derivation = sequence(&[&encode(OID, PBKDF2_OID.as_bytes()), &salt]);
        let cipher = encode(OID, pbes2::DES_EDE3_CBC_OID.as_bytes());
        let parameters = [derivation, sequence(&[&cipher, &encode(OCTET_STRING, b"iv")])].concat();

        let decrypted = decrypt_pbes2(Der(&parameters), &[0; 8], &Password::new("secret"));
        assert_eq!(decrypted, Err(MALFORMED));
    }
}
