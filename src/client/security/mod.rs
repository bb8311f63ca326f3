//! Turns the properties `security.protocol`, `sasl.*` and `ssl.*` into the TLS material and the SASL credentials of a
//! connection (Kafka: `ChannelBuilders`, `SaslConfigs`, `SslConfigs`). The TLS and SASL handshakes themselves are in
//! `kt_formats::wire`.
//!
//! - `modules` finds the JAAS login module, and `classes` checks the settings that name Java classes.
//! - `kerberos` and `aws` implement GSSAPI and MSK's IAM authentication. OAuth tokens come from [`crate::oauth`].
//! - `shared` lets clients with the same settings share their credentials.
//! - `environment` and `system` give these modules access to variables, files, programs and HTTP.

pub(crate) mod aws;
pub(crate) mod classes;
mod environment;
mod kerberos;
mod modules;
pub(crate) mod shared;
pub(crate) mod system;

use std::sync::Arc;

use super::error::ApiError;
use super::oauth::TokenSource;
use super::props::Properties;
#[doc(hidden)]
pub use aws::default_chain::AwsCredentials;
pub(crate) use environment::Environment;
pub use kerberos::kerberos_variable;
pub use kt_formats::wire::SecurityProtocol;
use kt_formats::wire::login;
use kt_formats::wire::sasl::{OAUTHBEARER, ScramMechanism};
use kt_formats::wire::tls::TlsMaterial;
#[doc(hidden)]
pub use modules::has_jaas_file;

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
    /// Reads the properties, and the stores and the JAAS file that they or `KAFKA_OPTS` name. It contacts no server.
    ///
    /// # Errors
    /// The error that Kafka reports as the cause of `Failed to create new NetworkClient`.
    pub fn from_props(props: &Properties) -> Result<Self, ApiError> {
        let name = props.get("security.protocol").unwrap_or("PLAINTEXT").trim();
        match SecurityProtocol::by_name(name).unwrap_or_default() {
            SecurityProtocol::Plaintext => Ok(Self::default()),
            protocol => Self::read(protocol, props, &Environment::of_process()),
        }
    }

    fn read(protocol: SecurityProtocol, props: &Properties, environment: &Environment) -> Result<Self, ApiError> {
        let mut security = Self {
            protocol,
            credentials: None,
            tls: None,
        };

        if protocol.is_sasl() {
            security.credentials = Some(credentials(props, environment)?);
        }
        if protocol.is_tls() {
            let tls = TlsMaterial::read(&|name| props.get(name))?;
            security.tls = Some(tls.or_system_stores(&environment.system)?);
        }
        Ok(security)
    }
}

/// Gets the first token or ticket, as Java's clients do when they are created. This way, a failure of the issuer is not
/// mistaken for a broker that does not respond.
pub(crate) fn prepare(credentials: &Credentials) -> Result<(), ApiError> {
    let prepared = match credentials {
        Credentials::OauthBearer(tokens) => tokens.token().map(drop).map_err(|e| e.text().to_owned()),
        Credentials::Other(mechanism) => mechanism.prepare().map_err(|e| e.0),
        Credentials::Plain { .. } | Credentials::Scram { .. } => Ok(()),
    };
    prepared.map_err(|why| ApiError::with_class("javax.security.auth.login.LoginException", why))
}

