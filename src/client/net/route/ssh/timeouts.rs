//! Chooses the timeouts that the user's ssh configuration leaves open. An option on ssh's command line overrides the
//! configuration, so kt first asks `ssh -G` what the user has set.

use std::time::Duration;

use super::super::program::START_TIMEOUT;

/// The effective configuration for a host, as `ssh -G` prints it: a lowercase keyword and its value on each line.
#[derive(Debug)]
pub(super) struct UserConfig(pub String);

impl UserConfig {
    fn get(&self, keyword: &str) -> Option<&str> {
        let mut settings = self.0.lines().filter_map(|line| line.split_once(' '));
        let (_, value) = settings.find(|(name, _)| *name == keyword)?;

        Some(value.trim())
    }

    /// Returns the options that kt adds. It adds none if `ssh -G` has failed.
    pub fn default_options(&self) -> Vec<&'static str> {
        let mut options = Vec::new();

        // Behind a proxy, ConnectTimeout also limits the time that the user has to sign in to that proxy.
        let has_proxy = self.get("proxycommand").is_some() || self.get("proxyjump").is_some();
        if self.get("connecttimeout") == Some("none") && !has_proxy {
            options.push("ConnectTimeout=15");
        }

        // Keepalives end a tunnel that has gone silent. Debian's ssh has a default of its own in batch mode.
        let interval = self.get("serveraliveinterval");
        let is_debian_default = interval == Some("300") && self.get("batchmode") == Some("yes");
        if interval == Some("0") || is_debian_default {
            options.push("ServerAliveInterval=10");

            // The interval times the count also limits how long a server may wait for the approval of a sign-in.
            if self.get("serveralivecountmax") == Some("3") {
                options.push("ServerAliveCountMax=12");
            }
        }
        options
    }

    /// How long ssh may take to open the tunnel: the time that the user allows for connecting, and time to authenticate.
    pub fn start_timeout(&self) -> Duration {
        let seconds = |keyword| self.get(keyword)?.parse::<u32>().ok();
        let per_attempt = Duration::from_secs(seconds("connecttimeout").unwrap_or(0).into());

        let connecting = per_attempt.saturating_mul(seconds("connectionattempts").unwrap_or(1));
        START_TIMEOUT.saturating_add(connecting)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DEFAULTS: &str = "batchmode no\nconnecttimeout none\nserveralivecountmax 3\nserveraliveinterval 0\n";

    fn config(settings: &str) -> UserConfig {
        UserConfig(format!("{settings}\n{DEFAULTS}"))
    }

    #[test]
    fn the_users_timeouts_win() {
        let [connect, interval, count] = ["ConnectTimeout=15", "ServerAliveInterval=10", "ServerAliveCountMax=12"];

        for (settings, options) in [
            ("", &[connect, interval, count][..]),
            ("batchmode yes\nserveraliveinterval 300", &[connect, interval, count]),
            ("connecttimeout 90", &[interval, count]),
            ("proxyjump gate", &[interval, count]),
            ("proxycommand sso %h", &[interval, count]),
            ("serveraliveinterval 300", &[connect]),
            ("serveralivecountmax 5", &[connect, interval]),
        ] {
            assert_eq!(config(settings).default_options(), options, "{settings}");
        }

        assert!(UserConfig(String::new()).default_options().is_empty());
        assert_eq!(config("connecttimeout 600").start_timeout().as_secs(), 720);
    }
}
