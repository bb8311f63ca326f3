//! Validates signed tokens (Kafka: `BrokerJwtValidator`, `RefreshingHttpsJwks`, `JwksFileVerificationKeyResolver`;
//! KIP-768). The issuer's keys come from a JWKS at a `file:` or `http(s):` URL.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use parking_lot::RwLock;
use ring::signature as sig;
use serde_json::Value;
use tokio::sync::Notify;

use super::oauth::Jwt;
use crate::config::{self, BrokerConfig, key};
use crate::node::Node;

/// Size limit for a JWKS. A few kilobytes are usual.
const MAX_BYTES: u64 = 1 << 20;
/// Timeout for fetching the keys.
#[cfg(feature = "jwks-http")]
const TIMEOUT: Duration = Duration::from_secs(10);
/// Limits how often tokens with unknown keys cause a reload.
const MIN_RELOAD_INTERVAL: Duration = Duration::from_secs(10);

/// The issuer's keys and the claims that tokens must have.
#[derive(Debug)]
pub struct Jwks {
    endpoint: JwksEndpoint,
    keys: RwLock<Vec<Key>>,
    refresh: Duration,
    /// Signaled when a token names an unknown key.
    unknown_key: Notify,
    audiences: Vec<String>,
    /// `allow.unverified.audience`
    takes_any_audience: bool,
    issuer: Option<String>,
    sub_claim: String,
    skew_ms: i64,
}

/// Where the issuer publishes its keys.
#[derive(Clone)]
pub struct JwksEndpoint {
    pub url: String,
    /// The options of the listener's login module. As in Kafka, the endpoint's `ssl.*` settings are among them.
    pub options: BTreeMap<String, String>,
}

/// Omits the options, which contain passwords.
impl std::fmt::Debug for JwksEndpoint {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.url)
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Key {
    id: Option<String>,
    material: Material,
}

