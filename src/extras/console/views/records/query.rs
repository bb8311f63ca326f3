//! Which records an address asks for.

use kt_client::net::metadata::is_other_topic;
use kt_common::command::Command;
use kt_formats::TopicPartition;
use kt_records::search::{Order, Search};
use kt_records::{Filter, Gap, LeaderTimeouts, Partitions, Selection, Span, Times, Topics, scan};
use tokio::sync::OwnedSemaphorePermit;
use uuid::Uuid;

use super::{decoders, filters};
use crate::cluster::QUESTION_LIMIT;
use crate::page::Failure;
use crate::visit::Visit;

const MAX_LIMIT: usize = 1000;

#[derive(Debug)]
pub struct Query {
    pub topic: String,
    pub partition: Option<i32>,
    pub offset: Option<i64>,
    pub times: Times,
    filters: Vec<String>,
    /// Each finds the field that it is named after.
    pub columns: Vec<Filter>,
    pub has_aborted: bool,
    pub order: Order,
    pub is_live: bool,
    /// Counts matches.
    pub limit: usize,
    /// What an earlier search has left: see [`cursor`].
    pub rest: Option<Vec<Span>>,
    /// The id of the topic that a tail has stopped in.
    rest_topic_id: Uuid,
}

/// A topic, ready to be read.
#[derive(Debug)]
pub struct Opened {
    pub partitions: Partitions,
    pub spans: Vec<Span>,
    pub gaps: Vec<Gap>,
    /// What a tail has missed since it was stopped.
    pub note: Option<String>,
    pub selection: Selection,
    _turn: OwnedSemaphorePermit,
}

/// `0:5-9,2:0-3`: partitions with their offsets.
pub fn cursor(spans: &[Span]) -> String {
    let text = |span: &Span| {
        format!(
            "{}:{}-{}",
            span.partition.partition,
            span.start,
            span.end.unwrap_or(span.start)
        )
    };
    Vec::from_iter(spans.iter().map(text)).join(",")
}

fn parse_cursor(topic: &str, text: &str) -> Option<Vec<Span>> {
    let span = |part: &str| {
        let (partition, offsets) = part.split_once(':')?;
        let (start, end) = offsets.split_once('-')?;
        let partition = TopicPartition::new(topic, partition.parse().ok()?);
        Some(Span {
            partition,
            start: start.parse().ok()?,
            end: Some(end.parse().ok().filter(|end| *end >= 0)?),
        })
    };
    text.split(',').map(span).collect()
}

impl Query {
    pub fn of(visit: &Visit) -> Result<Self, Failure> {
        let params = &visit.params;
        let (topic, partition, offset) = (
            params.required("topic")?,
            params.number("partition")?,
            params.number("offset")?,
        );
        if offset.is_some() && partition.is_none() {
            return Err(Failure::invalid(
                "Each partition has its own offsets, so name a partition, too.",
            ));
        }
        let filters = filters::of(visit)?;
        for field in ["key_as", "value_as"] {
            decoders::format(visit, field)?;
        }
        let limit = params.number("limit")?.unwrap_or(50);
        if !(1..=MAX_LIMIT).contains(&limit) {
            return Err(Failure::invalid(format!(
                "The limit is from 1 to {MAX_LIMIT}. An export has all matches."
            )));
        }
        // That of a tail begins with the topic's id.
        let (id, offsets) = match params.get("rest").and_then(|rest| rest.split_once('@')) {
            Some((id, offsets)) => (id, Some(offsets)),
            None => ("", params.get("rest")),
        };
        let rest =
            |text| parse_cursor(topic, text).ok_or_else(|| Failure::invalid("The position to resume from is invalid."));
        let is_live = params.get("order") == Some("live");
        if is_live && params.get("until").is_some() {
            return Err(Failure::invalid("A live search has no end, so leave Until time empty."));
        }

        let is_forward = offset.is_some() || params.get("order") == Some("oldest");
        Ok(Self {
            topic: topic.to_owned(),
            partition,
            offset,
            times: Times {
                from: params.time_ms("from")?,
                until: params.time_ms("until")?,
            },
            filters,
            columns: filters::columns(visit)?,
            has_aborted: params.get("aborted") == Some("show"),
            order: if is_forward {
                Order::OldestFirst
            } else {
                Order::NewestFirst
            },
            is_live,
            limit,
            rest: offsets
                .map(|offsets| {
                    if offsets.is_empty() {
                        Ok(Vec::new())
                    } else {
                        rest(offsets)
                    }
                })
                .transpose()?,
            rest_topic_id: id.parse().unwrap_or_default(),
        })
    }

