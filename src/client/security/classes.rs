//! Checks the security settings that name Java classes. kt has built-in equivalents for the classes that come with
//! Kafka, Strimzi, AWS, Google and Azure. Any other class is an error that says what to use instead.

use crate::error::ApiError;
use crate::props::Properties;

/// The packages of those classes. They may occur anywhere in a name, because some programs shade them into a package of
/// their own.
const PACKAGES: [&str; 5] = [
    "org.apache.kafka.",
    "software.amazon.msk.",
    "io.strimzi.kafka.",
    "com.google.cloud.hosted.kafka.",
    "com.azure.",
];

/// Returns the name of a class without its package.
pub(crate) fn simple_name(class: &str) -> &str {
    class.rsplit(['.', '$']).next().unwrap_or_default()
}

/// Returns which of the `known` classes the setting `key` names, or `None` if it is not set.
///
/// # Errors
/// The setting names another class. The error's text ends with `advice`.
pub(crate) fn known_class(
    props: &Properties,
    key: &str,
    known: &[&'static str],
    advice: &str,
) -> Result<Option<&'static str>, ApiError> {
    let Some(class) = props.get(key).map(str::trim).filter(|class| !class.is_empty()) else {
        return Ok(None);
    };
    let is_in_known_package = !class.contains('.') || PACKAGES.iter().any(|package| class.contains(package));
    let known_name = known.iter().copied().find(|name| *name == simple_name(class));

    match known_name {
        Some(name) if is_in_known_package => Ok(Some(name)),
        _ => Err(cannot_run(&format!("{key}={class}"), advice)),
    }
}

pub(crate) fn cannot_run(what: &str, advice: &str) -> ApiError {
    ApiError::kafka(format!(
        "{what} is a Java class, which kt cannot run without a JVM. {advice}"
    ))
}

/// What to do instead of using a class that provides the credentials of `mechanism`.
pub(crate) fn advice(mechanism: &str) -> &'static str {
    match mechanism {
        "OAUTHBEARER" => {
            "Remove it, and set sasl.oauthbearer.token.endpoint.url to the issuer of tokens, or to \
             file:PATH of a token \
             that another program writes, or kt.token.command to a command that prints one"
        }
        "GSSAPI" => "Remove it, and use Krb5LoginModule with a ticket from kinit or with a keytab",
        "AWS_MSK_IAM" => "Remove it, and use IAMLoginModule with AWS's variables, awsProfileName or awsRoleArn",
        _ => "Remove it, and give username and password to PlainLoginModule or ScramLoginModule in sasl.jaas.config",
    }
}

/// Checks the class settings that apply to all SASL mechanisms.
pub(super) fn check(props: &Properties, mechanism: &str) -> Result<(), ApiError> {
    let handlers = [
        "SaslClientCallbackHandler",
        "KerberosClientCallbackHandler",
        "OAuthBearerSaslClientCallbackHandler",
        "IAMClientCallbackHandler",
        "IAMOAuthBearerLoginCallbackHandler",
    ];
    known_class(
        props,
        "sasl.client.callback.handler.class",
        &handlers,
        advice(mechanism),
    )?;
    let logins = ["DefaultLogin", "KerberosLogin", "OAuthBearerRefreshingLogin"];
    known_class(props, "sasl.login.class", &logins, advice(mechanism))?;
    Ok(())
}