fn credentials(props: &Properties, environment: &Environment) -> Result<Credentials, ApiError> {
    let mechanism = props.get("sasl.mechanism").unwrap_or(kerberos::GSSAPI).trim();
    if mechanism.is_empty() {
        return Err(ApiError::config(
            "When the security.protocol configuration enables SASL, mechanism must be non-null and non-empty string.",
        ));
    }

    let modules = modules::find(props, mechanism, &environment.system)?;
    classes::check(props, mechanism)?;

    // Only a Kerberos login can fail and fall back to another module.
    let (_, entry) = &modules[0];
    let option = |key: &str| entry.option(key).unwrap_or_default().to_string();
    Ok(match (mechanism, ScramMechanism::by_name(mechanism)) {
        (OAUTHBEARER, _) => Credentials::OauthBearer(TokenSource::shared(entry, props, environment)?),
        (kerberos::GSSAPI, _) => Credentials::Other(Arc::new(kerberos::Kerberos::new(&modules, props, environment)?)),
        (aws::AWS_MSK_IAM, _) => {
            let iam: Arc<aws::Iam> = shared::login(entry, props, || aws::Iam::new(entry, props, environment))?;
            Credentials::Other(iam)
        }
        (_, Some(mechanism)) => Credentials::Scram {
            mechanism,
            username: option("username"),
            password: option("password"),
            token_auth: option("tokenauth").eq_ignore_ascii_case("true"),
        },
        // Only PLAIN is left, because `modules::find` has rejected all unsupported mechanisms.
        (_, None) => Credentials::Plain {
            username: option("username"),
            password: option("password"),
        },
    })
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
            "org.apache.kafka.common.KafkaException: Failed to load SSL keystore /nope of type JKS: no such file"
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
    }

    fn login(pairs: &[(&str, &str)], kafka_opts: &str) -> Result<Credentials, ApiError> {
        credentials(
            &pairs.iter().copied().collect(),
            &Environment::of(&[("KAFKA_OPTS", kafka_opts)]),
        )
    }

    const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"own\";";

    #[test]
    fn the_jaas_file_counts_only_without_the_property() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join(".java.login.config");
        let text = "KafkaServer { a.PlainLoginModule required username=server; };\n\
                    KafkaClient { a.Krb5LoginModule required; a.PlainLoginModule required username=client; };";
        std::fs::write(&file, text).unwrap();
        let user = |pairs: &[(&str, &str)], opts: &str| match login(pairs, opts) {
            Ok(Credentials::Plain { username, .. }) => username,
            other => other.unwrap_err().text().to_owned(),
        };
        let plain = ("sasl.mechanism", "PLAIN");
        let opts = format!("-Xmx1G -Djava.security.auth.login.config={}", file.display());
        assert_eq!(user(&[plain], &opts), "client");
        assert_eq!(
            user(&[plain], &format!("-Duser.home={}", dir.path().display())),
            "client"
        );
        assert_eq!(user(&[plain, ("sasl.jaas.config", PLAIN)], &opts), "own");
        std::fs::write(&file, "KafkaServer { a.PlainLoginModule required; };").unwrap();
        let (missing, end) = (user(&[plain], &opts), format!(".config' is {}", file.display()));
        assert!(
            missing.starts_with("Could not find a 'KafkaClient' entry") && missing.ends_with(&end),
            "{missing}"
        );
        std::fs::remove_file(&file).unwrap();
        assert!(user(&[plain], &opts).starts_with(&format!("JAAS file {}: ", file.display())));
    }

    #[test]
    fn kafkas_own_classes_are_accepted_and_others_are_called_java_classes() {
        let oauth = "a.OAuthBearerLoginModule required clientId=a clientSecret=b;";
        for (mechanism, jaas, key, own) in [
            ("PLAIN", PLAIN, "sasl.login.class", "authenticator.DefaultLogin"),
            (
                "PLAIN",
                PLAIN,
                "sasl.client.callback.handler.class",
                "authenticator.SaslClientCallbackHandler",
            ),
            (
                "PLAIN",
                PLAIN,
                "ssl.engine.factory.class",
                "ssl.DefaultSslEngineFactory",
            ),
            (
                "OAUTHBEARER",
                oauth,
                "sasl.login.class",
                "oauthbearer.internals.OAuthBearerRefreshingLogin",
            ),
            (
                "OAUTHBEARER",
                oauth,
                "sasl.login.callback.handler.class",
                "oauthbearer.secured.OAuthBearerLoginCallbackHandler",
            ),
            (
                "OAUTHBEARER",
                oauth,
                "sasl.oauthbearer.jwt.retriever.class",
                "oauthbearer.DefaultJwtRetriever",
            ),
            (
                "OAUTHBEARER",
                oauth,
                "sasl.oauthbearer.jwt.validator.class",
                "oauthbearer.ClientJwtValidator",
            ),
        ] {
            let with = |class: &str| {
                let url = ("sasl.oauthbearer.token.endpoint.url", "http://127.0.0.1:1/");
                let props = [
                    ("sasl.mechanism", mechanism),
                    ("sasl.jaas.config", jaas),
                    url,
                    (key, class),
                ];
                Security::read(
                    SecurityProtocol::SaslSsl,
                    &props.into_iter().collect(),
                    &Environment::default(),
                )
            };
            with(&format!("org.apache.kafka.common.security.{own}")).unwrap();
            let e = with(&format!("com.example.{own}")).unwrap_err();
            let start = format!("{key}=com.example.{own} is a Java class, which kt cannot run without a JVM. Remove ");
            assert!(e.text().starts_with(&start), "{e}");
        }
    }

    #[test]
    fn a_login_module_must_fit_the_mechanism() {
        let error = |pairs: &[(&str, &str)]| login(pairs, "").unwrap_err().text().to_owned();
        let e = error(&[("sasl.jaas.config", PLAIN)]);
        assert!(
            e.starts_with("sasl.mechanism is GSSAPI by default") && e.ends_with("Set sasl.mechanism=PLAIN"),
            "{e}"
        );
        let e = error(&[
            ("sasl.mechanism", "PLAIN"),
            ("sasl.jaas.config", "com.example.Vault required;"),
        ]);
        assert!(e.starts_with("Login module com.example.Vault is a Java class"), "{e}");
        let e = error(&[("sasl.mechanism", "plain"), ("sasl.jaas.config", PLAIN)]);
        assert!(
            e.starts_with("SASL mechanism plain is not supported. Set sasl.mechanism to PLAIN"),
            "{e}"
        );
    }
}
