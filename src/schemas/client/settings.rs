//! Where a registry is and how to log in, from the properties of Confluent's serializers.

use std::fmt;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kt_formats::wire::http;
use kt_formats::wire::tls::TlsMaterial;
use percent_encoding::percent_decode_str;

use super::ClientError;

pub(super) const URL: &str = "schema.registry.url";
/// What the names of the client's settings may begin with. Those of TLS must.
pub(super) const PREFIX: &str = "schema.registry.";

/// How to reach a registry.
#[derive(Clone)]
pub struct Settings {
    /// The nodes of the registry. Any of them will do.
    pub urls: Vec<String>,
    /// The header `Authorization`.
    pub authorization: Option<String>,
    pub tls: TlsMaterial,
    /// How long one request may take.
    pub timeout: Duration,
}

/// Omits secrets.
impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Settings")
            .field("urls", &self.urls)
            .finish_non_exhaustive()
    }
}

impl Settings {
    /// Reads `schema.registry.url`, `schema.registry.ssl.*`, `basic.auth.*` and `bearer.auth.*`. The last two may also
    /// begin with `schema.registry.`. [`Client::from_properties`](super::Client::from_properties) reads more.
    ///
    /// # Errors
    /// There is no URL, a store cannot be read, or a property names a source of credentials but they are missing.
    pub fn from_properties<'a>(property: impl Fn(&str) -> Option<&'a str>) -> Result<Self, ClientError> {
        let either = |name: &str| property(name).or_else(|| property(&format!("schema.registry.{name}")));
        let given: Vec<&str> = urls(property(URL)).collect();
        if given.is_empty() {
            return Err(ClientError::Settings("schema.registry.url is missing".to_owned()));
        }
        let (urls, logins): (Vec<_>, Vec<_>) = given.into_iter().map(split_login).unzip();
        let needed = |name: &str| {
            either(name)
                .ok_or_else(|| ClientError::Settings(format!("{name} is missing, but the credentials source needs it")))
        };
        let authorization = match (
            either("basic.auth.credentials.source"),
            either("bearer.auth.credentials.source"),
        ) {
            (Some("USER_INFO"), _) => Some(basic(needed("basic.auth.user.info")?)),
            (_, Some("STATIC_TOKEN")) => Some(format!("Bearer {}", needed("bearer.auth.token")?)),
            (Some("URL") | None, None) => {
                let login = logins.into_iter().flatten().next();
                let login = login.or_else(|| either("basic.auth.user.info").map(str::to_owned));
                let token = || either("bearer.auth.token").map(|token| format!("Bearer {token}"));
                login.map(|login| basic(&login)).or_else(token)
            }
            (basic, bearer) => {
                let other = bearer.or(basic).unwrap_or_default();
                return Err(ClientError::Settings(format!(
                    "credentials from {other} are not supported: use USER_INFO, URL or STATIC_TOKEN"
                )));
            }
        };
        let https = urls.iter().find(|url| url.starts_with("https:")).unwrap_or(&urls[0]);
        let tls = http::tls_for(https, &|name| property(&format!("schema.registry.{name}")));
        let mut tls = tls.map_err(|e| ClientError::Settings(e.with_cause()))?;
        let identification = property("schema.registry.ssl.endpoint.identification.algorithm");
        tls.verify_hostname = identification.is_none_or(|name| !matches!(name.trim(), "" | "none"));
        Ok(Self {
            tls,
            urls,
            authorization,
            timeout: Duration::from_secs(10),
        })
    }
}

pub(super) fn urls(list: Option<&str>) -> impl Iterator<Item = &str> {
    let urls = list.unwrap_or_default().split(',');
    urls.map(str::trim).filter(|url| !url.is_empty())
}

/// The header `Authorization` for `USER:PASSWORD`.
pub(super) fn basic(login: &str) -> String {
    format!("Basic {}", STANDARD.encode(login))
}

/// Takes `USER:PASSWORD@` out of a URL, and adds `http://` if there is no scheme.
pub(super) fn split_login(url: &str) -> (String, Option<String>) {
    let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
    let host_end = rest.find('/').unwrap_or(rest.len());
    let (login, rest) = match rest[..host_end].rfind('@') {
        Some(at) => (
            Some(percent_decode_str(&rest[..at]).decode_utf8_lossy().into_owned()),
            &rest[at + 1..],
        ),
        None => (None, rest),
    };
    let scheme = scheme.to_ascii_lowercase();
    (format!("{scheme}://{}", rest.trim_end_matches('/')), login)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings(list: &[(&str, &'static str)]) -> Result<(Vec<String>, Option<String>), String> {
        let property = |name: &str| list.iter().find(|(key, _)| *key == name).map(|(_, value)| *value);
        let settings = Settings::from_properties(property).map_err(|e| e.to_string())?;
        Ok((settings.urls, settings.authorization))
    }

    #[test]
    fn several_urls_may_lack_a_scheme() {
        let (urls, login) = settings(&[("schema.registry.url", "a:1, https://b/contexts/.x/")]).unwrap();
        assert_eq!(
            (urls.join(" ").as_str(), login),
            ("http://a:1 https://b/contexts/.x", None)
        );
        assert_eq!(settings(&[]).unwrap_err(), "schema.registry.url is missing");
    }

    #[test]
    fn credentials_come_from_the_url_or_from_properties() {
        let basic = Some("Basic dTpwQA==".to_owned());
        let (urls, login) = settings(&[("schema.registry.url", "http://u:p%40@a:1")]).unwrap();
        assert_eq!((urls[0].as_str(), &login), ("http://a:1", &basic));
        for (source, info) in [
            ("basic.auth.credentials.source", "basic.auth.user.info"),
            (
                "schema.registry.basic.auth.credentials.source",
                "schema.registry.basic.auth.user.info",
            ),
        ] {
            let list = [("schema.registry.url", "a"), (source, "USER_INFO"), (info, "u:p@")];
            assert_eq!(settings(&list).unwrap().1, basic);
            assert!(
                settings(&list[..2])
                    .unwrap_err()
                    .starts_with("basic.auth.user.info is missing")
            );
        }
        let token = [("schema.registry.url", "a"), ("bearer.auth.token", "t")];
        assert_eq!(settings(&token).unwrap().1.as_deref(), Some("Bearer t"));
        let other = [
            ("schema.registry.url", "a"),
            ("bearer.auth.credentials.source", "OAUTHBEARER"),
        ];
        assert!(settings(&other).unwrap_err().contains("OAUTHBEARER"));
    }
}
