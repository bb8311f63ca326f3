//! `kt dev` and the processes of its command.

use std::process::Command;

use crate::support::kt;
use crate::support::running::Running;
use crate::support::session::Session;

fn dev(script: &str) -> Running {
    Running::start(Command::new(kt()).args(["dev", "--", "sh", "-c", script]), "")
}

/// An interactive shell that has started `line`.
fn shell(line: &str) -> Session {
    let mut command = Command::new("bash");
    command
        .args(["--norc", "-i"])
        .env("KT", kt())
        .env("PS1", "prompt>")
        .env("HISTFILE", "");
    let mut session = Session::start(command);
    session.wait_for("prompt>");
    session.press(&format!("{line}\n"));
    session
}

#[test]
fn the_broker_logs_only_on_request() {
    let script = "$0 broker-ctl kill 3 && $0 broker-ctl wait leader orders";
    let log = |more: &[&str]| {
        let mut command = Command::new(kt());
        command
            .args(["dev", "--nodes", "3", "--topic", "orders:3:3", "--topic", "lonely"])
            .args(more);
        let (code, text) = Running::start(command.args(["--", "sh", "-c", script]).arg(kt()), "").finish();
        assert!(code == 0 && text.contains("topic lonely has one replica"), "{text}");
        text
    };
    assert!(!log(&[]).contains("[broker "));
    assert!(log(&["-v"]).contains("[broker 1] "));
}

// `finish` waits until no process has stdout open any more.
#[test]
fn what_the_command_leaves_behind_is_ended() {
    assert_eq!(dev("sleep 600 & exit 3").finish().0, 3);
    assert_eq!(dev("trap '' TERM; sleep 600 & exit 4").finish().0, 4);
}

#[test]
fn a_signal_to_kt_ends_all_processes_of_the_command() {
    for signal in [libc::SIGTERM, libc::SIGINT] {
        let mut running = dev("sleep 600 & echo started; wait");
        running.wait_for("started");
        running.signal(signal);
        assert_eq!(running.finish().0, 128 + signal);
    }
}

#[test]
fn the_command_reads_the_terminal_and_gets_ctrl_c_and_ctrl_z() {
    // With a pipe, the command gets the terminal only when it reads.
    for pipe in ["", "| cat"] {
        let script = r#"'echo ready $((1+1)); while read -r line; do echo "<$line>"; done'"#;
        let mut session = shell(&format!("set -o pipefail; $KT dev -- sh -c {script} {pipe}"));
        session.wait_for("ready 2");
        session.press("one\n");
        session.wait_for("<one>");
        session.press("\x1a");
        session.wait_for("Stopped");
        session.wait_for("prompt>");
        session.press("fg\n");
        session.wait_for("dev -- sh");
        session.press("two\n");
        session.wait_for("<two>");
        session.press("\x03");
        session.wait_for("prompt>");
        session.press("echo code $?\n");
        session.wait_for("code 130");
    }
}

#[test]
fn a_script_has_its_terminal_back_afterwards() {
    let script = r#"'$KT dev -- true; $KT dev -- /nowhere; echo done $?; read -r line; echo "<$line>"'"#;
    let mut session = shell(&format!("sh -c {script}"));
    session.wait_for("done 127");
    session.press("one\n");
    session.wait_for("<one>");
}

#[test]
fn frameworks_find_the_broker() {
    for name in ["SPRING_KAFKA_BOOTSTRAP_SERVERS", "KAFKA_BOOTSTRAP_SERVERS"] {
        assert_eq!(dev(&format!(r#"test "${name}" = "$BOOTSTRAP_SERVERS""#)).finish().0, 0);
    }
}
