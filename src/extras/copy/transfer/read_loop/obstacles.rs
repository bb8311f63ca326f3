//! Hands over to another job after a failure that concerns one topic, and that a new plan can avoid.

use std::time::{Duration, Instant};

use kt_formats::wire::ErrorCode;

use super::{Ending, ReadLoop};
use crate::accounting::shortfall::Shortfall;
use crate::cluster::configs::{Rejection, suspends_compaction};
use crate::cluster::survey;
use crate::error::{Error, Result, refused};
use crate::transfer::sink::Sink;

/// A broker reports new configs a moment before its logs obey them. After this time, a rejection has another cause.
const CONFIG_TIMEOUT: Duration = Duration::from_secs(10);

impl ReadLoop<'_> {
    /// Returns the error itself if another job would fail in the same way.
    pub(super) async fn avoid_obstacle(&mut self, error: Error) -> Result<Ending> {
        let Sink::Cluster(writer) = &self.sink else {
            let can_continue = self.report_denied_topics(&error).await;
            return if can_continue { Ok(self.hand_over()) } else { Err(error) };
        };
        let Some((topic, rejection)) = writer.rejection_in(&error) else {
            return Err(error);
        };

        let options = &self.read_plan.options;
        let target_name = &options.names[topic];
        if writer.can_remove(topic, rejection) {
            let key = (target_name.clone(), rejection);
            let first_time = self.handover.rejections.entry(key).or_insert_with(Instant::now);
            if first_time.elapsed() < CONFIG_TIMEOUT {
                return Ok(self.hand_over());
            }
        }

        let reason = format!(
            "{error}\nrelax the configs of topic {target_name} in the target, as with --config, which needs \
             AlterConfigs; or skip the topic with --exclude"
        );

        // A copy that follows its source ends, because nobody might see that it lacks a topic.
        if options.follows || self.topics.len() == 1 {
            return Err(refused(reason));
        }

        // The next job does not know this topic, so it gets its real configs now.
        if let Sink::Cluster(writer) = &mut self.sink {
            let shortfalls = writer.set_deferred_configs(|other, _| other == topic).await?;
            self.shortfalls.extend(shortfalls);
        }
        self.handover.abandoned.insert(self.topics[topic].name.clone(), reason);
        Ok(self.hand_over())
    }

    pub(super) fn hand_over(&self) -> Ending {
        Ending::Changed(self.handover.clone())
    }

    /// Names the topics whose ACLs were withdrawn during the run. Returns whether the backup can continue with others.
    async fn report_denied_topics(&mut self, error: &Error) -> bool {
        let is_denial = matches!(error, Error::Kafka(e) if e.code == ErrorCode::TOPIC_AUTHORIZATION_FAILED);
        let admin = match self.read_plan.source.admin() {
            Some(admin) if is_denial => admin,
            _ => return false,
        };

        let names: Vec<_> = self.topics.iter().map(|topic| topic.name.clone()).collect();
        let unreadable = survey::unreadable(admin, &names).await;
        let can_continue = !unreadable.is_empty() && unreadable.len() < names.len();

        for reason in unreadable.into_values() {
            self.add_shortfall(Shortfall::Denied(reason));
        }
        can_continue
    }

    /// Turns compaction on again in a copy that follows its source, and has caught up. Returns a message for each
    /// problem.
    pub(super) async fn resume_compaction(&mut self) -> Result<Vec<String>> {
        let Sink::Cluster(writer) = &mut self.sink else {
            return Ok(Vec::new());
        };
        self.handover
            .rejections
            .retain(|(_, rejection), _| *rejection != Rejection::NoKey);

        let shortfalls = writer.set_deferred_configs(|_, key| suspends_compaction(key)).await?;
        Ok(shortfalls.iter().map(ToString::to_string).collect())
    }
}
