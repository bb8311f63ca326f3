//! When each record is due. A schedule does not wait for the cluster: a record that cannot be sent in time is late, and
//! its latency can include that. This avoids coordinated omission.

use std::time::Duration;

/// A time in which the rate stays the same, or changes evenly. Rates are in records per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Stage {
    pub from: f64,
    pub to: f64,
    pub duration: Duration,
}

impl Stage {
    pub fn steady(rate: f64, duration: Duration) -> Self {
        Self {
            from: rate,
            to: rate,
            duration,
        }
    }

    fn acceleration(&self) -> f64 {
        if self.duration.is_zero() {
            return 0.0;
        }
        (self.to - self.from) / self.duration.as_secs_f64()
    }

    fn records_within(&self, seconds: f64) -> f64 {
        self.from * seconds + self.acceleration() * seconds * seconds / 2.0
    }

    /// The inverse of [`Self::records_within`], in a form that also holds without acceleration.
    fn seconds_until(&self, records: f64) -> f64 {
        if records == 0.0 {
            return 0.0;
        }

        let rate_then = (self.from * self.from + 2.0 * self.acceleration() * records)
            .max(0.0)
            .sqrt();
        2.0 * records / (self.from + rate_then)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub enum Schedule {
    /// Each record is due as soon as the producer takes it.
    Unlimited,
    /// After the last stage, its final rate continues.
    Stages(Vec<Stage>),
}

impl Schedule {
    pub fn steady(rate: f64) -> Self {
        Self::Stages(vec![Stage::steady(rate, Duration::ZERO)])
    }

    /// The stages, after a warm-up at the rate with which the first of them begins.
    pub fn with_warmup(warmup: Duration, stages: &[Stage]) -> Self {
        let first_rate = stages.first().map_or(0.0, |first| first.from);

        Self::Stages([&[Stage::steady(first_rate, warmup)], stages].concat())
    }

    /// The seconds from the start until the record with this number is due, which may be infinitely many. `None`
    /// without a limit.
    pub fn due(&self, number: u64) -> Option<f64> {
        let Self::Stages(stages) = self else { return None };
        let mut records = number as f64;
        let mut seconds = 0.0;

        for stage in stages {
            let all = stage.records_within(stage.duration.as_secs_f64());
            if records < all {
                return Some(seconds + stage.seconds_until(records));
            }

            records -= all;
            seconds += stage.duration.as_secs_f64();
        }

        Some(seconds + afterwards(stages).seconds_until(records))
    }

    /// How many records are due within so many seconds. `None` without a limit.
    pub fn records_within(&self, mut seconds: f64) -> Option<f64> {
        let Self::Stages(stages) = self else { return None };
        let mut records = 0.0;

        for stage in stages {
            let spent = seconds.min(stage.duration.as_secs_f64());
            records += stage.records_within(spent);
            seconds -= spent;
        }

        Some(records + afterwards(stages).records_within(seconds))
    }

    /// The average rate between two times since the start.
    pub fn rate_between(&self, from: Duration, to: Duration) -> Option<f64> {
        let records = self.records_within(to.as_secs_f64())? - self.records_within(from.as_secs_f64())?;
        let seconds = to.saturating_sub(from).as_secs_f64();

        // Rounding hides the error of the subtraction.
        (seconds > 0.0).then(|| (records / seconds * 1000.0).round() / 1000.0)
    }
}

fn afterwards(stages: &[Stage]) -> Stage {
    Stage::steady(stages.last().map_or(0.0, |last| last.to), Duration::ZERO)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stage(from: f64, to: f64, seconds: u64) -> Stage {
        Stage {
            from,
            to,
            duration: Duration::from_secs(seconds),
        }
    }

    #[test]
    fn records_are_due_by_ramps_pauses_and_the_last_rate() {
        let schedule = Schedule::Stages(vec![stage(0.0, 200.0, 10), stage(0.0, 0.0, 5), stage(100.0, 50.0, 2)]);

        assert_eq!(schedule.due(0), Some(0.0));
        assert_eq!(schedule.due(250), Some(5.0));
        assert_eq!(schedule.due(1000), Some(15.0));
        assert_eq!(schedule.due(1200), Some(18.0));

        for number in (0..2000).step_by(7) {
            let records = schedule.records_within(schedule.due(number).unwrap()).unwrap();
            assert!((records - number as f64).abs() < 1e-6, "{records} for {number}");
        }
    }

    #[test]
    fn at_a_rate_of_zero_only_the_first_record_is_due() {
        assert_eq!(Schedule::steady(0.0).due(0), Some(0.0));
        assert_eq!(Schedule::steady(0.0).due(1), Some(f64::INFINITY));
    }
}
