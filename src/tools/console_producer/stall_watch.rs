//! Ends a producer whose records wait while the cluster acknowledges none.

use std::io;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use kt_client::producer::backlog::{Backlog, StallTimer, stall_limit};
use kt_client::props::Properties;
use kt_frame::cluster::connect_deadline::AfterGivingUp;

const INTERVAL: Duration = Duration::from_millis(100);

/// It is a thread, because the command may be blocked inside its producer. The thread ends when this is dropped.
pub(super) struct StallWatch {
    _stop: mpsc::Sender<()>,
}

impl StallWatch {
    pub fn start(
        props: &Properties,
        backlog: Backlog,
        acknowledged: impl Fn() -> u64 + Send + 'static,
        after: AfterGivingUp,
    ) -> io::Result<Self> {
        let props = props.clone();
        let (stop, stopped) = mpsc::channel();

        let watch = move || {
            let mut timer = StallTimer::start();

            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let stalled = timer.update(acknowledged(), backlog.records());

                if stalled >= stall_limit(&props) {
                    let seconds = stalled.as_secs();
                    return after.give_up(&format!("the cluster has acknowledged no record for {seconds} s"));
                }
            }
        };

        std::thread::Builder::new()
            .name("stall-watch".to_owned())
            .spawn(watch)?;
        Ok(Self { _stop: stop })
    }
}
