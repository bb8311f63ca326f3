//! Hashes passwords into keys: PBKDF2 (RFC 8018) and the older derivation of PKCS#12 (RFC 7292, appendix B).

use hmac::{Hmac, KeyInit, Mac};
use sha2::Digest;

/// Evaluates an expression in which the given name stands for the type of a [`Hash`].
macro_rules! with_digest {
    ($hash:expr, $name:ident => $body:expr) => {
        with_digest!($hash, $name => $body, Sha1: sha1, Sha224: sha2, Sha256: sha2, Sha384: sha2, Sha512: sha2, Sha512_256: sha2)
    };
    ($hash:expr, $name:ident => $body:expr, $($kind:ident: $package:ident),+) => {
        match $hash {
            $(Hash::$kind => {
                type $name = $package::$kind;
                $body
            })+
        }
    };
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hash {
    Sha1,
    Sha224,
    Sha256,
    Sha384,
    Sha512,
    Sha512_256,
}

/// What is hashed with a password, and how often.
#[derive(Clone, Copy, Debug)]
pub(super) struct Salt<'a> {
    pub bytes: &'a [u8],
    pub iterations: u32,
}

/// What a key of PKCS#12 is for.
#[derive(Clone, Copy, Debug)]
pub(super) enum Purpose {
    Key = 1,
    Iv = 2,
    Mac = 3,
}

impl Hash {
    /// Finds a digest by its object identifier.
    pub fn from_digest_oid(oid: &[u8]) -> Option<Self> {
        match oid {
            [0x2b, 0x0e, 0x03, 0x02, 0x1a] => Some(Self::Sha1),
            [0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, n] => match n {
                1 => Some(Self::Sha256),
                2 => Some(Self::Sha384),
                3 => Some(Self::Sha512),
                4 => Some(Self::Sha224),
                6 => Some(Self::Sha512_256),
                _ => None,
            },
            _ => None,
        }
    }

    /// Finds the digest of an HMAC by the HMAC's object identifier.
    pub fn from_hmac_oid(oid: &[u8]) -> Option<Self> {
        match oid.strip_prefix(&[0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x02])? {
            [7] => Some(Self::Sha1),
            [8] => Some(Self::Sha224),
            [9] => Some(Self::Sha256),
            [10] => Some(Self::Sha384),
            [11] => Some(Self::Sha512),
            [13] => Some(Self::Sha512_256),
            _ => None,
        }
    }

    fn digest(self, parts: &[&[u8]]) -> Vec<u8> {
        with_digest!(self, D => D::digest(parts.concat()).to_vec())
    }

    const fn block_len(self) -> usize {
        match self {
            Self::Sha1 | Self::Sha224 | Self::Sha256 => 64,
            Self::Sha384 | Self::Sha512 | Self::Sha512_256 => 128,
        }
    }

    pub fn hmac(self, key: &[u8], data: &[u8]) -> Vec<u8> {
        with_digest!(self, D => {
            let hmac = Hmac::<D>::new_from_slice(key).expect("HMAC takes keys of any length");
            hmac.chain_update(data).finalize().into_bytes().to_vec()
        })
    }

    pub fn pbkdf2(self, password: &[u8], salt: Salt<'_>, len: usize) -> Vec<u8> {
        let mut key = vec![0; len];
        with_digest!(self, D => pbkdf2::pbkdf2_hmac::<D>(password, salt.bytes, salt.iterations, &mut key));
        key
    }

    /// Derives a key as in PKCS#12. `password` is in UTF-16.
    pub fn pkcs12_key(self, purpose: Purpose, password: &[u8], salt: Salt<'_>, len: usize) -> Vec<u8> {
        let block_len = self.block_len();
        let repeated = |bytes: &[u8]| -> Vec<u8> {
            let len = bytes.len().next_multiple_of(block_len);
            bytes.iter().copied().cycle().take(len).collect()
        };
        let diversifier = vec![purpose as u8; block_len];
        let mut input = [repeated(salt.bytes), repeated(password)].concat();
        let mut key = Vec::new();
        loop {
            let mut digest = self.digest(&[&diversifier, &input]);
            for _ in 1..salt.iterations {
                digest = self.digest(&[&digest]);
            }
            key.extend_from_slice(&digest);
            if key.len() >= len {
                key.truncate(len);
                return key;
            }
            // Adds the digest and 1 to each block, as big-endian numbers.
            let digest: Vec<u8> = digest.iter().copied().cycle().take(block_len).collect();
            for block in input.chunks_mut(block_len) {
                let mut carry = 1;
                for (byte, add) in block.iter_mut().zip(&digest).rev() {
                    carry += u16::from(*byte) + u16::from(*add);
                    *byte = carry as u8;
                    carry >>= 8;
                }
            }
        }
    }
}
