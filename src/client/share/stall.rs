//! Ends a share consumer whose attempts have all failed for as long as its command waits.

use std::time::Instant;

use crate::error::ApiError;
use crate::net::reach::Observer;
use crate::wording;

/// When the current series of failed attempts began.
#[derive(Debug, Default)]
pub(super) struct Stall(Option<Instant>);

impl Stall {
    pub fn end(&mut self) {
        self.0 = None;
    }

    /// Notes an attempt that began at `started`. The first never ends the consumer, because its connection may have been
    /// half-open, or this process suspended.
    pub fn note_failure(
        &mut self,
        observer: &Observer,
        started: Instant,
        subject: impl FnOnce() -> String,
        cause: &ApiError,
    ) -> Result<(), ApiError> {
        let Some(since) = self.0 else {
            self.0 = Some(started);
            return Ok(());
        };

        if observer.wait_limit().is_some_and(|limit| since.elapsed() >= limit) {
            let why = wording::obstacle(cause);
            return Err(ApiError::timeout(format!("gave up waiting for {}: {why}", subject())));
        }
        Ok(())
    }
}
