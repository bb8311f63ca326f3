//! The filters and thresholds that `kt lag` and `kt monitor` share.

use std::sync::Arc;
use std::time::Duration;

use kt_common::Names;
use kt_common::lag_policy::{PerGroup, Policy};

use crate::args::kind::OptionKind;
use crate::args::names;
use crate::args::time::parse_duration;
use crate::{CliError, CliResult};

#[derive(Debug, clap::Args)]
pub struct PolicyArgs {
    /// Only the groups whose whole name matches.
    #[arg(long = "groups", value_name = "REGEX")]
    only_groups: Option<String>,
    /// Exclude the groups whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    exclude_groups: Option<String>,
    /// Only the lag in the topics whose whole name matches.
    #[arg(short, long, alias = "topic", value_name = "REGEX")]
    topics: Vec<String>,
    /// Exclude the lag in the topics whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    exclude_topics: Option<String>,
    /// Ignore a lag of up to this many records per partition. Repeatable, with a regular expression for groups.
    #[arg(long, value_name = "[GROUPS=]N")]
    allowed_lag: Vec<String>,
    /// Ignore unread records up to this age. Repeatable, likewise.
    #[arg(long, value_name = "[GROUPS=]DURATION", add = OptionKind::Duration)]
    allowed_lag_time: Vec<String>,
    /// A group with more unread records is in error, even if it is catching up. Repeatable, likewise.
    #[arg(long, value_name = "[GROUPS=]N")]
    max_lag: Vec<String>,
    /// A group with an older unread record is in error. Repeatable, likewise.
    #[arg(long, value_name = "[GROUPS=]DURATION", add = OptionKind::Duration)]
    max_lag_time: Vec<String>,
}

impl PolicyArgs {
    /// # Errors
    /// An expression or a threshold is invalid.
    pub fn policy(&self) -> CliResult<Arc<Policy>> {
        Ok(Arc::new(Policy {
            groups: filter("groups", self.only_groups.as_deref(), self.exclude_groups.as_deref())?,
            topics: filter(
                "topics",
                names::any_of(&self.topics).as_deref(),
                self.exclude_topics.as_deref(),
            )?,
            allowed_lag: per_group("allowed-lag", &self.allowed_lag, records)?,
            allowed_lag_ms: per_group("allowed-lag-time", &self.allowed_lag_time, milliseconds)?,
            max_lag: per_group("max-lag", &self.max_lag, records)?,
            max_lag_ms: per_group("max-lag-time", &self.max_lag_time, milliseconds)?,
        }))
    }

    /// Whether the user has said which groups or topics are meant.
    pub fn chooses(&self) -> bool {
        self.only_groups.is_some() || !self.topics.is_empty()
    }
}

fn filter(option: &str, included: Option<&str>, excluded: Option<&str>) -> CliResult<Option<Names>> {
    let included = names::matching(option, included)?;
    let excluded = names::matching(&format!("exclude-{option}"), excluded)?;
    let Some(is_excluded) = excluded else {
        return Ok(included);
    };
    let is_included = move |name: &str| included.as_ref().is_none_or(|has| has(name));
    Ok(Some(Box::new(move |name| is_included(name) && !is_excluded(name))))
}

fn records(text: &str) -> Result<i64, String> {
    let number = text.parse().ok().filter(|number| *number >= 0);
    number.ok_or_else(|| format!("'{text}' is not a number of records"))
}

fn milliseconds(text: &str) -> Result<i64, String> {
    Ok(i64::try_from(parse_duration(text)?.as_millis()).unwrap_or(i64::MAX))
}

fn per_group(option: &str, values: &[String], parse: fn(&str) -> Result<i64, String>) -> CliResult<PerGroup> {
    let mut all = PerGroup::default();
    for text in values {
        let (groups, value) = text
            .rsplit_once('=')
            .map_or((None, text.as_str()), |(a, b)| (Some(a), b));
        let value = parse(value.trim()).map_err(|why| CliError::usage(format!("--{option}: {why}")))?;
        match names::matching(option, groups)? {
            Some(groups) => all.named.push((groups, value)),
            None if all.otherwise.replace(value).is_some() => {
                return Err(CliError::usage(format!(
                    "--{option} is given twice for all groups; write GROUPS={value}"
                )));
            }
            None => {}
        }
    }
    Ok(all)
}

pub fn parse_interval(text: &str) -> Result<Duration, String> {
    let is_sensible =
        |interval: &Duration| (Duration::from_millis(100)..=Duration::from_secs(86_400)).contains(interval);
    Some(parse_duration(text)?)
        .filter(is_sensible)
        .ok_or_else(|| "it must be between 100ms and a day".to_owned())
}