    /// The command that finds the same records, and prints them as the page does.
    pub fn command(&self, visit: &Visit) -> Result<Command, Failure> {
        let mut filters = Vec::new();
        for filter in &self.filters {
            filters.push(decoders::as_command_filter(visit, filter)?);
        }

        Ok(visit.here(decoders::add_options(visit, self.command_with(&filters))?))
    }

    /// Without the cluster, and without decoders.
    pub fn raw_command(&self) -> Command {
        self.command_with(&self.filters)
    }

    fn command_with(&self, filters: &[String]) -> Command {
        let command = Command::new("consume")
            .word(&self.topic)
            .options("partition", self.partition);
        let time = |ms: Option<i64>| {
            Some(chrono::DateTime::from_timestamp_millis(ms?)?.to_rfc3339_opts(chrono::SecondsFormat::AutoSi, true))
        };
        let command = command
            .options("filter", filters)
            .options("from-time", time(self.times.from))
            .options("until-time", time(self.times.until))
            .options("isolation-level", self.has_aborted.then_some("read_uncommitted"));
        match self.order {
            _ if self.is_live => command.option("offset", "end"),
            Order::NewestFirst => command.option("last", self.limit),
            Order::OldestFirst => command.options("offset", self.offset).option("count", self.limit),
        }
    }

    pub async fn open(&self, visit: &Visit) -> Result<Opened, Failure> {
        let turn = if self.is_live {
            super::turn_to_tail(visit)?
        } else {
            super::turn(visit).await?
        };
        let mut props = visit.cluster.consumer_props();
        props.set_default("fetch.max.bytes", if self.is_live { "262144" } else { "2097152" });
        // As in `kt consume`.
        props.set_default("isolation.level", "read_committed");
        // The reader's own client would wait a minute for a topic that does not exist.
        kt_changes::topics::description::partitions(&visit.cluster.admin().await?, &self.topic).await?;
        let patience = LeaderTimeouts {
            silent: QUESTION_LIMIT,
            ..LeaderTimeouts::default()
        };
        let mut partitions =
            Partitions::find(&props, &Topics::Named(self.topic.clone()), self.partition, patience).await?;
        let (mut spans, gaps) = scan::extents(&mut partitions, self.times).await?;
        if let Some(partition) = self.partition.filter(|_| spans.is_empty() && gaps.is_empty()) {
            return Err(Failure::missing(format!(
                "Topic {} has no partition {partition}.",
                self.topic
            )));
        }
        let is_recreated = is_other_topic(self.rest_topic_id, partitions.topic_id());
        let note = is_recreated.then(|| {
            format!(
                "topic {} was deleted and created again; reading from the start",
                self.topic
            )
        });
        match &self.rest {
            Some(_) if is_recreated => {}
            // A tail reads a partition that is new from its start. A search has exhausted it, or ends before it.
            Some(rest) => spans.retain_mut(|span| {
                let left = rest.iter().find(|left| left.partition == span.partition);
                left.map(|left| *span = left.clone()).is_some() || self.is_live
            }),
            None => {
                for span in &mut spans {
                    let end = span.end.unwrap_or(span.start);
                    let first = if self.is_live { end } else { self.offset.unwrap_or(0) };
                    span.start = span.start.max(first).min(end);
                }
            }
        }
        let filters = self
            .filters
            .iter()
            .map(|filter| Filter::parse(filter))
            .collect::<Result<_, _>>();
        let selection = Selection {
            decoders: decoders::of(visit)?,
            filters: filters.map_err(Failure::invalid)?,
        };
        Ok(Opened {
            partitions,
            spans,
            gaps,
            note,
            selection,
            _turn: turn,
        })
    }
}

impl Opened {
    pub fn search<T>(&self, query: &Query) -> Search<T> {
        Search::new(
            self.partitions.clone(),
            self.spans.clone(),
            query.order,
            query.times,
            query.limit,
        )
        .with_aborted(query.has_aborted)
    }

    /// What the decoders have to say.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        self.selection
            .decoders
            .iter()
            .filter_map(|decoder| decoder.take_warning())
    }
}

/// Why records were not decoded as they should be. Those that only look as if they named a schema are as they should be.
pub fn decoding_failure(selection: &Selection) -> Option<String> {
    selection
        .decoders
        .iter()
        .filter_map(|decoder| decoder.take_decoding_warning())
        .find(|warning| warning.is_failure)
        .map(|warning| warning.text)
}

#[test]
fn a_cursor_is_read_back() {
    assert_eq!(cursor(&parse_cursor("t", "0:5-9,2:0-3").unwrap()), "0:5-9,2:0-3");
    assert_eq!(parse_cursor("t", "0:-5-9"), None);
}
