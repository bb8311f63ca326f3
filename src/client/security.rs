//! Reads `security.protocol`, `sasl.*` and `ssl.*` (Kafka: `ChannelBuilders`, `SaslConfigs`, `SslConfigs`).

use super::error::ApiError;
use super::oauth::TokenSource;
use super::props::Properties;
pub use kt_formats::wire::SecurityProtocol;
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::login;
use kt_formats::wire::sasl::{OAUTHBEARER, PLAIN, ScramMechanism};
use kt_formats::wire::tls::TlsMaterial;

/// The credentials for a SASL mechanism.
pub type Credentials = login::Credentials<TokenSource>;

/// The security settings of a connection.
#[derive(Clone, Debug, Default)]
pub struct Security {
    pub protocol: SecurityProtocol,
    /// `None` if the protocol does not use SASL.
    pub credentials: Option<Credentials>,
    /// `None` if the protocol does not use TLS.
    pub tls: Option<TlsMaterial>,
}

impl Security {
    /// Reads the properties, and the key stores and trust stores that they name.
    ///
    /// # Errors
    /// The error that Kafka reports as the cause of `Failed to create new NetworkClient`.
    pub fn from_props(props: &Properties) -> Result<Self, ApiError> {
        let name = props.get("security.protocol").unwrap_or("PLAINTEXT").trim();
        let protocol = SecurityProtocol::by_name(name).unwrap_or_default();
        Ok(Self {
            protocol,
            credentials: if protocol.is_sasl() {
                Some(credentials(props)?)
            } else {
                None
            },
            tls: if protocol.is_tls() {
                Some(TlsMaterial::read(&|name| props.get(name))?)
            } else {
                None
            },
        })
    }
}

fn credentials(props: &Properties) -> Result<Credentials, ApiError> {
    let mechanism = props.get("sasl.mechanism").unwrap_or("GSSAPI").trim();
    if mechanism.is_empty() {
        return Err(ApiError::config(
            "When the security.protocol configuration enables SASL, mechanism must be non-null and non-empty string.",
        ));
    }
    let Some(jaas) = props.get("sasl.jaas.config") else {
        return Err(ApiError::with_class(
            "java.lang.IllegalArgumentException",
            "Could not find a 'KafkaClient' entry in the JAAS configuration. System property \
             'java.security.auth.login.config' is not set",
        ));
    };
    for key in ["sasl.client.callback.handler.class", "sasl.login.class"] {
        if let Some(class) = props.get(key) {
            return Err(unsupported(format!("{key}={class} needs a JVM and is not supported")));
        }
    }
    let entry = JaasEntry::parse(jaas)?;
    match mechanism {
        PLAIN => {
            let (username, password) = user(&entry)?;
            Ok(Credentials::Plain { username, password })
        }
        OAUTHBEARER => Ok(Credentials::OauthBearer(TokenSource::new(&entry, props)?)),
        _ => match ScramMechanism::by_name(mechanism) {
            Some(mechanism) => {
                let (username, password) = user(&entry)?;
                let token_auth = entry
                    .option("tokenauth")
                    .is_some_and(|v| v.eq_ignore_ascii_case("true"));
                Ok(Credentials::Scram {
                    mechanism,
                    username,
                    password,
                    token_auth,
                })
            }
            None if mechanism == "GSSAPI" => Err(unsupported(
                "SASL mechanism GSSAPI (Kerberos) is not supported: use PLAIN, SCRAM-SHA-256, \
                                 SCRAM-SHA-512 or OAUTHBEARER"
                    .into(),
            )),
            None => Err(unsupported(format!("SASL mechanism {mechanism} is not supported"))),
        },
    }
}

fn user(entry: &JaasEntry) -> Result<(String, String), ApiError> {
    let simple = entry.login_module.rsplit('.').next().unwrap_or_default();
    if !matches!(simple, "PlainLoginModule" | "ScramLoginModule") {
        return Err(unsupported(format!(
            "Login module {} needs a JVM and is not supported",
            entry.login_module
        )));
    }
    let option = |key: &str| entry.option(key).unwrap_or_default().to_string();
    Ok((option("username"), option("password")))
}

fn unsupported(text: String) -> ApiError {
    ApiError::kafka(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(pairs: &[(&str, &str)]) -> Result<Security, ApiError> {
        Security::from_props(&pairs.iter().copied().collect())
    }

    #[test]
    fn credentials_come_from_jaas() {
        let jaas = "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"a\" password=\"b\";";
        let all = [
            ("security.protocol", "sasl_plaintext"),
            ("sasl.mechanism", "SCRAM-SHA-512"),
            ("sasl.jaas.config", jaas),
        ];
        let security = read(&all).unwrap();
        assert_eq!(security.protocol, SecurityProtocol::SaslPlaintext);
        assert!(matches!(
            security.credentials,
            Some(Credentials::Scram {
                mechanism: ScramMechanism::Sha512,
                ..
            })
        ));
        assert!(read(&[]).unwrap().credentials.is_none());
    }

    #[test]
    fn a_missing_store_is_reported_with_the_cause_that_java_gives() {
        let e = read(&[
            ("security.protocol", "SSL"),
            ("ssl.truststore.location", "/nope"),
            ("ssl.truststore.password", "x"),
        ])
        .unwrap_err();
        assert_eq!(
            e.to_string(),
            "org.apache.kafka.common.KafkaException: Failed to load SSL keystore /nope of type JKS"
        );
        assert_eq!(
            e.cause().unwrap().to_string(),
            "java.nio.file.NoSuchFileException: /nope"
        );
    }

    #[test]
    fn unsupported_settings_have_clear_errors() {
        let e = read(&[("security.protocol", "SASL_SSL")]).unwrap_err();
        assert!(
            e.text()
                .starts_with("Could not find a 'KafkaClient' entry in the JAAS configuration."),
            "{e}"
        );
        let krb = "com.sun.security.auth.module.Krb5LoginModule required;";
        let e = read(&[("security.protocol", "SASL_PLAINTEXT"), ("sasl.jaas.config", krb)]).unwrap_err();
        assert!(
            e.text()
                .starts_with("SASL mechanism GSSAPI (Kerberos) is not supported"),
            "{e}"
        );
    }
}
