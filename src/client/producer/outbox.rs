//! The simplest way to use the producer: add records to an [`Outbox`], which groups them into batches by partition, and
//! then write them all with [`Producer::write`].
//!
//! The producer reports an [`Outcome`] for each *part*, which is a batch or a piece of a batch that it had to split. A
//! write turns each outcome into a [`Receipt`], which names the records by their numbers in the outbox.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use kt_formats::TopicPartition;
use kt_formats::record::{BatchOptions, Compression, RecordBatchBuilder, RecordError};
use kt_java::lang::now_ms;
use tokio::time::Instant;

use super::batch::parse;
use super::destination::Destination;
use super::{BatchId, Error, Outcome, Producer, Progress, Written};

/// The size limit of a batch. It is well below the brokers' default `message.max.bytes`.
const BATCH_BYTES: usize = 512 << 10;
/// What Java's producer adds to a record's key, value and headers when it estimates its size.
const RECORD_OVERHEAD: usize = 85;
const HEADER_OVERHEAD: usize = 2;

/// A record to write.
#[derive(Clone, Copy, Debug, Default)]
pub struct Outgoing<'a> {
    /// By default, the hash of the key chooses the partition.
    pub partition: Option<i32>,
    /// In ms since 1970. By default now.
    pub timestamp: Option<i64>,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(&'a str, Option<&'a [u8]>)],
}

impl<'a> Outgoing<'a> {
    pub fn new(key: Option<&'a [u8]>, value: Option<&'a [u8]>) -> Self {
        Self {
            key,
            value,
            ..Self::default()
        }
    }

    fn size(&self) -> usize {
        let length = |bytes: Option<&[u8]>| bytes.map_or(0, <[u8]>::len);

        let mut bytes = RECORD_OVERHEAD + length(self.key) + length(self.value);
        for (name, value) in self.headers {
            bytes += HEADER_OVERHEAD + name.len() + length(*value);
        }
        bytes
    }
}

/// What the outbox remembers about a record after encoding it into a batch.
#[derive(Clone, Copy, Debug)]
struct RecordInfo {
    /// The position of the record in the outbox, counted from 0.
    number: usize,
    /// Whether the caller has chosen the record's partition.
    has_explicit_partition: bool,
}

#[derive(Debug)]
struct OpenBatch {
    builder: RecordBatchBuilder,
    infos: Vec<RecordInfo>,
}

/// Records that are collected for one call of [`Producer::write`].
#[derive(Debug)]
pub struct Outbox {
    compression: Compression,
    /// `max.request.size`
    max_record_bytes: Option<usize>,
    /// The batches by topic and partition.
    batches: BTreeMap<Arc<str>, BTreeMap<i32, Vec<OpenBatch>>>,
    count: usize,
}

impl Outbox {
    /// Adds a record. Returns its number, by which a [`Receipt`] refers to it.
    ///
    /// # Errors
    /// The record's partition does not exist, or the record exceeds `max.request.size`.
    pub fn add(&mut self, to: &Destination, record: &Outgoing<'_>) -> Result<usize, Error> {
        let bytes = record.size();
        if let Some(limit) = self.max_record_bytes.filter(|limit| bytes > *limit) {
            let topic = to.name.clone();
            return Err(Error::ExceedsRequestSize { topic, bytes, limit });
        }

        let partition = to.choose(record.partition, record.key)?;
        let info = RecordInfo {
            number: self.count,
            has_explicit_partition: record.partition.is_some(),
        };

        let timestamp = record.timestamp.unwrap_or_else(now_ms);
        let builder = self.batch_for(to, partition, info, bytes);
        builder.append_with_headers(timestamp, record.key, record.value, record.headers);

        self.count += 1;
        Ok(info.number)
    }

