//! Topics that are deleted or created again while their partitions wait or move.

use std::collections::BTreeSet;

use kt_client::admin::ResourceType;
use kt_client::waits::list;
use kt_formats::wire::ErrorCode;

use super::{Mover, Stop};
use crate::identity::{self, Identity};
use crate::reassign::planner::Move;

impl Mover<'_> {
    /// Forgets what an earlier run has noted of topics that are others now, and notes whose the file is.
    pub(super) fn adopt_memo(&mut self, moves: &[Move]) {
        let memo = &mut self.memo;
        if let Some(earlier) = memo.identity.take() {
            let is_same = |topic: &str| !earlier.is_replaced(topic, &self.identity);
            memo.throttles
                .retain(|saved| saved.resource.resource_type != ResourceType::Topic || is_same(&saved.resource.name));
            memo.phase.retain(|m| is_same(&m.topic));
        }
        let topics = moves.iter().chain(&memo.phase).map(|m| m.topic.clone());
        memo.identity = Some(self.identity.narrowed(&topics.collect()));
    }

    /// Takes the moves of topics that are gone, or are others now, out of a phase. Returns whether there were any.
    pub(super) async fn leave_out_gone(&mut self, phase: &mut Vec<Move>) -> Result<bool, Stop> {
        let names = BTreeSet::from_iter(phase.iter().map(|m| m.topic.clone()));
        let answer = identity::metadata(self.admin, Some(&names)).await?;
        let now = Identity::of(&answer);
        let mut gone = BTreeSet::new();
        for topic in &answer.topics {
            let Some(name) = topic.name.as_ref().map(|name| name.to_string()) else {
                continue;
            };
            if topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.code() {
                self.note(format!("topic {name} has been deleted, and needs no move"));
                gone.insert(name);
            } else if self.identity.is_replaced(&name, &now) {
                self.replaced.insert(name.clone());
                gone.insert(name);
            }
        }
        for m in phase.extract_if(.., |m| gone.contains(&m.topic)) {
            self.progress.partitions = self.progress.partitions.saturating_sub(1);
            self.progress.bytes -= m.bytes_to_copy();
            self.progress.bytes_left = (self.progress.bytes_left - m.bytes_to_copy()).max(0);
        }
        // The marks of the old topic must not be put on a new one.
        self.memo.throttles.retain(|saved| {
            saved.resource.resource_type != ResourceType::Topic || !gone.contains(&saved.resource.name)
        });
        Ok(!gone.is_empty())
    }

    /// A new topic has replicas that no plan has seen, so the goal may not be reached.
    pub(super) fn check_replaced(&self) -> Result<(), Stop> {
        if self.replaced.is_empty() {
            return Ok(());
        }
        let topics = list("topic", &Vec::from_iter(&self.replaced));
        Err(Stop::Failed(format!(
            "deleted and created again since the plan was made, and so not moved: {topics}"
        )))
    }
}