#[derive(Debug, PartialEq, Eq)]
enum Material {
    Rsa {
        n: Vec<u8>,
        e: Vec<u8>,
    },
    /// Curve and uncompressed point.
    Ec {
        curve: Curve,
        point: Vec<u8>,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Curve {
    P256,
    P384,
}

impl Jwks {
    /// Loads the keys. `key` looks up the listener's `sasl.oauthbearer.*` settings.
    ///
    /// # Errors
    /// Returns the reason if the keys cannot be loaded.
    pub fn load(
        endpoint: JwksEndpoint,
        config: &BrokerConfig,
        key: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, String> {
        let key = |name: &str| key(&format!("sasl.oauthbearer.{name}")).filter(|v| !v.trim().is_empty());
        let number = |broker_key: config::Key| {
            let name = broker_key.name().trim_start_matches("sasl.oauthbearer.");
            let own = key(name).and_then(|v| v.trim().parse().ok());
            own.unwrap_or_else(|| config.i64(broker_key))
        };
        // Kafka also refuses if nothing is said. Here, a configuration that has started a broker keeps doing so.
        for claim in ["audience", "issuer"] {
            let must_verify =
                key(&format!("allow.unverified.{claim}")).is_some_and(|v| v.trim().eq_ignore_ascii_case("false"));
            if must_verify && key(&format!("expected.{claim}")).is_none() {
                return Err(format!(
                    "set sasl.oauthbearer.expected.{claim}, or sasl.oauthbearer.allow.unverified.{claim}=true"
                ));
            }
        }
        let audiences = key("expected.audience").map(|v| crate::config::def::split_list(&v));
        Ok(Self {
            keys: RwLock::new(endpoint.keys()?),
            endpoint,
            refresh: Duration::from_millis(
                number(key!("sasl.oauthbearer.jwks.endpoint.refresh.ms"))
                    .max(1000)
                    .unsigned_abs(),
            ),
            unknown_key: Notify::new(),
            audiences: audiences.unwrap_or_default(),
            takes_any_audience: key("allow.unverified.audience").is_some_and(|v| v.trim().eq_ignore_ascii_case("true")),
            issuer: key("expected.issuer"),
            sub_claim: key("sub.claim.name").unwrap_or_else(|| "sub".to_owned()),
            skew_ms: number(key!("sasl.oauthbearer.clock.skew.seconds"))
                .max(0)
                .saturating_mul(1000),
        })
    }

    /// Reloads the keys periodically, and when a token names an unknown one, until the broker stops. If a reload fails,
    /// the current keys stay in use.
    pub async fn run(self: Arc<Self>, node: Arc<Node>) {
        let mut shutdown = node.shutdown_signal();
        loop {
            tokio::select! {
                () = tokio::time::sleep(self.refresh) => {}
                () = self.unknown_key.notified() => {}
                () = shutdown.begun() => return,
            }
            let endpoint = self.endpoint.clone();
            let loaded = tokio::task::spawn_blocking(move || endpoint.keys()).await;
            match loaded {
                Ok(Ok(keys)) => *self.keys.write() = keys,
                Ok(Err(e)) => node.log(&format!("cannot reload keys from {e}")),
                Err(_) => return,
            }
            tokio::select! {
                () = tokio::time::sleep(MIN_RELOAD_INTERVAL) => {}
                () = shutdown.begun() => return,
            }
        }
    }

    /// Returns the user of a valid token, and when it expires in milliseconds since the epoch.
    pub fn check(&self, token: &str, now_ms: i64) -> Option<(String, i64)> {
        let jwt = Jwt::parse(token)?;
        self.check_signature(&jwt)?;
        let expires = jwt.time_ms("exp")?;
        jwt.time_ms("iat")?;
        let is_early = jwt.time_ms("nbf").is_some_and(|at| at > now_ms + self.skew_ms);
        if is_early || now_ms - self.skew_ms >= expires {
            return None;
        }
        if self
            .issuer
            .as_ref()
            .is_some_and(|issuer| jwt.claims["iss"] != issuer.as_str())
        {
            return None;
        }
        let audience = jwt.texts("aud");
        // A token that names an audience is for nobody else, also if none is expected (RFC 7519, 4.1.3).
        let needs_audience = !self.audiences.is_empty() || !(self.takes_any_audience || jwt.claims["aud"].is_null());
        if needs_audience && !self.audiences.iter().any(|a| audience.contains(a)) {
            return None;
        }
        Some((jwt.text(&self.sub_claim)?, expires))
    }

    fn check_signature(&self, jwt: &Jwt<'_>) -> Option<()> {
        let algorithm = jwt.header["alg"].as_str()?;
        let id = jwt.header["kid"].as_str();
        let keys = self.keys.read();
        let is_named = |key: &&Key| id.is_none_or(|id| key.id.as_deref() == Some(id));
        if keys.iter().filter(is_named).any(|key| key.verifies(algorithm, jwt)) {
            return Some(());
        }
        if !keys.iter().any(|key| is_named(&key)) {
            self.unknown_key.notify_one();
        }
        None
    }
}

impl Key {
    fn verifies(&self, algorithm: &str, jwt: &Jwt<'_>) -> bool {
        let (message, signature) = (jwt.signed.as_bytes(), &jwt.signature);
        match &self.material {
            Material::Rsa { n, e } => {
                let parameters = match algorithm {
                    "RS256" => &sig::RSA_PKCS1_2048_8192_SHA256,
                    "RS384" => &sig::RSA_PKCS1_2048_8192_SHA384,
                    "RS512" => &sig::RSA_PKCS1_2048_8192_SHA512,
                    "PS256" => &sig::RSA_PSS_2048_8192_SHA256,
                    "PS384" => &sig::RSA_PSS_2048_8192_SHA384,
                    "PS512" => &sig::RSA_PSS_2048_8192_SHA512,
                    _ => return false,
                };
                let key = sig::RsaPublicKeyComponents { n, e };
                key.verify(parameters, message, signature).is_ok()
            }
            Material::Ec { curve, point } => {
                let verification: &dyn sig::VerificationAlgorithm = match (algorithm, curve) {
                    ("ES256", Curve::P256) => &sig::ECDSA_P256_SHA256_FIXED,
                    ("ES384", Curve::P384) => &sig::ECDSA_P384_SHA384_FIXED,
                    _ => return false,
                };
                let key = sig::UnparsedPublicKey::new(verification, point);
                key.verify(message, signature).is_ok()
            }
        }
    }
}

/// Parses the signature keys of a JWKS and skips all others.
fn parse(text: &str) -> Result<Vec<Key>, String> {
    let json: Value = serde_json::from_str(text).map_err(|e| e.to_string())?;
    let keys = json["keys"].as_array().ok_or("not a JWKS: no \"keys\" array")?;
    let keys: Vec<Key> = keys.iter().filter_map(parse_key).collect();
    if keys.is_empty() {
        return Err("no supported signature key".to_owned());
    }
    Ok(keys)
}

fn parse_key(json: &Value) -> Option<Key> {
    let bytes = |name: &str| URL_SAFE_NO_PAD.decode(json[name].as_str()?.trim_end_matches('=')).ok();
    if json["use"].as_str().is_some_and(|u| u != "sig") {
        return None;
    }
    let material = match (json["kty"].as_str()?, json["crv"].as_str()) {
        ("RSA", _) => Material::Rsa {
            n: bytes("n")?,
            e: bytes("e")?,
        },
        ("EC", Some(curve)) => {
            let curve = match curve {
                "P-256" => Curve::P256,
                "P-384" => Curve::P384,
                _ => return None,
            };
            Material::Ec {
                curve,
                point: [vec![4], bytes("x")?, bytes("y")?].concat(),
            }
        }
        _ => return None,
    };
    let id = json["kid"].as_str().map(str::to_owned);
    Some(Key { id, material })
}

impl JwksEndpoint {
    fn keys(&self) -> Result<Vec<Key>, String> {
        let text = match self.url.strip_prefix("file:") {
            Some(path) => read_file(path).map_err(|e| e.to_string()),
            None => self.fetch(),
        };
        text.and_then(|text| parse(&text))
            .map_err(|e| format!("{}: {e}", self.url))
    }

    #[cfg(feature = "jwks-http")]
    fn fetch(&self) -> Result<String, String> {
        use kt_formats::wire::http;
        let tls = http::tls_for(&self.url, &|name| self.options.get(name).map(String::as_str));
        let config = http::config_for(&self.url).timeout_global(Some(TIMEOUT)).build();
        let agent = http::agent(config, tls.map_err(|e| e.with_cause())?);
        let mut response = agent.get(&self.url).call().map_err(|e| e.to_string())?;
        let body = response.body_mut().with_config().limit(MAX_BYTES);
        body.read_to_string().map_err(|e| e.to_string())
    }

    #[cfg(not(feature = "jwks-http"))]
    fn fetch(&self) -> Result<String, String> {
        Err("only file: URLs work without the feature `jwks-http`".to_owned())
    }
}

/// Reads the file of a URL: `file:/x`, `file:///x`, or a relative path.
fn read_file(path: &str) -> std::io::Result<String> {
    let bytes = kt_formats::text::read_bytes(path.strip_prefix("//").unwrap_or(path), MAX_BYTES as usize)?;
    Ok(kt_formats::text::decode(&bytes)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Props;
    use ring::rand::SystemRandom;
    use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair};

    struct Issuer {
        key: EcdsaKeyPair,
        id: &'static str,
    }

    impl Issuer {
        fn new(id: &'static str) -> Self {
            let random = SystemRandom::new();
            let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random).unwrap();
            let key = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8.as_ref(), &random).unwrap();
            Self { key, id }
        }

        fn jwk(&self) -> Value {
            let point = self.key.public_key().as_ref();
            let text = |bytes: &[u8]| URL_SAFE_NO_PAD.encode(bytes);
            serde_json::json!({"kty": "EC", "crv": "P-256", "kid": self.id, "x": text(&point[1..33]), "y": text(&point[33..])})
        }

        fn sign(&self, claims: &str) -> String {
            let header = format!("{{\"alg\":\"ES256\",\"kid\":\"{}\"}}", self.id);
            let signed = format!("{}.{}", URL_SAFE_NO_PAD.encode(header), URL_SAFE_NO_PAD.encode(claims));
            let signature = self.key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap();
            format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
        }
    }

    fn endpoint(url: &str) -> JwksEndpoint {
        JwksEndpoint {
            url: url.to_owned(),
            options: BTreeMap::new(),
        }
    }

    fn jwks(keys: &[Value], settings: &[(&str, &str)]) -> Jwks {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), serde_json::json!({ "keys": keys }).to_string()).unwrap();
        let config = BrokerConfig::new(Props::new()).unwrap();
        let find = |key: &str| {
            settings
                .iter()
                .find(|(k, _)| key == format!("sasl.oauthbearer.{k}"))
                .map(|(_, v)| v.to_string())
        };
        Jwks::load(endpoint(&format!("file://{}", file.path().display())), &config, find).unwrap()
    }

    const AUDIENCE: (&str, &str) = ("expected.audience", "kafka");
    const CLAIMS: &str = "{\"sub\":\"alice\",\"exp\":100,\"iat\":50,\"iss\":\"me\",\"aud\":[\"kafka\",\"x\"]}";

    #[test]
    fn only_tokens_signed_with_a_known_key_are_valid() {
        let (issuer, other) = (Issuer::new("a"), Issuer::new("a"));
        let jwks = jwks(&[issuer.jwk()], &[AUDIENCE]);
        let token = issuer.sign(CLAIMS);
        assert_eq!(jwks.check(&token, 60_000), Some(("alice".to_owned(), 100_000)));
        assert_eq!(
            jwks.check(&other.sign(CLAIMS), 60_000),
            None,
            "another key with the same id"
        );
        assert_eq!(
            jwks.check(&Issuer::new("b").sign(CLAIMS), 60_000),
            None,
            "an unknown key"
        );
        let forged = token.replacen('.', &format!(".{}", URL_SAFE_NO_PAD.encode("x")), 1);
        assert_eq!(jwks.check(&forged, 60_000), None);
        let none = format!(
            "{}.{}.",
            URL_SAFE_NO_PAD.encode("{\"alg\":\"none\"}"),
            URL_SAFE_NO_PAD.encode(CLAIMS)
        );
        assert_eq!(jwks.check(&none, 60_000), None);
        for cut in 0..token.len() {
            assert_eq!(jwks.check(&token[..cut], 60_000), None);
        }
    }

    #[test]
    fn tokens_need_the_expected_claims() {
        let issuer = Issuer::new("a");
        let settings = |name, value| {
            jwks(&[issuer.jwk()], &[(name, value), AUDIENCE])
                .check(&issuer.sign(CLAIMS), 60_000)
                .is_some()
        };
        assert!(settings("expected.audience", "other,kafka") && !settings("expected.audience", "other"));
        assert!(settings("expected.issuer", "me") && !settings("expected.issuer", "you"));
        assert!(settings("sub.claim.name", "iss") && !settings("sub.claim.name", "nobody"));
        let at = |now_ms| {
            jwks(&[issuer.jwk()], &[AUDIENCE])
                .check(&issuer.sign(CLAIMS), now_ms)
                .is_some()
        };
        assert!(at(129_999) && !at(130_000), "30 seconds of skew");
        let check = |claims: &str| jwks(&[issuer.jwk()], &[]).check(&issuer.sign(claims), 60_000);
        assert_eq!(check("{\"sub\":\"a\",\"exp\":100}"), None);
        assert_eq!(check("{\"sub\":\"a\",\"iat\":50}"), None);
        assert_eq!(check("{\"sub\":\"a\",\"exp\":100,\"iat\":50,\"nbf\":95}"), None);
    }

    #[test]
    fn a_token_with_an_audience_is_only_for_that_audience() {
        let issuer = Issuer::new("a");
        let accepts = |settings: &[(&str, &str)], audience: &str| {
            let token = issuer.sign(&format!(r#"{{"sub":"a","exp":100,"iat":50{audience}}}"#));
            jwks(&[issuer.jwk()], settings).check(&token, 60_000).is_some()
        };
        assert!(accepts(&[], "") && !accepts(&[AUDIENCE], ""));
        assert!(accepts(&[AUDIENCE], r#","aud":"kafka""#));
        let any = ("allow.unverified.audience", "true");
        assert!(accepts(&[any], r#","aud":"x""#) && !accepts(&[any, AUDIENCE], r#","aud":"x""#));
        for other in [r#""other""#, r#"["other"]"#, r#""Kafka""#, r#""""#, "[]", "5"] {
            let claim = format!(r#","aud":{other}"#);
            assert!(!accepts(&[], &claim) && !accepts(&[AUDIENCE], &claim), "{other}");
        }
    }

    /// The RS256 example of RFC 7515, appendix A.2.
    #[test]
    fn rsa_signatures_are_verified() {
        let key = serde_json::json!({"kty": "RSA", "e": "AQAB", "n": "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ"});
        let keys = parse(&serde_json::json!({ "keys": [key] }).to_string()).unwrap();
        let token = "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ.cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
        let jwt = Jwt::parse(token).unwrap();
        assert!(keys[0].verifies("RS256", &jwt));
        assert!(!keys[0].verifies("RS512", &jwt) && !keys[0].verifies("none", &jwt));
    }

    #[test]
    fn invalid_key_sets_are_rejected() {
        for bad in [
            "",
            "[]",
            "{}",
            "{\"keys\":[]}",
            "{\"keys\":[{\"kty\":\"oct\",\"k\":\"AA\"}]}",
        ] {
            assert!(parse(bad).is_err(), "{bad}");
        }
        assert!(
            endpoint("file:///no/such/file")
                .keys()
                .unwrap_err()
                .contains("/no/such/file")
        );
    }
}