    /// Registers a record of about `bytes` bytes, and returns the batch to which the caller must append it.
    fn batch_for(
        &mut self,
        to: &Destination,
        partition: i32,
        info: RecordInfo,
        bytes: usize,
    ) -> &mut RecordBatchBuilder {
        let partitions = self.batches.entry(to.name.clone()).or_default();
        let batches = partitions.entry(partition).or_default();

        let has_room = |last: &OpenBatch| last.builder.estimated_size() + bytes <= BATCH_BYTES;
        if !batches.last().is_some_and(has_room) {
            batches.push(OpenBatch {
                builder: RecordBatchBuilder::new(BatchOptions {
                    compression: self.compression,
                    ..BatchOptions::default()
                }),
                infos: Vec::new(),
            });
        }

        let last = batches.len() - 1;
        batches[last].infos.push(info);
        &mut batches[last].builder
    }
}

/// The result for some records of an outbox that are consecutive in their partition.
#[derive(Clone, Debug)]
pub struct Receipt {
    /// The numbers that [`Outbox::add`] has returned for these records.
    pub records: Vec<usize>,
    pub partition: i32,
    pub result: Result<Written, Error>,
}

/// What a write does after a record has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OnRefusal {
    /// The write only waits for the batches in flight. The unsent records get no receipts.
    Stop,
    /// The write continues with the other records.
    GoOn,
}

/// The records of each batch that a write has pushed.
type RecordsByBatch = HashMap<BatchId, Vec<RecordInfo>>;

fn receipt(infos: &[RecordInfo], outcome: Outcome) -> Receipt {
    Receipt {
        records: infos.iter().map(|info| info.number).collect(),
        partition: outcome.part.partition.partition,
        result: outcome.result,
    }
}

impl Producer {
    pub fn outbox(&self) -> Outbox {
        Outbox {
            compression: self.settings.compression,
            max_record_bytes: self.settings.max_request_bytes,
            batches: BTreeMap::new(),
            count: 0,
        }
    }

