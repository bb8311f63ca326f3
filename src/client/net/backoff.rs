//! Computes the pauses between attempts. All code that repeats a call to a cluster uses [`Backoff`], so the properties
//! `retry.backoff.*` and `reconnect.backoff.*` apply everywhere.

use std::time::Duration;

use kt_formats::Backoff as Exponential;

use crate::config::Waits;
use crate::config_def;
use crate::error::ApiError;
use crate::props::Properties;

/// The first pause of [`Backoff::for_polling`].
const FIRST_POLL: Duration = Duration::from_millis(5);
/// With the default pauses, this many failures in a row take longer than a leader change needs to reach all brokers.
const PERSISTENT_FAILURES: u32 = 4;

/// Pauses that double with each failure in a row, with Kafka's 20% of jitter.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    retry: Exponential,
    reconnect: Exponential,
    polling: Exponential,
    failures: u32,
}

impl Backoff {
    pub fn new(props: &Properties) -> Self {
        // If the properties cannot be resolved, the defaults apply. The client that gets the same properties reports
        // the error.
        Self::of_effective(&config_def::effective(props).unwrap_or_default())
    }

    /// Like [`Self::new`], for properties that `config_def::effective` has already resolved.
    pub(crate) fn of_effective(props: &Properties) -> Self {
        let waits = Waits::new(props);
        let first_poll = if props.contains_key("retry.backoff.ms") {
            waits.retry_backoff
        } else {
            FIRST_POLL
        };

        Self {
            retry: Exponential::new(waits.retry_backoff, waits.retry_backoff_max),
            reconnect: Exponential::new(waits.reconnect_backoff, waits.reconnect_backoff_max),
            polling: Exponential::new(first_poll, waits.retry_backoff_max),
            failures: 0,
        }
    }

    /// Returns a backoff for polling a state that usually arrives within milliseconds, such as a new topic. The first
    /// pauses are short, unless the user has set `retry.backoff.ms`.
    #[must_use]
    pub fn for_polling(self) -> Self {
        Self {
            retry: self.polling,
            ..self
        }
    }

    /// Returns a backoff for attempts to reach any node. It uses only `reconnect.backoff.*`.
    pub(crate) fn for_connecting(self) -> Self {
        Self {
            retry: self.reconnect,
            ..self
        }
    }

    /// Starts again with the shortest pause. Call this after a success.
    pub fn reset(&mut self) {
        self.failures = 0;
    }

    /// Whether so many attempts in a row have failed that the metadata which routed them is probably stale.
    pub(crate) fn is_persistent(&self) -> bool {
        self.failures >= PERSISTENT_FAILURES
    }

    /// The pause that is due, without jitter.
    pub(crate) fn due(&self) -> Duration {
        self.retry.before(self.failures)
    }

    /// Counts a failure, and returns the pause after it. A lost connection also waits for `reconnect.backoff.ms`.
    pub fn next_pause(&mut self, cause: Option<&ApiError>) -> Duration {
        let mut pause = self.retry.jittered_before(self.failures);
        if cause.is_some_and(ApiError::is_disconnect) {
            pause = pause.max(self.reconnect.jittered_before(self.failures));
        }
        self.failures = self.failures.saturating_add(1);
        pause
    }

    pub async fn wait(&mut self) {
        tokio::time::sleep(self.next_pause(None)).await;
    }

    pub async fn wait_after(&mut self, error: &ApiError) {
        tokio::time::sleep(self.next_pause(Some(error))).await;
    }
}

#[cfg(test)]
mod tests {
    use kt_formats::wire::ErrorCode;

    use super::*;

    fn backoff(pairs: &[(&str, &str)]) -> Backoff {
        Backoff::new(&pairs.iter().copied().collect())
    }

    #[track_caller]
    fn assert_about(pause: Duration, ms: u64) {
        let jittered = ms * 8 / 10..=ms * 12 / 10;
        assert!(jittered.contains(&(pause.as_millis() as u64)), "{pause:?}");
    }

    #[test]
    fn pauses_double_up_to_their_limit_until_a_success() {
        let mut backoff = backoff(&[("retry.backoff.ms", "200"), ("retry.backoff.max.ms", "500")]);
        for ms in [200, 400, 500, 500] {
            assert_about(backoff.next_pause(None), ms);
        }
        backoff.reset();
        assert_about(backoff.next_pause(None), 200);
    }

    #[test]
    fn only_a_lost_connection_waits_to_reconnect() {
        let slow = backoff(&[("reconnect.backoff.ms", "5000")]);
        let lost = ApiError::timeout("no node").caused_by(ApiError::disconnected("refused"));
        let moved = ErrorCode::NOT_LEADER_OR_FOLLOWER.into();
        assert_about({ slow }.next_pause(Some(&lost)), 5000);
        assert_about({ slow }.next_pause(Some(&moved)), 100);
    }

    #[test]
    fn polling_is_quick_unless_the_user_has_chosen_a_pause() {
        assert_about(backoff(&[]).for_polling().next_pause(None), 5);
        let chosen = backoff(&[("retry.backoff.ms", "300")]);
        assert_about(chosen.for_polling().next_pause(None), 300);
    }
}
