//! `find-hanging`: finds transactions that are open in a partition although their coordinator does not know them.

use std::collections::HashMap;

use kt_client::admin::{Admin, ListTransactionsOptions, ProducerState, TransactionDescription};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::{Format, tabbed};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};
use kt_java::lang::now_ms;
use serde_json::json;

use super::because;
use super::options::command::opt;

pub(super) static HANGING: Shape = Shape {
    action: "find-hanging",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("producer_id", "id of the producer"),
        table::number("producer_epoch", "epoch of the producer"),
        table::number(
            "coordinator_epoch",
            "epoch of the coordinator that ended its last transaction",
        ),
        table::number("start_offset", "first offset of the transaction"),
        table::number("last_timestamp", "timestamp of its last record, in ms since 1970"),
        table::duration("duration_ms", "time since then"),
    ],
};

/// The maximum number of topics or partitions in one request.
const ITEMS_PER_REQUEST: usize = 500;

const MS_PER_MINUTE: i64 = 60_000;

/// A transaction that is open in a partition.
#[derive(Clone, Debug)]
struct OpenTransaction {
    partition: TopicPartition,
    producer: ProducerState,
}

pub(super) async fn find(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let (topic, broker) = (options.value(opt::TOPIC), options.number::<i32>(opt::BROKER_ID));
    let partition: Option<i32> = options.number(opt::PARTITION);
    let spinner = ui.progress(Work::Waiting("looking for hanging transactions"));
    let partitions = match (topic, partition) {
        (None, _) if broker.is_none() => {
            let text =
                "The `find-hanging` command requires either --topic or --broker-id to limit the scope of the search";
            return Err(CliError::failed(text));
        }
        (None, Some(_)) => {
            let text = "The --partition argument requires --topic to be provided";
            return Err(CliError::failed(text));
        }
        (Some(topic), Some(partition)) => vec![TopicPartition::new(topic, partition)],
        (Some(topic), None) => partitions_of(admin, &[topic.to_owned()], broker).await?,
        (None, None) => {
            let topics = admin
                .list_topics(true)
                .await
                .map_err(because("Failed to list topics"))?;
            let topics: Vec<String> = topics.into_iter().map(|t| t.name).collect();
            partitions_of(admin, &hash_map_order(topics, |t| t), broker).await?
        }
    };
    let minutes = options.number::<i32>(opt::MAX_TRANSACTION_TIMEOUT).unwrap_or(15);
    let limit_ms = i64::from(minutes) * MS_PER_MINUTE;
    let mut open = Vec::new();
    for batch in partitions.chunks(ITEMS_PER_REQUEST) {
        open.extend(find_long_running(admin, batch, broker, limit_ms).await?);
    }
    let hanging = if open.is_empty() {
        open
    } else {
        remove_known(admin, open).await?
    };
    drop(spinner);
    print(ui, &hanging)
}

/// All partitions of these topics, or only those with a replica on `broker`.
async fn partitions_of(admin: &Admin, topics: &[String], broker: Option<i32>) -> CliResult<Vec<TopicPartition>> {
    let mut partitions = Vec::new();
    for batch in topics.chunks(ITEMS_PER_REQUEST) {
        let failed = format!("Failed to describe {} topics", batch.len());
        let described = admin.describe_topics(batch, false).await;
        for (name, topic) in hash_map_order_with_capacity(batch.len(), described, |(name, _)| name) {
            let topic = topic.map_err(because(&failed))?;
            let wanted = topic
                .partitions
                .iter()
                .filter(|p| broker.is_none_or(|id| p.replicas.iter().any(|r| r.id == id)));
            partitions.extend(wanted.map(|p| TopicPartition::new(name.as_str(), p.partition)));
        }
    }
    Ok(partitions)
}

async fn find_long_running(
    admin: &Admin,
    partitions: &[TopicPartition],
    broker: Option<i32>,
    limit_ms: i64,
) -> CliResult<Vec<OpenTransaction>> {
    let count = partitions.len();
    // Java's notation for a value that may be missing.
    let place = broker.map_or_else(|| "Optional.empty".to_owned(), |id| format!("Optional[{id}]"));
    let failed = format!("Failed to describe producers for {count} partitions on broker {place}");
    let described = admin.describe_producers(partitions, broker).await;
    let now = now_ms();
    let mut open = Vec::new();
    for (partition, producers) in hash_map_order_with_capacity(count, described, |(tp, _)| tp) {
        let producers = producers.map_err(because(&failed))?.into_iter();
        let long = producers
            .filter(|p| p.current_transaction_start_offset.is_some())
            .filter(|p| now - p.last_timestamp > limit_ms);
        open.extend(long.map(|producer| OpenTransaction {
            partition: partition.clone(),
            producer,
        }));
    }
    Ok(open)
}

