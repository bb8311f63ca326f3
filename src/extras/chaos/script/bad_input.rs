//! The scenarios that add records to the input which must have no effect on the others.
//!
//! A bad record is modelled on the one that follows it. So it is never the last of its partition, which a correct
//! application may skip without a commit.

use super::{Miss, Script, Step};
use crate::Result;
use crate::input::InputRecord;
use crate::run::Run;
use crate::scenario::Scenario;

/// No real record has it, so a tombstone deletes nothing.
const BAD_KEY: &[u8] = b"kt-chaos";

/// Together several times `max.partition.fetch.bytes`, so that whole fetches have nothing but aborted records.
const LARGE_TRANSACTION_RECORDS: usize = 500;
const PADDING_BYTES: usize = 10_000;

impl Script<'_, '_> {
    pub(super) async fn write_bad_input(&mut self, scenario: Scenario) -> Step {
        let input = &self.run.experiment.input;
        let staged = input.staged.as_ref().ok_or(Miss::NeverFired)?;
        let next = staged.records[self.stages[0][0]].clone();

        self.run.launch(1)?;
        self.let_finish_if_isolating().await?;

        let place = format!("{}-{} at offset {}", staged.topic, next.partition, next.offset);
        let records = bad_records(scenario, next);
        if scenario.has_bad_record() {
            self.run.client.write(&staged.topic, &records).await?;
        } else {
            self.run.client.write_and_abort(&staged.topic, &records).await?;
        }
        self.run.note(format!("wrote {} to {place}", description(scenario)));

        Ok(self.let_finish_if_isolating().await?)
    }

    async fn let_finish_if_isolating(&mut self) -> Result {
        if self.approach.isolates_bad_input {
            self.run.wait_for(self.timeout(), |run| run.startup.is_some()).await?;
            self.run.wait_for(self.patience(), Run::has_caught_up).await?;
        }
        Ok(())
    }
}

fn bad_records(scenario: Scenario, mut next: InputRecord) -> Vec<InputRecord> {
    let whole = next.value.as_deref().unwrap_or_default();

    let value = match scenario {
        Scenario::TruncatedRecord => Some(whole[..whole.len() / 2].to_vec()),
        Scenario::EmptyRecord => Some(Vec::new()),
        Scenario::Tombstone => None,
        Scenario::LargeAbortedTransaction => {
            next.headers
                .push(("kt-chaos-padding".to_owned(), Some(vec![b'x'; PADDING_BYTES])));
            return vec![next; LARGE_TRANSACTION_RECORDS];
        }
        _ => return vec![next],
    };

    vec![InputRecord {
        key: Some(BAD_KEY.to_vec()),
        value,
        ..next
    }]
}

fn description(scenario: Scenario) -> &'static str {
    match scenario {
        Scenario::TruncatedRecord => "half of a value",
        Scenario::EmptyRecord => "an empty value",
        Scenario::Tombstone => "a tombstone",
        Scenario::LargeAbortedTransaction => "5 MB of aborted records",
        _ => "an aborted copy of the next record",
    }
}
