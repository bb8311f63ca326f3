//! The ports of the REST API: `listeners`, TLS, and the users of Kafka's `BasicAuthSecurityRestExtension`.

use kt_client::config::Address;
use kt_client::props::Properties;
use kt_client::{ApiError, config_def, java_class};
use kt_connect_plugins::Props;
use kt_connect_plugins::config::with_prefix;
use kt_formats::text;
use kt_formats::wire::jaas::{self, JaasEntry};
use kt_formats::wire::system_properties::SystemProperties;
use kt_formats::wire::tls::{ClientAuth, TlsMaterial, server_config};
use kt_http::{Server, User};
use tokio::net::TcpListener;

use crate::connectors::USE_KAFKAS;

type Result<T> = std::result::Result<T, ApiError>;

const BASIC_AUTH: &str = "org.apache.kafka.connect.rest.basic.auth.extension.BasicAuthSecurityRestExtension";
const PASSWORD_FILE: &str = "org.apache.kafka.connect.rest.basic.auth.extension.PropertyFileLoginModule";

/// Who can use the REST API, beyond what the worker's properties say.
#[derive(Debug, Default)]
pub struct Access {
    /// If there are any, the API admits only them.
    pub users: Vec<User>,
    /// Whether a listener without a host is on all interfaces, as in Kafka, or only on loopback.
    pub defaults_to_all_interfaces: bool,
}

#[derive(Debug)]
pub(crate) struct Listener {
    pub server: Server,
    /// The URL for clients on this machine.
    pub url: String,
    /// The same with the address that it listens on, which may be a wildcard.
    pub bound_url: String,
    /// Whether other machines can use it without authentication.
    pub is_open: bool,
    /// The address that the worker calls its own.
    pub worker_id: String,
    /// Whether it answers for connectors, and for `/admin`.
    pub is_general: bool,
    pub is_admin: bool,
}

fn list<'a>(props: &'a Props, key: &str) -> Option<Vec<&'a str>> {
    Some(
        props
            .get(key)?
            .split(',')
            .map(str::trim)
            .filter(|item| !item.is_empty())
            .collect(),
    )
}

impl Listener {
    /// There is at least one, and the first is general.
    pub async fn bind_all(props: &Props, mut access: Access) -> Result<Vec<Self>> {
        let general = list(props, "listeners")
            .filter(|all| !all.is_empty())
            .unwrap_or(vec!["http://:8083"]);
        let admin = list(props, "admin.listeners");
        if access.users.is_empty() {
            access.users = users(props)?;
        }

        let mut all = Vec::new();
        for url in general {
            let listener = Self::bind("listeners", url, props, &access).await?;
            all.push(Self {
                is_admin: admin.is_none(),
                ..listener
            });
        }
        for url in admin.into_iter().flatten() {
            let listener = Self::bind("admin.listeners", url, props, &access).await?;
            all.push(Self {
                is_general: false,
                ..listener
            });
        }
        Ok(all)
    }

    async fn bind(key: &str, url: &str, props: &Props, access: &Access) -> Result<Self> {
        let parts = url.split_once("://").and_then(|(scheme, address)| {
            let (host, port) = address.rsplit_once(':')?;
            let scheme = ["http", "https"]
                .into_iter()
                .find(|known| known.eq_ignore_ascii_case(scheme))?;
            Some((scheme, host.trim_matches(['[', ']']), port.parse::<u16>().ok()?))
        });
        let (scheme, host, port) =
            parts.ok_or_else(|| config_def::invalid(key, url, "write it as http://HOST:PORT"))?;
        let failed = |e| ApiError::kafka(format!("cannot listen on {url}: {e}; choose another port with {key}"));

        let bound_host = match host {
            "" if access.defaults_to_all_interfaces => "0.0.0.0",
            "" => "127.0.0.1",
            host => host,
        };
        let tcp = TcpListener::bind((bound_host, port)).await.map_err(failed)?;
        let bound = tcp.local_addr().map_err(failed)?;
        let url_with = |host: &str| {
            let address = Address {
                host: host.to_owned(),
                port: bound.port(),
            };
            format!("{scheme}://{address}")
        };

        let host = if bound.ip().is_unspecified() {
            "127.0.0.1"
        } else {
            bound_host
        };
        let advertised = |key| props.get(key).filter(|value| !value.is_empty());
        let worker_id = Address {
            host: advertised("rest.advertised.host.name")
                .map_or(host, String::as_str)
                .to_owned(),
            port: advertised("rest.advertised.port")
                .and_then(|port| port.parse().ok())
                .unwrap_or(bound.port()),
        };
        let mut server = Server::new(tcp, host)
            .map_err(failed)?
            .logins("connect", access.users.clone());
        let mut authenticates = !access.users.is_empty();
        if scheme == "https" {
            let needs_certificate;
            (server, needs_certificate) = secure(server, key, props)?;
            authenticates |= needs_certificate;
        }

        Ok(Self {
            server,
            url: url_with(host),
            bound_url: url_with(bound_host),
            is_open: !authenticates && !bound.ip().to_canonical().is_loopback(),
            worker_id: worker_id.to_string(),
            is_general: true,
            is_admin: true,
        })
    }
}

