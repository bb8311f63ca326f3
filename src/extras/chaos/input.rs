//! The input records. The host writes them to a cluster once, so that every run gets the same partitions and timestamps.

use std::collections::{BTreeSet, HashMap};

use kt_common::words::count;
use kt_formats::topic_name::SCHEMAS;
use kt_records::Received;
use kt_records::storage::Extent;
use rand::RngExt;
use rand::rngs::StdRng;

use crate::client::{Client, Layout};
use crate::driver::REQUESTS;
use crate::{Error, Host, InputFile, Options, Result};

/// One for each of the [`Input::stages`].
pub const MIN_RECORDS: usize = 3;

#[derive(Clone, Debug)]
pub struct InputRecord {
    pub partition: i32,
    pub offset: i64,
    pub timestamp_ms: Option<i64>,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    pub headers: Vec<(String, Option<Vec<u8>>)>,
}

impl From<&Received<'_>> for InputRecord {
    fn from(record: &Received<'_>) -> Self {
        Self {
            partition: record.partition,
            offset: record.offset,
            timestamp_ms: record.timestamp.ms(),
            key: record.key.map(Vec::from),
            value: record.value.map(Vec::from),
            headers: record
                .headers
                .iter()
                .map(|(name, value)| ((*name).to_owned(), value.map(Vec::from)))
                .collect(),
        }
    }
}

pub struct TopicInput {
    pub topic: String,
    pub records: Vec<InputRecord>,
}

/// The positions of records in [`Input::staged`]. With `--drive`, each stands for a request.
pub type Stage = Vec<usize>;

pub struct Input {
    /// What the schemas of the input have added to the registry's topic.
    schemas: Vec<InputRecord>,
    /// Written before the application starts.
    preloaded: Vec<TopicInput>,
    /// Written around the fault. `None` with `--drive`.
    pub staged: Option<TopicInput>,
}

impl Input {
    pub async fn load(host: &mut dyn Host, options: &Options) -> Result<Self> {
        let client = Client::start(host, Layout::OneNode).await?;
        let earlier_schemas = client.extents(SCHEMAS).await?;

        let mut preloaded = Vec::new();
        for file in &options.input {
            preloaded.push(load_file(&client, file).await?);
        }

        let staged = preloaded.pop();
        if staged.as_ref().is_some_and(|input| input.records.len() < MIN_RECORDS) {
            return Err(Error::TooFewRecords);
        }

        // A record without a value tells which registry writes, and each run has its own.
        let mut schemas = added_records(&client, SCHEMAS, earlier_schemas).await?;
        schemas.retain(|record| record.value.is_some());

        Ok(Self {
            schemas,
            preloaded,
            staged,
        })
    }

    /// Gives a new cluster what it needs before the application starts.
    pub async fn preload(&self, client: &Client) -> Result {
        if !self.schemas.is_empty() {
            client.write(SCHEMAS, &self.schemas).await?;
            for extent in client.extents(SCHEMAS).await? {
                client.sandbox.wait_for_schemas(extent.offsets.end).await;
            }
        }

        for input in &self.preloaded {
            client.write(&input.topic, &input.records).await?;
        }
        Ok(())
    }

    pub fn topic(&self) -> Option<&str> {
        self.staged.as_ref().map(|staged| &*staged.topic)
    }

    /// The number of staged records or requests.
    pub fn len(&self) -> usize {
        self.staged.as_ref().map_or(REQUESTS, |staged| staged.records.len())
    }

    /// Whether a staged record has this value.
    pub fn has_value(&self, value: &[u8]) -> bool {
        let mut records = self.staged.iter().flat_map(|staged| &staged.records);
        records.any(|record| record.value.as_deref() == Some(value))
    }

    /// `100 input records`, or `60 requests`.
    pub fn describe(&self) -> String {
        let preloaded: usize = self.preloaded.iter().map(|input| input.records.len()).sum();
        let unit = if self.staged.is_some() {
            "input record"
        } else {
            "request"
        };

        count(preloaded + self.len(), unit)
    }

    /// The records before the fault, those that the application works on when it strikes, and those after it.
    pub fn stages(&self, random: &mut StdRng) -> [Stage; 3] {
        let mut outer_length = || (self.len() * random.random_range(10..=30) / 100).max(1);
        let during = outer_length()..self.len() - outer_length();

        [0..during.start, during.clone(), during.end..self.len()].map(Iterator::collect)
    }

    /// Whether Kafka orders all input with a key, so that output with the same key has one right order.
    pub fn ordered_keys(&self) -> impl Fn(&[u8]) -> bool {
        let mut partitions_by_key = HashMap::<_, BTreeSet<_>>::new();
        for input in self.preloaded.iter().chain(&self.staged) {
            for record in &input.records {
                let key = record.key.clone().unwrap_or_default();
                partitions_by_key
                    .entry(key)
                    .or_default()
                    .insert((&input.topic, record.partition));
            }
        }

        move |key| {
            partitions_by_key
                .get(key)
                .is_some_and(|partitions| partitions.len() == 1)
        }
    }
}

async fn load_file(client: &Client, input: &InputFile) -> Result<TopicInput> {
    let topic = &input.topic;
    let before = client.extents(topic).await?;
    if before.is_empty() {
        return Err(Error::UnknownInputTopic(topic.clone()));
    }

    client.sandbox.produce(input).await?;

    Ok(TopicInput {
        topic: topic.clone(),
        records: added_records(client, topic, before).await?,
    })
}

async fn added_records(client: &Client, topic: &str, before: Vec<Extent>) -> Result<Vec<InputRecord>> {
    let mut added = client.extents(topic).await?;
    for (extent, earlier) in added.iter_mut().zip(before) {
        extent.offsets.start = earlier.offsets.end;
    }

    let mut records = Vec::new();
    client
        .read(added, |record| records.push(InputRecord::from(record)))
        .await?;

    // The partitions take turns, so that each stage has records of all of them.
    records.sort_by_key(|record| (record.offset, record.partition));
    Ok(records)
}
