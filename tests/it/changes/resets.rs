//! A reset says what it misses, and what may overwrite it.

use kt_formats::wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kt_formats::wire::messages::{GroupId, OffsetCommitRequest, OffsetFetchRequest, TopicName};

use crate::support::broker::Broker;
use crate::support::terminal::{StartedBy, screen};
use crate::support::user::{LIMIT, User};
use crate::support::wait_until;
use crate::support::wire::{group_coordinator, text};

/// Topic `t` has two partitions, and five records in the first.
fn filled(options: &str) -> (User, Broker) {
    let (user, broker) = User::with_broker(&format!("--topic t:2 --topic other:1 {options}"));

    user.succeed("seq 5 | kt produce t -p 0");
    (user, broker)
}

/// Commits offset 3 of `t-0` for group `g`, without joining it.
fn commit(user: &User, leader_epoch: i32) {
    let partition = OffsetCommitRequestPartition::default()
        .with_committed_offset(3)
        .with_committed_leader_epoch(leader_epoch)
        .with_committed_metadata(Some(text("state")));
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(text("t")))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(GroupId(text("g")))
        .with_generation_id_or_member_epoch(-1)
        .with_topics(vec![topic]);

    let mut coordinator = group_coordinator(&user.servers, "g");
    wait_until(LIMIT, "a commit", || {
        coordinator.call(&request, 7).topics[0].partitions[0].error_code == 0
    });
}

/// The first offset of a group, and its metadata.
fn committed(user: &User, group: &str) -> String {
    let request = OffsetFetchRequest::default()
        .with_group_id(GroupId(text(group)))
        .with_topics(None);
    let response = group_coordinator(&user.servers, group).call(&request, 7);

    let partition = &response.topics[0].partitions[0];
    format!(
        "{}:{}",
        partition.committed_offset,
        partition.metadata.as_deref().unwrap()
    )
}

#[test]
fn a_replay_covers_the_partitions_without_a_commit() {
    let (user, _broker) = filled("");
    commit(&user, -1);

    user.warn("kt groups reset g --shift-by -1", "leaves out partition t-1");

    user.succeed("kt groups reset g --to-earliest --execute");
    assert_eq!(
        user.succeed("kt groups reset g --to-current --export | sort"),
        "\nt,0,0\nt,1,0\n"
    );
}

#[test]
fn metadata_stays_with_its_offset_and_is_copied_with_it() {
    let (user, _broker) = filled("");
    commit(&user, -1);

    user.succeed("kt groups reset g --to-offset 3 --execute && kt groups reset new --to-group g --execute");
    assert_eq!([committed(&user, "g"), committed(&user, "new")], ["3:state"; 2]);

    user.succeed("kt groups reset new --shift-by 1 --execute");
    user.fail("kt groups reset new --to-group typo --execute", "does not exist");
    user.fail(
        "kt groups reset new --to-group g --topic other --execute",
        "no offsets in these topics",
    );
    assert_eq!(committed(&user, "new"), "4:");
}

#[test]
fn a_reset_fails_if_acls_hide_all_offsets() {
    let (user, _broker) = filled("--override allow.everyone.if.no.acl.found=true --override super.users=User:admin");
    commit(&user, -1);
    user.succeed("kt acls add t --allow-principal User:other");

    for groups in ["g", "--all-groups"] {
        user.fail(
            &format!("kt groups reset {groups} --to-earliest --execute"),
            "not allowed to describe t",
        );
    }
}

#[test]
fn a_consumer_that_commits_without_joining_is_noticed() {
    let (user, _broker) = filled("");
    commit(&user, 0);

    std::thread::scope(|scope| {
        let resets = scope.spawn(|| {
            user.fail(
                "kt groups reset g --to-earliest --execute --wait-inactive 2s",
                "is still committing",
            );
            for change in ["reset g --to-earliest", "delete g", "delete-offsets g t:0 --dry-run"] {
                user.fail(&format!("kt groups {change}"), "--accept running-consumer");
            }

            user.succeed("kt groups reset g --to-earliest --export && kt groups reset g -t t:1 --to-latest --execute");
        });
        wait_until(LIMIT, "the resets", || {
            commit(&user, 0);
            resets.is_finished()
        });
    });

    user.succeed("kt groups reset g --to-earliest --execute --wait-inactive 1s");
    assert_eq!(committed(&user, "g"), "0:");
}

