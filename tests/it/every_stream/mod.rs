//! What every part that follows a topic or writes to one must do while that topic changes. `table` lists the parts.

mod pipe;
pub mod sources;
mod table;

use std::thread;

use self::pipe::Pipe;
use self::table::{Input, ROWS, Role, Row};
use crate::support::broker::Broker;
use crate::support::outage::{FORGETFUL, Outage};
use crate::support::user::User;
use crate::support::{free_port_range, many_processes};

const OVERRIDES: [&str; 9] = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
    "auto.create.topics.enable=false",
    // With kt's short defaults, the load of all rows can cause elections that no test has asked for.
    "broker.session.timeout.ms=4000",
    "controller.quorum.fetch.timeout.ms=3000",
    "group.initial.rebalance.delay.ms=0",
    "group.min.session.timeout.ms=100",
    "offsets.topic.num.partitions=3",
    "transaction.state.log.num.partitions=3",
];
/// The last release without topic ids.
const WITHOUT_IDS: &str = "--as-version 2.7";

/// Starts the rows on three nodes, lets two records through each, and then runs the steps. `between` runs once.
fn walk(options: &str, before: impl Fn(&mut Pipe) + Sync, between: &str, after: impl Fn(&mut Pipe) + Sync) {
    let _turn = many_processes();
    let control = format!("127.0.0.1:{}", free_port_range(1));
    let mut words = vec!["--nodes", "3", "--control", &control];
    words.extend(OVERRIDES.iter().flat_map(|setting| ["--override", setting]));
    words.extend(options.split_whitespace());
    let broker = Broker::with_args(&words);

    let start = |row: &'static Row| {
        let mut pipe = Pipe::start(row, broker.bootstrap(), "1:2:3");
        pipe.send(0..2);
        pipe.expect(0..2);
        before(&mut pipe);
        pipe
    };
    let pipes = side_by_side(ROWS.iter().filter(|row| row.runs()), |row| row.name, start);
    if !between.is_empty() {
        User::of(broker.bootstrap()).succeed(&format!("KT_CONTROL={control} kt broker-ctl {between}"));
    }
    side_by_side(pipes, |pipe| pipe.row.name, |mut pipe| after(&mut pipe));
}

/// The name of a thread tells which row has failed.
fn side_by_side<I: Send, O: Send>(
    items: impl IntoIterator<Item = I>,
    name: impl Fn(&I) -> &'static str,
    step: impl Fn(I) -> O + Sync,
) -> Vec<O> {
    thread::scope(|scope| {
        let step = &step;
        let spawn = |item: I| {
            let name = name(&item);
            let thread = thread::Builder::new().name(name.to_owned());
            (name, thread.spawn_scoped(scope, move || step(item)).expect("a thread"))
        };
        let (mut results, mut failed) = (Vec::new(), Vec::new());
        for (name, thread) in Vec::from_iter(items.into_iter().map(spawn)) {
            match thread.join() {
                Ok(result) => results.push(result),
                Err(_) => failed.push(name),
            }
        }
        assert!(failed.is_empty(), "these rows have failed: {failed:?}");
        results
    })
}

fn walk_each(options: &str, step: impl Fn(&mut Pipe) + Sync) {
    walk(options, |_| (), "", step);
}

#[test]
fn a_new_partition_is_read_from_its_start() {
    walk_each("", |pipe| {
        pipe.while_frozen(|pipe| {
            pipe.on_topic("kt topics alter $T --partitions 2");
            if pipe.row.follows() {
                pipe.fill(1, 2..4);
            }
        });
        pipe.send(4..6);
        match pipe.row.role {
            Role::Follows | Role::FollowsAsKafka => pipe.expect_in_any_order(0..6),
            Role::FollowsAssigned | Role::Writes => pipe.expect_in_any_order([0, 1, 4, 5]),
        }
        if pipe.row.follows() {
            pipe.expect_note(&["new partition"]);
        }
    });
}

