//! Keeps web pages away from HTTP servers. A page can send requests to any address, and browsers then add its `Origin`.
//! It can also make its own name resolve to 127.0.0.1 (DNS rebinding), and then its name is in `Host`.

use std::net::IpAddr;

/// More names for servers on loopback, separated by commas: for a proxy that passes on its own `Host`.
const VARIABLE: &str = "KT_ALLOWED_HOSTS";

/// Names that nobody on the internet can own. Container engines let the last two lead to the host's loopback.
const LOCAL_NAMES: [&str; 3] = ["localhost", "host.docker.internal", "host.containers.internal"];

/// Decides which requests a server answers.
#[derive(Debug, Clone)]
pub struct HttpGuard {
    is_loopback: bool,
    names: Vec<String>,
}

impl HttpGuard {
    /// For a server that was told to listen on `name`, with or without a port, and listens on `address`.
    pub fn new(name: &str, address: IpAddr) -> Self {
        let more = std::env::var(VARIABLE).unwrap_or_default();
        let names = more.split(',').chain(LOCAL_NAMES).chain([name]);
        Self {
            is_loopback: address.to_canonical().is_loopback(),
            names: names.map(host_of).filter(|name| !name.is_empty()).collect(),
        }
    }

    /// Checks the values of a request's `Host` and `Origin`. A server that is not on loopback has names that it cannot
    /// know, so it accepts any `Host`.
    ///
    /// # Errors
    /// Why the request is refused, for an answer with status 403.
    pub fn check(&self, host: Option<&[u8]>, origin: Option<&[u8]>) -> Result<(), &'static str> {
        let host = host.map(String::from_utf8_lossy);
        let own_host = host.as_deref().filter(|host| self.is_own(host));
        if self.is_loopback && host.is_some() && own_host.is_none() {
            return Err(
                "the Host of the request is not this server; use 127.0.0.1 or localhost, or set KT_ALLOWED_HOSTS",
            );
        }
        let Some(origin) = origin.map(String::from_utf8_lossy) else {
            return Ok(());
        };
        let page = origin
            .strip_prefix("http://")
            .or_else(|| origin.strip_prefix("https://"));
        match page.zip(own_host) {
            Some((page, host)) if page.eq_ignore_ascii_case(host) => Ok(()),
            _ => Err("requests with the Origin of another web page are refused"),
        }
    }

    fn is_own(&self, authority: &str) -> bool {
        let host = host_of(authority);
        let is_loopback = host.parse::<IpAddr>().is_ok_and(|ip| ip.to_canonical().is_loopback());
        is_loopback || host.ends_with(".localhost") || self.names.contains(&host)
    }
}

/// The host in `HOST`, `HOST:PORT` or `[IPV6]:PORT`, in one spelling.
fn host_of(authority: &str) -> String {
    let authority = authority.trim();
    let host = match authority.rsplit_once(':') {
        Some((host, port)) if port.bytes().all(|b| b.is_ascii_digit()) && authority.parse::<IpAddr>().is_err() => host,
        _ => authority,
    };
    let host = host
        .strip_prefix('[')
        .and_then(|rest| rest.strip_suffix(']'))
        .unwrap_or(host);
    host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn admits(listens: &str, host: &str, origin: Option<&str>) -> bool {
        let guard = HttpGuard::new("laptop:8081", listens.parse().unwrap());
        guard.check(Some(host.as_bytes()), origin.map(str::as_bytes)).is_ok()
    }

    #[test]
    fn a_server_on_loopback_answers_only_to_its_own_names() {
        for listens in ["127.0.0.1", "127.0.1.1", "::1"] {
            for host in [
                "127.0.0.1:8081",
                "127.0.0.1",
                "LocalHost.:9",
                "[::1]:8081",
                "[::1]",
                "a.localhost",
                "laptop:1",
            ] {
                assert!(admits(listens, host, None), "{host}");
            }
            for host in [
                "page.example",
                "localhost.page.example",
                "127.0.0.1.page.example:8081",
                "notlocalhost",
                "localhost:1@page.example",
                "192.0.2.1",
                "",
            ] {
                assert!(!admits(listens, host, None), "{host}");
            }
        }
        assert!(admits("0.0.0.0", "schema-registry:8081", None));
    }

    #[test]
    fn no_server_answers_other_pages() {
        for listens in ["127.0.0.1", "0.0.0.0"] {
            assert!(admits(listens, "localhost:8081", Some("http://localhost:8081")));
            for origin in [
                "http://page.example",
                "null",
                "",
                "http://localhost:3000",
                "http://localhost:8081.page.example",
            ] {
                assert!(!admits(listens, "localhost:8081", Some(origin)), "{origin}");
            }
            assert!(!admits(listens, "page.example", Some("http://page.example")));
        }
    }
}