#[test]
fn a_consumer_that_shows_only_afterwards_fails_the_change() {
    let (user, _broker) = filled("--override allow.everyone.if.no.acl.found=true --override super.users=User:admin");
    commit(&user, -1);
    user.succeed("kt acls add --topic __consumer_offsets --allow-principal User:other");

    std::thread::scope(|scope| {
        let reset = scope.spawn(|| user.fail("kt groups reset g --to-earliest --execute >&2", "does not hold"));

        // An idle consumer repeats its offset, which only the hidden topic would show.
        wait_until(LIMIT, "the reset", || {
            commit(&user, -1);
            reset.is_finished()
        });
    });
}

#[test]
fn a_group_with_a_static_member_is_exported_and_then_freed() {
    let (user, _broker) = filled("");
    let mut consumer = user.start("kt consume t -g g -X group.instance.id=pod-0 -X session.timeout.ms=300000");
    user.succeed("kt broker-ctl wait stable g && kt install-links bin");
    consumer.signal(libc::SIGTERM);
    consumer.finish();

    assert_eq!(user.succeed("kt consumer-groups list --topic t"), "g\n");
    assert_eq!(user.rows("kt groups list -t other").len(), 0);
    user.fail("kt groups list --topic typo", "typo");

    user.warn(
        "kt groups reset g -t t --by-duration 1h --export > plan.csv",
        "active members",
    );
    user.fail(
        "kt groups reset g -t t --to-earliest --execute",
        "kt groups remove-members g pod-0",
    );
    user.fail("kt groups remove-members g pod-0 pod-1", "its members: pod-0");
    user.succeed("kt groups remove-members g pod-0 --dry-run && kt groups remove-members g pod-0");

    user.succeed(
        "kafka-consumer-groups.sh --bootstrap-server $KT_BOOTSTRAP_SERVER --reset-offsets --group g \
         --from-file plan.csv --execute",
    );
    assert_eq!(committed(&user, "g"), "0:");
    assert_eq!(user.succeed("kt consumer-groups list --topic t"), "g\n");
}

fn offsets(user: &User) -> String {
    user.succeed(
        r#"kt groups describe --jq '[.[] | select(.topic == "t" and .partition == 0) | "\(.group)=\(.current_offset)"] | join(" ")'"#,
    )
}

#[test]
fn a_file_restores_its_own_groups() {
    let (user, _broker) = filled("");
    user.succeed(
        "set -e; kt groups reset a b -t t --to-offset 2 --execute; kt groups reset --all-groups --to-current --export > all.csv
         kt groups delete b; kt groups reset a new -t t --to-latest --execute",
    );

    user.succeed("kt groups reset --all-groups --from-file all.csv --execute");
    assert_eq!(offsets(&user), "a=2 b=2 new=5\n");

    user.succeed("kt groups reset --regex 'a|b' --to-earliest --execute");
    user.fail(
        "kt groups reset a new --from-file all.csv --execute",
        "no group was reset",
    );
    user.succeed("kt groups reset --regex b --from-file all.csv --execute");
    assert_eq!(offsets(&user), "a=0 b=2 new=5\n");
}

#[test]
fn patterns_choose_groups_and_options_narrow_a_description() {
    let (user, _broker) = filled("");
    user.succeed("kt groups reset a.1 ax1 b -t t -t other --to-earliest --execute");

    let rows =
        user.succeed("kt groups describe --regex 'a.*' --only-with-lag --jq '.[] | [.group, .topic, .partition]'");
    assert_eq!(rows, "[\"a.1\",\"t\",0]\n[\"ax1\",\"t\",0]\n");
    assert_eq!(user.rows("kt consumer-groups describe a.1 --topic other").len(), 1);
    user.fail("kt groups describe b --topic typo", "typo");

    user.fail("kt groups delete --regex a", "must match the whole name");
    user.succeed("kt groups delete --regex 'a.*'");
    assert_eq!(offsets(&user), "b=0\n");
}

#[test]
fn a_backup_invents_no_offsets() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("seq 3 | kt produce t -p 0 && kt groups reset g -t t:1 --to-earliest --execute");

    assert_eq!(
        user.succeed("kt groups reset --all-groups -t t --to-current --export")
            .trim(),
        "g,t,1,0"
    );
    assert_eq!(
        user.succeed("kt groups reset g -t t --to-current --export").trim(),
        "t,1,0"
    );
    user.fail("kt groups describe g -t t:1", "without partitions");
}

#[test]
fn a_commit_beyond_the_end_is_no_total_lag_of_zero() {
    let (user, _broker) = User::with_broker("--topic t:1");
    commit(&user, -1);

    let shown = screen(user.command("kt groups describe g"), (80, 100), StartedBy::Script);
    assert!(shown.contains("total lag: unknown"), "{shown}");
}
