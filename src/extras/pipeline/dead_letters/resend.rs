//! Sends the waiting letters of a survey, each once.
//!
//! A transaction would not do: most consumers also read aborted records. Instead, each round has a producer id of its
//! own, which the ledger has before anything is sent. After a crash, the next run looks for the round's records in their
//! topics. What is not there is sent with the same id, so that a broker drops it if the first try still arrives.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::ops::ControlFlow;
use std::sync::Arc;

use kt_changes::operations;
use kt_changes::plan::{Edit, Gate, Occasion, Resource, State};
use kt_changes::writes::{self, Admission, WriteGate, Writer};
use kt_client::admin::{IsolationLevel, OffsetSpec, parse_topic_id};
use kt_client::net::metadata::is_other_topic;
use kt_client::producer::{self, Identity, Options, Producer, ProducerId, Sequence};
use kt_common::harm::Consent;
use kt_formats::TopicPartition;
use kt_formats::record::Compression;
use kt_formats::wire::ErrorCode;
use kt_records::{Span, Times, storage};

use super::Survey;
use super::headers::SOURCE;
use super::ledger::{Entry, Ledger, LetterId, Round};
use super::parcel::{Letter, Parcel, source_of};
use super::sorter::Sorter;
use crate::{Error, Pass, Result, Source, pass};

/// A round's note has to fit into one record, and all its letters into one batch.
const ROUND_LETTERS: usize = 2000;
const ROUND_BYTES: usize = 512 << 10;

#[derive(Debug, Default)]
pub struct Sent {
    /// By topic.
    pub counts: BTreeMap<String, usize>,
    /// Letters that their topic refuses, or that were gone by now, in a sentence each.
    pub problems: Vec<String>,
}

/// A survey whose letters have passed the gate for writes.
#[derive(Debug)]
pub struct Replay {
    pub survey: Survey,
    /// `None` if no letter is due.
    admission: Option<Admission>,
}

struct Run<'a> {
    admission: Admission,
    source: Source,
    sorter: Sorter,
    /// Writes the ledger.
    scribe: Producer,
    /// The topics that the user is not allowed to write to.
    forbidden: BTreeSet<Arc<str>>,
    sent: Sent,
    progress: &'a (dyn Fn(usize) + Sync),
}

impl Survey {
    /// Passes the letters that are due through the gate of each topic that they go to.
    ///
    /// # Errors
    /// They would do harm.
    pub async fn admit(mut self, consent: &Consent) -> Result<Replay, writes::Error> {
        let topics: Vec<String> = self.due().into_keys().map(str::to_owned).collect();
        let mut admission = None;

        for topic in topics {
            let writer = Writer {
                has_found_topic: true,
                ..Writer::default()
            };
            let mut gate = WriteGate::new(&self.source.admin, &topic, writer, consent.clone());

            let mut block = self.hashed_keys.remove(&topic).unwrap_or_default();
            admission = Some(gate.admit(&mut block).await?);
        }

        Ok(Replay {
            survey: self,
            admission,
        })
    }

    /// Lets the client's gate ask whether to send the letters that are due.
    ///
    /// # Errors
    /// The user declines.
    pub async fn review(&self) -> Result<(), operations::Error> {
        let edit = |(topic, letters): (&str, usize)| {
            let replayed = State::Is(format!("{letters} replayed to {topic}").into());

            Edit::new(
                Resource::other("dead letters", &self.source.topic),
                Some(State::Absent),
                replayed,
            )
        };
        let edits: Vec<_> = self.due().into_iter().map(edit).collect();

        Gate::review(&self.source.admin, &edits, Occasion::Listed).await
    }
}

