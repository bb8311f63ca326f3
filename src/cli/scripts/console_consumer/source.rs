//! Turns the options into something that reads: a member of a group, or a reader of partitions.

use std::time::Duration;

use chrono::Utc;
use kt_client::consumer::{self, Assignment, Follower, GroupSettings, Policy, Scope, Settings};

use super::options::{Start, opt};
use crate::args::spelling::closest;
use crate::args::time::parse_time;
use crate::cluster::patience;
use crate::{CliError, CliResult, Opt, Parsed};
use kt_client::admin::Admin;
use kt_client::net::metadata::Prefetch;
use kt_client::produce::wait_on_metadata;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_java::regex::JavaRegex;
use kt_ops::records::{Partitions, Patience, Pattern, Range, Times, Topics};

/// Limit for checking the topic before a script joins its group.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// What the options ask to read.
#[derive(Debug)]
pub struct Wanted {
    pub props: Properties,
    /// Whether the group in `props` has never existed.
    pub is_new_group: bool,
    pub partition: Option<i32>,
    pub start: Start,
    /// For `--stop-at-end`, `--from-time` and `--until-time`, which Kafka's script lacks.
    pub range: Option<Range>,
    /// `--last`
    pub last: Option<usize>,
    patience: Patience,
}

impl Wanted {
    /// # Errors
    /// An invalid number or time.
    pub fn parse(options: &Parsed, props: Properties, is_new_group: bool, start: Start) -> CliResult<Self> {
        let partition = options.parsed(opt::PARTITION)?;
        let times = times(options)?;
        let stop_at_end = options.has(opt::STOP_AT_END) || times.until.is_some();
        let offset = match start {
            Start::Offset(offset) => Some(offset),
            // Starting at the end would print nothing, so without a start, read everything.
            Start::Earliest | Start::Latest => None,
        };
        Ok(Self {
            partition,
            start,
            range: (stop_at_end || times.from.is_some()).then_some(Range {
                offset,
                times,
                stop_at_end,
            }),
            last: options.parsed(opt::LAST)?,
            patience: patience_of(options, &props)?,
            props,
            is_new_group,
        })
    }

    /// Follows the partitions from their start, or from the offset, unless a range is wanted already.
    pub fn read_without_group(&mut self) {
        if !self.is_range() {
            self.range = Some(Range {
                offset: match self.start {
                    Start::Offset(offset) => Some(offset),
                    Start::Earliest | Start::Latest => None,
                },
                stop_at_end: false,
                ..Range::ALL
            });
        }
    }

    /// Whether each record has to be read for the command to succeed. Otherwise `auto.offset.reset` decides.
    pub fn is_range(&self) -> bool {
        self.range.is_some() || self.last.is_some()
    }

    /// # Errors
    /// An unknown topic, or the cluster does not answer.
    pub async fn partitions(&self, topics: &Topics) -> Result<Partitions, ApiError> {
        Partitions::find(&self.props, topics, self.partition, self.patience).await
    }

    /// Starts to read as Kafka's script does.
    ///
    /// # Errors
    /// Kafka's `ConfigException`.
    pub fn follower(&self, topics: Topics, policy: Policy) -> Result<Follower, ApiError> {
        let settings = Settings::new(&self.props).with_policy(policy);
        let (Topics::Named(topic), Some(partition)) = (&topics, self.partition) else {
            let group = GroupSettings {
                is_private: self.is_new_group,
                ..GroupSettings::default()
            };
            return Follower::in_group(settings, &[topics], group);
        };
        let start = match self.start {
            Start::Earliest => consumer::Start::Earliest,
            Start::Latest => consumer::Start::Latest,
            Start::Offset(n) => consumer::Start::Offset(n),
        };
        let assignment = Assignment::new(TopicPartition::new(topic.as_str(), partition), start);
        Follower::assigned(settings, vec![assignment], Scope::Assigned, &[])
    }
}

