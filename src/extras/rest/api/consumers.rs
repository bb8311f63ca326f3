//! The requests for consumer instances.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use kt_client::admin::OffsetAndMetadata;
use kt_client::fetch::Start;
use kt_formats::{TopicPartition, topic_name};
use kt_java::regex::JavaRegex;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::Call;
use super::json::{List, Loose};
use crate::consumer::{Name, Settings, Subscription, poll};
use crate::failure::{Failure, INVALID, INVALID_SETTING, MALFORMED, Result, WRONG_STATE};
use crate::format::Format;
use crate::topics::Topic;

/// What is escaped in a segment of a path.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// Of the names of groups and instances, and of patterns.
const MAX_NAME_BYTES: usize = 4096;
/// The longest that a request for records waits.
const MAX_POLL_TIME: Duration = Duration::from_secs(300);

/// Other fields are ignored: clients send those of other proxies.
#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Creation {
    #[serde(alias = "id")]
    name: Option<String>,
    format: Option<String>,
    #[serde(rename = "key.format")]
    key_format: Option<String>,
    #[serde(rename = "include.headers")]
    has_headers: Option<Loose<bool>>,
    #[serde(rename = "auto.offset.reset")]
    reset: Option<String>,
    #[serde(rename = "auto.commit.enable", alias = "enable.auto.commit")]
    commits: Option<Loose<bool>>,
    #[serde(rename = "isolation.level")]
    isolation: Option<String>,
    #[serde(rename = "fetch.min.bytes")]
    min_bytes: Option<Loose<i32>>,
    #[serde(rename = "consumer.request.timeout.ms")]
    poll_ms: Option<Loose<u32>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object")]
struct Topics {
    topics: Option<List<String>>,
    topic_pattern: Option<String>,
}

#[derive(Deserialize)]
#[serde(expecting = "an object")]
struct Partitions {
    partitions: List<Partition>,
}

