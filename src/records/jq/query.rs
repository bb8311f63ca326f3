//! Prints the results of `--jq`, a line for each.

use std::io::Write;
use std::sync::OnceLock;

use super::records::{Failure, RecordJq, Run};
use crate::Received;

const USUAL_LINE_BYTES: usize = 1024;

/// The expression of `--jq`.
#[derive(Debug)]
pub struct Query {
    expression: String,
    jq: RecordJq,
    /// Whether results are laid out for people.
    is_indented: bool,
    /// The first warning about the expression.
    warning: OnceLock<String>,
}

/// What an expression has made of one value.
#[derive(Debug, Default)]
pub struct Applied {
    pub has_result: bool,
    pub warning: Option<String>,
}

impl Query {
    /// # Errors
    /// Says what is wrong with the expression, and where.
    pub fn compile(expression: &str, is_indented: bool) -> Result<Self, String> {
        Ok(Self {
            expression: expression.to_owned(),
            jq: RecordJq::compile(expression)?,
            is_indented,
            warning: OnceLock::new(),
        })
    }

    pub fn expression(&self) -> &str {
        &self.expression
    }

    pub fn always_ends(&self) -> bool {
        self.jq.always_ends
    }

    /// Writes a line for each result of one JSON value.
    ///
    /// # Errors
    /// The results before the failure have been written.
    pub fn apply(&self, json: &[u8], out: &mut dyn Write) -> Result<Applied, Failure> {
        self.write(self.jq.on_json(json)?, out)
    }

    /// Like [`Self::apply`], without the record's line of JSON. Returns `None` if the expression needs that line.
    pub fn apply_to_fields(&self, record: &Received<'_>, out: &mut dyn Write) -> Option<Result<Applied, Failure>> {
        self.jq.on_record(record).map(|run| self.write(run, out))
    }

    /// The same for a line whose `.value` is this text. Returns `None` unless the expression only parses that.
    pub fn apply_to_value(&self, value: &[u8], out: &mut dyn Write) -> Option<Result<Applied, Failure>> {
        self.jq.on_value(value).map(|run| self.write(run, out))
    }

    fn write(&self, run: Run<'_>, out: &mut dyn Write) -> Result<Applied, Failure> {
        let mut line = Vec::with_capacity(USUAL_LINE_BYTES);

        let warning = run.write(|result| {
            line.clear();
            result.write(self.is_indented, &mut line);
            line.push(b'\n');
            out.write_all(&line)
        })?;

        Ok(Applied {
            has_result: !line.is_empty(),
            warning,
        })
    }

    /// Keeps the first warning for [`Self::warning`].
    pub fn keep(&self, applied: &Applied) {
        if let Some(warning) = &applied.warning {
            self.warning.get_or_init(|| warning.clone());
        }
    }

    pub fn warning(&self) -> Option<&str> {
        self.warning.get().map(String::as_str)
    }
}
