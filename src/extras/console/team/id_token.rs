//! Validates an ID token (OpenID Connect Core, section 3.1.3.7).
//!
//! The `openidconnect` crate checks the signature. Its token type is not used, because it rejects a token if any standard
//! claim has an unusual type, such as Auth0's `updated_at`, and because it ignores `azp` and `nbf`.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use openidconnect::core::{CoreJsonWebKey, CoreJwsSigningAlgorithm, CoreProviderMetadata};
use openidconnect::{ClientSecret, JsonWebKey, JsonWebKeyId, JwsSigningAlgorithm};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::oidc::unpacked;

/// How far the provider's clock may be ahead.
const CLOCK_SKEW_SECONDS: f64 = 60.0;

pub type Claims = Map<String, Value>;

#[derive(Debug, thiserror::Error)]
pub enum InvalidToken {
    #[error("is not a signed JWT")]
    Malformed,
    #[error("has an unsupported typ, cty or crit header")]
    Header,
    #[error("is not signed with one of the provider's keys and algorithms")]
    Signature,
    #[error("has a wrong or missing {0} claim")]
    Claim(&'static str),
    #[error("has expired (exp)")]
    Expired,
    #[error("is not valid yet (nbf); check the clocks")]
    NotYetValid,
}

#[derive(Deserialize)]
struct Header {
    alg: CoreJwsSigningAlgorithm,
    kid: Option<JsonWebKeyId>,
    typ: Option<String>,
    cty: Option<Value>,
    crit: Option<Value>,
}

impl Header {
    fn is_supported(&self) -> bool {
        let media_type = self.typ.as_deref().unwrap_or("jwt").to_ascii_lowercase();
        let is_jwt = ["jwt", "jose"].contains(&media_type.trim_start_matches("application/"));

        is_jwt && self.cty.is_none() && self.crit.is_none()
    }
}

pub struct Verifier<'a> {
    pub provider: &'a CoreProviderMetadata,
    pub client_id: &'a str,
    pub secret: Option<&'a ClientSecret>,
    pub nonce: &'a str,
}

impl Verifier<'_> {
    /// Returns the claims that are not null.
    pub fn verify(&self, token: &str) -> Result<Claims, InvalidToken> {
        let (message, signature) = token.rsplit_once('.').ok_or(InvalidToken::Malformed)?;
        let (header, payload) = message.split_once('.').ok_or(InvalidToken::Malformed)?;
        let header: Header = unpacked(header).ok_or(InvalidToken::Malformed)?;
        let signature = BASE64_URL_SAFE_NO_PAD
            .decode(signature)
            .map_err(|_| InvalidToken::Malformed)?;

        if !header.is_supported() {
            return Err(InvalidToken::Header);
        }
        if !self.is_signed(&header, message.as_bytes(), &signature) {
            return Err(InvalidToken::Signature);
        }

        let mut claims: Claims = unpacked(payload).ok_or(InvalidToken::Malformed)?;
        claims.retain(|_, value| !value.is_null());

        self.check_parties(&claims)?;
        check_times(&claims)?;
        Ok(claims)
    }

    fn is_signed(&self, header: &Header, message: &[u8], signature: &[u8]) -> bool {
        let algorithms = self.provider.id_token_signing_alg_values_supported();
        if header.alg == CoreJwsSigningAlgorithm::None || !algorithms.contains(&header.alg) {
            return false;
        }

        // This also checks that the key's type, use and algorithm fit.
        let verifies = |key: &CoreJsonWebKey| key.verify_signature(&header.alg, message, signature).is_ok();

        if header.alg.uses_shared_secret() {
            let key = self
                .secret
                .map(|secret| CoreJsonWebKey::new_symmetric(secret.secret().clone().into_bytes()));
            return key.as_ref().is_some_and(verifies);
        }

        let keys = self.provider.jwks().keys().iter();
        keys.filter(|key| header.kid.is_none() || key.key_id() == header.kid.as_ref())
            .any(verifies)
    }

    fn check_parties(&self, claims: &Claims) -> Result<(), InvalidToken> {
        let text = |name: &str| claims.get(name).and_then(Value::as_str);
        let require = |name, is_valid: bool| is_valid.then_some(()).ok_or(InvalidToken::Claim(name));

        require("iss", text("iss") == Some(self.provider.issuer().as_str()))?;
        require("sub", text("sub").is_some())?;
        require("nonce", text("nonce") == Some(self.nonce))?;

        let audience = claims.get("aud").ok_or(InvalidToken::Claim("aud"))?;
        let audiences = audience
            .as_array()
            .map_or(std::slice::from_ref(audience), Vec::as_slice);
        let is_client = |party: &Value| *party == self.client_id;
        require("aud", audiences.iter().any(is_client))?;

        // Zitadel adds the project to the audiences. `azp` then says which client the token was issued to.
        match claims.get("azp") {
            Some(party) => require("azp", is_client(party)),
            None => require("azp", audiences.iter().all(is_client)),
        }
    }
}

fn check_times(claims: &Claims) -> Result<(), InvalidToken> {
    let now = chrono::Utc::now().timestamp() as f64;
    let seconds = |name: &'static str| {
        let number = claims
            .get(name)
            .and_then(|value| value.as_f64().or_else(|| value.as_str()?.parse().ok()));
        number
            .filter(|number| number.is_finite())
            .ok_or(InvalidToken::Claim(name))
    };

    seconds("iat")?;
    if seconds("exp")? <= now {
        return Err(InvalidToken::Expired);
    }
    if claims.contains_key("nbf") && seconds("nbf")? > now + CLOCK_SKEW_SECONDS {
        return Err(InvalidToken::NotYetValid);
    }
    Ok(())
}
