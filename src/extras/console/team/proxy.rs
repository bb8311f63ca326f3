//! Logins that a proxy in front has made, and tells of in headers.

use std::net::{IpAddr, SocketAddr};

use axum::http::{HeaderMap, HeaderName};
use ipnet::IpNet;

use super::Person;
use super::file::{self, ConfigError, Source, Text};

#[derive(Debug)]
pub struct Proxy {
    trusted: TrustedProxies,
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

#[derive(Clone, Debug, Default)]
pub struct TrustedProxies(Vec<IpNet>);

impl TrustedProxies {
    pub(super) fn parse<'a>(
        source: &Source,
        networks: impl IntoIterator<Item = &'a Text>,
    ) -> Result<Self, ConfigError> {
        let networks = networks.into_iter().map(|text| source.parse(text, network));
        networks.collect::<Result<_, _>>().map(Self)
    }

    fn contains(&self, address: IpAddr) -> bool {
        self.0.iter().any(|network| network.contains(&address.to_canonical()))
    }

    /// Follows `X-Forwarded-For` from the right, up to the first address that is not a trusted proxy. The client may have
    /// written anything to the left of that.
    pub fn client_address(&self, peer: IpAddr, headers: &HeaderMap) -> IpAddr {
        let lines = headers.get_all("x-forwarded-for");
        let mut hops = lines
            .iter()
            .flat_map(|line| line.as_bytes().split(|byte| *byte == b','));
        let mut client = peer;

        while self.contains(client)
            && let Some(previous) = hops.next_back().and_then(parse_hop)
        {
            client = previous;
        }
        client
    }
}

/// Some load balancers append the client's port.
fn parse_hop(bytes: &[u8]) -> Option<IpAddr> {
    let text = str::from_utf8(bytes).ok()?.trim();

    match text.parse::<SocketAddr>() {
        Ok(address) => Some(address.ip()),
        Err(_) => text.trim_matches(['[', ']']).parse().ok(),
    }
}

impl Proxy {
    pub(super) fn new(source: &Source, own: &file::Proxy) -> Result<Self, ConfigError> {
        if own.trusted.get_ref().is_empty() {
            return Err(source.line(&own.trusted).error("name the proxy's address"));
        }
        Ok(Self {
            trusted: TrustedProxies::parse(source, own.trusted.get_ref())?,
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
        if !self.trusted.contains(peer) {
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
            has_group_overage: false,
            groups: groups
                .map(|group| group.trim().to_owned())
                .filter(|group| !group.is_empty())
                .collect(),
        })
    }
}
