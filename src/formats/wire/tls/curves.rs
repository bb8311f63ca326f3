//! What Java's TLS has and ring lacks: keys and key exchange on the curve P-521, and ECDSA with SHA-512 on any curve.

use std::sync::{Arc, LazyLock};

use p521::ecdsa::signature::Signer as _;
use p521::ecdsa::signature::hazmat::PrehashVerifier as _;
use p521::elliptic_curve::Generate as _;
use p521::elliptic_curve::sec1::ToSec1Point as _;
use ring::digest::{self, SHA256, SHA384, SHA512};
use rustls::crypto::{
    ActiveKeyExchange, CryptoProvider, KeyProvider, SharedSecret, SupportedKxGroup, WebPkiSupportedAlgorithms,
};
use rustls::pki_types::{AlgorithmIdentifier, InvalidSignature, PrivateKeyDer, SignatureVerificationAlgorithm, alg_id};
use rustls::sign::{Signer, SigningKey};
use rustls::{Error, NamedGroup, PeerMisbehaved, SignatureAlgorithm, SignatureScheme};

type Algorithm = &'static dyn SignatureVerificationAlgorithm;

const SCHEME: SignatureScheme = SignatureScheme::ECDSA_NISTP521_SHA512;

/// Returns ring's algorithms, followed by these.
pub(super) fn provider() -> CryptoProvider {
    let mut provider = super::ring_provider();
    // With TLS 1.2, servers only use a certificate whose curve the client offers for the key exchange.
    provider.kx_groups.push(&Group);
    provider.key_provider = &Keys;
    provider.signature_verification_algorithms = WebPkiSupportedAlgorithms {
        all: &ALL,
        mapping: &MAPPING,
    };
    provider
}

const fn ecdsa(curve: Curve, hash: Hash) -> Ecdsa {
    Ecdsa { curve, hash }
}

/// By the scheme that names their hash. TLS 1.3 uses only the first of a scheme, TLS 1.2 allows any curve.
static ADDED: [(SignatureScheme, Ecdsa); 5] = [
    (SCHEME, ecdsa(Curve::P521, Hash::Sha512)),
    (SCHEME, ecdsa(Curve::P384, Hash::Sha512)),
    (SCHEME, ecdsa(Curve::P256, Hash::Sha512)),
    (SignatureScheme::ECDSA_NISTP384_SHA384, ecdsa(Curve::P521, Hash::Sha384)),
    (SignatureScheme::ECDSA_NISTP256_SHA256, ecdsa(Curve::P521, Hash::Sha256)),
];

fn of_ring() -> WebPkiSupportedAlgorithms {
    super::ring_provider().signature_verification_algorithms
}

static ALL: LazyLock<Vec<Algorithm>> = LazyLock::new(|| {
    let added = ADDED.iter().map(|(_, algorithm)| algorithm as Algorithm);
    of_ring().all.iter().copied().chain(added).collect()
});

static BY_SCHEME: LazyLock<Vec<(SignatureScheme, Vec<Algorithm>)>> = LazyLock::new(|| {
    let schemes = of_ring().mapping.iter().copied().chain([(SCHEME, &[][..])]);
    let with_added = |(scheme, own): (SignatureScheme, &[Algorithm])| {
        let added = ADDED.iter().filter(|(of, _)| *of == scheme);
        let added = added.map(|(_, algorithm)| algorithm as Algorithm);
        (scheme, own.iter().copied().chain(added).collect())
    };
    schemes.map(with_added).collect()
});

static MAPPING: LazyLock<Vec<(SignatureScheme, &[Algorithm])>> =
    LazyLock::new(|| BY_SCHEME.iter().map(|(scheme, all)| (*scheme, &all[..])).collect());

#[derive(Debug)]
enum Curve {
    P256,
    P384,
    P521,
}

#[derive(Debug)]
enum Hash {
    Sha256,
    Sha384,
    Sha512,
}