impl Replay {
    /// Sends the letters that were waiting when the survey was taken, and no later ones. `progress` gets the size of each batch.
    ///
    /// # Errors
    /// Another run goes on from there.
    pub async fn resend(self, progress: &(dyn Fn(usize) + Sync)) -> Result<Sent> {
        let Some(admission) = self.admission else {
            return Ok(Sent::default());
        };
        let Survey {
            mut pass,
            source,
            mut sorter,
            ..
        } = self.survey;
        Ledger::create(&source).await?;
        let scribe = admission.start_producer(&source.admin, Options::default()).await?;
        scribe.destination(&super::LEDGER.into(), None).await?;
        // The plan may have been shown for long.
        sorter.ledger.reload(&source, pass.topic_id()).await?;

        // Only the topics that the plan has shown as unavailable may be skipped.
        let unavailable = std::mem::take(&mut sorter.evidence.unavailable);
        let forbidden = sorter.evidence.forbidden.clone();
        sorter.evidence.read(&source).await?;
        if let Some(topic) = sorter.evidence.forbidden.difference(&forbidden).next() {
            return Err(Error::Changed(format!(
                "you are no longer allowed to read topic {topic}"
            )));
        }
        if let Some((_, error)) = sorter.evidence.unavailable.pop_first() {
            return Err(error.into());
        }
        sorter.evidence.unavailable = unavailable;

        let mut run = Run {
            admission,
            source,
            sorter,
            scribe,
            sent: Sent::default(),
            forbidden: BTreeSet::new(),
            progress,
        };
        for round in std::mem::take(&mut run.sorter.ledger.open) {
            run.recover(round).await?;
        }
        run.sorter.ledger.unconfirmed.clear();
        run.send_waiting(&mut pass).await?;
        run.sent.problems.append(&mut pass.gaps);
        Ok(run.sent)
    }
}

