//! `CREATE STREAM` and `CREATE TABLE` over a topic.

use kt_schemas::kind::Kind;

use super::Session;
use super::topics::{new_topic, set_retention};
use crate::error::{Result, refuse};
use crate::planner::Planner;
use crate::syntax::Head;
use crate::syntax::create::{Columns, With};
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

        let with = &head.with;
        let name = with.topic.clone().unwrap_or_default();
        let mut done = None;
        if may_create && let Some(partitions) = with.partitions {
            let mut topic = new_topic(&name, partitions, with.replicas.unwrap_or(-1), head.is_table);
            set_retention(&mut topic, with, head.is_table, false)?;

            if self.ensure(&topic, with).await? {
                done = Some(format!("created topic {name}"));
            }
        } else if may_create {
            self.check_retention(&name, with).await?;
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

        check_formats(&layout, with)?;
        set_time_field(&mut layout, with)?;
        self.name(head.name, layout);
        Ok(done)
    }
}

/// A key without a column needs no format: it is passed on as it is.
fn check_formats(layout: &Layout, with: &With) -> Result {
    if let Some(format) = with.value_format
        && layout.value.format.name() != format.name()
    {
        refuse!(
            "no columns of {} can be inferred as {}; name them, as in CREATE STREAM s (id BIGINT, ...)",
            layout.topic,
            format.name()
        );
    }

    if layout.key.format == Format::Kafka && !is_plain(&layout.key.kind) {
        refuse!("KEY_FORMAT='KAFKA' has only INT, BIGINT, DOUBLE, VARCHAR and BYTES; name another");
    }

    let fields = layout.fields();
    let is_one_plain_column = fields.len() <= 1 && fields.iter().all(|(_, kind)| is_plain(kind));
    if layout.value.format == Format::Kafka && !is_one_plain_column {
        refuse!("VALUE_FORMAT='KAFKA' has one column of INT, BIGINT, DOUBLE, VARCHAR or BYTES");
    }
    Ok(())
}

fn set_time_field(layout: &mut Layout, with: &With) -> Result {
    let Some(name) = &with.timestamp else {
        if with.timestamp_format.is_some() {
            refuse!("TIMESTAMP_FORMAT needs its column: TIMESTAMP='...'");
        }
        return Ok(());
    };

    layout.time_pattern.clone_from(&with.timestamp_format);
    layout.time_field = layout.fields().iter().position(|(field, kind)| {
        let is_time = match with.timestamp_format {
            Some(_) => *kind == Kind::Text,
            None => matches!(kind, Kind::Long | Kind::Timestamp { .. }),
        };
        is_time && field.eq_ignore_ascii_case(name)
    });

    if layout.time_field.is_none() {
        refuse!(
            "TIMESTAMP='{name}' needs such a column: a TIMESTAMP, a BIGINT of milliseconds, or with TIMESTAMP_FORMAT a VARCHAR"
        );
    }
    Ok(())
}
