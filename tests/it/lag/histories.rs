//! Random histories against a model: `kt lag` never says OK when the model knows better, and never ERR for a group that has
//! read everything.

use std::collections::BTreeMap;

use kt::client::admin::{Admin, OffsetAndMetadata};
use kt::client::{Bootstrap, ConnectConfig};
use kt::wire::messages::MetadataRequest;
use kt_formats::TopicPartition;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rdkafka::consumer::Consumer;
use rdkafka::producer::Producer;
use rdkafka::{Offset, TopicPartitionList};
use serde_json::Value;

use crate::interop::librdkafka_transactions::{self as transactions, LIMIT};
use crate::support::user::User;
use crate::support::wire::Wire;
use crate::support::{is_nightly, wait_until};

const GROUPS: [&str; 3] = ["g", "h", "i"];
/// Each has one partition, on the broker with this id.
const TOPICS: [(&str, i32); 2] = [("a", 1), ("b", 3)];

#[derive(Default)]
struct Log {
    /// For each offset, whether it is a record, and no marker or aborted one.
    is_record: Vec<bool>,
    start: usize,
    committed: BTreeMap<&'static str, usize>,
    /// The groups whose only commits were aborted.
    aborted: Vec<&'static str>,
}

/// What the model knows of a group in one topic.
#[derive(Debug, Default)]
struct Truth {
    /// It has records to read, or has missed some.
    is_behind: bool,
    is_unknowable: bool,
    lag: usize,
    lost: usize,
}

impl Log {
    fn truth(&self, group: &str) -> Option<Truth> {
        let Some(&offset) = self.committed.get(group) else {
            let unknowable = Truth {
                is_unknowable: true,
                ..Truth::default()
            };
            return self.aborted.contains(&group).then_some(unknowable);
        };
        let is_behind = self.is_record.iter().skip(offset).any(|is| *is);
        let lost = self.start.saturating_sub(offset);
        Some(Truth {
            is_behind,
            is_unknowable: offset > self.is_record.len(),
            lag: if is_behind || lost > 0 {
                self.is_record.len() - offset
            } else {
                0
            },
            lost,
        })
    }
}

struct World {
    user: User,
    admin: Admin,
    logs: BTreeMap<&'static str, Log>,
    rng: StdRng,
    story: Vec<String>,
}

impl World {
    fn run(&mut self, line: String) {
        self.user.succeed(&line);
        self.story.push(line);
    }

