//! Three brokers with a name that resolves only for them, and for the servers through which a user can reach them.

use std::net::TcpStream;

use super::running::Running;
use super::user::{LIMIT, User};
use super::{free_port_range, wait_until};

pub const HOST: &str = "kafka-0.brokers.shop.svc.invalid";

/// ssh finds its configuration by the user's account, not by `HOME`.
const SSH: &str = r#"#!/bin/sh
home=${0%/bin/ssh}
[ "$1" = -G ] || echo $$ >> "$home/pids"
exec /usr/bin/ssh -F "$home/ssh_config" "$@"
"#;

/// The brokers listen on loopback, so there is nothing to forward.
const KUBECTL: &str = r#"#!/bin/sh
echo "$*" >> kubectl.log
case "$*" in
  config*) echo test ;;
  get*--namespace=shop*) echo 'kafka-0   10.0.0.1' ;;
  port-forward*) for last; do :; done; echo $$ >> pids; echo "Forwarding from 127.0.0.1$last -> ${last#:}"; exec sleep 300 ;;
  *) echo 'Error from server (Forbidden): pods is forbidden' >&2; exit 1 ;;
esac
"#;

pub struct Bastion {
    servers: Vec<Running>,
    /// With `ssh` and `kubectl` in `bin`, and the cluster's properties in `client`.
    pub user: User,
}

impl Bastion {
    pub fn start(options: &str) -> Self {
        let user = User::of("");
        user.write("hosts", format!("127.0.0.1 {HOST} alias.invalid\n"));
        user.write("ssh", SSH);
        user.write("kubectl", KUBECTL);
        user.succeed("install -D -t bin ssh kubectl");
        let mut this = Self {
            user,
            servers: Vec::new(),
        };
        let line =
            format!("kt broker --nodes 3 --port 0 --host {HOST} --data-dir data --client-config client {options}");
        this.user.servers = this.start_inside(&line).value_of("bootstrap.servers");
        this
    }

    /// The variables with which a program resolves the brokers' name.
    pub fn inside(&self) -> [(&'static str, String); 2] {
        [
            ("LD_PRELOAD", "libnss_wrapper.so".to_owned()),
            ("NSS_WRAPPER_HOSTS", self.user.path("hosts").display().to_string()),
        ]
    }

    fn start_inside(&mut self, line: &str) -> &mut Running {
        self.servers.push(Running::start(
            self.user.command(&format!("exec {line}")).envs(self.inside()),
            "",
        ));
        self.servers.last_mut().expect("just added")
    }

    fn serve(&mut self, port: u16, line: &str) {
        self.start_inside(line);
        wait_until(LIMIT, line, || TcpStream::connect(("127.0.0.1", port)).is_ok());
    }

    /// Starts sshd. This and the next two return the value of `--via`.
    pub fn ssh(&mut self) -> String {
        let (port, home) = (free_port_range(1), self.user.path("").display().to_string());
        // As root, sshd needs that directory.
        self.user.succeed("ssh-keygen -q -t ed25519 -N '' -f key && echo \"* $(cat key.pub)\" > known && { [ $UID != 0 ] || mkdir -p /run/sshd; }");
        self.user.write("sshd_config", format!(
            "ListenAddress 127.0.0.1:{port}\nHostKey {home}key\nAuthorizedKeysFile {home}key.pub\nStrictModes no\nPidFile none\n\
             MaxStartups 500\nKexAlgorithms curve25519-sha256\n"));
        self.user.write("ssh_config", format!("HostName 127.0.0.1\nPort {port}\nIdentityFile {home}key\nUserKnownHostsFile {home}known\nBatchMode yes\n"));
        self.serve(port, &format!("/usr/sbin/sshd -D -e -f {home}sshd_config"));
        "ssh://bastion".to_owned()
    }

    pub fn socks(&mut self) -> String {
        let port = free_port_range(1);
        self.serve(port, &format!("microsocks -i 127.0.0.1 -p {port} -u ann -P secret@"));
        format!("socks5://ann:secret%40@127.0.0.1:{port}")
    }

    pub fn http(&mut self) -> String {
        let port = free_port_range(1);
        self.user.write(
            "tinyproxy.conf",
            format!("Listen 127.0.0.1\nPort {port}\nBasicAuth ann secret\n"),
        );
        self.serve(port, "tinyproxy -d -c tinyproxy.conf");
        format!("http://ann:secret@127.0.0.1:{port}")
    }

    /// The ids of the `ssh` and `kubectl` that still run.
    pub fn tunnels(&self) -> Vec<String> {
        let runs = |pid: &&str| std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| !line.is_empty());
        let pids = std::fs::read_to_string(self.user.path("pids")).unwrap_or_default();
        pids.lines().filter(runs).map(str::to_owned).collect()
    }

    pub fn wait_until_closed(&self) {
        wait_until(LIMIT, "the tunnels have ended", || self.tunnels().is_empty());
    }
}
