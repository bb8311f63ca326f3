//! Whether one result is worse than another, or only differs as repeated runs do.

use crate::result::{Figure, TestResult, median};

/// How often chance alone may make one figure look worse. A result has about ten that matter, so two identical tests
/// pass at least 19 times in 20.
const FALSE_ALARM_RATE: f64 = 0.005;

/// Student's t for that rate, one-sided, by degrees of freedom from 1. For more, the last is slightly too cautious.
const CRITICAL_T: [f64; 20] = [
    63.657, 9.925, 5.841, 4.604, 4.032, 3.707, 3.499, 3.355, 3.250, 3.169, 3.106, 3.055, 3.012, 2.977, 2.947, 2.921,
    2.898, 2.878, 2.861, 2.845,
];

/// One figure of a baseline A and a result B. Of repeated tests, it has the medians.
#[derive(Debug)]
pub struct Row {
    pub figure: String,
    pub a: f64,
    pub b: f64,
    /// B/A, or `None` if A is 0.
    pub ratio: Option<f64>,
    /// The factor by which B is worse. Below 1, B is better. `None` if both are 0.
    pub worse: Option<f64>,
    /// The standard deviation between the runs of one test, as a share. `None` if neither was repeated.
    pub spread: Option<f64>,
    /// Whether B is worse by more than the spread explains. Without a spread, every difference counts.
    is_significant: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Passes,
    /// It is worse by more than the factor, but runs of the same test differ as much.
    WithinSpread,
    Regression,
}

impl Row {
    pub fn verdict(&self, factor: f64) -> Verdict {
        match self.worse {
            Some(worse) if worse > factor && self.is_significant => Verdict::Regression,
            Some(worse) if worse > factor => Verdict::WithinSpread,
            _ => Verdict::Passes,
        }
    }
}

/// Compares the figures that both results have.
pub fn compare(a: &TestResult, b: &TestResult) -> Vec<Row> {
    let figures_of_b = b.figures();
    let mut rows = Vec::new();

    for figure in a.figures() {
        if let Some(other) = figures_of_b.iter().find(|other| other.name == figure.name) {
            rows.push(compare_samples(&figure, &a.samples(&figure), &b.samples(other)));
        }
    }
    rows
}

fn compare_samples(figure: &Figure, runs_a: &[f64], runs_b: &[f64]) -> Row {
    // One run that loses or fails records is one too many.
    let is_fault = ["failed", "lost"].contains(&figure.name.as_str());
    let [a, b] = [runs_a, runs_b].map(|runs| match is_fault {
        true => runs.iter().copied().fold(0.0, f64::max),
        false => median(runs),
    });

    let (better, worse) = if figure.is_higher_better { (b, a) } else { (a, b) };
    let mut row = Row {
        figure: figure.name.clone(),
        a,
        b,
        ratio: (a > 0.0).then(|| b / a),
        worse: (a > 0.0 || b > 0.0).then(|| worse / better),
        spread: None,
        is_significant: true,
    };

    let has_spread = runs_a.len() + runs_b.len() > 2 && runs_a.iter().chain(runs_b).all(|value| *value > 0.0);
    if has_spread && !is_fault {
        // Results vary by factors, so their logarithms are compared. Higher ones are worse.
        let sign = if figure.is_higher_better { -1.0 } else { 1.0 };
        let [logs_a, logs_b] = [runs_a, runs_b].map(|runs| Vec::from_iter(runs.iter().map(|value| sign * value.ln())));
        let deviation = pooled_deviation(&logs_a, &logs_b);

        // The slowest record of a run is one sample, and no evidence however often it repeats.
        let is_one_record = figure.name.ends_with("max_ms");

        row.spread = Some(deviation.exp_m1());
        row.is_significant =
            !is_one_record && (passes_t_test(&logs_a, &logs_b, deviation) || are_apart(&logs_a, &logs_b));
    }
    row
}

