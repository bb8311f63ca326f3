//! `list`, `describe` and `describe-producers`.

use kt_client::ApiError;
use kt_client::admin::{Admin, ListTransactionsOptions, ProducerState};
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, tabbed};
use kt_frame::{CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::lang::now_ms;
use serde_json::json;

use super::options::command::opt;
use super::{because, partition_of};

pub(super) static TRANSACTIONS: Shape = Shape {
    action: "list",
    columns: &[
        table::text("transactional_id", "transactional id"),
        table::number("coordinator", "id of the broker that coordinates its transactions"),
        table::number("producer_id", "id of its last producer"),
        table::text("state", "state of its last transaction"),
    ],
};

pub(super) static TRANSACTION: Shape = Shape {
    action: "describe",
    columns: &[
        table::text("transactional_id", "transactional id"),
        table::number("coordinator", "id of the broker that coordinates its transactions"),
        table::number("producer_id", "id of its last producer"),
        table::number("producer_epoch", "epoch of that producer"),
        table::text("state", "state of its last transaction"),
        table::duration("timeout_ms", "how long a transaction may take"),
        table::number("start_timestamp", "when the last transaction began, in ms since 1970"),
        table::duration("duration_ms", "time since then"),
        table::list("partitions", "partitions of the ongoing transaction"),
    ],
};

pub(super) static PRODUCERS: Shape = Shape {
    action: "describe-producers",
    columns: &[
        table::number("producer_id", "id of the producer"),
        table::number("producer_epoch", "epoch of the producer"),
        table::number(
            "coordinator_epoch",
            "epoch of the coordinator that ended its last transaction",
        ),
        table::number("last_sequence", "sequence number of its last record"),
        table::number("last_timestamp", "timestamp of its last record, in ms since 1970"),
        table::number("start_offset", "first offset of its ongoing transaction"),
    ],
};

/// Newer states count as unknown, as in Kafka's clients.
fn state_name(state: &str) -> &str {
    const KNOWN: [&str; 7] = [
        "Ongoing",
        "PrepareAbort",
        "PrepareCommit",
        "CompleteAbort",
        "CompleteCommit",
        "Empty",
        "PrepareEpochFence",
    ];
    if KNOWN.contains(&state) { state } else { "Unknown" }
}

fn or_none(value: Option<i64>) -> String {
    value.map_or_else(|| "None".to_owned(), |value| value.to_string())
}

pub(super) async fn list(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let filter = ListTransactionsOptions {
        running_longer_than_ms: options.number(opt::DURATION_FILTER),
        transactional_id_pattern: options.value(opt::TRANSACTIONAL_ID_PATTERN).map(str::to_owned),
        ..ListTransactionsOptions::default()
    };
    let failed = "Failed to list transactions";
    let listed = admin.list_transactions(&filter).await.map_err(because(failed))?;
    let mut sheet = Sheet::new(&TRANSACTIONS);
    let mut rows = Vec::new();
    for (coordinator, transactions) in hash_map_order(listed, |(broker, _)| broker) {
        for t in transactions.map_err(because(failed))? {
            let state = state_name(&t.state);
            sheet.push(vec![
                json!(t.transactional_id),
                json!(coordinator),
                json!(t.producer_id),
                json!(state),
            ]);
            rows.push(vec![
                t.transactional_id.clone(),
                coordinator.to_string(),
                t.producer_id.to_string(),
                state.to_owned(),
            ]);
        }
    }
    if ui.format() != Format::Kafka {
        return sheet.print(ui);
    }
    let headers = ["TransactionalId", "Coordinator", "ProducerId", "TransactionState"];
    Ok(tabbed::print(ui.out(), &headers, &rows)?)
}

pub(super) async fn describe(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let id = options.value(opt::TRANSACTIONAL_ID).unwrap_or_default().to_owned();
    let described = admin.describe_transactions(std::slice::from_ref(&id)).await;
    let described = described.into_iter().next().map(|(_, result)| result);
    let t = described
        .unwrap_or_else(|| Err(ApiError::kafka("no response")))
        .map_err(because(format!(
            "Failed to describe transaction state of transactional-id `{id}`"
        )))?;
    let partitions = hash_map_order(t.partitions, |tp| tp);
    let partitions: Vec<String> = partitions.iter().map(ToString::to_string).collect();
    let duration = t.start_time_ms.map(|start| now_ms() - start);
    let state = state_name(&t.state);
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&TRANSACTION);
        sheet.push(vec![
            json!(id),
            json!(t.coordinator_id),
            json!(t.producer_id),
            json!(t.producer_epoch),
            json!(state),
            json!(t.transaction_timeout_ms),
            json!(t.start_time_ms),
            json!(duration),
            json!(partitions),
        ]);
        return sheet.print(ui);
    }
    let headers = [
        "CoordinatorId",
        "TransactionalId",
        "ProducerId",
        "ProducerEpoch",
        "TransactionState",
        "TransactionTimeoutMs",
        "CurrentTransactionStartTimeMs",
        "TransactionDurationMs",
        "TopicPartitions",
    ];
    let row = vec![
        t.coordinator_id.to_string(),
        id,
        t.producer_id.to_string(),
        t.producer_epoch.to_string(),
        state.to_owned(),
        t.transaction_timeout_ms.to_string(),
        or_none(t.start_time_ms),
        or_none(duration),
        partitions.join(","),
    ];
    Ok(tabbed::print(ui.out(), &headers, &[row])?)
}

pub(super) async fn producers(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let partition = partition_of(options);
    let broker: Option<i32> = options.number(opt::BROKER_ID);
    let place = broker.map_or_else(|| "leader".to_owned(), |id| format!("broker {id}"));
    let failed = format!("Failed to describe producers for partition {partition} on {place}");
    let described = admin.describe_producers(std::slice::from_ref(&partition), broker).await;
    let mut producers: Vec<ProducerState> = Vec::new();
    for (_, found) in described {
        producers.extend(found.map_err(because(&failed))?);
    }
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&PRODUCERS);
        for p in &producers {
            sheet.push(vec![
                json!(p.producer_id),
                json!(p.producer_epoch),
                json!(p.coordinator_epoch),
                json!(p.last_sequence),
                json!(p.last_timestamp),
                json!(p.current_transaction_start_offset),
            ]);
        }
        return sheet.print(ui);
    }
    let headers = [
        "ProducerId",
        "ProducerEpoch",
        "LatestCoordinatorEpoch",
        "LastSequence",
        "LastTimestamp",
        "CurrentTransactionStartOffset",
    ];
    let rows = producers.iter().map(|p| {
        vec![
            p.producer_id.to_string(),
            p.producer_epoch.to_string(),
            p.coordinator_epoch.unwrap_or(-1).to_string(),
            p.last_sequence.to_string(),
            p.last_timestamp.to_string(),
            or_none(p.current_transaction_start_offset),
        ]
    });
    Ok(tabbed::print(ui.out(), &headers, &rows.collect::<Vec<_>>())?)
}
