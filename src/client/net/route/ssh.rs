//! Runs the user's own `ssh` as a SOCKS proxy (`ssh -D`). One ssh session serves all brokers, and the host names that
//! brokers advertise never become arguments of ssh.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;

use super::program::{LastOutput, Program, StartError, Tunnel};
use crate::tie;

/// The line that shows that the tunnel is open. ssh prints it through `LocalCommand`, which runs after authentication,
/// once the port is open.
const READY: &str = "kt-tunnel-is-open";

/// These options override the user's ssh configuration.
const OPTIONS: [&str; 9] = [
    // Another session may hold the ports of the user's `LocalForward` and `RemoteForward`.
    "ExitOnForwardFailure=no",
    // INFO is ssh's default. If the user has made ssh quieter, it would not report that it cannot open our port.
    "LogLevel=INFO",
    // OpenSSH before 8.7 does not know `ForkAfterAuthentication`, and has to ignore it. The pattern is `*` because it
    // replaces the user's own `IgnoreUnknown`, whose options must still be ignored.
    "IgnoreUnknown=*",
    "ForkAfterAuthentication=no",
    "ClearAllForwardings=no",
    "PermitLocalCommand=yes",
    // A shared connection would keep the port open after the command.
    "ControlPath=none",
    "ConnectTimeout=15",
    // Ends a tunnel that has gone silent, so that it is opened again.
    "ServerAliveInterval=10",
];

#[derive(Debug)]
pub(super) struct Ssh {
    user: Option<String>,
    host: String,
    port: Option<u16>,
    tunnel: Tunnel,
    last_output: LastOutput,
}

impl Ssh {
    pub fn new(user: Option<String>, host: String, port: Option<u16>) -> Self {
        Self {
            user,
            host,
            port,
            tunnel: Tunnel::default(),
            last_output: LastOutput::default(),
        }
    }

    /// Returns the local SOCKS port, and starts ssh if necessary. The field `port` is that of the remote ssh server.
    pub fn port(&self) -> io::Result<u16> {
        self.tunnel.port(|| {
            for _ in 0..2 {
                // ssh cannot choose a free port itself, and another program may take our port while ssh authenticates.
                // In that case, a second attempt uses another port.
                let program = self.start().map_err(recognize_rejected_password)?;
                let port_taken_message = format!("cannot listen to port: {}\n", program.port());
                if !program.start_output.contains(&port_taken_message) {
                    return Ok(program);
                }
            }
            Err(StartError::Failed("ssh cannot listen on a local port".to_owned()))
        })
    }

    fn start(&self) -> Result<Program, StartError> {
        let local_address = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|listener| listener.local_addr());
        let local_address =
            local_address.map_err(|e| StartError::Failed(format!("there is no free port for ssh: {e}")))?;

        let mut command = Command::new("ssh");
        command.args([
            "-N",
            "-T",
            "-D",
            &local_address.to_string(),
            "-o",
            &format!("LocalCommand=echo {READY}"),
        ]);
        for option in OPTIONS {
            command.args(["-o", option]);
        }
        if let Some(user) = &self.user {
            command.args(["-l", user]);
        }
        if let Some(port) = self.port {
            command.args(["-p", &port.to_string()]);
        }

        // ssh runs `LocalCommand` with `$SHELL`, but a service account has no shell that could run `echo`. Without the
        // variable, ssh takes /bin/sh.
        if std::env::var("SHELL").is_ok_and(|shell| shell.ends_with("/nologin") || shell.ends_with("/false")) {
            command.env_remove("SHELL");
        }

        command.args(["--", &self.host]);
        tie::ignore_interrupts(&mut command);

        Program::start(command, self.last_output.clone(), |line| {
            line.ends_with(READY).then_some(local_address.port())
        })
    }

    /// Explains why the ssh host could not connect to a server. ssh just closes the SOCKS connection, so the reason
    /// comes from its last output.
    pub fn refusal(&self) -> String {
        let output = self.last_output.text.lock();
        match output.lines().last().and_then(|line| line.split_once("open failed: ")) {
            Some((_, why)) => format!("{} cannot reach it: {why}", self.host),
            None => format!("{} cannot reach it", self.host),
        }
    }
}

/// Marks an error as a rejected password, which is never retried, if ssh has printed a line such as `Permission denied
/// (publickey,password)`. A rejected key is retried, because the user may renew it.
fn recognize_rejected_password(error: StartError) -> StartError {
    let text = error.to_string();
    let methods = text
        .rsplit_once("Permission denied (")
        .map_or("", |(_, methods)| methods);

    if methods.contains("password") || methods.contains("keyboard-interactive") {
        StartError::PasswordRejected(text)
    } else {
        error
    }
}
