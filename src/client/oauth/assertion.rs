//! Creates the assertion, a JWT that a client sends to a token endpoint instead of a secret. It is read from a file, or
//! signed with a private key (`sasl.oauthbearer.assertion.*`; Kafka: `AssertionSupplierFactory`, KIP-1139).

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kt_formats::wire::tls;
use kt_java::lang::now_ms;
use p256::ecdsa::signature::Signer as _;
use serde_json::{Map, Value, json};

use super::kafka::{required, setting};
use super::{jwt_part, read_text};
use crate::error::ApiError;
use crate::props::Properties;
use crate::security::system::sign_rs256;

/// The value of `client_assertion_type`.
pub(super) const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";

const PREFIX: &str = "sasl.oauthbearer.assertion.";

pub(super) enum Assertion {
    File(String),
    Signed(Box<Signed>),
}

/// The settings for an assertion that kt builds and signs itself.
pub(super) struct Signed {
    uses_es256: bool,
    key_file: String,
    passphrase: Option<String>,
    template_file: Option<String>,
    /// The claims `aud`, `iss` and `sub`, as far as the settings have them.
    claims: Map<String, Value>,
    expires_after_seconds: i64,
    /// How long before its creation the assertion becomes valid (`nbf`), to allow for clock skew.
    backdate_seconds: i64,
    /// Whether each assertion gets a unique id (`jti`).
    includes_jti: bool,
}

/// The parts of a JWT that the user has given in `template.file`.
#[derive(Default)]
struct Template {
    header: Map<String, Value>,
    payload: Map<String, Value>,
}

/// Returns the setting `sasl.oauthbearer.assertion.KEY`.
fn get<'a>(props: &'a Properties, key: &str) -> Option<&'a str> {
    setting(props, &format!("{PREFIX}{key}"))
}

impl Assertion {
    /// Whether client credentials use an assertion instead of a secret.
    pub fn is_configured(props: &Properties) -> bool {
        get(props, "file").or(get(props, "claim.iss")).is_some()
    }

    pub fn new(props: &Properties) -> Result<Self, ApiError> {
        let text = |key: &str| get(props, key).map(str::to_owned);
        if let Some(file) = text("file") {
            return Ok(Self::File(file));
        }

        let has_value = |key: &str, value: &str| get(props, key).is_some_and(|given| given.eq_ignore_ascii_case(value));
        let seconds = |key: &str, default: i32| {
            let given = get(props, key).and_then(|number| number.parse::<i32>().ok());
            i64::from(given.unwrap_or(default))
        };

        let mut claims = Map::new();
        for name in ["aud", "iss", "sub"] {
            if let Some(value) = get(props, &format!("claim.{name}")) {
                claims.insert(name.to_owned(), json!(value));
            }
        }

        Ok(Self::Signed(Box::new(Signed {
            uses_es256: has_value("algorithm", "ES256"),
            key_file: required(text("private.key.file"), &format!("{PREFIX}private.key.file"))?,
            passphrase: text("private.key.passphrase"),
            template_file: text("template.file"),
            claims,
            expires_after_seconds: seconds("claim.exp.seconds", 300),
            backdate_seconds: seconds("claim.nbf.seconds", 60),
            includes_jti: has_value("claim.jti.include", "true"),
        })))
    }

    pub fn create(&self) -> Result<String, String> {
        match self {
            Self::File(path) => match read_text(path)? {
                text if text.split('.').count() == 3 => Ok(text),
                _ => Err(format!("{path}: the assertion is not a valid JWT")),
            },
            Self::Signed(signed) => signed.create(),
        }
    }
}

impl Signed {
    /// Builds and signs the JWT. The template's claims override those in the settings. The algorithm, the timestamps
    /// and the `jti` claim override the template.
    fn create(&self) -> Result<String, String> {
        let template = match &self.template_file {
            Some(path) => parse_template(&read_text(path)?).map_err(|why| format!("{path}: {why}"))?,
            None => Template::default(),
        };

        let mut header = template.header;
        header.insert("alg".into(), json!(if self.uses_es256 { "ES256" } else { "RS256" }));
        header.insert("typ".into(), json!("JWT"));

        let mut payload = self.claims.clone();
        payload.extend(template.payload);

        let now = now_ms() / 1000;
        payload.insert("iat".into(), json!(now));
        payload.insert("exp".into(), json!(now + self.expires_after_seconds));
        payload.insert("nbf".into(), json!(now - self.backdate_seconds));
        if self.includes_jti {
            payload.insert("jti".into(), json!(uuid::Uuid::new_v4().to_string()));
        }

        let header = jwt_part(&Value::Object(header));
        let payload = jwt_part(&Value::Object(payload));
        let signing_input = format!("{header}.{payload}");

        let signature = self.sign(&read_text(&self.key_file)?, signing_input.as_bytes());
        let signature = signature.map_err(|why| format!("{}: {why}", self.key_file))?;
        Ok(format!("{signing_input}.{}", URL_SAFE_NO_PAD.encode(signature)))
    }

    fn sign(&self, key: &str, message: &[u8]) -> Result<Vec<u8>, String> {
        // Kafka also accepts a key without PEM's BEGIN and END lines.
        let label = if self.passphrase.is_some() {
            "ENCRYPTED PRIVATE KEY"
        } else {
            "PRIVATE KEY"
        };
        let pem = if key.contains("-----BEGIN ") {
            key.to_owned()
        } else {
            format!("-----BEGIN {label}-----{key}-----END {label}-----")
        };

        let lacks_passphrase = self.passphrase.is_none() && pem.contains("-----BEGIN ENCRYPTED PRIVATE KEY-----");
        let key = tls::private_key(&pem, self.passphrase.as_deref()).map_err(|e| {
            // The TLS module's error would name `ssl.key.password`, which does not apply to this key.
            if lacks_passphrase {
                format!("Encrypted private key was provided, but {PREFIX}private.key.passphrase is not set")
            } else {
                e.with_cause()
            }
        })?;

        if self.uses_es256 {
            let key = p256::SecretKey::from_der(key.secret_der());
            let key = key.map_err(|_| format!("{PREFIX}algorithm=ES256 needs a key on the curve P-256"))?;
            let signature: p256::ecdsa::Signature = p256::ecdsa::SigningKey::from(key).sign(message);
            return Ok(signature.to_bytes().to_vec());
        }
        sign_rs256(&key, message)
            .ok_or_else(|| format!("{PREFIX}algorithm=RS256 needs an RSA key with 2048 to 4096 bits"))
    }
}

fn parse_template(text: &str) -> Result<Template, String> {
    let mut template: Map<String, Value> = kt_formats::text::json::parse_as(text).map_err(|e| e.to_string())?;
    let mut part = |name: &str| match template.remove(name) {
        Some(Value::Object(part)) => Ok(part),
        None | Some(Value::Null) => Ok(Map::new()),
        Some(_) => Err(format!("\"{name}\" must be an object")),
    };
    Ok(Template {
        header: part("header")?,
        payload: part("payload")?,
    })
}