    fn create(&mut self, (topic, broker): (&'static str, i32)) {
        self.run(format!("kt topics create {topic} --replica-assignment {broker}"));
        // A coordinator refuses commits until its own broker has heard of the topic.
        let id_at = |server: &str| {
            let topics = Wire::connect(server)
                .call(&MetadataRequest::default().with_topics(None), 12)
                .topics;
            let found = topics
                .iter()
                .find(|own| own.name.as_ref().is_some_and(|name| name.as_str() == topic));
            found.map(|own| own.topic_id)
        };
        wait_until(LIMIT, "all brokers know the new topic", || {
            let ids = Vec::from_iter(self.user.servers.split(',').map(id_at));
            ids.iter().all(|id| id.is_some() && *id == ids[0])
        });
        self.logs.insert(topic, Log::default());
    }

    async fn commit(&mut self, group: &'static str, topic: &'static str, offset: usize) {
        let offsets = [(TopicPartition::new(topic, 0), OffsetAndMetadata::new(offset as i64))];
        self.admin
            .alter_group_offsets(group, &offsets)
            .await
            .unwrap()
            .remove(0)
            .1
            .unwrap();
        self.logs.get_mut(topic).unwrap().committed.insert(group, offset);
        self.story.push(format!("{group} commits {offset} in {topic}"));
    }

    /// Two records, and with a group its offset at the end before them.
    fn transaction(&mut self, topic: &'static str, group: Option<&'static str>, commits: bool) {
        let log = self.logs.get_mut(topic).unwrap();
        let (producer, end) = (
            transactions::producer(&self.user.servers, "job", &[]),
            log.is_record.len(),
        );
        producer.begin_transaction().unwrap();
        (0..2).for_each(|_| transactions::send(&producer, topic, 0, "value"));
        producer.flush(LIMIT).unwrap();
        if let Some(group) = group {
            let consumer = transactions::consumer(&self.user.servers, group, "read_committed", &[]);
            let mut offsets = TopicPartitionList::new();
            offsets
                .add_partition_offset(topic, 0, Offset::Offset(end as i64))
                .unwrap();
            producer
                .send_offsets_to_transaction(&offsets, &consumer.group_metadata().unwrap(), LIMIT)
                .unwrap();
            match commits {
                true => drop(log.committed.insert(group, end)),
                false => log.aborted.push(group),
            }
        }
        match commits {
            true => producer.commit_transaction(LIMIT).unwrap(),
            false => producer.abort_transaction(LIMIT).unwrap(),
        }
        log.is_record.extend([commits, commits, false]);
        let state = || self.user.succeed("kt transactions describe --transactional-id job");
        wait_until(LIMIT, "all markers are written", || state().contains("Complete"));
        self.story
            .push(format!("a transaction in {topic} with {group:?} commits: {commits}"));
    }

    async fn step(&mut self) {
        let (group, place) = (
            *GROUPS.choose(&mut self.rng).unwrap(),
            *TOPICS.choose(&mut self.rng).unwrap(),
        );
        let (topic, log) = (place.0, self.logs.get_mut(place.0).unwrap());
        let end = log.is_record.len();
        // Where most frameworks stand when they have read everything.
        let after_last = log.is_record.iter().rposition(|is| *is).map_or(0, |last| last + 1);
        let (anywhere, commits) = (self.rng.random_range(0..=end), self.rng.random());
        match self.rng.random_range(0..12) {
            kind @ (0 | 1) => {
                log.is_record.push(true);
                let time_ms = chrono::Utc::now().timestamp_millis() + kind * 3_600_000;
                self.run(format!(
                    r#"echo '{{"value": "v", "timestamp": {time_ms}}}' | kt produce {topic} --input-format jsonl"#
                ));
            }
            2 | 3 => self.transaction(topic, None, commits),
            4 => self.transaction(topic, Some(group), commits),
            5..=7 => self.commit(group, topic, after_last).await,
            8 => self.commit(group, topic, anywhere).await,
            9 => {
                log.start = log.start.max(anywhere);
                self.run(format!("kt delete-records --topic {topic} --before-offset {anywhere}"));
            }
            10 => {
                self.run(format!("kt topics delete {topic}"));
                let offsets = || {
                    self.user
                        .run("kt consumer-groups describe --all-groups --jq '.[].topic'")
                        .out()
                };
                wait_until(LIMIT, "its offsets are gone", || {
                    !offsets().lines().any(|line| line == topic)
                });
                self.create(place);
                if commits {
                    // A consumer that has not noticed.
                    self.commit(group, topic, end).await;
                }
            }
            _ => {}
        }
    }

    /// `dark` is a topic whose broker is dead, or that the user may not describe.
    fn check(&self, dark: Option<&str>) {
        let done = self.user.run("kt lag --interval 100ms -o json");
        let rows: Vec<Value> = serde_json::from_str(&done.out()).unwrap_or_else(|_| panic!("{}", done.err()));
        let story = format!("{}\n{dark:?}\n{}{}", self.story.join("\n"), done.out(), done.err());
        for group in GROUPS {
            let truths = Vec::from_iter(
                self.logs
                    .iter()
                    .filter_map(|(topic, log)| Some((*topic, log.truth(group)?))),
            );
            let Some(row) = rows.iter().find(|row| row["group"] == group) else {
                assert!(truths.is_empty(), "{group} has vanished\n{story}");
                continue;
            };
            let any = |has: &dyn Fn(&str, &Truth) -> bool| truths.iter().any(|(topic, truth)| has(topic, truth));
            let sum =
                |part: fn(&Truth) -> usize| Value::from(truths.iter().map(|(_, truth)| part(truth)).sum::<usize>());
            let what = format!("{group}: {truths:?}\n{story}");
            if any(&|topic, truth| truth.is_unknowable || Some(topic) == dark) {
                assert!(
                    row["verdict"] != "OK" && row["lag"].is_null() && done.exit == 1,
                    "{what}"
                );
            } else {
                assert_eq!(
                    (&row["lag"], &row["lost"]),
                    (&sum(|truth| truth.lag), &sum(|truth| truth.lost)),
                    "{what}"
                );
                assert!(row["lag"] == 0 || row["lag_ms"] != 0, "{what}");
                assert!(row["lost"] == 0 || row["verdict"] != "OK", "{what}");
                assert!(row["lag"] != 0 || row["verdict"] == "OK", "{what}");
            }
            assert!(any(&|_, truth| truth.is_behind) || row["verdict"] != "ERR", "{what}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ok_is_never_a_guess_and_err_never_a_false_alarm() {
    for seed in 0..if is_nightly() { 30 } else { 1 } {
        let rights = "--override super.users= --override allow.everyone.if.no.acl.found=true";
        let (user, _broker) =
            User::with_broker(&format!("--nodes 3 {rights} --override offsets.topic.num.partitions=2"));
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers(user.servers.clone()),
            props: Default::default(),
        };
        let mut world = World {
            admin: Admin::connect(&connect).await.unwrap(),
            user,
            logs: BTreeMap::new(),
            rng: StdRng::seed_from_u64(seed),
            story: vec![format!("seed {seed}")],
        };
        TOPICS.into_iter().for_each(|place| world.create(place));
        for n in 1..=40 {
            world.step().await;
            world.check(None);
            if n % 10 == 0 {
                let lists_a = |user: &User| user.succeed("kt topics list").lines().any(|line| line == "a");
                world
                    .user
                    .succeed("kt acls add --topic a --allow-principal User:other --operation Describe");
                wait_until(LIMIT, "the topic is hidden", || !lists_a(&world.user));
                world.check(Some("a"));
                world.user.succeed("kt acls remove --force --topic a");
                wait_until(LIMIT, "the topic shows", || lists_a(&world.user));
            }
        }
        world.user.succeed("kt broker-ctl kill 3");
        wait_until(LIMIT, "the broker is fenced", || {
            world.user.succeed("kt topics describe b --jq '.[].leader'") == "null\n"
        });
        world.check(Some("b"));
    }
}
