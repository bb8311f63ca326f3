//! Turns the evidence of a run into a verdict.

use kt_common::words::count;
use kt_pipeline::expect::delivery::{Delivered, Differences, Output};

use crate::baseline::Baseline;
use crate::completion::Reason;
use crate::experiment::Experiment;
use crate::supervisor::MAX_CRASHES;
use crate::trial::Evidence;
use crate::{Finding, Guarantee, Kind, Scenario, Verdict};

impl Evidence {
    fn output(&self) -> &Output {
        &self.ending.observation.output
    }

    fn differences(&self) -> Differences<'_> {
        self.expected.differences(self.output())
    }

    fn has_ended_well(&self) -> bool {
        self.ending.reason == Reason::Finished && self.ending.observation.failure.is_none()
    }

    fn reads_aborted_input(&self, experiment: &Experiment) -> bool {
        let topic = experiment.input.topic();
        topic.is_some_and(|topic| self.traffic.uncommitted_topics.contains(topic))
    }
}

/// Whether the extra input has changed values. A count or an offset in the output does that, but so does a sum from which
/// records are missing. Only a run in which the extra input arrives alone tells them apart.
pub fn needs_control(experiment: &Experiment, scenario: Scenario, evidence: &Evidence) -> bool {
    let is_decided = scenario.aborts_transaction() && evidence.reads_aborted_input(experiment);

    scenario.changes_input()
        && !is_decided
        && evidence.has_ended_well()
        && evidence.differences().are_only_values_changed()
}

pub fn against_control(scenario: Scenario, evidence: &Evidence, control: &Evidence) -> Verdict {
    if !control.has_ended_well() {
        return Verdict::Unknown(
            "the extra record changes other output, and a run with that record alone failed".to_owned(),
        );
    }

    // What it writes elsewhere about the bad record may vary.
    let mut lost = control.output().differences(evidence.output()).lost;
    lost.retain(|record| evidence.expected.has_topic(record.topic()));

    if lost.is_empty() {
        Verdict::Passed(Some("the extra record changes values of the output".to_owned()))
    } else {
        Verdict::Failed(vec![Finding::new(scenario, Kind::Lost, &lost)])
    }
}

pub fn against_baseline(
    experiment: &Experiment,
    baseline: &Baseline,
    scenario: Scenario,
    evidence: &Evidence,
) -> Verdict {
    if let Some(finding) = bad_ending(experiment, scenario, evidence) {
        return Verdict::Failed(vec![finding]);
    }

    let mut differences = evidence.differences();
    let mut remarks: Vec<_> = evidence.dead_letters.describe().collect();

    let checks_order = baseline.is_ordered && differences.lost.is_empty() && !evidence.dead_letters.changes_order();
    let reordered = if checks_order {
        evidence
            .expected
            .reordered(evidence.output(), experiment.input.ordered_keys())
    } else {
        Vec::new()
    };

    if scenario == Scenario::AbortedTransaction && evidence.reads_aborted_input(experiment) {
        if differences.is_empty() {
            return unseen_aborted_record(experiment, evidence);
        }
        differences.unexpected.append(&mut differences.duplicated);
    } else if scenario.has_bad_record() {
        // Whatever it makes of the bad record is right: an error record, a default, or nothing.
        differences.unexpected.clear();
        differences.duplicated.pop();
    } else {
        let outputs = evidence.expected.records.len();
        evidence
            .dead_letters
            .excuse(&mut differences, experiment.input.len(), outputs);
    }

    if differences.are_only_values_changed() {
        differences.lost.clear();
    }
    if experiment.options.guarantee == Guarantee::AtLeastOnce && !differences.duplicated.is_empty() {
        remarks.push(count(differences.duplicated.len(), "duplicate"));
        differences.duplicated.clear();
    }

    let findings = findings(scenario, differences, reordered);
    if findings.is_empty() {
        Verdict::Passed((!remarks.is_empty()).then(|| remarks.join(", ")))
    } else {
        Verdict::Failed(findings)
    }
}

fn bad_ending(experiment: &Experiment, scenario: Scenario, evidence: &Evidence) -> Option<Finding> {
    let how = match &evidence.ending.reason {
        Reason::CrashLoop => format!("it exited {MAX_CRASHES} times in a row"),
        Reason::NoProgress => format!(
            "no progress for {}",
            humantime::format_duration(experiment.options.timeout)
        ),
        Reason::NeverSettles => "it keeps writing, and makes no progress in its input".to_owned(),
        Reason::Circulates(topic) => format!("records go round in circles, and {topic} keeps growing"),
        Reason::Finished => {
            return Some(Finding {
                summary: evidence.ending.observation.failure.clone()?,
                advice: "Let --check print the rows and succeed, and kt names those that are lost or duplicated.",
                ..Finding::new(scenario, Kind::Unexpected, &[])
            });
        }
    };

    let lost = evidence.differences().lost;
    Some(Finding {
        summary: format!("{how}, with {} missing", count(lost.len(), "record")),
        ..Finding::new(scenario, Kind::Stuck, &lost)
    })
}

/// The aborted record is a copy of a real one, so an upsert hides it. The requests show that it was delivered.
fn unseen_aborted_record(experiment: &Experiment, evidence: &Evidence) -> Verdict {
    let topic = experiment.input.topic().unwrap_or_default();

    if evidence.traffic.committed_topics.contains(topic) {
        return Verdict::Unknown(format!(
            "one of its consumers reads {topic} with read_uncommitted, and the output does not show which"
        ));
    }
    Verdict::Failed(vec![Finding {
        summary: "it read the aborted record, which the real one then hid in the output".to_owned(),
        count: 1,
        ..Finding::new(Scenario::AbortedTransaction, Kind::Unexpected, &[])
    }])
}

fn findings<'a>(scenario: Scenario, differences: Differences<'a>, reordered: Vec<&'a Delivered>) -> Vec<Finding> {
    [
        (Kind::Lost, differences.lost),
        (Kind::Duplicated, differences.duplicated),
        (Kind::Reordered, reordered),
        (Kind::Unexpected, differences.unexpected),
    ]
    .into_iter()
    .filter(|(_, records)| !records.is_empty())
    .map(|(kind, records)| Finding::new(scenario, kind, &records))
    .collect()
}