fn mean(values: &[f64]) -> f64 {
    values.iter().sum::<f64>() / values.len() as f64
}

fn pooled_deviation(a: &[f64], b: &[f64]) -> f64 {
    let mut squares = 0.0;

    for values in [a, b] {
        let mean = mean(values);
        squares += values.iter().map(|value| (value - mean).powi(2)).sum::<f64>();
    }
    (squares / (a.len() + b.len() - 2) as f64).sqrt()
}

fn passes_t_test(a: &[f64], b: &[f64], deviation: f64) -> bool {
    let standard_error = deviation * (1.0 / a.len() as f64 + 1.0 / b.len() as f64).sqrt();
    let freedom = (a.len() + b.len() - 2).min(CRITICAL_T.len());

    mean(b) - mean(a) > CRITICAL_T[freedom - 1] * standard_error
}

/// Whether all of B are above all of A, among so many runs that chance hardly does that. One outlier, such as a first
/// run on cold brokers, can hide a regression from the t-test, but not from this.
fn are_apart(a: &[f64], b: &[f64]) -> bool {
    let orders: f64 = (1..=a.len()).map(|k| (b.len() + k) as f64 / k as f64).product();

    1.0 / orders <= FALSE_ALARM_RATE && b.iter().all(|high| a.iter().all(|low| high > low))
}

#[cfg(test)]
mod tests {
    use rand::rngs::SmallRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    fn figure(name: &str, is_higher_better: bool) -> Figure {
        Figure {
            name: name.to_owned(),
            value: 0.0,
            is_higher_better,
        }
    }

    #[test]
    fn single_runs_are_compared_as_they_are() {
        let rate = compare_samples(&figure("records_per_sec", true), &[100.0], &[200.0]);
        assert_eq!((rate.ratio, rate.worse), (Some(2.0), Some(0.5)));

        let latency = compare_samples(&figure("p99_ms", false), &[1.0], &[3.0]);
        assert_eq!(latency.verdict(2.9), Verdict::Regression);

        let failed = figure("failed", false);
        assert_eq!(compare_samples(&failed, &[0.0], &[0.0]).worse, None);
        assert_eq!(
            compare_samples(&failed, &[0.0; 3], &[0.0, 0.0, 1.0]).verdict(9.0),
            Verdict::Regression
        );
    }

    /// How many of 1,000 comparisons of five runs fail, if each has six figures with these spreads.
    fn failures(spreads: [f64; 6], regression: f64) -> usize {
        let mut random = SmallRng::seed_from_u64(1);
        let mut runs = |spread: f64, level: f64| {
            // The sum of twelve uniform numbers is close to normal.
            let mut normal = || (0..12).map(|_| random.random::<f64>()).sum::<f64>() - 6.0;
            [(); 5].map(|()| level * (spread * normal()).exp())
        };

        let mut fails = || {
            let rows = spreads
                .map(|spread| compare_samples(&figure("p99_ms", false), &runs(spread, 1.0), &runs(spread, regression)));
            rows.iter().any(|row| row.verdict(1.1) == Verdict::Regression)
        };
        (0..1000).filter(|_| fails()).count()
    }

    #[test]
    fn identical_tests_pass_19_times_in_20_and_a_regression_of_30_percent_fails() {
        let noisy = [0.08, 0.1, 0.15, 0.2, 0.4, 0.6];

        assert!(failures(noisy, 1.0) <= 50, "{}", failures(noisy, 1.0));
        assert!(failures(noisy, 1.3) >= 950, "{}", failures(noisy, 1.3));
    }

    #[test]
    fn an_outlier_does_not_hide_a_regression() {
        let row = compare_samples(
            &figure("p50_ms", false),
            &[10.0, 10.1, 9.9, 10.2, 10.0],
            &[90.0, 13.0, 13.2, 12.9, 13.1],
        );

        assert_eq!(row.verdict(1.1), Verdict::Regression);
    }
}
