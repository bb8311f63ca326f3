//! Lets a consumer with `--timeout-ms` start before its topic exists, as in a smoke test that starts the producer later.

use std::time::Duration;

use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::net::metadata::Prefetch;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::CliResult;
use kt_frame::ui::progress;
use tokio::time::{Instant, sleep};

use super::client::Client;
use super::{Extent, Reading, Start, Subscription};

const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// A consumer that does not wait this long needs no explanation.
const QUIET_PERIOD: Duration = Duration::from_secs(2);

/// Waits up to the timeout until the named topics exist. It is left to the caller to report one that does not.
#[boxed(?Send)]
pub(super) async fn await_topics<'a>(client: &'a mut Client, reading: &'a mut Reading) -> CliResult {
    let Subscription::Topics(topics) = &reading.subscription else {
        return Ok(());
    };
    let Some(timeout) = reading.timeout else { return Ok(()) };

    // These reads ask for the records that exist now, so a topic that is created later is of no use.
    if reading.extent.has_end() || matches!(reading.extent, Extent::Last { .. }) {
        return Ok(());
    }

    if let Some(first) = topics.first() {
        client.props.observer().prefetch(Prefetch::Topic(first.as_str().into()));
    }
    let admin = Admin::connect(&ConnectConfig::of_client(&client.props)).await?;

    let started = Instant::now();
    let mut missing = find_missing(&admin, topics).await;
    let are_all_new = missing.len() == topics.len();
    let mut has_explained = false;

    while !missing.is_empty() && started.elapsed() < timeout {
        if !has_explained && started.elapsed() >= QUIET_PERIOD {
            has_explained = true;
            progress::tell(&format!("waiting for topic '{}': it does not exist yet", missing[0]));
        }

        sleep(POLL_INTERVAL).await;
        missing = find_missing(&admin, &missing).await;
    }

    // All records of such a topic are newer than the consumer, and the first ones may have created it.
    if are_all_new && let Extent::Live(start @ Start::Latest) = &mut reading.extent {
        *start = Start::Earliest;
        client.props.set("auto.offset.reset", "earliest");
    }
    Ok(())
}

async fn find_missing(admin: &Admin, topics: &[String]) -> Vec<String> {
    let mut unseen = topics.to_vec();
    unseen.retain(|topic| !admin.has_seen_partition(topic, 0));
    if unseen.is_empty() {
        return unseen;
    }

    let described = admin.describe_leaders(&unseen).await.into_iter();
    described
        .filter(|(_, topic)| {
            topic
                .as_ref()
                .is_err_and(|e| e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        })
        .map(|(name, _)| name)
        .collect()
}
