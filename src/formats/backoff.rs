//! Pauses between attempts, each twice as long as the one before (Kafka: `ExponentialBackoff`).

use std::time::Duration;

#[derive(Debug, Clone, Copy)]
pub struct Backoff {
    first: Duration,
    longest: Duration,
    retries: u32,
}

impl Backoff {
    pub fn new(first: Duration, longest: Duration) -> Self {
        Self {
            first,
            longest,
            retries: 0,
        }
    }

    /// Starts with a millisecond, for peers in the same process or network.
    pub fn up_to(longest: Duration) -> Self {
        Self::new(Duration::from_millis(1), longest)
    }

    /// The pause before a retry, counted from 0.
    pub fn before(&self, retry: u32) -> Duration {
        self.first.saturating_mul(2_u32.saturating_pow(retry)).min(self.longest)
    }

    /// The pause that is due next.
    pub fn due(&self) -> Duration {
        self.before(self.retries)
    }

    /// Returns the pause that is due with Kafka's 20% of jitter, and goes on to the next one.
    pub fn take_jittered(&mut self) -> Duration {
        let due = self.take();
        self.jittered(due)
    }

    /// Like [`Backoff::before`], with Kafka's 20% of jitter.
    #[doc(hidden)]
    pub fn jittered_before(&self, retry: u32) -> Duration {
        self.jittered(self.before(retry))
    }

    fn jittered(&self, pause: Duration) -> Duration {
        pause.mul_f64(rand::random_range(0.8..=1.2)).min(self.longest)
    }

    pub async fn pause(&mut self) {
        tokio::time::sleep(self.take()).await;
    }

    fn take(&mut self) -> Duration {
        let due = self.due();
        self.retries = self.retries.saturating_add(1);
        due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_longest() {
        let ms = Duration::from_millis;
        let mut backoff = Backoff::new(ms(100), ms(500));
        assert_eq!([(); 4].map(|()| backoff.take()), [100, 200, 400, 500].map(ms));
        assert_eq!(backoff.before(u32::MAX), ms(500));
        assert!((ms(400)..=ms(500)).contains(&backoff.take_jittered()));
    }
}