    /// Returns once the brokers have all records, or with the first error.
    pub fn write_all(&mut self, outbox: Outbox) -> BoxFuture<'_, Result<(), Error>> {
        let check = |receipts: Vec<Receipt>| receipts.into_iter().try_for_each(|receipt| receipt.result.map(drop));
        self.write(outbox, OnRefusal::Stop, None).map(check).boxed()
    }

    /// Writes records. At the deadline, those that are left fail with [`Error::TimedOut`].
    pub fn write(
        &mut self,
        outbox: Outbox,
        on_refusal: OnRefusal,
        deadline: Option<Instant>,
    ) -> BoxFuture<'_, Vec<Receipt>> {
        async move {
            let mut pushed = RecordsByBatch::new();
            let mut receipts = Vec::<Receipt>::new();
            // The parts whose topic was created again. They are resent together, once nothing else is in flight.
            let mut to_resend = Vec::new();
            self.push_outbox(outbox, &mut pushed);

            loop {
                let first_new_receipt = receipts.len();

                match self.next_before(deadline).await {
                    // Only the outcomes matter for the receipts.
                    Progress::Numbered(_) => {}
                    Progress::Done(outcomes) => {
                        for outcome in outcomes {
                            // A batch that this write has not pushed gets no receipt.
                            let Some(batch_infos) = pushed.get(&outcome.part.batch) else {
                                continue;
                            };
                            let infos = &batch_infos[outcome.part.records.clone()];

                            if self.needs_repartitioning(&outcome) {
                                to_resend.push((infos.to_vec(), outcome));
                            } else {
                                receipts.push(receipt(infos, outcome));
                            }
                        }
                    }
                    Progress::Idle if to_resend.is_empty() => return receipts,
                    Progress::Idle => {
                        let outbox = self.repartition(std::mem::take(&mut to_resend), &mut receipts).await;
                        self.push_outbox(outbox, &mut pushed);
                    }
                }

                let new_receipts = &receipts[first_new_receipt..];
                if on_refusal == OnRefusal::Stop && new_receipts.iter().any(|receipt| receipt.result.is_err()) {
                    self.discard_queued();
                    to_resend.clear();
                }
            }
        }
        .boxed()
    }

    /// Whether a part, which is a batch or a piece of a split one, has failed because its topic was created again. It
    /// is then written to the new topic. A partition can only vanish in that way, so `NoPartition` counts, too.
    fn needs_repartitioning(&self, outcome: &Outcome) -> bool {
        let can_resend = match outcome.result {
            Err(Error::TopicRecreated(_)) => self.may_resend_to_new_topic(outcome),
            Err(Error::NoPartition(_)) => true,
            _ => false,
        };
        can_resend && self.settings.follows_recreated
    }

    /// Like [`Self::next`], but fails all remaining batches once the deadline has passed.
    async fn next_before(&mut self, deadline: Option<Instant>) -> Progress {
        if let Some(deadline) = deadline {
            match tokio::time::timeout_at(deadline, self.next()).await {
                Ok(progress) => return progress,
                Err(_) => self.time_out(),
            }
        }
        self.next().await
    }

    fn push_outbox(&mut self, outbox: Outbox, pushed: &mut RecordsByBatch) {
        for (topic, partitions) in outbox.batches {
            for (number, batches) in partitions {
                let partition = TopicPartition::new(topic.clone(), number);
                for batch in batches {
                    let id = self.push(&partition, batch.builder.build());
                    pushed.insert(id, batch.infos);
                }
            }
        }
    }

    /// Returns an outbox with the records whose topic was deleted and created again. Their partitions are chosen anew,
    /// because the new topic may have a different number of them. Records that cannot be placed get a failed receipt.
    async fn repartition(&mut self, to_resend: Vec<(Vec<RecordInfo>, Outcome)>, receipts: &mut Vec<Receipt>) -> Outbox {
        let mut outbox = self.outbox();

        let topics: BTreeSet<_> = to_resend
            .iter()
            .map(|(_, outcome)| &outcome.part.partition.topic)
            .collect();
        let mut destinations = HashMap::new();
        for topic in topics {
            tracing::warn!("topic {topic} was deleted and created again; writing to the new one");
            destinations.insert(topic.clone(), self.destination(topic, None).await);
        }

        for (infos, mut outcome) in to_resend {
            let moved = match &destinations[&outcome.part.partition.topic] {
                Ok(to) => move_records(&outcome, &infos, to, &mut outbox, receipts),
                Err(e) => Err(e.clone()),
            };
            if let Err(e) = moved {
                outcome.result = Err(e);
                receipts.push(receipt(&infos, outcome));
            }
        }
        outbox
    }
}

/// Adds the records of a failed part to an outbox. A record gets a failed receipt instead if the caller has chosen its
/// partition, and the new topic lacks that partition.
fn move_records(
    from: &Outcome,
    infos: &[RecordInfo],
    to: &Destination,
    outbox: &mut Outbox,
    receipts: &mut Vec<Receipt>,
) -> Result<(), Error> {
    let partition = &from.part.partition;
    let to_error = |e: RecordError| Error::Record {
        partition: partition.clone(),
        cause: e.into(),
    };

    let batch = parse(&from.part.bytes).map_err(to_error)?;
    let mut records = batch.records().map_err(to_error)?;
    let mut infos = infos.iter();

    while let (Some(record), Some(info)) = (records.next(), infos.next()) {
        let record = record.map_err(to_error)?;
        let explicit_partition = info.has_explicit_partition.then_some(partition.partition);

        match to.choose(explicit_partition, record.key) {
            Ok(chosen) => outbox
                .batch_for(to, chosen, *info, record.size_in_bytes)
                .append_record(&record),
            Err(e) => receipts.push(Receipt {
                records: vec![info.number],
                partition: partition.partition,
                result: Err(e),
            }),
        }
    }
    Ok(())
}
