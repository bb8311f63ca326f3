//! `kt consume --from-group`.

use kt_formats::wire::api::ApiKey::{ConsumerGroupHeartbeat, JoinGroup, OffsetCommit};

use crate::support::network::Network;
use crate::support::user::User;

#[test]
fn it_starts_at_the_commits_and_leaves_the_group_alone() {
    let (user, _broker) = User::with_broker("--topic t:2");
    user.succeed("seq 0 4 | kt produce t -p 0 && kt groups reset g -t t:0 --to-offset 2 --execute");

    let network = Network::to(&user.servers);
    for (command, expected) in [
        ("consume t", "2 3 4"),
        ("consume t -n 1", "2"),
        ("consume t --last 9", "2 3 4"),
        ("consume t --last 1h", "2 3 4"),
        ("consume t -p 0 --until-offset 4", "2 3"),
        ("consume t -p 0 --until-offset 1", ""),
        ("consume t --follow -n 3", "2 3 4"),
        ("console-consumer t -n 2", "2 3"),
    ] {
        let printed = user.succeed(&format!("kt {command} --from-group g --map {}", network.map));
        assert_eq!(Vec::from_iter(printed.lines()).join(" "), expected, "{command}");
    }

    for api in [JoinGroup, ConsumerGroupHeartbeat, OffsetCommit] {
        assert_eq!(network.count(api), 0, "{api:?}");
    }
}

#[test]
fn missing_commits_and_deleted_records_are_reported() {
    let (user, _broker) = User::with_broker("--topic t:2 --topic other:1");
    user.succeed("seq 0 4 | kt produce t -p 0 && echo x | kt produce t -p 1");
    user.succeed("kt groups reset g -t t:0 --to-offset 2 --execute");

    user.fail("kt consume t --from-group absent", "does not exist");
    user.fail(
        "kt consume other --from-group g",
        "no committed offsets for other, only for t",
    );

    let uncommitted = "kt consume t -p 1 --from-group g";
    user.warn(uncommitted, "no committed offset in partition t-1");
    assert_eq!(user.succeed(uncommitted), "x\n");
    assert_eq!(user.succeed(&format!("{uncommitted} -X auto.offset.reset=latest")), "");

    user.succeed("kt delete-records t -p 0 --before-offset 4 --yes");
    let overtaken = user.run("kt consume t -p 0 --from-group g");
    assert_eq!((overtaken.exit, overtaken.out().as_str()), (1, "4\n"));
    assert!(overtaken.err().contains("offsets 2 to 3"), "{}", overtaken.err());
}
