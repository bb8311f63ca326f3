//! A topic's active producers. Brokers track only idempotent and transactional ones (KIP-664).

use std::cmp::Reverse;
use std::collections::BTreeMap;

use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::{Failure, reason};
use crate::parts::{self, Tone, amount};
use crate::visit::Visit;

const MAX_SHOWN: usize = 10;

#[derive(Debug, Default)]
struct Producer {
    id: i64,
    epoch: i32,
    partitions: usize,
    last_timestamp_ms: Option<i64>,
    /// A partition in which it has an open transaction, and the transaction's first offset there.
    transaction: Option<(i32, i64)>,
}

#[derive(Debug)]
pub struct Producers {
    /// Those with an open transaction come first, and then the most recent.
    shown: Vec<Producer>,
    total: usize,
    /// Why some partitions are missing.
    failure: Option<String>,
}

async fn load(cluster: &Opened, topic: &str) -> Result<Producers, Failure> {
    let admin = cluster.admin().await?;
    let partitions = kt_changes::topics::description::partitions(&admin, topic).await?;

    let mut by_id = BTreeMap::<i64, Producer>::new();
    let mut error = None;
    for (partition, states) in admin.describe_producers(&partitions, None).await {
        for state in states.map_err(|e| error = Some(e)).unwrap_or_default() {
            let producer = by_id.entry(state.producer_id).or_default();
            let transaction = state
                .current_transaction_start_offset
                .map(|offset| (partition.partition, offset));

            producer.id = state.producer_id;
            producer.epoch = producer.epoch.max(state.producer_epoch);
            producer.partitions += 1;
            producer.last_timestamp_ms = producer.last_timestamp_ms.max(Some(state.last_timestamp));
            producer.transaction = producer.transaction.or(transaction);
        }
    }

    let total = by_id.len();
    if let Some(error) = error.take_if(|_| total == 0) {
        return Err(error.into());
    }

    let mut shown: Vec<_> = by_id.into_values().collect();
    shown.sort_by_key(|producer| Reverse((producer.transaction.is_some(), producer.last_timestamp_ms)));
    shown.truncate(MAX_SHOWN);
    shown.shrink_to_fit();

    Ok(Producers {
        shown,
        total,
        failure: error.as_ref().map(reason),
    })
}

pub async fn section(visit: &Visit, topic: &str) -> Html {
    let producers = visit.cluster.topic_parts.producers.get(visit, topic, load).await;
    parts::section("Active producers", parts::loaded(&producers, table))
}

fn table(producers: &Producers) -> Html {
    if producers.total == 0 {
        return parts::note("None. Brokers track only idempotent and transactional producers.");
    }

    let rows = html! {
        @for producer in &producers.shown {
            tr {
                th scope="row" { (producer.id) }
                td.time { (parts::time(producer.last_timestamp_ms)) }
                td {
                    @match producer.transaction {
                        Some((partition, offset)) => { (parts::badge(Tone::Warn, "Open")) " from offset " (offset) " of partition " (partition) }
                        None => span.dim { "none open" },
                    }
                }
                td.number { (producer.epoch) }
                td.number { (amount(producer.partitions)) }
            }
        }
    };

    html! {
        (parts::table("Active producers", &["Producer id", "Last record (UTC)", "Transaction", "#Epoch", "#Partitions"], rows))
        @if producers.total > MAX_SHOWN { p.hint { "And " (amount(producers.total - MAX_SHOWN)) " more." } }
        @if let Some(why) = &producers.failure { (parts::notice(Tone::Warn, format!("Some partitions are missing: {why}"))) }
    }
}
