//! Blocks the sender while too many records or bytes are waiting for their delivery reports.

use std::time::{Duration, Instant};

use parking_lot::{Condvar, Mutex};

/// Counts the unreported records. A blocked sender resumes only when a tenth of the buffer is free, because threads
/// that wake each other for every record would do little else.
pub(super) struct Buffer {
    max_records: usize,
    pub max_bytes: usize,
    used: Mutex<Used>,
    freed: Condvar,
}

#[derive(Default)]
struct Used {
    records: usize,
    bytes: usize,
    /// How long senders have been blocked.
    wait: Duration,
}

impl Buffer {
    pub fn new(max_records: usize, max_bytes: usize) -> Self {
        Self {
            max_records: max_records.max(1),
            max_bytes: max_bytes.max(1),
            used: Mutex::default(),
            freed: Condvar::new(),
        }
    }

    fn has_room_again(&self, used: &Used) -> bool {
        used.records <= self.max_records / 10 * 9 && used.bytes <= self.max_bytes / 10 * 9
    }

    /// Waits while the buffer is full, and then counts the records. A single call may exceed the limits.
    pub fn acquire(&self, records: usize, bytes: usize) {
        let mut used = self.used.lock();

        if used.records >= self.max_records || used.bytes >= self.max_bytes {
            let since = Instant::now();
            self.freed.wait_while(&mut used, |used| !self.has_room_again(used));
            used.wait += since.elapsed();
        }

        used.records += records;
        used.bytes += bytes;
    }

    pub fn release(&self, records: usize, bytes: usize) {
        let mut used = self.used.lock();
        used.records = used.records.saturating_sub(records);
        used.bytes = used.bytes.saturating_sub(bytes);

        if self.has_room_again(&used) {
            self.freed.notify_one();
        }
    }

    /// Waits until every record has been reported. librdkafka's own count reaches zero too early: it stops counting a
    /// record as soon as its event is polled, before the event has been handled.
    pub fn wait_until_empty(&self) {
        let mut used = self.used.lock();
        self.freed.wait_while(&mut used, |used| used.records > 0);
    }

    pub fn total_wait(&self) -> Duration {
        self.used.lock().wait
    }
}
