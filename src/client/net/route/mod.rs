//! The way to the servers of a cluster: `kt.map` replaces their addresses, and `kt.via` names a tunnel or a proxy.
//!
//! A route only yields TCP connections. TLS and logins come after it, and go by the server's own name.

mod kubectl;
mod map;
mod program;
mod proxy;
mod ssh;
mod via;

use std::collections::HashMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use kt_formats::boxed;
use kt_formats::wire::http::Dial;
use tokio::net::TcpStream;

use self::map::Map;
use self::via::Via;
use crate::config::Address;
use crate::error::ApiError;
use crate::props::Properties;

pub const VIA: &str = "kt.via";
pub const MAP: &str = "kt.map";
pub const KEYS: [&str; 2] = [VIA, MAP];

#[derive(Clone, Debug, Default)]
pub struct Route {
    map: Arc<Map>,
    via: Option<Arc<Via>>,
}

fn setting<'a>(props: &'a Properties, key: &str) -> Option<&'a str> {
    props
        .get(key)
        .map(str::trim)
        .filter(|text| !matches!(*text, "" | "none"))
}

/// Whether an address means the same server under both properties.
pub fn is_same(ours: &Properties, theirs: &Properties) -> bool {
    KEYS.iter().all(|key| setting(ours, key) == setting(theirs, key))
}

/// The tunnel that a connection to an address takes under these properties, and the address at its other end.
#[doc(hidden)]
pub fn destination<'a>(props: &'a Properties, address: &Address) -> (Option<&'a str>, Address) {
    let map = Map::parse(setting(props, MAP).unwrap_or_default()).unwrap_or_default();
    (
        setting(props, VIA),
        map.apply(address).unwrap_or_else(|_| address.clone()),
    )
}

/// Whether a host has only the characters of names and IP addresses. A broker may advertise anything.
pub fn is_plain_host(host: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-:".contains(c);
    (1..=255).contains(&host.len()) && !host.starts_with('-') && host.chars().all(is_plain)
}

/// `kafka` for `broker-0.brokers.kafka.svc.cluster.local`.
pub fn kubernetes_namespace(host: &str) -> Option<&str> {
    let labels = Vec::from_iter(host.split('.'));
    labels.windows(3).find(|three| three[2] == "svc").map(|three| three[1])
}

impl Route {
    /// Opens nothing yet. Routes with the same `kt.via` share their tunnels, which end with the last of them.
    ///
    /// # Errors
    /// A setting is malformed.
    pub fn of(props: &Properties) -> Result<Self, ApiError> {
        let map = Map::parse(setting(props, MAP).unwrap_or_default());
        let via = setting(props, VIA).map(Via::shared).transpose();
        Ok(Self {
            map: Arc::new(map.map_err(|why| ApiError::config(format!("--map ({MAP}): {why}")))?),
            via: via.map_err(|why| ApiError::config(format!("--via ({VIA}): {why}")))?,
        })
    }

    pub fn is_direct(&self) -> bool {
        self.via.is_none() && self.map.is_empty()
    }

    /// Whether it has a say in the way to this address, which then need not resolve here.
    pub fn diverts(&self, address: &Address) -> bool {
        self.via.is_some() || self.map.apply(address).ok().as_ref() != Some(address)
    }

    /// Whether a proxy has rejected the password, so that no connection can succeed any more.
    pub(crate) fn is_rejected(&self) -> bool {
        let login = self.via.as_deref().and_then(Via::login);
        login.is_some_and(proxy::Login::is_rejected)
    }

    /// The address that this machine connects to for a server. `None` if the connection goes through a tunnel or proxy.
    pub fn direct_target(&self, address: &Address) -> Option<Address> {
        if self.via.is_some() {
            return None;
        }
        self.map.apply(address).ok()
    }

    /// Opens the tunnel to one of the servers, before any timeout runs: a person may have to type a password. Blocks.
    pub(crate) fn prepare(&self, servers: &[Address]) -> Result<(), ApiError> {
        let Some(via) = &self.via else { return Ok(()) };
        let mut last = Ok(());
        for server in servers {
            last = self.target(server).and_then(|target| via.entrance(&target)).map(drop);
            if last.is_ok() {
                break;
            }
        }
        last.map_err(|e| ApiError::kafka(e.to_string()))
    }

    /// A broker would answer in another's place, for example with only its own groups.
    pub(crate) fn check_distinct(&self, brokers: &[Address]) -> Result<(), ApiError> {
        let mut seen = HashMap::new();
        for broker in brokers.iter().filter(|_| !self.map.is_empty()) {
            let Ok(target) = self.map.apply(broker) else { continue };
            if let Some(other) = seen.insert(target.clone(), broker).filter(|other| *other != broker) {
                return Err(ApiError::config(format!(
                    "--map sends both {other} and {broker} to {target}; each broker needs an address of its own"
                )));
            }
        }
        Ok(())
    }

    fn target(&self, address: &Address) -> io::Result<Address> {
        match self.map.apply(address)? {
            target if self.via.is_some() && !is_plain_host(&target.host) => {
                Err(io::Error::other("not a valid host name"))
            }
            target => Ok(target),
        }
    }

    /// # Errors
    /// The text says which part of the way has failed.
    #[boxed]
    pub async fn connect(&self, address: &Address) -> io::Result<TcpStream> {
        let target = self.target(address)?;
        let connected = match &self.via {
            Some(via) => via.connect(&target).await,
            None => connect_directly(&target).await,
        };
        match connected {
            Err(e) if target != *address => Err(io::Error::other(format!("mapped to {target}: {e}"))),
            connected => connected,
        }
    }

    /// What an HTTP client for this URL connects with, unless that is left to the client.
    pub fn for_url(&self, url: &str) -> Option<Arc<dyn Dial>> {
        let address = via::address_of(&url.parse().ok()?, 80)?;
        self.diverts(&address).then(|| Arc::new(self.clone()) as _)
    }
}

async fn connect_directly(address: &Address) -> io::Result<TcpStream> {
    let stream = TcpStream::connect((address.host.as_str(), address.port)).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

impl Dial for Route {
    fn dial(&self, host: &str, port: u16, limit: Duration) -> io::Result<std::net::TcpStream> {
        let address = Address {
            host: host.to_owned(),
            port,
        };
        self.prepare(std::slice::from_ref(&address))
            .map_err(|e| io::Error::other(e.text()))?;
        let connect = || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
            runtime.block_on(async { tokio::time::timeout(limit, self.connect(&address)).await??.into_std() })
        };
        // The caller may be inside a runtime, and those cannot be nested.
        let stream = std::thread::scope(|scope| scope.spawn(connect).join()).expect("connecting does not panic")?;
        stream.set_nonblocking(false)?;
        Ok(stream)
    }
}
