//! Parses the URL in the property `kt.via` (`--via`), and connects through the tunnel or proxy that it names.
//!
//! Every connection first goes to an *entrance*: the address of the proxy, or the local port that `ssh` or `kubectl`
//! has opened. A SOCKS or HTTP handshake then names the target, except with kubectl, whose port leads to only one.

use std::io;
use std::sync::{Arc, Weak};

use kt_formats::wire::login::unblock;
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use tokio::net::TcpStream;
use url::Url;

use super::health::Health;
use super::kubectl::Kubectl;
use super::proxy::{self, Login};
use super::ssh::Ssh;
use super::{connect_directly, first_response, is_plain_host};
use crate::config::Address;
use crate::error::ApiError;

const URL_FORMS_HINT: &str = "write ssh://[USER@]HOST[:PORT], socks5://[USER:PASSWORD@]HOST:PORT, http://[USER:PASSWORD@]HOST:PORT, \
                     kubectl://NAMESPACE[?context=NAME], or none";

const DEFAULT_SOCKS_PORT: u16 = 1080;

#[derive(Debug)]
pub(super) enum Via {
    Socks(Address, Option<Login>),
    Http(Address, Option<Login>),
    Ssh(Ssh),
    Kubectl(Kubectl),
}

/// Where a connection goes first.
pub(super) struct Entrance {
    address: Address,
    /// The health of the tunnel program. Nobody reads that of a proxy, which kt cannot restart.
    health: Health,
}

/// The open tunnels and proxies, by URL. The clients of a command share them, so that the user authenticates to a
/// bastion host only once.
static IN_USE: Mutex<Vec<(String, Weak<Via>)>> = Mutex::new(Vec::new());

pub(super) fn address_of(url: &Url, default_port: u16) -> Option<Address> {
    Some(Address {
        host: url.host_str()?.trim_matches(['[', ']']).to_owned(),
        port: url.port_or_known_default().unwrap_or(default_port),
    })
}

impl Via {
    /// Returns the tunnel or proxy for a URL, and reuses it if it is already in use. The error omits the URL, which may
    /// contain a password.
    pub fn shared(text: &str) -> Result<Arc<Self>, &'static str> {
        let mut in_use = IN_USE.lock();
        in_use.retain(|(_, via)| via.strong_count() > 0);

        for (url, via) in in_use.iter() {
            if url == text
                && let Some(via) = via.upgrade()
            {
                return Ok(via);
            }
        }

