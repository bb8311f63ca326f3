//! The registry's messages.

use super::Comparison;

/// How a keyword or schema has changed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Added,
    Less,
    Greater,
    Value,
    Type,
    More,
    Fewer,
    /// A property or item is new where anything was allowed.
    AddedToOpen,
    /// A required property is new where not everything was allowed.
    RequiredAddedToUnopen,
    /// A property or item is gone where nothing else is allowed.
    RemovedFromClosed,
    /// A property or item is new, and what was allowed in its place does not fit.
    AddedNotCovered,
    /// A property or item is gone, and what is allowed in its place does not fit.
    RemovedNotCovered,
}

impl Comparison<'_> {
    /// Adds a fault at a keyword of the current schema, or at the schema itself if the keyword is empty.
    pub(super) fn fault(&mut self, keyword: &str, kind: &str, change: Change) {
        let mut path = format!("#/{}", self.path.join("/"));
        if !keyword.is_empty() {
            path += if self.path.is_empty() { "" } else { "/" };
            path += keyword;
        }
        let (new, old) = (self.direction.reader(), self.direction.writer());
        let description = match change {
            Change::Added => {
                format!("The keyword at path '{path}' in the {new} schema is not present in the {old} schema")
            }
            Change::Less => {
                format!("The value at path '{path}' in the {new} schema is less than its value in the {old} schema")
            }
            Change::Greater => {
                format!("The value at path '{path}' in the {new} schema is more than its value in the {old} schema")
            }
            Change::Value => format!("The value at path '{path}' is different between the {new} and {old} schema"),
            Change::Type => {
                format!("A type at path '{path}' is different between the {new} schema and the {old} schema")
            }
            Change::More => format!(
                "An array or combined type at path '{path}' has more elements in the {new} schema than the {old} schema"
            ),
            Change::Fewer => format!(
                "An array or combined type at path '{path}' has fewer elements in the {new} schema than the {old} schema"
            ),
            Change::AddedToOpen => format!(
                "The {new} schema has an open content model and has a property or item at path '{path}' which is missing \
                 in the {old} schema"
            ),
            Change::RequiredAddedToUnopen => format!(
                "The {new} schema has an unopen content model and has a required property at path '{path}' which is \
                 missing in the {old} schema"
            ),
            Change::RemovedFromClosed => format!(
                "The {new} has a closed content model and is missing a property or item present at path '{path}' in the \
                 {old} schema"
            ),
            Change::AddedNotCovered => format!(
                "The {new} schema has a property or item at path '{path}' which is missing in the {old} schema and is \
                 not covered by its partially open content model"
            ),
            Change::RemovedNotCovered => format!(
                "A property or item is missing in the {new} schema but present at path '{path}' in the {old} schema and \
                 is not covered by its partially open content model"
            ),
        };
        // The mismatched quotes around the description are the registry's.
        self.faults
            .push(format!("{{errorType:\"{kind}\", description:\"{description}'}}"));
    }
}
