//! Prints the current value of each key, for `--latest`.

use kt_frame::CliError;
use kt_frame::ui::count;
use kt_records::latest::{self, Query, Values};
use kt_records::open_transactions::Hidden;
use kt_records::{OwnedRecord, Range, Sink, Taken, Times, Topics};

use super::{End, Session, end_spans_at, failed};

impl Session<'_> {
    /// Prints nothing unless the whole range can be read, because an unread record may replace any value.
    pub(super) async fn print_latest(
        &mut self,
        topics: &[Topics],
        range: Range,
        until_offset: Option<i64>,
    ) -> Result<(), End> {
        let (partitions, mut spans) = self.find_spans(topics, range).await?;
        if !self.incomplete.is_empty() {
            self.has_explained_emptiness = true;
            return Ok(());
        }

        end_spans_at(&mut spans, until_offset);

        let until_time = Times {
            from: None,
            ..range.times
        };
        if let Some(hidden) = Hidden::of(&partitions, until_time, until_offset) {
            self.await_transactions(hidden).await?.extend(&mut spans);
        }
        if let Some(held_back) = &self.held_back {
            return Err(self.fail_for(held_back));
        }

        let query = Query {
            times: range.times,
            until_offset,
            timeout: self.source.reading.timeout,
        };
        let search = latest::find(partitions, spans, self.raw_key(), query);
        let found = self.ui.waiting("looking for the current values", search).await;
        let mut values = found.map_err(failed)?;

        self.report_keyless(&values)?;
        self.print_values(&mut values).await?;

        if values.split_keys > 0 {
            self.note(Some(format!(
                "note: found {} in more than one partition. The newest value counts. A tombstone deletes only the value \
                 in its own partition, and compaction keeps the others",
                count(values.split_keys as usize, "key")
            )))?;
        }
        Ok(())
    }

    fn report_keyless(&mut self, values: &Values) -> Result<(), End> {
        if values.keyless_records == 0 || self.raw_key().is_some() {
            return Ok(());
        }
        if values.keyed_records == 0 {
            return Err(End::Fatal(CliError::failed(
                "--latest prints the current value of each key, but no record has a key; --last 10 prints the newest records",
            )));
        }

        let records = count(values.keyless_records as usize, "record");
        self.note(Some(format!("note: left out {records} without a key")))
    }

    async fn print_values(&mut self, values: &mut Values) -> Result<(), End> {
        let mut signal = self.listen().map_err(End::Fatal)?;

        while !self.is_complete() {
            let batch = values.next_batch().map_err(failed)?;

            if batch.is_empty() || !self.take_all(&batch) {
                break;
            }
        }

        if signal.is_requested() {
            return Err(End::Fatal(signal.requested().await));
        }
        self.end.take().map_or(Ok(()), Err)
    }

    /// Returns whether more records are wanted.
    fn take_all(&mut self, records: &[OwnedRecord]) -> bool {
        if self.looks_ahead() {
            self.look_ahead(records);
        }

        let wants_more = records
            .iter()
            .all(|record| record.with(|record| self.take(&record)) == Taken::Yes);

        self.look_ahead(&[]);
        wants_more
    }
}