impl Run<'_> {
    async fn send_waiting(&mut self, pass: &mut Pass) -> Result {
        let (mut reader, mut parcels) = (pass.start()?, BTreeMap::<TopicPartition, Parcel>::new());
        let (mut count, mut bytes) = (0, 0);
        while let Some(chunk) = pass.next(&mut reader).await? {
            let mut waiting = Vec::new();
            pass::visit(&chunk, |record| {
                let address = self
                    .sorter
                    .choose(&record.received)?
                    .and_then(|told| self.sorter.address(&record.received, &told).ok());
                waiting.extend(address.map(|to| (Letter::new(record, to.attempt, &self.sorter.choice.headers), to)));
                Ok(())
            })?;
            for (mut letter, to) in waiting {
                letter.original = to.original;

                if count == ROUND_LETTERS || bytes + letter.size() > ROUND_BYTES {
                    self.send(std::mem::take(&mut parcels).into_values().collect()).await?;
                    (count, bytes) = (0, 0);
                }
                (count, bytes) = (count + 1, bytes + letter.size());
                let parcel = parcels.entry(to.partition.clone()).or_insert(Parcel {
                    partition: to.partition,
                    topic_id: to.topic_id,
                    letters: Vec::new(),
                    compression: Compression::None,
                });
                parcel.letters.push(letter);
            }
        }
        self.send(parcels.into_values().collect()).await
    }

    /// A parcel that is refused for a record is halved, until that record is alone.
    async fn send(&mut self, parcels: Vec<Parcel>) -> Result {
        let mut rounds = vec![parcels];
        while let Some(mut parcels) = rounds.pop() {
            parcels.retain(|parcel| !self.forbidden.contains(&parcel.partition.topic));
            if parcels.is_empty() {
                continue;
            }

            let round = self.announce(&parcels).await?;
            for (mut parcel, e) in self.deliver(round, parcels).await? {
                if parcel.letters.len() == 1 && e.is_too_large() && parcel.compress_more() {
                    rounds.push(vec![parcel]);
                } else if let [
                    Letter {
                        id: LetterId(partition, offset, _),
                        ..
                    },
                ] = parcel.letters[..]
                {
                    self.sent.problems.push(format!(
                        "offset {offset} of partition {partition} was not replayed: {e}"
                    ));
                } else {
                    rounds.extend([vec![parcel.split()], vec![parcel]]);
                }
            }
        }
        Ok(())
    }

    async fn announce(&mut self, parcels: &[Parcel]) -> Result<Round> {
        let (admin, partitions) = (
            &self.source.admin,
            Vec::from_iter(parcels.iter().map(|parcel| parcel.partition.clone())),
        );
        let ends = storage::offsets(admin, partitions, OffsetSpec::Latest, IsolationLevel::ReadUncommitted).await?;
        let (id, epoch) = admin.new_producer().await?;
        let round = Round::new(
            id,
            epoch,
            parcels
                .iter()
                .map(|parcel| parcel.entry(ends[&parcel.partition]))
                .collect(),
        );
        // After a conflict the note stays. The next run drops it if its letters are in an earlier one.
        self.note(&round).await?;
        Ok(round)
    }

    async fn note(&mut self, round: &Round) -> Result {
        match self.sorter.ledger.note(&self.source, &mut self.scribe, round).await? {
            true => Ok(()),
            false => Err(Error::Changed(format!(
                "another process is replaying the dead letters of {}; try again when it has finished",
                self.source.topic
            ))),
        }
    }

    /// Sends parcels that a round has entries for, and notes the outcomes. Returns those that were refused for a record.
    async fn deliver(&mut self, mut round: Round, parcels: Vec<Parcel>) -> Result<Vec<(Parcel, producer::Error)>> {
        let mut producer = self
            .admission
            .start_producer(
                &self.source.admin,
                Options {
                    identity: Identity::Given,
                    keeps_batches_whole: true,
                    ..Options::default()
                },
            )
            .await?;
        let sequence = Sequence {
            producer: ProducerId {
                id: round.producer_id,
                epoch: round.producer_epoch,
            },
            number: 0,
        };
        let mut under_way = HashMap::new();
        for parcel in parcels {
            producer.expect_topic(&parcel.partition, parcel.topic_id);
            producer.resume(&parcel.partition, sequence);
            under_way.insert(producer.push(&parcel.partition, parcel.batch().build()), parcel);
        }
        let (mut refused, mut failure) = (Vec::new(), None);
        while !under_way.is_empty() {
            let outcomes = match producer.next().await {
                producer::Progress::Done(outcomes) => outcomes,
                producer::Progress::Numbered(_) => continue,
                producer::Progress::Idle => break,
            };
            for outcome in outcomes {
                let Some(parcel) = under_way.remove(&outcome.part.batch) else {
                    continue;
                };
                let is_own = |entry: &Entry| partition_of(entry) == outcome.part.partition;
                match outcome.result {
                    Ok(written) => round
                        .entries
                        .iter_mut()
                        .filter(|entry| is_own(entry))
                        .for_each(|entry| self.confirm(entry, written.offset)),
                    Err(e) => {
                        if e.is_about_the_record()
                            || matches!(
                                e,
                                producer::Error::Refused {
                                    may_be_written: false,
                                    ..
                                }
                            ) && !e.is_fenced()
                        {
                            round.entries.retain(|entry| !is_own(entry));
                        }
                        if e.is_about_the_record() {
                            refused.push((parcel, e));
                        } else if matches!(&e, producer::Error::Refused { cause, .. } if cause.is_authorization()) {
                            let topic = parcel.partition.topic;
                            if self.forbidden.insert(topic.clone()) {
                                self.sent
                                    .problems
                                    .push(format!("the dead letters for topic {topic} were not replayed: {e}"));
                            }
                        } else {
                            failure = Some(e);
                        }
                    }
                }
            }
        }
        self.note(&round).await?;
        failure.map_or(Ok(refused), |e| Err(e.into()))
    }

    fn confirm(&mut self, entry: &mut Entry, offset: i64) {
        (entry.is_sent, entry.offset) = (true, offset);
        *self.sent.counts.entry(entry.topic.clone()).or_default() += entry.letters.len();
        (self.progress)(entry.letters.len());
    }

    /// Finishes a round of an earlier run. The letters of an entry that is dropped are waiting again.
    async fn recover(&mut self, mut round: Round) -> Result {
        let mut parcels = Vec::new();
        for mut entry in std::mem::take(&mut round.entries) {
            if !entry.is_sent {
                if entry.letters.iter().any(|(id, _)| self.sorter.ledger.sent.contains(id))
                    || !self.has_its_topic(&entry).await?
                {
                    continue;
                }
                if let Some(offset) = self.find(&entry).await? {
                    self.confirm(&mut entry, offset);
                } else if let Some(parcel) = self.pack_again(&entry).await? {
                    parcels.push(parcel);
                } else {
                    continue;
                }
            }
            round.entries.push(entry);
        }
        self.deliver(round, parcels).await.map(drop)
    }

    async fn has_its_topic(&self, entry: &Entry) -> Result<bool> {
        match self
            .source
            .admin
            .describe_topics(std::slice::from_ref(&entry.topic), false)
            .await
            .remove(0)
            .1
        {
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok(false),
            topic => Ok(!is_other_topic(
                topic?.topic_id,
                parse_topic_id(&entry.topic_id).unwrap_or_default(),
            )),
        }
    }

    /// The offset at which a batch has arrived. Compaction may have taken some of its records.
    async fn find(&self, entry: &Entry) -> Result<Option<i64>> {
        let places: HashMap<Vec<u8>, i64> = entry
            .letters
            .iter()
            .map(|(id, _)| source_of(&self.source.topic, *id).into())
            .zip(0..)
            .collect();
        let mut extents = storage::settled_extents(&self.source.admin, &[partition_of(entry)]).await?;
        extents[0].offsets.start = extents[0].offsets.start.max(entry.offset);
        let mut found = None;
        let reading = storage::read_committed(&self.source.props, extents, |r| {
            let source = r
                .headers
                .iter()
                .rfind(|(name, _)| *name == SOURCE)
                .and_then(|(_, value)| *value);
            found = source
                .and_then(|source| places.get(source))
                .map(|place| r.offset - place);
            if found.is_some() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        });
        reading.await?;
        Ok(found)
    }

    /// `None` if retention has deleted one of the letters.
    async fn pack_again(&self, entry: &Entry) -> Result<Option<Parcel>> {
        let mut pass = Pass::over(&Source {
            partition: None,
            times: Times::ALL,
            ..self.source.clone()
        })
        .await?;
        let narrowed = |span: &Span| {
            let offsets = entry
                .letters
                .iter()
                .filter(|(id, _)| id.0 == span.partition.partition)
                .map(|(id, _)| id.1);
            Some(Span {
                partition: span.partition.clone(),
                start: span.start.max(offsets.clone().min()?),
                end: span.end.min(Some(offsets.max()? + 1)),
            })
        };
        pass.spans = pass.spans.iter().filter_map(narrowed).collect();
        let (attempts, mut letters) = (
            HashMap::<_, _>::from_iter(entry.letters.iter().copied()),
            HashMap::new(),
        );
        let mut keep = |record: &kt_records::Record<'_>| {
            let id = LetterId::of(&record.received);
            letters.extend(
                attempts
                    .get(&id)
                    .map(|attempt| (id, Letter::new(record, *attempt, &self.sorter.choice.headers))),
            );
            Ok(())
        };
        pass.read(&|_, _| {}, |chunk| pass::visit(chunk, &mut keep)).await?;
        if let Some(gap) = pass.gaps.pop() {
            return Err(Error::Unread(gap));
        }
        let letters: Option<_> = entry.letters.iter().map(|(id, _)| letters.remove(id)).collect();
        Ok(letters.map(|letters| Parcel {
            partition: partition_of(entry),
            topic_id: parse_topic_id(&entry.topic_id).unwrap_or_default(),
            letters,
            compression: Compression::None,
        }))
    }
}

fn partition_of(entry: &Entry) -> TopicPartition {
    TopicPartition::new(entry.topic.as_str(), entry.partition)
}
