//! `kt broker --watch` on a terminal.

use std::process::Command;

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
