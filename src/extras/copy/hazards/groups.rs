//! Keeps a copy from leaving a group past input that it still has to process.

use std::collections::BTreeSet;

use kt_common::harm::{Harm, HarmId};

use crate::cluster::{self, groups::commits};
use crate::error::Result;
use crate::options::Start;
use crate::planning::read_plan::ReadPlan;
use crate::transfer::sink::{OffsetRange, SourcePartition};

/// Checks a copy to a cluster.
pub(super) async fn check(read_plan: &ReadPlan, target: &mut cluster::Prepared) -> Result {
    let options = &read_plan.options;

    // A job that takes over from another job must not end it, and reports a group that has moved ahead meanwhile.
    let copies_groups = read_plan.has_groups() && read_plan.held_back.is_empty();
    if !copies_groups || options.handover.is_some() || !options.checks(HarmId::SKIPPED_INPUT) {
        return Ok(());
    }

    if let Some(cut) = CutOutput::find(read_plan).await? {
        options.permit(cut.harm())?;
    }
    if let Some(harm) = target.dry_run_groups(read_plan).await?.skipped_input() {
        options.permit(harm)?;
    }
    Ok(())
}

/// Checks a copy to a backup. It does without the offsets of groups, unless the user has asked for them.
pub(super) async fn drop_if_outputs_are_cut(read_plan: &mut ReadPlan, notify: &dyn Fn(&str)) -> Result {
    if !read_plan.options.checks(HarmId::SKIPPED_INPUT) {
        return Ok(());
    }
    let Some(cut) = CutOutput::find(read_plan).await? else {
        return Ok(());
    };
    if read_plan.options.with.groups {
        return read_plan.options.permit(cut.harm());
    }

    notify(&format!("skipping the offsets of groups, because {}", cut.effect()));
    for topic in &mut read_plan.topics {
        topic.groups = None;
    }
    Ok(())
}

/// A group has read one topic, and `--until-time` cuts off records of another, which may be the results.
struct CutOutput {
    group: String,
    input: String,
    output: String,
}

impl CutOutput {
    async fn find(read_plan: &ReadPlan) -> Result<Option<Self>> {
        let Some(until) = read_plan.options.until else {
            return Ok(None);
        };
        let topics = &read_plan.topics;

        let mut readers = Vec::new();
        for partition in SourcePartition::all(topics) {
            let start = partition.offsets(topics).start;
            let commits = commits(
                &topics[partition.topic],
                &read_plan.facts[partition.topic],
                partition.number,
            );

            let advanced = commits.into_iter().filter(|commit| commit.offset > start);
            readers.extend(advanced.map(|commit| (partition.topic, commit.group)));
        }
        let inputs: BTreeSet<_> = readers.iter().map(|(topic, _)| *topic).collect();

        // A lookup by timestamp saves reading the records that are certainly older than the end time.
        let selection = &read_plan.options.selection;
        let starts = read_plan.source.starts(topics, Start::Time(until), selection).await?;

        let mut newest = Vec::new();
        for partition in SourcePartition::all(topics) {
            let mut offsets = partition.offsets(topics);
            let start = starts.get(&partition.named(topics)).copied().unwrap_or(0);
            offsets.start = offsets.start.max(start);

            if inputs.iter().any(|input| *input != partition.topic) {
                newest.push(OffsetRange { partition, offsets });
            }
        }

        let mut scan = read_plan.source.scan(&newest, topics)?;
        while let Some(fetched) = scan.next_load().await? {
            let output = scan.source_partition(&fetched.partition).topic;

            let mut is_cut = false;
            fetched.visit(|record| is_cut |= record.timestamp >= until)?;

            if is_cut && let Some((input, group)) = readers.iter().find(|(input, _)| *input != output) {
                return Ok(Some(Self {
                    group: (*group).to_owned(),
                    input: topics[*input].name.clone(),
                    output: topics[output].name.clone(),
                }));
            }
        }
        Ok(None)
    }

    fn effect(&self) -> String {
        let Self { group, input, output } = self;

        format!(
            "--until-time cuts off records of topic {output}, and group '{group}' would resume after records of \
             topic {input} whose results they may be"
        )
    }

    fn harm(&self) -> Harm {
        Harm::new(
            HarmId::SKIPPED_INPUT,
            self.effect(),
            "skip the groups with '--with nothing,configs' in place of any other --with, and then reset them to a \
             time before the end",
        )
    }
}
