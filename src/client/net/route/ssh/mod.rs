//! Runs the user's own `ssh` as a SOCKS proxy (`ssh -D`). One ssh session serves all brokers, and the host names that
//! brokers advertise never become arguments of ssh.
//!
//! `timeouts` adds the timeouts that the user has not configured, and `log` finds out why ssh has failed.

mod log;
mod timeouts;

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::net::TcpStream;

use self::log::Log;
use self::timeouts::UserConfig;
use super::health::Trial;
use super::program::{LocalPort, Program, StartError, Tunnel};
use super::proxy;
use crate::config::Address;
use crate::security::system::stdout_of;
use crate::tie;

/// How long connections must keep failing before ssh is restarted. A restart may ask the user for a second factor, so a
/// short network outage must not cause one.
const STALE_AFTER: Duration = Duration::from_secs(20);

/// The line that shows that the tunnel is open. ssh prints it through `LocalCommand`, which runs after authentication,
/// once the port is open.
const READY: &str = "kt-tunnel-is-open";

/// The tunnel cannot work without these options, so they override the user's ssh configuration.
const OPTIONS: [&str; 6] = [
    // Another session may hold the ports of the user's `LocalForward` and `RemoteForward`.
    "ExitOnForwardFailure=no",
    // OpenSSH before 8.7 does not know `ForkAfterAuthentication`, and has to ignore it. The pattern is `*` because it
    // replaces the user's own `IgnoreUnknown`, whose options must still be ignored.
    "IgnoreUnknown=*",
    "ForkAfterAuthentication=no",
    "ClearAllForwardings=no",
    "PermitLocalCommand=yes",
    // A shared connection would keep the port open after the command.
    "ControlPath=none",
];

#[derive(Debug)]
pub(super) struct Ssh {
    user: Option<String>,
    host: String,
    port: Option<u16>,
    tunnel: Tunnel,
    user_config: OnceLock<UserConfig>,
    /// The log of the latest ssh process.
    log: Mutex<Arc<Mutex<Log>>>,
}

impl Ssh {
    pub fn new(user: Option<String>, host: String, port: Option<u16>) -> Self {
        Self {
            user,
            host,
            port,
            tunnel: Tunnel::new(STALE_AFTER),
            user_config: OnceLock::new(),
            log: Mutex::default(),
        }
    }

    /// Returns the local SOCKS port, and starts ssh if necessary. The field `port` is that of the remote ssh server.
    pub fn port(&self) -> io::Result<LocalPort> {
        self.tunnel.port(|| {
            for _ in 0..2 {
                // ssh cannot choose a free port itself, and another program may take our port while ssh authenticates.
                // In that case, a second attempt uses another port.
                let program = self.start()?;
                let port_taken_message = format!("cannot listen to port: {}\n", program.port());
                if !program.start_output.contains(&port_taken_message) {
                    return Ok(program);
                }
            }
            Err(StartError::Failed("ssh cannot listen on a local port".to_owned()))
        })
    }

    /// The error of ssh, once a server has rejected a password.
    pub fn rejection(&self) -> Option<String> {
        self.tunnel.rejection()
    }

    /// Asks the ssh host to connect to `target`. `stream` is a connection to the local SOCKS port.
    pub async fn connect(&self, stream: TcpStream, target: &Address, trial: Trial) -> io::Result<TcpStream> {
        if let Ok(stream) = proxy::socks(stream, None, target).await {
            trial.succeed();
            return Ok(stream);
        }

        // ssh just closes the SOCKS connection, so the reason comes from its log.
        let refusal = self.log.lock().lock().last_refusal.clone();

        // If the ssh host reports that a broker is down, the tunnel itself works.
        if refusal.as_ref().is_some_and(|why| why.starts_with("connect failed")) {
            trial.succeed();
        } else {
            trial.fail();
        }

        Err(io::Error::other(match refusal {
            Some(why) => format!("{} cannot reach it: {why}", self.host),
            None => format!("{} cannot reach it", self.host),
        }))
    }

    fn start(&self) -> Result<Program, StartError> {
        let user_config = self.user_config.get_or_init(|| {
            // If ssh cannot read its configuration, starting the tunnel reports that.
            UserConfig(stdout_of(&mut self.command(&["-G"], &[])).unwrap_or_default())
        });

        let local_address = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|listener| listener.local_addr());
        let local_address =
            local_address.map_err(|e| StartError::Failed(format!("there is no free port for ssh: {e}")))?;

        let local_command = format!("LocalCommand=echo {READY}");
        let mut options = user_config.default_options();
        options.push(&local_command);
        // Otherwise ssh sends an empty password, which counts as a failed login.
        options.extend((!can_ask_for_password()).then_some("PasswordAuthentication=no"));

        let mut command = self.command(&["-vv", "-N", "-T", "-D", &local_address.to_string()], &options);
        tie::ignore_interrupts(&mut command);

        let log = Arc::new(Mutex::new(Log::default()));
        *self.log.lock() = log.clone();
        let log_of_reader = log.clone();

        let started = Program::start(
            command,
            user_config.start_timeout(),
            move |output| log_of_reader.lock().read(output),
            |line| line.ends_with(READY).then_some(local_address.port()),
        );

        // A rejected key is tried again, because the user may renew it.
        match started {
            Err(e) if log.lock().has_unaccepted_password => Err(StartError::PasswordRejected(e.to_string())),
            started => started,
        }
    }

    fn command(&self, flags: &[&str], options: &[&str]) -> Command {
        let mut command = Command::new("ssh");
        command.args(flags);

        for option in OPTIONS.iter().chain(options) {
            command.args(["-o", option]);
        }
        if let Some(user) = &self.user {
            command.args(["-l", user]);
        }
        if let Some(port) = self.port {
            command.args(["-p", &port.to_string()]);
        }

        // Without the variable, ssh takes /bin/sh.
        if has_unusable_shell() {
            command.env_remove("SHELL");
        }

        command.args(["--", &self.host]);
        command
    }
}

/// ssh asks on the controlling terminal, or through an askpass program.
fn can_ask_for_password() -> bool {
    let may_have_askpass = ["SSH_ASKPASS", "DISPLAY", "WAYLAND_DISPLAY"].map(std::env::var_os);

    may_have_askpass.iter().any(Option::is_some) || std::fs::File::open("/dev/tty").is_ok()
}

/// Whether `$SHELL`, with which ssh runs `LocalCommand` and `ProxyCommand`, cannot run `echo`. A service account has a
/// shell such as `nologin`, and a container may inherit the name of a shell that it lacks.
fn has_unusable_shell() -> bool {
    let Some(shell) = std::env::var_os("SHELL") else {
        return false;
    };

    let echoed = stdout_of(Command::new(shell).args(["-c", &format!("echo {READY}")]));
    !echoed.is_ok_and(|text| text.contains(READY))
}
