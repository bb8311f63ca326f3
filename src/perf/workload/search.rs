//! Chooses the rates that `--find-max` tries.
//!
//! Quick steps double the rate until one fails. They only save time: the result rests on full steps alone, which then
//! narrow the range between a rate that has passed and one that has failed.

/// The search ends when the rate that has failed is at most this much above the one that has passed.
const PRECISION: f64 = 1.05;
/// Below this, a step has too few records to say anything.
const LOWEST_RATE: f64 = 10.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Trial {
    pub rate: f64,
    pub is_quick: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Verdict {
    Passed,
    /// The producers or the consumers have only managed this rate.
    Overloaded(f64),
    /// The rate was sustained, but a threshold was missed.
    MissedThreshold,
}

#[derive(Debug)]
pub(super) struct Search {
    /// The highest rate that has passed a full step.
    passed: Option<f64>,
    /// The lowest rate that has failed one.
    failed: Option<f64>,
    /// The factor by which to move while one of the two is missing. It grows with every such move.
    stride: f64,
    /// The full steps that have passed since one has failed.
    passes: u32,
    /// The rate that has had its second chance.
    retried: Option<f64>,
}

impl Search {
    pub fn start(rate: f64) -> (Self, Trial) {
        let search = Self {
            passed: None,
            failed: None,
            stride: PRECISION,
            passes: 0,
            retried: None,
        };

        (search, Trial { rate, is_quick: true })
    }

    /// Returns the next trial, or `None` at the end.
    pub fn after(&mut self, trial: Trial, verdict: Verdict) -> Option<Trial> {
        // An overloaded cluster has shown about what it can do. One that has stalled has not.
        let capacity = match verdict {
            Verdict::Overloaded(achieved) => Some((achieved * 0.98).max(trial.rate / 16.0)),
            Verdict::Passed | Verdict::MissedThreshold => None,
        };

        let rate = match (trial.is_quick, verdict) {
            (true, Verdict::Passed) => {
                return Some(Trial {
                    rate: trial.rate * 2.0,
                    is_quick: true,
                });
            }
            (true, _) => capacity.unwrap_or(trial.rate),
            (false, Verdict::Passed) => {
                self.passed = Some(trial.rate);
                self.passes += 1;
                self.narrow(None).or_else(|| self.second_chance())?
            }
            (false, _) => {
                self.failed = Some(trial.rate);
                self.passes = 0;
                self.narrow(capacity)?
            }
        };

        Some(Trial {
            rate: rate.max(LOWEST_RATE.min(trial.rate)),
            is_quick: false,
        })
    }

    /// If everything below a rate passes, that rate may only have failed because of a stall, which must not cap the result.
    fn second_chance(&mut self) -> Option<f64> {
        if self.passes < 2 || self.retried == self.failed {
            return None;
        }

        self.stride = PRECISION;
        self.retried = self.failed.take();
        self.retried
    }

    fn narrow(&mut self, capacity: Option<f64>) -> Option<f64> {
        let stride = self.stride;
        self.stride = (stride * stride).min(4.0);

        match (self.passed, self.failed) {
            // Rounding errors must not cost another step.
            (Some(passed), Some(failed)) => (failed > passed * PRECISION * 1.001).then(|| (passed * failed).sqrt()),
            (Some(passed), None) => Some(passed * stride),
            (None, Some(failed)) if failed > LOWEST_RATE => {
                Some(capacity.map_or(failed / stride.max(2.0), |capacity| capacity.min(failed / stride)))
            }
            (None, _) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the rate that is found, and the number of full steps.
    fn search(mut judge: impl FnMut(Trial) -> Verdict) -> (Option<f64>, usize) {
        let (mut search, first) = Search::start(1000.0);
        let mut next = Some(first);
        let mut full_steps = 0;

        while let Some(trial) = next {
            full_steps += usize::from(!trial.is_quick);
            next = search.after(trial, judge(trial));
        }
        (search.passed, full_steps)
    }

    fn link(capacity: f64) -> impl Fn(Trial) -> Verdict {
        move |trial| {
            if trial.rate <= capacity {
                Verdict::Passed
            } else {
                Verdict::Overloaded(capacity)
            }
        }
    }

    #[test]
    fn a_limit_is_found_within_five_percent() {
        for limit in [37.0, 999.0, 1000.0, 4321.0, 2_500_000.0] {
            let (by_bandwidth, steps) = search(link(limit));
            assert!(steps <= 6, "{steps} steps for {limit}");

            let slow = |trial: Trial| {
                if trial.rate <= limit {
                    Verdict::Passed
                } else {
                    Verdict::MissedThreshold
                }
            };
            let (by_latency, steps) = search(slow);
            assert!(steps <= 12, "{steps} steps for {limit}");

            for found in [by_bandwidth, by_latency] {
                assert!(
                    (0.949..=1.0).contains(&(found.unwrap() / limit)),
                    "{found:?} for {limit}"
                );
            }
        }
    }

    #[test]
    fn a_quick_step_on_cold_brokers_does_not_cap_the_result() {
        let cold = |trial: Trial| {
            if trial.is_quick {
                Verdict::Overloaded(0.0)
            } else {
                link(80_000.0)(trial)
            }
        };

        assert!(search(cold).0.unwrap() > 75_000.0);
    }

    #[test]
    fn one_stall_does_not_cap_the_result() {
        let mut stalls = 2;
        let stalling = |trial: Trial| {
            if trial.rate > 3000.0 && stalls > 0 {
                stalls -= 1;
                return Verdict::MissedThreshold;
            }
            link(80_000.0)(trial)
        };

        assert!(search(stalling).0.unwrap() > 75_000.0);
    }

    #[test]
    fn a_threshold_that_no_rate_meets_ends_the_search() {
        let (found, steps) = search(|_| Verdict::MissedThreshold);

        assert_eq!(found, None);
        assert!(steps <= 8, "{steps}");
    }
}
