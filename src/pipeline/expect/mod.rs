//! Judges the committed records of topics. Whatever could not be read is an error, never a pass.
//!
//! The [`Watch`] follows the topics until the [`Judge`] has decided or the time is up. It then asks for the ends of all
//! partitions and reads up to them, since only that proves that there are no more records.

mod document;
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
use tokio::time::Instant;
pub use watch::{Watch, Where};

use self::judge::State;
use crate::Result;

/// What has become of one thing that was expected.
#[derive(Clone, Debug)]
pub struct Finding {
    /// `exactly 3 records`
    pub expected: String,
    pub holds: bool,
    /// `found 2`
    pub found: String,
    pub evidence: Vec<Evidence>,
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
/// Not all records could be judged.
pub async fn run(watch: &mut Watch, judge: &mut Judge, groups: &[String], timing: Timing) -> Result<Vec<Finding>> {
    let (deadline, mut findings) = (Instant::now() + timing.within, Vec::new());
    // Topics whose records are judged may be a group's output.
    let inputs = if judge.has_work() { &[] } else { &watch.topics[..] };
    for name in groups {
        findings.push(group::catch_up(&watch.admin, name, inputs, deadline).await?);
    }
    if !judge.has_work() {
        return Ok(findings);
    }
    watch.follow(judge, deadline, |state| state != State::Waiting).await?;
    if judge.state() == State::Waiting {
        watch.read_to_ends(judge).await?;
    }
    if judge.state() == State::Holds {
        watch
            .follow(judge, Instant::now() + timing.hold, |state| state == State::Broken)
            .await?;
    }
    match judge.state() {
        State::Holds => watch.read_to_ends(judge).await?,
        // This only completes the counts of a failure.
        State::Broken => drop(watch.read_to_ends(judge).await),
        State::Waiting | State::HoldsForGood => {}
    }
    findings.extend(judge.findings());
    Ok(findings)
}