        let via = Arc::new(Self::parse(text).ok_or(URL_FORMS_HINT)?);
        in_use.push((text.to_owned(), Arc::downgrade(&via)));
        Ok(via)
    }

    fn parse(text: &str) -> Option<Self> {
        let url = Url::parse(text).ok()?;
        if !matches!(url.path(), "" | "/") || url.fragment().is_some() {
            return None;
        }
        // The default port matters only for SOCKS. HTTP has a known default, and ssh and kubectl use only the host.
        let address = address_of(&url, DEFAULT_SOCKS_PORT).filter(|address| is_plain_host(&address.host))?;

        let decode = |part| percent_decode_str(part).decode_utf8_lossy().into_owned();
        let user = Some(decode(url.username())).filter(|user| !user.is_empty());
        let login = user
            .clone()
            .map(|user| Login::new(user, decode(url.password().unwrap_or_default())));
        let has_only_host = user.is_none() && url.port().is_none();
        let query: Vec<_> = url.query_pairs().collect();

        Some(match (url.scheme(), query.as_slice()) {
            ("socks5" | "socks5h", []) => Self::Socks(address, login),
            ("http", []) => Self::Http(address, login),
            ("ssh", []) if url.password().is_none() => Self::Ssh(Ssh::new(user, address.host, url.port())),
            ("kubectl", []) if has_only_host => Self::Kubectl(Kubectl::new(address.host, None)),
            ("kubectl", [(key, name)]) if has_only_host && key == "context" => {
                Self::Kubectl(Kubectl::new(address.host, Some(name.to_string())))
            }
            _ => return None,
        })
    }

    fn login(&self) -> Option<&Login> {
        match self {
            Self::Socks(_, login) | Self::Http(_, login) => login.as_ref(),
            Self::Ssh(_) | Self::Kubectl(_) => None,
        }
    }

    /// The error message, once the proxy or the ssh host has rejected a password.
    pub fn rejection(&self) -> Option<String> {
        match self {
            Self::Socks(proxy, login) | Self::Http(proxy, login) => {
                let reason = login.as_ref()?.rejection()?;
                Some(format!("through the proxy {proxy}: {reason}"))
            }
            Self::Ssh(ssh) => ssh.rejection(),
            Self::Kubectl(_) => None,
        }
    }

    /// Returns where to connect to in order to reach `target`: the proxy, or the local port of a tunnel. Blocks while
    /// ssh or kubectl starts.
    pub fn entrance(&self, target: &Address) -> io::Result<Entrance> {
        let port = match self {
            Self::Socks(proxy, _) | Self::Http(proxy, _) => {
                return Ok(Entrance {
                    address: proxy.clone(),
                    health: Health::default(),
                });
            }
            Self::Ssh(ssh) => ssh.port()?,
            Self::Kubectl(kubectl) => kubectl.port(target)?,
        };

        let address = Address {
            host: "127.0.0.1".to_owned(),
            port: port.number,
        };
        Ok(Entrance {
            address,
            health: port.health,
        })
    }

    pub async fn connect(self: &Arc<Self>, target: &Address) -> io::Result<TcpStream> {
        // `entrance` may block, so it runs on another thread.
        let via = self.clone();
        let owned_target = target.clone();
        let entrance = unblock(move || via.entrance(&owned_target))
            .await
            .map_err(|e| io::Error::other(ApiError::from(e).text()))??;

        // `guard` keeps concurrent connections from all trying a wrong password.
        let connecting = self.connect_through(&entrance, target);
        let connected = match self.login() {
            Some(login) => login.guard(connecting).await,
            None => connecting.await,
        };

        connected.map_err(|e| {
            io::Error::other(match &**self {
                Self::Socks(proxy, _) | Self::Http(proxy, _) => format!("through the proxy {proxy}: {e}"),
                Self::Ssh(_) => e.to_string(),
                Self::Kubectl(_) => format!("through kubectl: {e}"),
            })
        })
    }

    async fn connect_through(&self, entrance: &Entrance, target: &Address) -> io::Result<TcpStream> {
        let trial = entrance.health.begin(target);
        let stream = match connect_directly(&entrance.address).await {
            Ok(stream) => stream,
            Err(e) => {
                trial.fail();
                return Err(e);
            }
        };

        match self {
            Self::Socks(_, login) => proxy::socks(stream, login.as_ref(), target).await,
            Self::Http(_, login) => proxy::http(stream, login.as_ref(), target).await,
            Self::Ssh(ssh) => ssh.connect(stream, target, trial).await,
            Self::Kubectl(_) => first_response::observe(stream, trial),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_have_nothing_that_would_be_ignored_or_taken_for_an_option() {
        for text in [
            "ssh://b",
            "ssh://me%40corp@[::1]:2222",
            "socks5h://u:p@b",
            "http://b:3128/",
            "kubectl://ns?context=arn:aws:eks/a",
        ] {
            assert!(Via::parse(text).is_some(), "{text}");
        }
        for text in [
            "b",
            "me@b",
            "ssh://",
            "ssh://-oProxyCommand",
            "ssh://u:p@b",
            "ssh://b/x",
            "socks4://b:1",
            "kubectl://ns:1",
            "kubectl://ns?x=1",
        ] {
            assert!(Via::parse(text).is_none(), "{text}");
        }
        assert!(!format!("{:?}", Via::parse("socks5://ann:secret@b")).contains("secret"));
    }
}
