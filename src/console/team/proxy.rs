//! Logins that a proxy in front has made, and tells of in headers.

use std::net::IpAddr;

use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;

use super::Person;
use super::file::{self, ConfigError, Source};

#[derive(Debug)]
pub struct Proxy {
    trusted: Vec<IpNet>,
    user: HeaderName,
    groups: Option<HeaderName>,
    pub logout_url: Option<String>,
}

fn network(text: &str) -> Result<IpNet, &'static str> {
    match text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from)) {
        Ok(network) if network.prefix_len() < 7 => {
            Err("anybody could then claim to be any user; name the proxy's own address")
        }
        Ok(network) => Ok(network),
        Err(_) => Err("write an address or a network, such as 127.0.0.1 or 10.1.0.0/24"),
    }
}

impl Proxy {
    pub(super) fn new(source: &Source, own: &file::Proxy) -> Result<Self, ConfigError> {
        if own.trusted.get_ref().is_empty() {
            return Err(source.line(&own.trusted).error("name the proxy's address"));
        }
        Ok(Self {
            trusted: own
                .trusted
                .get_ref()
                .iter()
                .map(|text| source.parse(text, network))
                .collect::<Result<_, _>>()?,
            user: source.parse(&own.user_header, str::parse)?,
            groups: own
                .groups_header
                .as_ref()
                .map(|name| source.parse(name, str::parse))
                .transpose()?,
            logout_url: own.logout_url.clone(),
        })
    }

    /// # Errors
    /// Why the request has no login.
    pub fn person(&self, peer: IpAddr, headers: &HeaderMap) -> Result<Person, String> {
        if !self
            .trusted
            .iter()
            .any(|network| network.contains(&peer.to_canonical()))
        {
            return Err(format!(
                "This request comes from {peer}, which is not the console's proxy."
            ));
        }
        let texts = |name: &HeaderName| {
            Vec::from_iter(
                headers
                    .get_all(name)
                    .iter()
                    .map(|value| std::str::from_utf8(value.as_bytes()).unwrap_or_default().trim()),
            )
        };
        // Of two, one would be the browser's.
        let name = match texts(&self.user)[..] {
            [name] if !name.is_empty() => name.to_owned(),
            _ => return Err(format!("The proxy has to name one user in the header {}.", self.user)),
        };
        let groups = self.groups.iter().flat_map(texts).flat_map(|list| list.split(','));
        Ok(Person {
            name,
            groups: groups
                .map(|group| group.trim().to_owned())
                .filter(|group| !group.is_empty())
                .collect(),
        })
    }
}
