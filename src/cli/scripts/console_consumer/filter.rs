//! `--filter`, for tools that read records from files. Those that read from a cluster use a
//! [`Selection`](kt_ops::records::Selection).

use std::sync::Arc;

use super::formatter::Received;
use crate::records::record_format::Reader;

pub use kt_ops::records::Filter;

/// The filters of a command line. They see keys and values as the reader shows them.
#[derive(Debug)]
pub struct Filters {
    pub reader: Arc<Reader>,
    pub all: Vec<Filter>,
}

impl Filters {
    /// Whether a record passes. Unreadable records pass, so that printing them reports the error.
    ///
    /// # Errors
    /// A regular expression gave up.
    pub fn test(&self, r: &Received<'_>) -> Result<bool, String> {
        if self.all.is_empty() {
            return Ok(true);
        }
        let texts = self.reader.read(r);
        texts.map_or(Ok(true), |texts| Filter::test_all(&self.all, &texts.replace_in(r)))
    }

    #[deprecated = "use `test`, which distinguishes a regular expression that gives up from one that does not match"]
    pub fn pass(&self, r: &Received<'_>) -> bool {
        self.test(r).unwrap_or(false)
    }

    #[deprecated = "use `Filter::test_all`, which distinguishes a regular expression that gives up from one that does not match"]
    pub fn pass_read(&self, r: &Received<'_>) -> bool {
        Filter::test_all(&self.all, r).unwrap_or(false)
    }
}