/// As in Kafka, the worker's `ssl.*` keys apply only if there are none for the listener. Also returns whether clients
/// need a certificate.
fn secure(server: Server, key: &str, props: &Props) -> Result<(Server, bool)> {
    let own = with_prefix(props, &format!("{key}.https."));
    let props = if own.is_empty() { props } else { &own };
    let TlsMaterial { trusted, identity, .. } = TlsMaterial::read(&|name| props.get(name).map(String::as_str))?;
    let identity =
        identity.ok_or_else(|| ApiError::config(format!("HTTPS needs {key}.https.ssl.keystore.location")))?;
    let client_auth = match props.get("ssl.client.auth").map(|mode| mode.to_lowercase()).as_deref() {
        None | Some("none") => ClientAuth::None,
        Some("requested") => ClientAuth::Requested(trusted.unwrap_or_default()),
        Some("required") => ClientAuth::Required(trusted.unwrap_or_default()),
        Some(other) => {
            return Err(config_def::invalid(
                "ssl.client.auth",
                other,
                "use required, requested or none",
            ));
        }
    };
    let server = server.tls(Some(server_config(identity, &client_auth)?));
    Ok((server, matches!(client_auth, ClientAuth::Required(_))))
}

/// Those in the file that the section `KafkaConnect` of the JAAS file names. Nobody has to log in if there are none.
fn users(props: &Props) -> Result<Vec<User>> {
    let key = "rest.extension.classes";
    let classes = list(props, key).unwrap_or_default();
    match classes.iter().find(|class| **class != BASIC_AUTH) {
        Some(class) => return Err(java_class::in_setting(key, class, USE_KAFKAS)),
        None if classes.is_empty() => return Ok(Vec::new()),
        None => {}
    }
    let lacks = |what: &str| ApiError::config(format!("{key}: basic authentication needs {what}"));
    let system = SystemProperties::from_env();
    let path = system.get("java.security.auth.login.config");
    let path = path.ok_or_else(|| lacks("KAFKA_OPTS=-Djava.security.auth.login.config=FILE"))?;
    let sections = text::read_settings(path).map_err(|e| ApiError::config(format!("{path}: {e}")))?;
    let entry = match jaas::modules_of_section(&sections, "KafkaConnect").as_slice() {
        [module] => JaasEntry::parse(module)?,
        _ => {
            return Err(lacks(&format!(
                "a section KafkaConnect with one login module in {path}"
            )));
        }
    };
    if entry.login_module != PASSWORD_FILE {
        return Err(ApiError::config(java_class::cannot_run(
            &entry.login_module,
            USE_KAFKAS,
        )));
    }
    let file = entry
        .option("file")
        .ok_or_else(|| lacks(&format!("the option file in {path}")))?;
    let user = |(name, password): (&str, &str)| User {
        name: name.to_owned(),
        password: password.to_owned(),
    };
    let users = Vec::from_iter(Properties::load(file)?.iter().map(user));
    Some(users)
        .filter(|users| !users.is_empty())
        .ok_or_else(|| lacks(&format!("a line NAME: PASSWORD in {file}")))
}
