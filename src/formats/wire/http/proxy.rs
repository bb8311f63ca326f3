//! Which proxy a URL is reached through, and how.

use std::io;
use std::net::IpAddr;

use ureq::http::Uri;
use ureq::unversioned::transport::{ConnectProxyConnector, ConnectionDetails, Connector, Either, Transport};
use ureq::{Error, Proxy, ProxyProtocol};

use crate::wire::system_properties::SystemProperties;

/// The proxy for a URL: that of Java's `-Dhttp.proxyHost` or `-Dhttps.proxyHost`, or else that of the variables
/// `http_proxy` or `https_proxy`, and `all_proxy`. As in Java, this machine is reached directly.
///
/// # Errors
/// The proxy is malformed, or not one for HTTP.
pub fn proxy_for(url: &str) -> Result<Option<Proxy>, String> {
    choose(url, &SystemProperties::from_env(), &|name| std::env::var(name).ok())
}

fn choose(
    url: &str,
    system: &SystemProperties,
    variable: &dyn Fn(&str) -> Option<String>,
) -> Result<Option<Proxy>, String> {
    let Ok(url) = url.parse::<Uri>() else { return Ok(None) };
    let scheme = url.scheme_str().unwrap_or("http").to_ascii_lowercase();
    let host = url
        .host()
        .unwrap_or_default()
        .trim_matches(['[', ']'])
        .to_ascii_lowercase();
    if host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback()) {
        return Ok(None);
    }
    let default_port = if scheme == "https" { 443 } else { 80 };
    let property = |name: &str| system.get(name).map(str::trim).filter(|value| !value.is_empty());
    if let Some(proxy) = property(&format!("{scheme}.proxyHost")) {
        let port = property(&format!("{scheme}.proxyPort")).map_or(default_port.to_string(), str::to_owned);
        let mut exceptions = property("http.nonProxyHosts").unwrap_or_default().split('|');
        return match exceptions.any(|pattern| matches_wildcard(&pattern.trim().to_ascii_lowercase(), &host)) {
            true => Ok(None),
            false => parse(&format!("-D{scheme}.proxyHost"), &format!("{proxy}:{port}")).map(Some),
        };
    }
    let either_case = |name: String| {
        let set = |name: String| Some(variable(&name).filter(|value| !value.trim().is_empty())?).map(|v| (name, v));
        set(name.clone()).or_else(|| set(name.to_ascii_uppercase()))
    };
    let exceptions = either_case("no_proxy".to_owned())
        .unwrap_or_default()
        .1
        .to_ascii_lowercase();
    let port = url.port_u16().unwrap_or(default_port);
    if exceptions
        .split([',', ' '])
        .any(|entry| is_exception(entry, &host, port))
    {
        return Ok(None);
    }
    let named = either_case(format!("{scheme}_proxy")).or_else(|| either_case("all_proxy".to_owned()));
    named.map(|(name, proxy)| parse(&name, proxy.trim())).transpose()
}

/// The error leaves out the URL, which may have a password.
fn parse(name: &str, url: &str) -> Result<Proxy, String> {
    match Proxy::new(url) {
        Ok(proxy) if matches!(proxy.protocol(), ProxyProtocol::Http | ProxyProtocol::Https) => Ok(proxy),
        Ok(_) => Err(format!("{name} names a SOCKS proxy, which kt cannot use")),
        Err(_) => Err(format!("{name} does not name a proxy such as http://HOST:PORT")),
    }
}

/// A name that may begin or end with `*`.
fn matches_wildcard(pattern: &str, host: &str) -> bool {
    match (pattern.strip_prefix('*'), pattern.strip_suffix('*')) {
        (Some(end), _) => host.ends_with(end),
        (_, Some(start)) => host.starts_with(start),
        _ => host == pattern,
    }
}

