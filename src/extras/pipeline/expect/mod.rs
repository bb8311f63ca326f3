//! Judges the committed records of topics. Whatever could not be read is an error, never a pass.
//!
//! The [`Watch`] follows the topics until the [`Judge`] has decided or the time is up. It then asks for the ends of all
//! partitions and reads up to them, since only that proves that there are no more records.

pub mod delivery;
mod document;
mod fields;
mod file;
mod group;
mod judge;
mod like;
mod nearest;
mod tree;
mod watch;

use std::time::Duration;

pub use document::Ignored;
pub use file::Expected;
pub use judge::{Amount, Expectation, Judge};
use kt_formats::check::Truth;
use tokio::time::Instant;
pub use watch::{Watch, Where};

use self::group::Inputs;
use self::judge::State;
use crate::Result;

/// What has become of one thing that was expected.
#[derive(Clone, Debug)]
pub struct Finding {
    /// `exactly 3 records`
    pub expected: String,
    pub holds: Truth,
    /// `found 2`
    found: String,
    pub evidence: Vec<Evidence>,
}

impl Finding {
    fn unknown(expected: String, reason: String) -> Self {
        Self {
            expected,
            holds: Truth::Unknown(reason),
            found: String::new(),
            evidence: Vec::new(),
        }
    }

    /// What is the case, or why that is unknown.
    pub fn found(&self) -> &str {
        match &self.holds {
            Truth::Yes | Truth::No => &self.found,
            Truth::Unknown(reason) => reason,
        }
    }
}

/// A record or a line of the file, and how it differs.
#[derive(Clone, Debug, Default, serde::Serialize)]
pub struct Evidence {
    pub title: String,
    /// The start of its JSON.
    pub record: Option<String>,
    pub fields: Vec<Compared>,
}

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Compared {
    pub field: String,
    pub expected: String,
    pub found: String,
    pub is_met: bool,
}

#[derive(Clone, Copy, Debug)]
pub struct Timing {
    /// How long to wait for what is missing.
    pub within: Duration,
    /// How long it has to stay true after that.
    pub hold: Duration,
}

/// The groups come first, because what they write while they catch up is to be judged, too.
///
/// # Errors
/// Not all records could be judged, or the expectation holds only because a filter is mistyped.
pub async fn run(watch: &mut Watch, judge: &mut Judge, groups: &[String], timing: Timing) -> Result<Vec<Finding>> {
    let deadline = Instant::now() + timing.within;

    // Topics whose records are judged may be a group's output.
    let inputs = if judge.has_work() {
        Inputs::default()
    } else {
        Inputs {
            topics: watch.topics.clone(),
            partition: watch.partition,
        }
    };
    let mut findings = group::catch_up(&watch.admin, groups, &inputs, timing.within).await?;

    if judge.has_work() {
        watch.follow(judge, deadline, |state| state != State::Waiting).await?;
        if judge.state() != State::Broken {
            watch.wait_for_topics(deadline).await?;
        }
        if judge.state() == State::Waiting {
            watch.read_to_ends(judge).await?;
        }
    }

    let held_until = Instant::now() + timing.hold;
    if judge.has_work() && judge.state() == State::Holds {
        watch.follow(judge, held_until, |state| state == State::Broken).await?;
    }

    // The groups also have to consume what arrives during that time.
    let have_caught_up = !groups.is_empty() && findings.iter().all(|finding| finding.holds == Truth::Yes);
    if have_caught_up && !timing.hold.is_zero() && matches!(judge.state(), State::Holds | State::HoldsForGood) {
        tokio::time::sleep_until(held_until).await;
        findings = group::catch_up(&watch.admin, groups, &inputs, timing.within).await?;
    }

    if judge.has_work() {
        match judge.state() {
            State::Holds => watch.read_to_ends(judge).await?,
            // This only completes the counts of a failure.
            State::Broken => drop(watch.read_to_ends(judge).await),
            State::Waiting | State::HoldsForGood => {}
        }
        findings.extend(judge.findings());

        if findings.iter().all(|finding| finding.holds == Truth::Yes) {
            judge.check_field_names()?;
        }
    }
    Ok(findings)
}
