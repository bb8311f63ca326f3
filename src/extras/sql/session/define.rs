//! `CREATE STREAM` and `CREATE TABLE` over a topic.

use kt_ops::storage::Topic;
use kt_schemas::kind::Kind;

use super::Session;
use crate::error::{Result, refuse};
use crate::planner::Planner;
use crate::syntax::Head;
use crate::syntax::create::Columns;
use crate::topic::layout::{Format, Layout, Part};
use crate::types::is_plain;

impl Session {
    /// Whether the name is to be defined.
    pub(super) fn claims(&self, head: &Head) -> Result<bool> {
        match self.defined(&head.name) {
            Some(_) if head.if_not_exists => Ok(false),
            Some(_) if !head.replaces => refuse!("{} is already defined; use CREATE OR REPLACE", head.name),
            _ => Ok(true),
        }
    }

    pub(crate) fn name(&mut self, name: String, layout: Layout) {
        self.definitions.insert(name.to_lowercase(), (name, layout));
    }

    /// What the statement does not say is inferred. Returns a line if a topic was created.
    pub(crate) async fn define(&mut self, head: Head, columns: Columns, may_create: bool) -> Result<Option<String>> {
        if !self.claims(&head)? {
            return Ok(None);
        }
        let (with, mut done) = (&head.with, None);
        let name = with.topic.clone().unwrap_or_default();
        if let Some(partitions) = with.partitions.filter(|_| may_create) {
            let topic = new_topic(&name, partitions, with.replicas.unwrap_or(-1), head.is_table);
            done = self
                .ensure(&topic, with.partitions)
                .await?
                .then(|| format!("created topic {name}"));
        }
        let mut planner = Planner::new(self);
        let declared_key = with.key_format.or(columns.key.as_ref().map(|_| Format::Kafka));
        let mut layout = match planner.find_topic(&name).await? {
            None if with.partitions.is_some() => Layout::of_text(name),
            _ => {
                let topic = planner.topic(&name).await?;
                planner.sample(&topic, declared_key, with.value_format).await?
            }
        };
        layout.is_table = head.is_table;
        if let Some((name, kind)) = columns.key {
            (layout.key_name, layout.key) = (
                name,
                Part {
                    evolved: layout.key.evolved,
                    ..Part::declared(declared_key.unwrap_or(Format::Kafka), kind)
                },
            );
        }
        if !columns.value.is_empty() {
            layout.is_unknown = false;
            let format = with
                .value_format
                .or(Some(layout.value.format).filter(|format| *format != Format::Kafka));
            layout.value = Part {
                evolved: layout.value.evolved,
                ..Part::declared(format.unwrap_or(Format::Json), Kind::Struct(columns.value))
            };
        }
        for (part, wanted) in [(&layout.key, declared_key), (&layout.value, with.value_format)] {
            if let Some(format) = wanted.filter(|format| part.format.name() != format.name()) {
                refuse!(
                    "no columns of {} can be inferred as {}; name them, as in CREATE STREAM s (id BIGINT, ...)",
                    layout.topic,
                    format.name()
                );
            }
        }
        if layout.key.format == Format::Kafka && !is_plain(&layout.key.kind) {
            refuse!("KEY_FORMAT='KAFKA' has only INT, BIGINT, DOUBLE, VARCHAR and BYTES; name another");
        }
        if layout.value.format == Format::Kafka
            && !matches!(layout.fields(), [] | [_] if layout.fields().iter().all(|(_, kind)| is_plain(kind)))
        {
            refuse!("VALUE_FORMAT='KAFKA' has one column of INT, BIGINT, DOUBLE, VARCHAR or BYTES");
        }
        if let Some(name) = &with.timestamp {
            let is_it = |(own, kind): &(String, Kind)| {
                let is_time = match with.timestamp_format {
                    Some(_) => *kind == Kind::Text,
                    None => matches!(kind, Kind::Long | Kind::Timestamp { .. }),
                };
                own.eq_ignore_ascii_case(name) && is_time
            };
            match layout.fields().iter().position(is_it) {
                None => refuse!(
                    "TIMESTAMP='{name}' needs such a column: a TIMESTAMP, a BIGINT of milliseconds, or with TIMESTAMP_FORMAT a VARCHAR"
                ),
                found => layout.time_field = found,
            }
        }
        if with.timestamp_format.is_some() && with.timestamp.is_none() {
            refuse!("TIMESTAMP_FORMAT needs its column: TIMESTAMP='...'");
        }
        layout.time_pattern.clone_from(&with.timestamp_format);
        self.name(head.name, layout);
        Ok(done)
    }

    /// Returns whether it was missing. `asked` is what `PARTITIONS` says.
    pub(super) async fn ensure(&self, topic: &Topic, asked: Option<i32>) -> Result<bool> {
        let admin = self.cluster.admin().await?;
        let (was_missing, partitions) = (topic.ensure(admin).await?, topic.count_partitions(admin).await?);
        if asked.is_some_and(|asked| usize::try_from(asked) != Ok(partitions)) {
            self.warn(&format!(
                "PARTITIONS has no effect: topic {} exists, and has {partitions}",
                topic.name
            ));
        }
        Ok(was_missing)
    }
}

pub fn new_topic(name: &str, partitions: i32, replication_factor: i16, is_table: bool) -> Topic {
    Topic {
        name: name.to_owned(),
        partitions,
        replication_factor,
        factor_key: "REPLICAS".to_owned(),
        configs: Vec::from_iter(is_table.then(|| ("cleanup.policy".to_owned(), "compact".to_owned()))),
    }
}
