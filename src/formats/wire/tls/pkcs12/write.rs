//! Writes stores as keytool does. Java 8u301, 11.0.12, 17 and OpenSSL 1.1 read them.

use super::{
    CERTIFICATE_BAG, DATA, ENCRYPTED_DATA, ENCRYPTED_KEY_BAG, FRIENDLY_NAME, LOCAL_KEY_ID, TRUSTED_KEY_USAGE, WRAPPED,
    X509_CERTIFICATE,
};
use crate::wire::tls::hash::{Hash, Purpose, Salt};
use crate::wire::tls::pbe::{self, ITERATIONS, Password};
use crate::wire::tls::tlv::{INTEGER, OCTET_STRING, OID, SET, encode, sequence};

const SHA256: &[u8] = &[0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x02, 0x01];
const ANY_EXTENDED_KEY_USAGE: &[u8] = &[0x55, 0x1d, 0x25, 0x00];
const BMP_STRING: u8 = 0x1e;
/// Connects the key with its certificate.
const KEY_ID: &[u8] = b"1";

/// Returns a store with one trusted certificate.
pub fn trust_store(alias: &str, certificate: &[u8], password: &str) -> Vec<u8> {
    let usage = attribute(TRUSTED_KEY_USAGE, &encode(OID, ANY_EXTENDED_KEY_USAGE));
    let password = Password::new(password);
    let safe = sequence(&[&certificate_bag(certificate, &[name(alias), usage])]);
    store(&[encrypted(&safe, &password)], &password)
}

/// Returns a store with a PKCS#8 key and its certificates, the key's own first.
pub fn key_store(alias: &str, pkcs8: &[u8], chain: &[&[u8]], password: &str) -> Vec<u8> {
    let password = Password::new(password);
    let attributes = [name(alias), attribute(LOCAL_KEY_ID, &encode(OCTET_STRING, KEY_ID))];
    let certificates = chain.iter().enumerate().map(|(n, certificate)| match n {
        0 => certificate_bag(certificate, &attributes),
        _ => certificate_bag(certificate, &[]),
    });
    let certificates = sequence(&[&certificates.collect::<Vec<_>>().concat()]);
    let (algorithm, key) = pbe::encrypt(pkcs8, &password);
    let key = sequence(&[&algorithm, &encode(OCTET_STRING, &key)]);
    let key = sequence(&[&bag(ENCRYPTED_KEY_BAG, &key, &attributes)]);
    store(&[data(&key), encrypted(&certificates, &password)], &password)
}

fn attribute(oid: &[u8], value: &[u8]) -> Vec<u8> {
    sequence(&[&encode(OID, oid), &encode(SET, value)])
}

fn name(alias: &str) -> Vec<u8> {
    let utf16: Vec<u8> = alias.encode_utf16().flat_map(u16::to_be_bytes).collect();
    attribute(FRIENDLY_NAME, &encode(BMP_STRING, &utf16))
}

fn bag(kind: &[u8], value: &[u8], attributes: &[Vec<u8>]) -> Vec<u8> {
    let attributes = match attributes {
        [] => Vec::new(),
        some => encode(SET, &some.concat()),
    };
    sequence(&[&encode(OID, kind), &encode(WRAPPED, value), &attributes])
}

fn certificate_bag(certificate: &[u8], attributes: &[Vec<u8>]) -> Vec<u8> {
    let certificate = encode(WRAPPED, &encode(OCTET_STRING, certificate));
    bag(
        CERTIFICATE_BAG,
        &sequence(&[&encode(OID, X509_CERTIFICATE), &certificate]),
        attributes,
    )
}

/// Returns a `ContentInfo` with plain data.
fn data(content: &[u8]) -> Vec<u8> {
    sequence(&[&encode(OID, DATA), &encode(WRAPPED, &encode(OCTET_STRING, content))])
}

/// Returns a `ContentInfo` with encrypted data.
fn encrypted(content: &[u8], password: &Password) -> Vec<u8> {
    let (algorithm, content) = pbe::encrypt(content, password);
    let info = sequence(&[&encode(OID, DATA), &algorithm, &encode(0x80, &content)]);
    let content = sequence(&[&encode(INTEGER, &[0]), &info]);
    sequence(&[&encode(OID, ENCRYPTED_DATA), &encode(WRAPPED, &content)])
}

fn store(safes: &[Vec<u8>], password: &Password) -> Vec<u8> {
    let safes = sequence(&[&safes.concat()]);
    let bytes = rand::random::<[u8; 20]>();
    let iterations = ITERATIONS.into();
    let key = password.pkcs12_key(
        Hash::Sha256,
        Purpose::Mac,
        Salt {
            bytes: &bytes,
            iterations,
        },
        32,
    );
    let digest = encode(OCTET_STRING, &Hash::Sha256.hmac(&key, &safes));
    let mac = sequence(&[
        &sequence(&[&sequence(&[&encode(OID, SHA256), &[0x05, 0]]), &digest]),
        &encode(OCTET_STRING, &bytes),
        &encode(INTEGER, &ITERATIONS.to_be_bytes()),
    ]);
    sequence(&[&encode(INTEGER, &[3]), &data(&safes), &mac])
}
