//! Reads stores that other programs wrote. Their names tell which; tests/fixtures/tls/README.md tells how.

use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;

use super::{key_store, read, trust_store};
use crate::fuzz_rounds::fuzz_rounds;
use crate::wire::tls::store::Contents;
use crate::wire::tls::{Identity, certified_key};

const WRONG_PASSWORD: &str = "keystore password was incorrect";

fn fixture(name: &str) -> Vec<u8> {
    let path = format!("{}/../../tests/fixtures/tls/pkcs12/{name}", env!("CARGO_MANIFEST_DIR"));
    std::fs::read(path).unwrap()
}

/// The certificates of the key in the stores: `leaf`, `mid` and `root`.
fn chain() -> Vec<CertificateDer<'static>> {
    let pem = fixture("chain.pem");
    CertificateDer::pem_slice_iter(&pem).map(Result::unwrap).collect()
}

fn assert_holds_the_key(contents: Contents, store: &str) {
    let identity = contents.identity.expect(store);
    assert_eq!(identity.chain, chain(), "{store}");
    certified_key(identity).unwrap().keys_match().unwrap();
}

#[test]
fn stores_of_all_programs_are_read() {
    let stores = [
        ("bouncy-castle", "secret"),
        ("java-8", "secret"),
        ("java-17", "secret"),
        ("java-17-open", "secret"),
        ("java-17-sha224", "secret"),
        ("java-17-sha384", "secret"),
        ("java-17-sha512", "secret"),
        ("java-17-sha512-256", "secret"),
        ("java-25", "secret"),
        ("openssl-1.0", "secret"),
        ("openssl-1.0-aes", "secret"),
        ("openssl-1.0-empty", ""),
        ("openssl-1.0-rc2-128", "secret"),
        ("openssl-1.0-umlaut", "pässword"),
        ("openssl-1.1-umlaut", "pässword"),
        ("openssl-3", "secret"),
        ("openssl-3-des", "secret"),
        ("openssl-3-empty", ""),
        ("openssl-3-nomac", "secret"),
        ("openssl-3.5-pbmac1", "secret"),
    ];
    for (name, password) in stores {
        let store = fixture(&format!("{name}.p12"));
        let contents = read(&store, Some(password), None).unwrap_or_else(|e| panic!("{name}: {e}"));
        let mut trusted = vec![chain()[0].clone()];
        if ["java-8", "java-17"].contains(&name) {
            trusted.insert(0, chain()[2].clone());
        }
        assert_eq!(contents.trusted, trusted, "{name}");
        assert_holds_the_key(contents, name);
    }
}

#[test]
fn wrong_passwords_are_reported_as_in_java() {
    for name in ["java-17", "java-17-open", "openssl-3-nomac", "openssl-3.5-pbmac1"] {
        let store = fixture(&format!("{name}.p12"));
        assert_eq!(read(&store, Some("wrong"), None).unwrap_err(), WRONG_PASSWORD, "{name}");
    }
}

#[test]
fn certificates_that_java_marks_are_trusted() {
    let contents = read(&fixture("openssl-3.5-trust.p12"), Some("secret"), None).unwrap();
    assert_eq!(contents.trusted, [chain()[2].clone()]);
    assert!(contents.identity.is_none());
}

#[test]
fn without_a_password_only_plain_contents_are_read() {
    assert_holds_the_key(read(&fixture("openssl-3-plain.p12"), None, None).unwrap(), "plain");
    let contents = read(&fixture("java-17-open.p12"), None, None).unwrap();
    assert!(contents.identity.is_none());
    let refused = read(&fixture("java-17.p12"), None, None).unwrap_err();
    assert_eq!(refused, "the keystore is encrypted, and no password is set");
}

#[test]
fn a_key_may_have_its_own_password() {
    let store = fixture("java-17-key-password.p12");
    assert_holds_the_key(read(&store, Some("secret"), Some("keysecret")).unwrap(), "key password");
    assert_eq!(read(&store, Some("secret"), None).unwrap_err(), "Cannot recover key");
    // Most keys have the password of the store, whatever `ssl.key.password` says.
    assert_holds_the_key(
        read(&fixture("java-17.p12"), Some("secret"), Some("other")).unwrap(),
        "other",
    );
}

/// `zulu` is the first entry of the file.
#[test]
fn the_alias_that_java_takes_first_is_the_identity() {
    let contents = read(&fixture("java-17-two.p12"), Some("secret"), None).unwrap();
    let identity = contents.identity.unwrap();
    let name = crate::wire::tls::common_name(&identity.chain[0]);
    assert_eq!((name.as_deref(), identity.chain.len()), (Some("alpha"), 1));
    assert_eq!(contents.trusted, [chain()[0].clone(), identity.chain[0].clone()]);
    certified_key(identity).unwrap().keys_match().unwrap();
}

#[test]
fn written_stores_are_read_again() {
    let Some(Identity { key, .. }) = read(&fixture("openssl-3.p12"), Some("secret"), None).unwrap().identity else {
        panic!("no identity");
    };
    let chain = chain();
    let certificates: Vec<&[u8]> = chain.iter().map(AsRef::as_ref).collect();
    let store = key_store("leaf", key.secret_der(), &certificates, "pässword");
    assert_holds_the_key(read(&store, Some("pässword"), None).unwrap(), "written");
    let store = trust_store("root", certificates[2], "");
    assert_eq!(read(&store, Some(""), None).unwrap().trusted, [chain[2].clone()]);
    assert_eq!(read(&store, Some("x"), None).unwrap_err(), WRONG_PASSWORD);
}

#[test]
fn damaged_stores_never_panic() {
    for name in [
        "bouncy-castle.p12",
        "openssl-3-plain.p12",
        "openssl-3-nomac.p12",
        "java-17.p12",
    ] {
        let good = fixture(name);
        for cut in 0..good.len() {
            assert!(read(&good[..cut], Some("secret"), None).is_err(), "{name} {cut}");
        }
    }
    let mut seed = 12u64;
    for (name, rounds) in [("openssl-3-plain.p12", 4000), ("openssl-3-nomac.p12", 100)] {
        let good = fixture(name);
        for _ in 0..fuzz_rounds(rounds, 20 * rounds) {
            let mut bad = good.clone();
            seed = seed.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
            let at = (seed >> 33) as usize % bad.len();
            bad[at] ^= 1 << (seed % 8);
            let _ = read(&bad, Some("secret"), None);
        }
    }
}
