//! Opens TCP connections to servers that cannot be reached at their advertised addresses.
//!
//! Two properties define a [`Route`]: `kt.map` (`--map`) rewrites addresses, and `kt.via` (`--via`) names a tunnel or a
//! proxy. Because the route is read from the properties, code that passes the properties on needs no support for it.
//! HTTP clients use the route as well.
//!
//! A route only yields TCP connections. TLS and SASL run on top, and use the server's advertised name.
//!
//! `map` has the rewriting rules, and `via` parses the URL of `kt.via`. `proxy` implements SOCKS5 and HTTP CONNECT.
//! `ssh` and `kubectl` run those programs as tunnels, and `program` starts and restarts them. `health` recognizes a
//! tunnel that forwards nothing, for kubectl with the help of `first_response`.

mod first_response;
mod health;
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
use crate::net::socket_buffers::SocketBuffers;
use crate::props::Properties;

pub const VIA: &str = "kt.via";
pub const MAP: &str = "kt.map";
pub const KEYS: [&str; 2] = [VIA, MAP];

/// How to reach the servers of a cluster. The default route connects directly.
#[derive(Clone, Debug, Default)]
pub struct Route {
    map: Arc<Map>,
    via: Option<Arc<Via>>,
    pub(super) socket_buffers: SocketBuffers,
}

/// Returns a property, unless it is empty or `none`.
fn setting<'a>(props: &'a Properties, key: &str) -> Option<&'a str> {
    props
        .get(key)
        .map(str::trim)
        .filter(|text| !matches!(*text, "" | "none"))
}

/// Whether both sets of properties have the same route, so that an address means the same server in both.
pub fn is_same(ours: &Properties, theirs: &Properties) -> bool {
    KEYS.iter().all(|key| setting(ours, key) == setting(theirs, key))
}

/// Returns the value of `kt.via`, and the address after `kt.map` has been applied.
#[doc(hidden)]
pub fn destination<'a>(props: &'a Properties, address: &Address) -> (Option<&'a str>, Address) {
    let map = Map::parse(setting(props, MAP).unwrap_or_default()).unwrap_or_default();
    let mapped = map.apply(address).unwrap_or_else(|_| address.clone());

    (setting(props, VIA), mapped)
}

/// Whether a host has only the characters of host names and IP addresses. A broker may advertise any string, so a host
/// is checked before it is passed to a tunnel or proxy.
pub fn is_plain_host(host: &str) -> bool {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "._-:".contains(c);
    (1..=255).contains(&host.len()) && !host.starts_with('-') && host.chars().all(is_plain)
}

/// Returns the namespace in a Kubernetes DNS name, such as `kafka` in `broker-0.brokers.kafka.svc.cluster.local`.
pub fn kubernetes_namespace(host: &str) -> Option<&str> {
    let labels: Vec<&str> = host.split('.').collect();
    labels.windows(3).find_map(|window| match window {
        [_service, namespace, "svc"] => Some(*namespace),
        _ => None,
    })
}

impl Route {
    /// Reads the route from the properties, without opening anything. Routes with the same `kt.via` share their
    /// tunnels, which close when the last of those routes is dropped.
    ///
    /// # Errors
    /// A setting is malformed.
    pub fn of(props: &Properties) -> Result<Self, ApiError> {
        let map = Map::parse(setting(props, MAP).unwrap_or_default());
        let via = setting(props, VIA).map(Via::shared).transpose();
        Ok(Self {
            map: Arc::new(map.map_err(|why| ApiError::config(format!("--map ({MAP}): {why}")))?),
            via: via.map_err(|why| ApiError::config(format!("--via ({VIA}): {why}")))?,
            socket_buffers: SocketBuffers::of(props),
        })
    }

    pub fn is_direct(&self) -> bool {
        self.via.is_none() && self.map.is_empty()
    }

    /// Whether connections to this address are tunneled or mapped. Such an address need not resolve on this machine.
    pub fn diverts(&self, address: &Address) -> bool {
        if self.via.is_some() {
            return true;
        }

        match self.map.apply(address) {
            Ok(mapped) => mapped != *address,
            // A rule has matched, but gives an invalid port. `connect` reports that.
            Err(_) => true,
        }
    }

    /// Whether a proxy or an ssh host has rejected the password, so that no connection can succeed any more.
    pub(crate) fn is_rejected(&self) -> bool {
        self.rejection().is_some()
    }

    /// The error message, once a proxy or an ssh host has rejected the password.
    #[doc(hidden)]
    pub fn rejection(&self) -> Option<String> {
        self.via.as_ref()?.rejection()
    }

    /// The address that this machine connects to for a server. `None` if the connection goes through a tunnel or proxy.
    pub fn direct_target(&self, address: &Address) -> Option<Address> {
        if self.via.is_some() {
            return None;
        }
        self.map.apply(address).ok()
    }

    /// Opens the tunnel to the first server for which that succeeds, and blocks meanwhile. Clients call this before any
    /// timeout starts, because the user may have to type a password.
    pub(crate) fn prepare(&self, servers: &[Address]) -> Result<(), ApiError> {
        // A route without `kt.via` has nothing to open.
        let Some(via) = &self.via else { return Ok(()) };

        let mut last_error = None;
        for server in servers {
            match self.target(server).and_then(|target| via.entrance(&target)) {
                Ok(_) => return Ok(()),
                Err(e) => last_error = Some(e),
            }
        }

        match last_error {
            Some(e) => Err(ApiError::kafka(e.to_string())),
            None => Ok(()),
        }
    }

    /// Fails if `--map` sends two brokers to the same address. One broker would then respond in place of the other, and
    /// for example list the wrong groups.
    pub(crate) fn check_distinct(&self, brokers: &[Address]) -> Result<(), ApiError> {
        if self.map.is_empty() {
            return Ok(());
        }

        let mut broker_by_target = HashMap::new();
        for broker in brokers {
            let Ok(target) = self.map.apply(broker) else { continue };
            if let Some(other) = broker_by_target.insert(target.clone(), broker)
                && other != broker
            {
                return Err(ApiError::config(format!(
                    "--map sends both {other} and {broker} to {target}; each broker needs an address of its own"
                )));
            }
        }
        Ok(())
    }

    /// Applies `kt.map` to an address, and checks that the result is safe to pass to a tunnel or proxy.
    fn target(&self, address: &Address) -> io::Result<Address> {
        let target = self.map.apply(address)?;
        if self.via.is_some() && !is_plain_host(&target.host) {
            return Err(io::Error::other("not a valid host name"));
        }
        Ok(target)
    }

    /// Opens a TCP connection to the server that advertises `address`.
    ///
    /// # Errors
    /// The message says which part of the route has failed.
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

    /// Returns the connector that an HTTP client must use for this URL, or `None` if the client can connect directly.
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

        // The caller may be inside a runtime, and runtimes cannot be nested, so this connects on another thread.
        let stream = std::thread::scope(|scope| scope.spawn(connect).join()).expect("connecting does not panic")?;
        stream.set_nonblocking(false)?;
        Ok(stream)
    }
}
