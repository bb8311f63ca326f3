//! The user's own `ssh` as a SOCKS proxy. One login serves all brokers, and their names never become its arguments.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;

use super::program::{Complaints, Program, Tunnel};
use crate::tie;

/// What ssh's `LocalCommand` prints. It runs after the login, once the port is open.
const READY: &str = "kt-tunnel-is-open";

/// These win over the user's configuration.
const OPTIONS: [&str; 6] = [
    "ExitOnForwardFailure=yes",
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
    complaints: Complaints,
}

impl Ssh {
    pub fn new(user: Option<String>, host: String, port: Option<u16>) -> Self {
        Self {
            user,
            host,
            port,
            tunnel: Tunnel::default(),
            complaints: Complaints::default(),
        }
    }

    pub fn port(&self) -> io::Result<u16> {
        self.tunnel.port(|| match self.start() {
            // ssh cannot choose a port itself, and another program has taken ours during the login.
            Err(why) if why.contains("cannot listen to port") => self.start(),
            started => started,
        })
    }

    fn start(&self) -> Result<Program, String> {
        let free = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).and_then(|listener| listener.local_addr());
        let free = free.map_err(|e| format!("there is no free port for ssh: {e}"))?;
        let mut command = Command::new("ssh");
        command.args([
            "-N",
            "-T",
            "-D",
            &free.to_string(),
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
        // The accounts of services have no shell that could run `echo`. Without the variable, ssh takes /bin/sh.
        if std::env::var("SHELL").is_ok_and(|shell| shell.ends_with("/nologin") || shell.ends_with("/false")) {
            command.env_remove("SHELL");
        }
        tie::ignore_interrupts(command.args(["--", &self.host]));
        Program::start(&mut command, &self.complaints, |line| {
            (line == READY).then_some(free.port())
        })
    }

    /// Why a connection was not passed on. ssh only hangs up, and gives the reason on stderr.
    pub fn refusal(&self) -> String {
        let complaints = self.complaints.0.lock();
        match complaints.back().and_then(|line| line.split_once("open failed: ")) {
            Some((_, why)) => format!("{} cannot reach it: {why}", self.host),
            None => format!("{} cannot reach it", self.host),
        }
    }
}