/// An entry of `no_proxy`: a domain with all below it, an address or a network. It may have a port.
fn is_exception(entry: &str, host: &str, port: u16) -> bool {
    if let Some((network, bits)) = entry.split_once('/') {
        let differing = match (network.parse(), host.parse()) {
            (Ok(IpAddr::V4(network)), Ok(IpAddr::V4(host))) => (network.to_bits() ^ host.to_bits()).leading_zeros(),
            (Ok(IpAddr::V6(network)), Ok(IpAddr::V6(host))) => (network.to_bits() ^ host.to_bits()).leading_zeros(),
            _ => return false,
        };
        return bits.parse().is_ok_and(|bits: u32| differing >= bits);
    }
    let name = entry.strip_suffix(&format!(":{port}")).unwrap_or(entry);
    let name = name.trim_matches(['[', ']']).trim_start_matches('.');
    !name.is_empty() && (matches_wildcard(name, host) || host.ends_with(&format!(".{name}")))
}

/// Connects through the proxy of a request, and names the proxy in errors.
#[derive(Debug)]
pub(super) struct ProxyConnector;

impl Connector<()> for ProxyConnector {
    type Out = Either<(), Box<dyn Transport>>;

    fn connect(&self, details: &ConnectionDetails, _: Option<()>) -> Result<Option<Self::Out>, Error> {
        let Some(proxy) = details.config.proxy().filter(|proxy| !proxy.is_no_proxy(details.uri)) else {
            return Ok(None);
        };

        let connected = ConnectProxyConnector::default().connect(details, None::<()>);
        connected.map_err(|e| {
            let e = e.into_io();
            let text = format!("the proxy {}:{} failed: {e}", proxy.host(), proxy.port());
            Error::Io(io::Error::new(e.kind(), text))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The host of the proxy.
    fn host(url: &str, options: &str, variables: &[(&str, &str)]) -> Result<Option<String>, String> {
        let variable = |name: &str| Some(variables.iter().find(|(key, _)| *key == name)?.1.to_owned());
        let proxy = choose(url, &SystemProperties::parse(options), &variable)?;
        Ok(proxy.map(|proxy| proxy.host().to_owned()))
    }

    #[test]
    fn each_scheme_has_its_own_proxy() {
        let both = [
            ("HTTPS_PROXY", "http://s:1"),
            ("http_proxy", "p:1"),
            ("ALL_PROXY", "a:1"),
        ];
        for (url, options, variables, proxy) in [
            ("http://r.test", "", &both[..1], None),
            ("https://r.test", "", &both[1..2], None),
            ("http://r.test", "", &both[..], Some("p")),
            ("https://r.test", "", &both[..], Some("s")),
            ("https://r.test", "", &both[1..], Some("a")),
            ("http://localhost:8081", "", &both[..], None),
            ("https://127.0.0.1", "", &both[..], None),
            ("http://[::1]:1", "", &both[..], None),
            ("https://r.test", "-Dhttps.proxyHost=j", &both[..], Some("j")),
            ("http://r.test", "-Dhttps.proxyHost=j", &[], None),
            (
                "http://r.test",
                "-Dhttp.proxyHost=j -Dhttp.nonProxyHosts=a|*.test",
                &[],
                None,
            ),
        ] {
            assert_eq!(
                host(url, options, variables).unwrap().as_deref(),
                proxy,
                "{url} {options}"
            );
        }
        let error = host("http://r.test", "", &[("ALL_PROXY", "socks5://u:secret@s:1")]).unwrap_err();
        assert_eq!(error, "ALL_PROXY names a SOCKS proxy, which kt cannot use");
    }

    #[test]
    fn no_proxy_has_domains_ports_and_networks() {
        for (exceptions, url, is_direct) in [
            ("a, farm.test", "http://r.farm.test", true),
            (".farm.test", "http://farm.test", true),
            ("*.farm.test", "http://r.farm.test", true),
            ("farm.test", "http://antfarm.test", false),
            ("farm.test:81", "http://farm.test:81", true),
            ("farm.test:81", "http://farm.test", false),
            ("192.0.2.0/25", "http://192.0.2.127", true),
            ("192.0.2.0/25", "http://192.0.2.128", false),
            ("*", "http://farm.test", true),
            (",", "http://farm.test", false),
        ] {
            let proxy = host(url, "", &[("http_proxy", "p:1"), ("NO_PROXY", exceptions)]).unwrap();
            assert_eq!(proxy.is_none(), is_direct, "{exceptions} {url}");
        }
    }
}
