//! Writes a flow's heartbeats to its target. As in MirrorMaker 2, a heartbeat is a record with the names of both
//! clusters and the time, which shows that the flow is running.

use kt_java::lang::now_ms;
use serde_json::json;
use tokio::sync::oneshot;

use super::internal::Appender;
use super::trouble::Warnings;
use super::{Flow, formats};

/// Returns the loop that writes the heartbeats, and a receiver that completes after its first attempt.
///
/// The loop logs errors and continues. If heartbeats are disabled, it ends immediately.
pub(super) fn beat(flow: &Flow) -> (impl Future<Output = ()>, oneshot::Receiver<()>) {
    let (attempt_sender, first_attempt) = oneshot::channel();

    let heartbeat_loop = async move {
        let Some(interval) = flow.emit_heartbeats else { return };
        let mut attempt_sender = Some(attempt_sender);
        let mut warnings = Warnings::default();
        let mut appender = Appender::new(&flow.target, &flow.heartbeats);

        loop {
            let heartbeat = formats::heartbeat(&flow.names.source, &flow.names.target, now_ms());
            let failure = appender.append(&[heartbeat]).await.err();
            if failure.is_none() {
                flow.report_written(
                    json!({"sourceClusterAlias": flow.names.source, "targetClusterAlias": flow.names.target}),
                );
            }
            warnings.set(flow, failure.map(|e| format!("no heartbeats: {e}")));

            // Dropping the sender completes the receiver.
            drop(attempt_sender.take());
            tokio::time::sleep(interval).await;
        }
    };
    (heartbeat_loop, first_attempt)
}
