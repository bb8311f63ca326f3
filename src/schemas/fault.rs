//! What is wrong with a record, and where.

use std::fmt;

use crate::InvalidData;

#[derive(Debug)]
pub struct Fault {
    /// Each step with its separator: `.items[2].name`.
    path: String,
    reason: String,
}

pub type Result<T> = std::result::Result<T, Fault>;

impl Fault {
    pub fn new(reason: impl fmt::Display) -> Self {
        Self {
            path: String::new(),
            reason: reason.to_string(),
        }
    }

    /// Adds the enclosing field to the path.
    pub fn inside(mut self, field: impl fmt::Display) -> Self {
        self.path = format!(".{field}{}", self.path);
        self
    }

    /// Adds the enclosing item to the path.
    pub fn inside_item(mut self, index: usize) -> Self {
        self.path = format!("[{index}]{}", self.path);
        self
    }
}

/// A precision cuts the text off.
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.path.strip_prefix('.').unwrap_or(&self.path) {
            "" => f.pad(&self.reason),
            path => f.pad(&format!("{path}: {}", self.reason)),
        }
    }
}

impl From<Fault> for InvalidData {
    fn from(fault: Fault) -> Self {
        Self(fault.to_string())
    }
}
