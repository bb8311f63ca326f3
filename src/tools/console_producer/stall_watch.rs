//! Ends a producer whose records wait while the cluster acknowledges none.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use kt_client::producer::backlog::{StallTimer, stall_limit};
use kt_client::props::Properties;
use kt_frame::cluster::connect_deadline::AfterGivingUp;
use kt_lines::producer::Engine;

const INTERVAL: Duration = Duration::from_millis(100);

/// It is a thread, because the command may be blocked inside its producer. The thread ends when this is dropped.
pub(super) struct StallWatch {
    is_ending_transaction: Arc<AtomicBool>,
    _stop: mpsc::Sender<()>,
}

impl StallWatch {
    pub fn start(props: &Properties, producer: &Engine, after: AfterGivingUp) -> io::Result<Self> {
        let observer = props.observer();
        let backlog = producer.backlog();
        let acknowledged = producer.acknowledged();

        // librdkafka does not tell when a broker throttles it. Who expects that has raised the timeout of requests.
        let mut limit = stall_limit(props);
        if producer.prefers_librdkafka() {
            let request_timeout_ms = props.get("request.timeout.ms").and_then(|ms| ms.parse().ok());
            limit = limit.max(Duration::from_millis(request_timeout_ms.unwrap_or(0)));
        }

        let is_ending_transaction = Arc::new(AtomicBool::new(false));
        let awaits_coordinator = is_ending_transaction.clone();
        let (stop, stopped) = mpsc::channel();

        let watch = move || {
            let mut timer = StallTimer::start(observer);

            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let records = backlog.records();
                let stalled = timer.update(acknowledged(), records + usize::from(awaits_coordinator.load(Relaxed)));
                if stalled < limit {
                    continue;
                }

                let seconds = stalled.as_secs();
                return after.give_up(&if records > 0 {
                    format!("the cluster has acknowledged no record for {seconds} s")
                } else {
                    format!("the transaction's coordinator has not responded for {seconds} s")
                });
            }
        };

        std::thread::Builder::new()
            .name("stall-watch".to_owned())
            .spawn(watch)?;
        Ok(Self {
            is_ending_transaction,
            _stop: stop,
        })
    }

    /// From now on, the producer waits for the cluster even if it has no records.
    pub fn expect_end_of_transaction(&self) {
        self.is_ending_transaction.store(true, Relaxed);
    }
}
