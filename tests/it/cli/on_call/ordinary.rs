//! No ordinary state gets a finding from `kt status`.

use std::any::Any;

use rdkafka::TopicPartitionList;
use rdkafka::consumer::Consumer;

use super::{STEADY, commit, member_of};
use crate::interop::librdkafka_transactions::consumer;
use crate::support::in_parallel;
use crate::support::user::User;

struct State {
    name: &'static str,
    broker: &'static str,
    shell: &'static str,
    /// Returns what must stay alive while the state lasts.
    stage: fn(&User) -> Option<Box<dyn Any>>,
    /// The ids of the findings. They are risks, which do not fail the command.
    risks: &'static str,
}

const PLAIN: State = State {
    name: "",
    broker: "--topic t",
    shell: "seq 9 | kt produce t",
    stage: |_| None,
    risks: "",
};

const STATES: [State; 8] = [
    State {
        name: "a reassignment",
        broker: "--nodes 3",
        shell: "kt topics create t --replica-assignment 1:2 && yes $(seq 1000) | head -n 2000 | kt produce t; \
                echo '{\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,3]}]}' > move.json && \
                kt reassign-partitions --execute --reassignment-json-file move.json --throttle 2000 && \
                kt status --jq '.moving_partitions[]' | grep t-0",
        ..PLAIN
    },
    State {
        name: "a new topic",
        broker: "--nodes 3",
        shell: "kt topics create new --partitions 30 --replication-factor 3",
        ..PLAIN
    },
    State {
        name: "a deleted topic",
        shell: "seq 9 | kt produce t && kt groups reset g --topic t --to-offset 1 --execute && kt topics delete t --yes",
        ..PLAIN
    },
    State {
        name: "an abandoned group",
        shell: "seq 9 | kt produce t && kt consume t --group debug --from-beginning --max-messages 1",
        risks: "idle-group\n",
        ..PLAIN
    },
    State {
        name: "manual assignment",
        stage: assign_manually,
        ..PLAIN
    },
    State {
        name: "a Streams group between two commits",
        stage: wait_for_the_next_commit,
        ..PLAIN
    },
    State {
        name: "an expired transaction marker",
        shell: "echo a | kt produce t --atomic && kt groups reset g --topic t --to-offset 1 --execute && \
                kt topics purge t --yes",
        stage: |user| Some(Box::new(member_of(user, "g"))),
        ..PLAIN
    },
    State {
        name: "prefixed ACLs",
        shell: "kt acls add --topic t --group g --resource-pattern-type prefixed --allow-principal User:app --consumer",
        ..PLAIN
    },
];

fn assign_manually(user: &User) -> Option<Box<dyn Any>> {
    let reader = consumer(&user.servers, "g", "read_committed", &[]);
    let mut partitions = TopicPartitionList::new();
    partitions.add_partition("t", 0);
    reader.assign(&partitions).unwrap();

    for offset in [2, 9] {
        commit(&reader, offset);
    }
    user.succeed("seq 3 | kt produce t");
    Some(Box::new(reader))
}

/// Kafka Streams commits only after it has processed something, and then up to 30 seconds later.
fn wait_for_the_next_commit(user: &User) -> Option<Box<dyn Any>> {
    let member = member_of(user, "g");
    for offset in [3, 6, 9] {
        commit(&member, offset);
    }

    user.succeed("seq 3 | kt produce t");
    Some(Box::new(member))
}

#[test]
fn no_ordinary_state_is_an_alarm() {
    in_parallel(&STATES, 4, |state| {
        let (user, _broker) = User::with_broker(&format!("{} {STEADY}", state.broker));
        user.succeed(state.shell);
        let _actors = (state.stage)(&user);

        let done = user.run("kt status --jq '.findings[].id'");
        assert_eq!((done.exit, done.out().as_str()), (0, state.risks), "{}", state.name);
    });
}