fn recreate(pipe: &mut Pipe) {
    // The new topic grows past the old offsets before the consumer can see that it is empty.
    pipe.while_frozen(|pipe| {
        pipe.on_topic("kt topics delete $T && kt topics create $T --replica-assignment 1:2:3");
        if pipe.row.follows() {
            pipe.fill(0, 2..6);
        }
    });
    pipe.send(6..8);
    if !pipe.row.outlasts_recreation {
        return pipe.expect_note(&["deleted"]);
    }
    match pipe.row.role {
        Role::Follows | Role::FollowsAssigned => pipe.expect(0..8),
        Role::FollowsAsKafka => pipe.expect([0, 1, 4, 5, 6, 7]),
        Role::Writes => return pipe.expect_last(6..8),
    }
    pipe.expect_note(&["deleted and created again"]);
}

#[test]
fn a_recreated_topic_is_not_taken_for_the_old_one() {
    walk_each("", recreate);
}

#[test]
fn a_recreated_topic_is_noticed_without_topic_ids() {
    walk_each(WITHOUT_IDS, recreate);
}

#[test]
fn what_retention_takes_first_is_reported() {
    walk_each("", |pipe| {
        if !pipe.row.follows() {
            pipe.on_topic("kt delete-records $T --before-offset -1");
            pipe.send(2..4);
            return pipe.expect(2..4);
        }
        pipe.while_frozen(|pipe| {
            // A fetch that is under way may bring the first of these, but not the second.
            pipe.fill(0, 2..3);
            pipe.fill(0, 3..4);
            pipe.on_topic("kt delete-records $T --before-offset 4");
            pipe.fill(0, 4..6);
        });
        pipe.expect_last(4..6);
        pipe.expect_note(&["has been deleted"]);
    });
}

#[test]
fn a_dead_leader_loses_nothing_and_repeats_nothing() {
    walk(
        "",
        |pipe| pipe.send(2..4),
        "kill 1",
        |pipe| {
            pipe.send(4..6);
            pipe.expect(0..6);
        },
    );
}

#[test]
fn a_restart_after_lost_responses_repeats_nothing() {
    let _turn = many_processes();
    let writers = ROWS.iter().filter(|row| row.runs() && !row.follows());

    side_by_side(
        writers,
        |row| row.name,
        |row| {
            lose_responses_and_restart(row, "");
            lose_responses_and_restart(row, FORGETFUL);
        },
    );
}

fn lose_responses_and_restart(row: &'static Row, options: &str) {
    let outage = Outage::start(options);
    let mut pipe = Pipe::start(row, &outage.servers, "1");
    pipe.send(0..2);
    pipe.expect(0..2);

    // The low limit makes a writer split its records into batches, of which several are then in flight.
    pipe.on_topic("kt configs alter --topic $T --add-config max.message.bytes=2000");
    let (end, answered_requests) = match row.input {
        // The form takes one record at a time.
        Input::Console => (5, 1),
        _ => (400, 12),
    };
    outage.lose_responses_after(answered_requests);

    thread::scope(|scope| {
        scope.spawn(|| {
            outage.wait_for_lost_responses(1);
            outage.restart();
        });
        pipe.send(2..end);
    });
    pipe.expect(0..end);
}

#[test]
fn a_low_limit_keeps_the_order_and_a_record_above_it_is_reported() {
    walk_each("", |pipe| {
        let lower = "kt configs alter --topic $T --add-config max.message.bytes=2000";
        if pipe.row.follows() {
            // Batches that are larger than the limit has become can still be read.
            pipe.while_frozen(|pipe| {
                pipe.fill(0, 2..40);
                pipe.on_topic(lower);
            });
            return pipe.expect(0..40);
        }
        pipe.on_topic(lower);
        pipe.send(2..40);
        pipe.expect(0..40);
        pipe.send_large(40, 3000);
        pipe.expect_note(&["max.message.bytes", "larger than the max message size"]);
    });
}

#[test]
fn missing_rights_are_reported() {
    walk_each("", |pipe| {
        let operation = if pipe.row.follows() { "Read" } else { "Write" };
        pipe.on_topic(&format!(
            "kt acls --add --topic $T --allow-principal 'User:*' --operation All && \
             kt acls --add --topic $T --deny-principal 'User:*' --operation {operation}"
        ));
        pipe.send_until_noted(&["uthoriz"]);
    });
}
