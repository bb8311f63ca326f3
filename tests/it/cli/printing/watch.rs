//! Live screens on a terminal.

use std::process::Command;

use crate::support::broker::Broker;
use crate::support::kt;
use crate::support::session::Session;

#[test]
fn the_terminal_is_restored_however_the_view_ends() {
    for keys in [Some("q"), Some("\x03"), None] {
        let mut command = Command::new(kt());
        command.args(["broker", "--port", "0", "--topic", "orders:2", "--watch"]);
        let mut session = Session::start(command);
        session.wait_for("\x1b[?1049h");
        session.wait_for("orders-1");
        assert!(!session.is_cooked());
        match keys {
            Some(keys) => session.press(keys),
            None => session.signal(libc::SIGTERM),
        }
        session.wait_for("\x1b[?25h\x1b[?1049l");
        assert_eq!(session.finish(), Some(0), "{keys:?}");
        assert!(session.is_cooked(), "{keys:?}");
    }
}

#[test]
fn the_status_follows_the_cluster_and_restores_the_terminal() {
    let broker = Broker::with_args(&["--topic", "orders"]);
    let watch = || {
        let mut command = Command::new(kt());
        command.args([
            "status",
            "--watch",
            "100ms",
            "--wait",
            "1s",
            "--bootstrap-server",
            broker.bootstrap(),
        ]);
        let mut session = Session::start(command);
        session.wait_for("\x1b[?1049h");
        session.wait_for("well.");
        session
    };
    let (mut signalled, mut session) = (watch(), watch());
    signalled.signal(libc::SIGTERM);
    signalled.wait_for("\x1b[?25h\x1b[?1049l");
    assert_eq!((signalled.finish(), signalled.is_cooked()), (Some(143), true));
    broker.kill();
    session.wait_for("!");
    session.press("q");
    session.wait_for("\x1b[?25h\x1b[?1049l");
    assert_eq!((session.finish(), session.is_cooked()), (Some(0), true));
}
