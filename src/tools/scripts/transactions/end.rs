//! `abort` and `forceTerminateTransaction`.

use kt_changes::plan;
use kt_changes::plan::actions::Intervention;
use kt_client::admin::{AbortTransactionSpec, Admin};
use kt_formats::TopicPartition;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape};
use kt_frame::{CliError, CliResult, Opt, Ui};
use serde_json::json;

use super::options::command::opt;
use super::{because, partition_of};

pub(super) static ABORTED: Shape = Shape {
    action: "abort",
    columns: &[
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("producer_id", "id of the producer"),
        table::number("producer_epoch", "epoch of the producer"),
        table::ERROR,
    ],
};

pub(super) static TERMINATED: Shape = Shape {
    action: "forceTerminateTransaction",
    columns: &[table::text("transactional_id", "transactional id"), table::ERROR],
};

/// Writes an abort marker to a partition, without the coordinator.
pub(super) async fn abort(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let abort = transaction(admin, options, partition_of(options)).await?;
    let end = plan::apply(admin, Intervention::AbortTransaction(abort.clone())).await;
    if ui.format() != Format::Kafka {
        let row = vec![
            json!(&*abort.partition.topic),
            json!(abort.partition.partition),
            json!(abort.producer_id),
            json!(abort.producer_epoch),
        ];
        return table::print_change(ui, &ABORTED, row, end);
    }
    Ok(end.map_err(because(format!("Failed to abort transaction {abort}")))?)
}

/// The transaction that the options identify.
async fn transaction(admin: &Admin, options: &Namespace, partition: TopicPartition) -> CliResult<AbortTransactionSpec> {
    let missing = |o: &Opt| CliError::failed(format!("Missing required argument --{o}"));
    if let Some(start_offset) = options.number::<i64>(opt::START_OFFSET) {
        return transaction_at(admin, partition, start_offset).await;
    }
    let producer_id = options.number(opt::PRODUCER_ID).ok_or_else(|| {
        CliError::failed(
            "The transaction to abort must be identified either with --start-offset (for brokers on 3.0 or above) or \
             with --producer-id, --producer-epoch, and --coordinator-epoch (for older brokers)",
        )
    })?;
    let producer_epoch = options.number(opt::PRODUCER_EPOCH);
    let producer_epoch = producer_epoch.ok_or_else(|| missing(opt::PRODUCER_EPOCH))?;
    let coordinator_epoch: Option<i32> = options.number(opt::COORDINATOR_EPOCH);
    let coordinator_epoch = coordinator_epoch.ok_or_else(|| missing(opt::COORDINATOR_EPOCH))?;
    Ok(AbortTransactionSpec {
        partition,
        producer_id,
        producer_epoch,
        // Until a producer's first transaction ends, its coordinator epoch is -1. 0 is safe: no coordinator's is lower.
        coordinator_epoch: coordinator_epoch.max(0),
    })
}

/// Finds the producer of an ongoing transaction by its first offset.
async fn transaction_at(admin: &Admin, partition: TopicPartition, offset: i64) -> CliResult<AbortTransactionSpec> {
    let failed = format!("Failed to validate producer state for partition {partition}");
    for (_, found) in admin.describe_producers(std::slice::from_ref(&partition), None).await {
        let producers = found.map_err(because(&failed))?;
        let producer = producers
            .iter()
            .find(|p| p.current_transaction_start_offset == Some(offset));
        if let Some(p) = producer {
            return Ok(AbortTransactionSpec {
                partition,
                producer_id: p.producer_id,
                producer_epoch: i16::try_from(p.producer_epoch).unwrap_or(i16::MAX),
                coordinator_epoch: p.coordinator_epoch.unwrap_or(0),
            });
        }
    }
    Err(CliError::failed(format!(
        "Could not find any open transactions starting at offset {offset} on partition {partition}"
    )))
}

/// Fences the producer, which aborts its transaction.
pub(super) async fn terminate(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let id = options.value(opt::TERMINATED_ID).unwrap_or_default().to_owned();
    let end = plan::apply(admin, Intervention::FenceProducer(id.clone())).await;
    if ui.format() != Format::Kafka {
        return table::print_change(ui, &TERMINATED, vec![json!(id)], end);
    }
    Ok(end.map_err(because(format!("Failed to force terminate transactionalId `{id}`")))?)
}
