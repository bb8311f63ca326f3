//! Finds masks that hide nothing, by trying them on the newest records. No finding quotes a record.

use std::ops::ControlFlow;
use std::time::Duration;

use kt_client::wording::brief;
use kt_common::words::count;
use kt_records::path::Part;
use kt_records::{Event, LeaderTimeouts, Partitions, Reader, Received, Selection, Times, scan};

use super::Finding;
use super::inventory::{self, Inventory};
use crate::Shared;
use crate::page::Failure;
use crate::parts::json::Node;
use crate::team::Person;
use crate::team::mask::{self, Field, Mask};
use crate::team::rights::{Right, Role};

const OFFSETS_PER_PARTITION: i64 = 200;

#[derive(Default)]
struct Sample {
    records: usize,
    has_field: bool,
    has_json: bool,
    /// Whether a key or value is not JSON, and is therefore masked completely.
    has_opaque: bool,
}

impl Sample {
    fn add(&mut self, field: &Field, record: &Received<'_>) {
        self.records += 1;

        let Field::In(part, path) = field else {
            self.has_field |= record.headers.iter().any(|(name, _)| field.is_header(name));
            return;
        };

        let bytes = if *part == Part::Key { record.key } else { record.value };
        match bytes.map(Node::of_container) {
            Some(Some(mut json)) => {
                self.has_json = true;
                self.has_field |= mask::hide(&mut json, path);
            }
            Some(None) => self.has_opaque = true,
            None => {}
        }
    }
}

fn subject(mask: &Mask) -> String {
    format!("the mask {} for '{}'", mask.field, mask.topics.as_str())
}

pub(super) struct MaskCheck<'a> {
    pub shared: &'a Shared,
    pub inventories: &'a [Inventory],
    /// How many topics to sample for each mask.
    pub max_topics: usize,
    pub timeout: Duration,
}

impl MaskCheck<'_> {
    pub async fn run(&self) -> Vec<Finding> {
        let mut findings = Vec::new();

        for role in &self.shared.roles {
            let Some(inventories) = inventory::of_role(self.shared, role, self.inventories) else {
                continue;
            };

            for mask in &role.masks {
                let topics: Vec<_> = inventories
                    .iter()
                    .flat_map(|inventory| inventory.topics().map(move |topic| (*inventory, topic)))
                    .filter(|(_, topic)| mask.topics.matches(topic) && role.allows(Right::Look, topic))
                    .collect();

                findings.extend(self.check_overrides(role, mask, &topics));
                findings.extend(self.check(role, mask, &topics).await);
            }
        }
        findings
    }

    fn check_overrides(&self, role: &Role, mask: &Mask, topics: &[(&Inventory, &str)]) -> Option<Finding> {
        let unmasked: Vec<_> = topics
            .iter()
            .filter(|(inventory, topic)| self.is_overridden(role, inventory, topic))
            .map(|(inventory, topic)| format!("{topic} (cluster {})", inventory.cluster.given.name))
            .collect();
        if unmasked.is_empty() {
            return None;
        }

        let message = format!(
            "{} has no effect on {}, because another role lets the same users read unmasked",
            subject(mask),
            brief(&unmasked)
        );
        Some(Finding::mistake(&mask.line, &message))
    }

    async fn check(&self, role: &Role, mask: &Mask, topics: &[(&Inventory, &str)]) -> Option<Finding> {
        let subject = subject(mask);
        let mistake = |text: &str| Some(Finding::mistake(&mask.line, &format!("{subject} {text}")));
        let unknown = |reason: &str| {
            Some(Finding::unknown(
                &mask.line,
                &format!("{subject} cannot be checked: {reason}"),
            ))
        };

        if topics.is_empty() {
            return mistake(&format!("matches no topic of role {}", role.name));
        }
        if matches!(&mask.field, Field::In(_, path) if path.is_empty()) {
            return None;
        }

        let mut sample = Sample::default();
        for (inventory, topic) in topics.iter().take(self.max_topics) {
            if let Err(failure) = self.read(inventory, topic, &mask.field, &mut sample).await {
                return unknown(&format!("topic {topic}: {}", failure.text));
            }
            if sample.has_field {
                return None;
            }
        }

        if topics.len() > self.max_topics {
            unknown("its first topics lack the field; --check samples all of them")
        } else if sample.records == 0 {
            unknown("its topics have no records")
        } else if sample.has_opaque && !sample.has_json {
            None
        } else {
            mistake(&format!(
                "matches nothing in a sample of {}",
                count(sample.records, "record")
            ))
        }
    }

    /// Whether every member of a role reads the topic unmasked through another role.
    fn is_overridden(&self, role: &Role, inventory: &Inventory, topic: &str) -> bool {
        let users = role.users.iter().map(|user| Person {
            name: user.as_str().to_owned(),
            ..Person::default()
        });
        let group_members = role.groups.iter().map(|group| Person {
            groups: vec![group.clone()],
            ..Person::default()
        });

        users.chain(group_members).all(|person| {
            let rights = self.shared.rights_of(Some(&person), &inventory.cluster);
            rights.masks(topic).is_empty()
        })
    }

    /// Adds a topic's newest records to the sample, until one has the field.
    async fn read(
        &self,
        inventory: &Inventory,
        topic: &str,
        field: &Field,
        sample: &mut Sample,
    ) -> Result<(), Failure> {
        let selection = Selection {
            decoders: inventory.cluster.schema_decoders(kt_records::Spelling::Logical)?,
            filters: Vec::new(),
        };
        let mut reader = self.newest_records(inventory, topic).await?;

        while !sample.has_field {
            match reader.next().await? {
                Event::Records(chunk) => scan::matches(&chunk, (&selection, Times::default()), &mut |_, record| {
                    sample.add(field, record);
                    ControlFlow::Continue(())
                })?,
                Event::Missing(gap) => return Err(Failure::invalid(gap.to_string())),
                Event::End => break,
            }
        }

        let mut warnings = selection
            .decoders
            .iter()
            .filter_map(|decoder| decoder.take_decoding_warning());
        if !sample.has_field && warnings.any(|warning| warning.is_failure) {
            return Err(Failure::invalid("its records cannot be decoded"));
        }
        Ok(())
    }

    async fn newest_records(&self, inventory: &Inventory, topic: &str) -> Result<Reader, Failure> {
        let mut props = inventory.cluster.consumer_props();
        props.set_default("fetch.max.bytes", "2097152");
        let patience = LeaderTimeouts {
            silent: self.timeout,
            ..LeaderTimeouts::default()
        };

        let mut partitions = Partitions::with(&inventory.admin, &props, topic, patience).await?;
        let (mut spans, gaps) = scan::extents(&mut partitions, Times::default()).await?;
        if let Some(gap) = gaps.first() {
            return Err(Failure::invalid(gap.to_string()));
        }

        for span in &mut spans {
            span.start = span.start.max(span.end.unwrap_or(0) - OFFSETS_PER_PARTITION);
        }
        Ok(Reader::of_spans(partitions, spans, true)?)
    }
}