#[derive(Deserialize)]
#[serde(expecting = "an object with a topic and a partition")]
struct Partition {
    topic: String,
    partition: Loose<i32>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object")]
struct Offsets {
    offsets: Option<List<Offset>>,
}

#[derive(Deserialize)]
#[serde(expecting = "an object with a topic, a partition and an offset")]
struct Offset {
    topic: String,
    partition: Loose<i32>,
    offset: Loose<i64>,
    metadata: Option<String>,
}

impl Partitions {
    fn all(self) -> Vec<TopicPartition> {
        let all = self.partitions.0.into_iter();
        all.map(|p| TopicPartition::new(p.topic, p.partition.0)).collect()
    }
}

impl Offsets {
    /// Each with `step` added.
    fn all(self, step: i64) -> Result<Option<Vec<(TopicPartition, OffsetAndMetadata)>>> {
        let one = |given: Offset| {
            let partition = TopicPartition::new(given.topic, given.partition.0);
            match given.offset.0.checked_add(step) {
                Some(offset @ 0..) => Ok((
                    partition,
                    OffsetAndMetadata {
                        metadata: given.metadata.unwrap_or_default(),
                        ..OffsetAndMetadata::new(offset)
                    },
                )),
                _ => Err(Failure::new(
                    INVALID,
                    format!("{} is not an offset in {partition}.", given.offset.0),
                )),
            }
        };
        self.offsets
            .map(|list| list.0.into_iter().map(one).collect())
            .transpose()
    }
}

/// Reads a body. None is like an empty object.
async fn read<T: DeserializeOwned>(call: Call<'_>, body: Body) -> Result<T> {
    let body = call.proxy.bodies.read(body).await?;
    let json = match body.bytes.trim_ascii() {
        b"" | b"null" => b"{}",
        json => call.format().map(|_| json)?,
    };
    serde_json::from_slice(json).map_err(|e| Failure::new(if e.is_data() { INVALID } else { MALFORMED }, e))
}

/// Fails at once for a partition that does not exist. Kafka's clients would wait for it.
async fn check_partitions(call: Call<'_>, partitions: &[TopicPartition]) -> Result<()> {
    let mut topics = BTreeMap::new();
    for partition in partitions {
        if !topics.contains_key(&partition.topic) {
            topics.insert(
                &partition.topic,
                Topic::find(&call.proxy.admin, &partition.topic).await?,
            );
        }
        topics[&partition.topic].partition(partition.partition)?;
    }
    Ok(())
}

pub async fn create(call: Call<'_>, group: &str, body: Body) -> Result<Response> {
    let invalid = |why: &str| Failure::new(INVALID_SETTING, why);
    let given: Creation = read(call, body).await?;
    let format = Format::of_v2(given.format.as_deref().unwrap_or("binary"));
    let format = format.ok_or_else(|| invalid("format must be binary, json, avro, protobuf or jsonschema."))?;
    let key_format = given.key_format.as_deref().map_or(Some(format), Format::of_v3);
    let key_format =
        key_format.ok_or_else(|| invalid("key.format must be string, binary, json, avro, protobuf or jsonschema."))?;
    if format.has_schema() || key_format.has_schema() {
        call.proxy.schemas.check()?;
    }
    let settings = Settings {
        format,
        key_format,
        has_headers: given.has_headers.is_some_and(|on| on.0),
        poll_time: given
            .poll_ms
            .map_or(call.proxy.limits.poll_time, |ms| Duration::from_millis(ms.0.into())),
        min_bytes: match given.min_bytes.map_or(-1, |bytes| bytes.0) {
            ..-1 => return Err(invalid("fetch.min.bytes must be -1 or more.")),
            bytes => usize::try_from(bytes).ok(),
        },
    };
    let reset = match given.reset.as_deref() {
        None => None,
        Some("earliest" | "smallest") => Some("earliest"),
        Some("latest" | "largest") => Some("latest"),
        Some("none") => Some("none"),
        Some(_) => return Err(invalid("auto.offset.reset must be earliest, latest or none.")),
    };
    let props = [
        ("auto.offset.reset", reset.map(str::to_owned)),
        ("enable.auto.commit", given.commits.map(|on| on.0.to_string())),
        ("isolation.level", given.isolation),
    ];
    let props: Vec<_> = props
        .into_iter()
        .filter_map(|(key, value)| Some((key, value?)))
        .collect();
    let name = given.name.filter(|name| !name.is_empty());
    let name = name.unwrap_or_else(|| format!("rest-consumer-{}", uuid::Uuid::new_v4()));
    if name.len().max(group.len()) > MAX_NAME_BYTES {
        return Err(invalid(&format!("A name has more than {MAX_NAME_BYTES} bytes.")));
    }
    let [in_group, instance] = [group, &name].map(|segment| utf8_percent_encode(segment, ESCAPED));
    let uri = format!("{}/consumers/{in_group}/instances/{instance}", call.base_url());
    let answer = json!({ "instance_id": name, "base_uri": uri });
    call.proxy
        .consumers
        .create((group.to_owned(), name), settings, &props, &call.proxy.admin)?;
    call.json(&answer)
}

pub async fn records(call: Call<'_>, name: &Name) -> Result<Response> {
    // A negative number stands for the default.
    let number = |name| match call.parameter(name).map(str::parse::<i64>) {
        Some(Err(_)) => Err(Failure::new(MALFORMED, format!("{name} must be a number."))),
        parsed => Ok(parsed.and_then(|n| u64::try_from(n.ok()?).ok())),
    };
    let (time, max_bytes) = (number("timeout")?.map(Duration::from_millis), number("max_bytes")?);
    let max_bytes = max_bytes
        .and_then(|bytes| usize::try_from(bytes).ok())
        .unwrap_or(usize::MAX);
    let held = call.proxy.consumers.hold(name).await?;
    let content_type = call.answer_type(Some(held.settings.format))?;
    let time = time.unwrap_or(held.settings.poll_time).min(MAX_POLL_TIME);
    let records = poll(call.proxy, held, time, max_bytes.min(call.proxy.limits.answer_bytes)).await?;
    Ok(([(CONTENT_TYPE, content_type)], records).into_response())
}

/// A client names the last record that it has processed, and Kafka keeps the offset after it.
pub async fn commit(call: Call<'_>, name: &Name, body: Body) -> Result<()> {
    let offsets = read::<Offsets>(call, body).await?.all(1)?;
    let held = call.proxy.consumers.hold(name).await?;
    let named = offsets.iter().flatten().map(|(partition, _)| partition.clone());
    let others: Vec<_> = named.filter(|partition| !held.is_assigned(partition)).collect();
    check_partitions(call, &others).await?;
    held.commit(offsets).await
}

pub async fn committed(call: Call<'_>, name: &Name, body: Body) -> Result<Response> {
    let partitions = read::<Partitions>(call, body).await?.all();
    let offsets = call.proxy.consumers.hold(name).await?.committed(partitions).await?;
    let offsets = offsets.into_iter().map(|(partition, committed)| {
        let (topic, partition) = (&*partition.topic, partition.partition);
        json!({ "topic": topic, "partition": partition, "offset": committed.offset, "metadata": committed.metadata })
    });
    call.json(&json!({ "offsets": offsets.collect::<Value>() }))
}

pub async fn subscription(call: Call<'_>, name: &Name) -> Result<Response> {
    let held = call.proxy.consumers.hold(name).await?;
    call.json(&json!({ "topics": held.topics() }))
}

pub async fn subscribe(call: Call<'_>, name: &Name, body: Body) -> Result<()> {
    let given: Topics = read(call, body).await?;
    let invalid = |why: String| Failure::new(INVALID, why);
    let subscription = match (given.topics, given.topic_pattern) {
        (Some(List(names)), None) if names.is_empty() => return unsubscribe(call, name).await,
        (Some(List(names)), None) => {
            names
                .iter()
                .try_for_each(|name| topic_name::validate(name))
                .map_err(invalid)?;
            Subscription::Named(names)
        }
        (None, Some(pattern)) if pattern.len() > MAX_NAME_BYTES => {
            return Err(invalid(format!("topic_pattern has more than {MAX_NAME_BYTES} bytes.")));
        }
        (None, Some(pattern)) => {
            let regex = JavaRegex::new(&pattern).map_err(|why| invalid(why).at("topic_pattern"))?;
            Subscription::Matching(pattern, Arc::new(regex))
        }
        (Some(_), Some(_)) => return Err(Failure::new(WRONG_STATE, "Give either topics or topic_pattern.")),
        (None, None) => return Err(invalid("Give topics or topic_pattern.".to_owned())),
    };
    call.proxy.consumers.hold(name).await?.subscribe(subscription).await
}

pub async fn unsubscribe(call: Call<'_>, name: &Name) -> Result<()> {
    call.proxy.consumers.hold(name).await?.release().await;
    Ok(())
}

pub async fn assignment(call: Call<'_>, name: &Name) -> Result<Response> {
    let mut held = call.proxy.consumers.hold(name).await?;
    held.catch_up().await?;
    let partitions = held
        .partitions()
        .map(|p| json!({ "topic": &*p.topic, "partition": p.partition }));
    call.json(&json!({ "partitions": partitions.collect::<Value>() }))
}

pub async fn assign(call: Call<'_>, name: &Name, body: Body) -> Result<()> {
    let partitions = read::<Partitions>(call, body).await?.all();
    let mut held = call.proxy.consumers.hold(name).await?;
    check_partitions(call, &partitions).await?;
    held.assign(partitions).await
}

pub async fn seek(call: Call<'_>, name: &Name, body: Body) -> Result<()> {
    let offsets = read::<Offsets>(call, body).await?.all(0)?;
    let offsets = offsets.ok_or_else(|| Failure::new(INVALID, "The request has no offsets."))?;
    let starts = offsets
        .into_iter()
        .map(|(partition, own)| (partition, Start::Offset(own.offset)))
        .collect();
    call.proxy.consumers.hold(name).await?.seek(starts).await
}

/// As for Kafka's consumer, no partitions stand for all.
pub async fn seek_to(call: Call<'_>, name: &Name, start: Start, body: Body) -> Result<()> {
    let mut partitions = read::<Partitions>(call, body).await?.all();
    let mut held = call.proxy.consumers.hold(name).await?;
    if partitions.is_empty() {
        held.catch_up().await?;
        partitions.extend(held.partitions().cloned());
    }
    held.seek(partitions.into_iter().map(|partition| (partition, start)).collect())
        .await
}
