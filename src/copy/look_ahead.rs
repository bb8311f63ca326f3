//! Reads without writing: all records that might be too large for the target, and the others until each mask has found
//! its field. A mistyped mask would give away what it should hide.

use std::collections::HashMap;

use kt_formats::record::Batch;
use kt_java::lang::now_ms;

use crate::error::{Result, refused};
use crate::job::{Job, Prepared, shapers};
use crate::source::Step;

impl Job {
    pub(crate) async fn look_ahead(&self, tell: &dyn Fn(&str)) -> Result {
        let (limits, mut retentions) = match &self.target {
            Prepared::Cluster(target) => (Some(&target.limits[..]), target.retentions.clone()),
            Prepared::Backup(_) => (None, Vec::new()),
        };
        let shapers = shapers(&self.options, limits, Vec::new());
        let is_tight = |topic: usize| {
            let largest = self.topics[topic].max_message_bytes;
            largest.is_some_and(|bytes| bytes > shapers[topic].limit)
        };
        let reads_all = (0..self.topics.len()).any(is_tight);
        let indexes: HashMap<&str, usize> = self.topics.iter().map(|topic| topic.name.as_str()).zip(0..).collect();
        let (mut hits, mut has_records) = (vec![false; self.options.masks.len()], false);
        let now_ms = now_ms();
        let spans = self.spans(false, |topic| !reads_all || !hits.is_empty() || is_tight(topic));
        let mut stream = self.source.read_range(spans, &self.topics)?;
        while reads_all || !has_records || hits.contains(&false) {
            let load = match stream.next().await? {
                Step::Load(load) => load,
                Step::Missing(_) | Step::Changed(_) => continue,
                Step::End => break,
            };
            let topic = indexes[&*load.partition.topic];
            let pieces = shapers[topic].shape(&load, &mut hits)?;
            let mut batches = pieces.iter().filter_map(|piece| piece.batch.as_ref());
            let Some(first) = batches.find_map(|bytes| Batch::parse(bytes).ok()?) else {
                continue;
            };
            has_records = true;
            let retention = retentions.get_mut(topic).and_then(Option::take);
            if retention.is_some_and(|ms| (0..now_ms - ms).contains(&first.header.max_timestamp)) {
                let name = &self.options.names[topic];
                tell(&format!(
                    "warning: records are older than the retention.ms of topic {name} in the target, which will delete them soon"
                ));
            }
        }
        // What an earlier run has checked holds for the few records that have come since.
        let is_new = self
            .work
            .iter()
            .all(|stretch| self.target.earlier(stretch.partition).is_none());
        match self.options.masks.iter().zip(hits).find(|(_, hit)| !hit) {
            Some((mask, _)) if has_records && is_new => {
                Err(refused(format!("--mask {mask}: no record has this field")))
            }
            _ => Ok(()),
        }
    }
}
