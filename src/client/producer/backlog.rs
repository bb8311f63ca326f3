//! Lets another thread count or discard the records that a producer still has to deliver.
//!
//! kt has several kinds of producers, each with its own queue. So each supplies the two operations as closures.

/// A handle to a producer's queue. It does not keep the producer alive.
pub struct Backlog {
    records: Box<dyn Fn() -> usize + Send + Sync>,
    discard: Box<dyn Fn() + Send + Sync>,
}

impl std::fmt::Debug for Backlog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Backlog").field("records", &self.records()).finish()
    }
}

impl Backlog {
    pub(crate) fn new(
        records: impl Fn() -> usize + Send + Sync + 'static,
        discard: impl Fn() + Send + Sync + 'static,
    ) -> Self {
        Self {
            records: Box::new(records),
            discard: Box::new(discard),
        }
    }

    /// The number of records that are neither acknowledged nor failed.
    pub fn records(&self) -> usize {
        (self.records)()
    }

    /// Fails all these records, which ends the calls that wait for them. Those in flight may still be written.
    pub fn discard(&self) {
        (self.discard)();
    }
}