/// `--from-time` and `--until-time`
pub fn times(options: &Parsed) -> CliResult<Times> {
    let now = Utc::now();
    let time = |option: &Opt| {
        let parse = |text| parse_time(text, now).map_err(|e| CliError::usage(format!("--{option}: {e}")));
        options.value(option)?.map(parse).transpose()
    };
    let times = Times {
        from: time(opt::FROM_TIME)?,
        until: time(opt::UNTIL_TIME)?,
    };
    if times.from.zip(times.until).is_some_and(|(from, until)| from > until) {
        return Err(CliError::usage("--from-time is later than --until-time"));
    }
    Ok(times)
}

pub fn patience_of(options: &Parsed, props: &Properties) -> CliResult<Patience> {
    Ok(Patience {
        silent: patience::limit(options, props)?,
        offline: patience::given(options)?.unwrap_or(Patience::default().offline),
    })
}

/// `--topic` or `--include`
///
/// # Errors
/// Java's exception for an invalid pattern.
pub fn topics(options: &Parsed) -> Result<Topics, ApiError> {
    let value = |option| options.value(option).ok().flatten();
    if let Some(name) = value(opt::TOPIC) {
        return Ok(Topics::Named(name.to_owned()));
    }
    let pattern = value(opt::INCLUDE).unwrap_or_default();
    let regex = JavaRegex::new(pattern).map_err(|why| {
        let text = format!("--include '{pattern}' is not a regular expression: {why}");
        ApiError::with_class("java.util.regex.PatternSyntaxException", text)
    })?;
    Ok(Topics::Matching(Pattern::new(move |name| regex.try_matches(name))))
}

/// Has the broker create the topic if the properties allow it, and returns the errors that stop Java's consumer but not
/// librdkafka: a wrong password, an unauthorized or invalid topic.
pub async fn refusal(props: &Properties, topic: &str) -> Option<ApiError> {
    let creates = props
        .get("allow.auto.create.topics")
        .is_none_or(|v| v.eq_ignore_ascii_case("true"));
    let error = if creates {
        wait_on_metadata(props, topic, METADATA_TIMEOUT).await.err()?
    } else {
        let admin = Admin::connect(&ConnectConfig::of_client(props)).await.ok()?;
        let described = admin
            .with_timeout(METADATA_TIMEOUT)
            .describe_topics(&[topic.to_owned()], false)
            .await;
        described.into_iter().next()?.1.err()?
    };
    let fatal = [
        ErrorCode::SASL_AUTHENTICATION_FAILED,
        ErrorCode::TOPIC_AUTHORIZATION_FAILED,
        ErrorCode::INVALID_TOPIC_EXCEPTION,
    ];
    fatal.contains(&error.code).then_some(error)
}

/// Fails if there is no such topic or partition. Does not create the topic.
///
/// # Errors
/// See above, or the cluster does not answer.
pub async fn ensure_exists(props: &Properties, topic: &str, partition: Option<i32>) -> CliResult {
    props.observer().prefetch(Prefetch::Topic(topic.into()));
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    if admin.has_seen_partition(topic, partition.unwrap_or(0)) {
        return Ok(());
    }

    let described = admin.describe_topics(&[topic.to_owned()], false).await;
    match (described.into_iter().next(), partition) {
        (Some((_, Ok(found))), Some(n)) if found.partitions.iter().all(|p| p.partition != n) => {
            let last = found.partitions.len().saturating_sub(1);
            Err(CliError::failed(format!(
                "there is no partition {n} in topic '{topic}'; the last one is {last}"
            )))
        }
        (Some((_, Err(e))), _) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            // The list is only for the hint.
            let all = admin.list_topics(true).await.unwrap_or_default();
            let hint = closest(topic, all.iter().map(|t| t.name.as_str()));
            let hint = hint.map(|name| format!("; did you mean '{name}'?"));
            Err(CliError::failed(format!(
                "there is no topic '{topic}'{}",
                hint.unwrap_or_default()
            )))
        }
        (Some((_, Err(e))), _) => Err(e.into()),
        _ => Ok(()),
    }
}
