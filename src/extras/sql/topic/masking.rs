//! How a session's mask changes a topic's columns. Masked fields become text, and all others keep their types.

use kt_records::path::Part;
use kt_schemas::kind::Kind;

use super::layout::Source;
use crate::cluster::{Access, Cluster};
use crate::decode::{Decoding, Side};

/// What a mask puts in place of a value.
pub const PLACEHOLDER: &str = "[masked]";

/// The mask of one topic's keys or values.
#[derive(Debug)]
pub struct Masking<'a> {
    access: &'a dyn Access,
    topic: &'a str,
    part: Part,
}

impl<'a> Masking<'a> {
    /// Returns `None` if that side is not masked.
    pub fn of(cluster: &'a Cluster, topic: &'a str, side: Side) -> Option<Self> {
        let access = cluster.access.get()?.as_ref();
        let part = match side {
            Side::Key => Part::Key,
            Side::Value => Part::Value,
        };

        access.is_masked(topic, part).then_some(Self { access, topic, part })
    }

    /// Turns the masked fields at or below `path` into text. Returns whether there are any.
    pub fn retype(&self, kind: &mut Kind, path: &[&str]) -> bool {
        if self.access.hides(self.topic, self.part, path) {
            *kind = Kind::Text;
            return true;
        }

        match kind {
            Kind::List(inner) | Kind::Map(inner) => self.retype(inner, path),
            Kind::Struct(fields) => {
                let mut has_masked = false;
                for (name, inner) in fields {
                    has_masked |= self.retype(inner, &[path, &[name.as_str()]].concat());
                }
                has_masked
            }
            _ => false,
        }
    }
}

/// Warns of each masked column that a scan reads, because filters, groups and joins see its values as equal.
pub fn warn_of_masked_columns(decoding: &Decoding) {
    let layout = &decoding.layout;
    let masking = |side| Masking::of(&decoding.cluster, &layout.topic, side);

    for (source, column) in decoding.sources.iter().zip(decoding.schema.fields()) {
        let is_masked = match *source {
            Source::Key => masking(Side::Key).is_some(),
            Source::Value => masking(Side::Value).is_some(),
            Source::Field(index) => masking(Side::Value).is_some_and(|masking| {
                let (name, kind) = &layout.fields()[index];
                masking.retype(&mut kind.clone(), &[name.as_str()])
            }),
            _ => false,
        };

        if is_masked {
            let warning = format!(
                "column {} of {} has masked values, which the query sees as the text {PLACEHOLDER}",
                column.name(),
                layout.topic
            );
            decoding.run.warn(&warning, || warning.clone());
        }
    }
}