/// Drops the transactions that a coordinator knows, as it will end them.
async fn remove_known(admin: &Admin, open: Vec<OpenTransaction>) -> CliResult<Vec<OpenTransaction>> {
    let mut by_producer: Vec<(i64, Vec<OpenTransaction>)> = Vec::new();
    for open in open {
        let id = open.producer.producer_id;
        match by_producer.iter_mut().find(|(known, _)| *known == id) {
            Some((_, all)) => all.push(open),
            None => by_producer.push((id, vec![open])),
        }
    }
    let by_producer = hash_map_order(by_producer, |(id, _)| id);
    let ids = transactional_ids(admin, by_producer.iter().map(|(id, _)| *id).collect()).await?;
    let known = describe(admin, ids.values().cloned().collect()).await?;
    let mut hanging = Vec::new();
    for (producer_id, open) in by_producer {
        let transaction = ids.get(&producer_id).and_then(|id| known.get(id));
        let is_known = |open: &OpenTransaction| transaction.is_some_and(|t| t.partitions.contains(&open.partition));
        hanging.extend(open.into_iter().filter(|open| !is_known(open)));
    }
    Ok(hanging)
}

async fn transactional_ids(admin: &Admin, producer_ids: Vec<i64>) -> CliResult<HashMap<i64, String>> {
    let failed = format!("Failed to list transactions for {} producers", producer_ids.len());
    let filter = ListTransactionsOptions {
        producer_ids: producer_ids.clone(),
        ..ListTransactionsOptions::default()
    };
    let mut ids = HashMap::new();
    for (_, listed) in admin.list_transactions(&filter).await.map_err(because(&failed))? {
        let wanted = listed.map_err(because(&failed))?.into_iter();
        let wanted = wanted.filter(|t| producer_ids.contains(&t.producer_id));
        ids.extend(wanted.map(|t| (t.producer_id, t.transactional_id)));
    }
    Ok(ids)
}

/// The transactions of these ids, without those that have expired in the meantime.
async fn describe(admin: &Admin, ids: Vec<String>) -> CliResult<HashMap<String, TransactionDescription>> {
    let failed = format!("Failed to describe {} transactions", ids.len());
    let mut known = HashMap::new();
    for (id, transaction) in admin.describe_transactions(&ids).await {
        match transaction {
            Ok(transaction) => drop(known.insert(id, transaction)),
            Err(e) if e.code == ErrorCode::TRANSACTIONAL_ID_NOT_FOUND => {}
            Err(e) => return Err(because(&failed)(e).into()),
        }
    }
    Ok(known)
}

fn print(ui: &mut Ui, hanging: &[OpenTransaction]) -> CliResult {
    let now = now_ms();
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&HANGING);
        for OpenTransaction { partition, producer: p } in hanging {
            sheet.push(vec![
                json!(&*partition.topic),
                json!(partition.partition),
                json!(p.producer_id),
                json!(p.producer_epoch),
                json!(p.coordinator_epoch),
                json!(p.current_transaction_start_offset),
                json!(p.last_timestamp),
                json!(now - p.last_timestamp),
            ]);
        }
        return sheet.print(ui);
    }
    let headers = [
        "Topic",
        "Partition",
        "ProducerId",
        "ProducerEpoch",
        "CoordinatorEpoch",
        "StartOffset",
        "LastTimestamp",
        "Duration(min)",
    ];
    let rows = hanging.iter().map(|OpenTransaction { partition, producer: p }| {
        vec![
            partition.topic.to_string(),
            partition.partition.to_string(),
            p.producer_id.to_string(),
            p.producer_epoch.to_string(),
            p.coordinator_epoch.unwrap_or(-1).to_string(),
            p.current_transaction_start_offset.unwrap_or(-1).to_string(),
            p.last_timestamp.to_string(),
            ((now - p.last_timestamp) / MS_PER_MINUTE).to_string(),
        ]
    });
    Ok(tabbed::print(ui.out(), &headers, &rows.collect::<Vec<_>>())?)
}
