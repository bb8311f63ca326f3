//! Starts what reads the records: a member of a group, or a reader of partitions.

use std::time::Duration;

use kt_client::admin::Admin;
use kt_client::consumer::{self, Assignment, Consumer, GroupSettings, Policy, Scope, Settings};
use kt_client::produce::wait_on_metadata;
use kt_client::props::Properties;
use kt_client::{ApiError, ConnectConfig};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_java::regex::JavaRegex;
use kt_records::{LeaderTimeouts, Partitions, Pattern, Topics};

use super::client::Client;
use super::{Reading, Start, Subscription};

/// Limit for checking the topic before a script joins its group.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// What to read, and the client that reads it.
#[derive(Debug)]
pub struct Source {
    pub client: Client,
    pub reading: Reading,
    pub leader_timeouts: LeaderTimeouts,
}

impl Source {
    /// # Errors
    /// Java's exception for an invalid pattern.
    pub fn topics(&self) -> Result<Vec<Topics>, ApiError> {
        let pattern = match &self.reading.subscription {
            Subscription::Topics(names) => return Ok(names.iter().cloned().map(Topics::Named).collect()),
            Subscription::Pattern(pattern) => pattern,
        };

        let regex = JavaRegex::new(pattern).map_err(|why| {
            let text = format!("the pattern '{pattern}' is not a regular expression: {why}");
            ApiError::with_class("java.util.regex.PatternSyntaxException", text)
        })?;
        Ok(vec![Topics::Matching(Pattern::new(move |name| {
            regex.try_matches(name)
        }))])
    }

    /// # Errors
    /// An unknown topic, or the cluster does not answer.
    pub async fn partitions(&self, topics: &[Topics]) -> Result<Partitions, ApiError> {
        let props = &self.client.props;
        let mut found = match &self.reading.subscription {
            Subscription::Topics(names) => Partitions::of_topics(props, names, self.leader_timeouts).await?,
            Subscription::Pattern(_) => Partitions::find(props, &topics[0], None, self.leader_timeouts).await?,
        };

        let chosen = &self.reading.partitions;
        if !chosen.is_empty() {
            found.retain(|partition| chosen.contains(&partition));
            found.set_scope(Scope::Assigned);
        }
        Ok(found)
    }

    /// Starts to read as Kafka's script does. `start` applies only if partitions are named.
    ///
    /// # Errors
    /// Kafka's `ConfigException`.
    pub fn consumer(&self, topics: &[Topics], start: Start) -> Result<Consumer, ApiError> {
        let policy = self.reading.behavior.policy;
        let settings = |props: &Properties| Settings::new(props).with_policy(policy);

        let partitions = &self.reading.partitions;
        let names = match &self.reading.subscription {
            Subscription::Topics(names) if !partitions.is_empty() => names,
            _ => {
                let group = GroupSettings {
                    is_private: self.client.is_new_group,
                    ..GroupSettings::default()
                };
                return Consumer::in_group(settings(&self.client.props), topics, group);
            }
        };

        let start = match start {
            Start::Earliest => consumer::Start::Earliest,
            Start::Latest => consumer::Start::Latest,
            Start::Offset(n) => consumer::Start::Offset(n),
        };

        let mut assignments = Vec::new();
        for name in names {
            for &partition in partitions {
                assignments.push(Assignment::new(TopicPartition::new(name.as_str(), partition), start));
            }
        }

        // Retention may have deleted the record at the offset, but not those after it.
        let mut props = self.client.props.clone();
        if policy == Policy::SkipNothing {
            props.set_default("auto.offset.reset", "earliest");
        }
        Consumer::assigned(settings(&props), assignments, Scope::Assigned, &[])
    }
}

/// Has the broker create the topic if the properties allow it, and returns the errors that stop Java's consumer but not
/// librdkafka: a wrong password, an unauthorized or invalid topic.
#[boxed]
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