#[derive(Debug)]
struct Ecdsa {
    curve: Curve,
    hash: Hash,
}

impl SignatureVerificationAlgorithm for Ecdsa {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let hash = match self.hash {
            Hash::Sha256 => digest::digest(&SHA256, message),
            Hash::Sha384 => digest::digest(&SHA384, message),
            Hash::Sha512 => digest::digest(&SHA512, message),
        };
        macro_rules! verify {
            ($curve:ident) => {
                $curve::ecdsa::VerifyingKey::from_sec1_bytes(key)
                    .and_then(|key| key.verify_prehash(hash.as_ref(), &$curve::ecdsa::Signature::from_der(signature)?))
            };
        }
        let verified = match self.curve {
            Curve::P256 => verify!(p256),
            Curve::P384 => verify!(p384),
            Curve::P521 => verify!(p521),
        };
        verified.map_err(|_| InvalidSignature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        match self.curve {
            Curve::P256 => alg_id::ECDSA_P256,
            Curve::P384 => alg_id::ECDSA_P384,
            Curve::P521 => alg_id::ECDSA_P521,
        }
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        match self.hash {
            Hash::Sha256 => alg_id::ECDSA_SHA256,
            Hash::Sha384 => alg_id::ECDSA_SHA384,
            Hash::Sha512 => alg_id::ECDSA_SHA512,
        }
    }
}

#[derive(Debug)]
struct Keys;

impl KeyProvider for Keys {
    fn load_private_key(&self, der: PrivateKeyDer<'static>) -> Result<Arc<dyn SigningKey>, Error> {
        rustls::crypto::ring::sign::any_supported_type(&der).or_else(|e| {
            let key = p521::SecretKey::from_der(der.secret_der()).map_err(|_| e)?;
            Ok(Arc::new(Key(key.into())) as _)
        })
    }
}

#[derive(Clone, Debug)]
struct Key(p521::ecdsa::SigningKey);

impl SigningKey for Key {
    fn choose_scheme(&self, offered: &[SignatureScheme]) -> Option<Box<dyn Signer>> {
        offered.contains(&SCHEME).then(|| Box::new(self.clone()) as _)
    }

    fn algorithm(&self) -> SignatureAlgorithm {
        SignatureAlgorithm::ECDSA
    }
}

impl Signer for Key {
    fn sign(&self, message: &[u8]) -> Result<Vec<u8>, Error> {
        let signature: p521::ecdsa::DerSignature =
            self.0.try_sign(message).map_err(|e| Error::General(e.to_string()))?;
        Ok(signature.as_bytes().to_vec())
    }

    fn scheme(&self) -> SignatureScheme {
        SCHEME
    }
}

#[derive(Debug)]
struct Group;

impl SupportedKxGroup for Group {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let secret = p521::ecdh::EphemeralSecret::generate_from_rng(&mut rand::rng());
        let public = secret.public_key().to_sec1_point(false).as_bytes().to_vec();
        Ok(Box::new(KeyExchange { secret, public }))
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::secp521r1
    }
}

struct KeyExchange {
    secret: p521::ecdh::EphemeralSecret,
    public: Vec<u8>,
}

impl ActiveKeyExchange for KeyExchange {
    fn complete(self: Box<Self>, peer: &[u8]) -> Result<SharedSecret, Error> {
        // TLS allows only uncompressed points.
        let peer = p521::PublicKey::from_sec1_bytes(peer)
            .ok()
            .filter(|_| peer.len() == self.public.len());
        let shared = self
            .secret
            .diffie_hellman(&peer.ok_or(PeerMisbehaved::InvalidKeyShare)?);
        Ok(SharedSecret::from(&shared.raw_secret_bytes()[..]))
    }

    fn pub_key(&self) -> &[u8] {
        &self.public
    }

    fn group(&self) -> NamedGroup {
        NamedGroup::secp521r1
    }
}
