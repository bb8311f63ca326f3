//! All verbs select groups alike, and name those that they leave out.

use crate::support::broker::Broker;
use crate::support::session::Session;
use crate::support::user::User;

fn shop() -> (User, Broker) {
    let (user, broker) = User::with_broker("--topic orders:1 --topic mails:1");
    user.succeed(
        "set -e; seq 5 | kt produce orders; seq 5 | kt produce mails
         kt groups reset shop-billing audit -t orders --to-latest --execute
         kt groups reset shop-mailer -t mails --to-latest --execute",
    );

    (user, broker)
}

fn offsets(user: &User) -> String {
    let fields = r#"map("\(.group) \(.topic) \(.current_offset)") | sort | join(", ")"#;
    let text = user.succeed(&format!("kt consumer-groups describe --all-groups --jq '{fields}'"));

    text.trim().to_owned()
}

#[test]
fn a_pattern_changes_only_the_readers_of_a_topic() {
    let (user, _broker) = shop();
    let left_out = "leaves out group shop-mailer, without an offset or an assignment in orders";

    user.warn(
        "kt groups reset --regex 'shop-.*' -t orders --to-earliest --execute",
        left_out,
    );
    assert_eq!(
        offsets(&user),
        "audit orders 5, shop-billing orders 0, shop-mailer mails 5"
    );
    user.fail(
        "kt groups reset --regex shop-mailer -t orders --to-earliest --execute",
        "no group is left",
    );

    user.succeed("kt groups reset --regex 'shop-.*' -t orders -t mails --to-offset 1 --execute");
    assert_eq!(
        offsets(&user),
        "audit orders 5, shop-billing orders 1, shop-mailer mails 1"
    );

    assert_eq!(
        user.succeed("kt consumer-groups list --regex 'shop.*' -t orders"),
        "shop-billing\n"
    );
    assert_eq!(user.rows("kt groups delete-offsets --all-groups orders").len(), 2);
    assert_eq!(offsets(&user), "shop-mailer mails 1");
}

#[test]
fn states_and_types_select_groups() {
    let (user, _broker) = shop();
    user.succeed("kt share-groups reset-offsets packers --topic orders --to-earliest --execute");
    let mut member = user.start("kt console-consumer mails -g busy --from-beginning");
    member.wait_for("5");

    let running = user.succeed("kt groups describe --in-state stable --jq '.[].group'");
    assert_eq!(running, "busy\n");

    user.warn(
        "kt groups delete --all-groups --state empty --type classic --of-topic orders",
        "group packers, of another type",
    );
    let left = user.succeed("kt groups list --jq 'map(.group) | sort | join(\" \")'");
    assert_eq!(left, "busy packers shop-mailer\n");
}

#[test]
fn a_backup_names_the_groups_of_other_types() {
    let (user, _broker) = shop();
    user.succeed("kt share-groups reset-offsets packers --topic orders --to-earliest --execute");

    let backup = "--all-groups --to-current --export";
    user.warn(
        &format!("kt consumer-groups reset-offsets {backup}"),
        "leaves out share group packers",
    );
    user.fail(
        &format!("kt groups reset {backup} > all.csv"),
        "only the consumer groups are included",
    );

    let of_type = user.succeed(&format!("kt groups reset {backup} --of-type classic,consumer"));
    assert!(of_type.contains("audit,orders,0,5"), "{of_type}");
    assert_eq!(user.succeed("cat all.csv"), of_type);

    let shares = user.succeed(&format!("kt groups reset {backup} --of-type share"));
    assert_eq!(shares.trim(), "packers,orders,0,0");
    user.fail(
        "kt groups reset --all-groups --of-type classic --from-file all.csv",
        "omit --of-type",
    );
}

#[test]
fn a_restore_can_skip_deleted_topics_and_running_groups() {
    let (user, _broker) = shop();
    user.succeed(
        "set -e; kt groups reset --all-groups --to-current --export > all.csv
         kt groups reset audit shop-billing --to-earliest --execute; kt topics delete mails",
    );
    let mut member = user.start("kt console-consumer orders -g audit -X enable.auto.commit=false");
    member.wait_for("5");

    let restore = "kt groups reset --all-groups --from-file all.csv --execute";
    user.fail(restore, "--skip-unavailable");
    assert_eq!(offsets(&user), "audit orders 0, shop-billing orders 0");

    user.warn(&format!("{restore} --skip-unavailable"), "skipping group 'audit'");
    assert_eq!(offsets(&user), "audit orders 0, shop-billing orders 5");
}

#[test]
fn a_reset_says_that_it_cannot_look_for_other_consumers() {
    let (user, _broker) = User::with_broker(
        "--topic t:1 --override allow.everyone.if.no.acl.found=true --override super.users=User:admin",
    );
    let reset = "kt groups reset g -t t --to-earliest --execute";

    user.succeed(reset);
    assert!(!user.run(reset).err().contains("not checked"));

    user.succeed("kt acls add --topic __consumer_offsets --allow-principal User:other");
    user.warn(
        reset,
        "not checked whether a consumer with assign() overwrites the reset of group g",
    );
}

#[test]
fn every_tool_takes_the_same_patterns() {
    let (user, _broker) = User::with_broker("--topic ev-1:1 --topic ev-2:1 --topic other:1");
    user.succeed(
        "set -e; for topic in ev-1 ev-2 other; do seq 5 | kt produce $topic; done
         kt groups reset app-1 app-2 'app-[1]' audit -t ev-1 -t ev-2 -t other --to-earliest --execute --accept misspelled-name",
    );
    let selected =
        |line: &str, field: &str| user.succeed(&format!("kt {line} --jq 'map(.{field}) | unique | join(\" \")'"));

    for (line, field) in [
        ("topics describe 'ev-.*'", "topic"),
        ("topics list --regex 'ev-.*'", "topic"),
        ("topics list 'ev.{1,2}'", "topic"),
        ("consume 'ev-.*' -o json", "topic"),
        ("consume ev-1 'ev-[2-9]' -o json", "topic"),
        ("configs set 'ev-.*' segment.ms=1d", "entity"),
        ("configs describe --include 'ev-.*'", "entity"),
        ("configs get 'ev-[0-9]' segment.ms", "entity"),
        ("configs unset 'ev-.*' segment.ms", "entity"),
        ("groups describe audit -t 'ev-.*'", "topic"),
        ("groups reset audit -t 'ev-.*:0' --to-latest", "topic"),
        ("groups delete-offsets audit 'ev-.*'", "topic"),
        ("delete-records 'ev-.*' --before-offset 2", "topic"),
    ] {
        assert_eq!(selected(line, field), "ev-1 ev-2\n", "{line}");
    }

    for (line, groups) in [
        ("groups list 'app-.'", "app-1 app-2\n"),
        ("groups describe 'app-[0-9]'", "app-1 app-2\n"),
        ("groups describe audit '(app-2)'", "app-2 audit\n"),
        ("groups describe 'app-[1]'", "app-[1]\n"),
        ("groups reset '(app-.)' --to-latest", "app-1 app-2\n"),
        ("lag 'aud.*' --allowed-lag 100", "audit\n"),
    ] {
        assert_eq!(selected(line, "group"), groups, "{line}");
    }

    user.fail("kt configs set 'ev-*' segment.ms=1d", "write 'ev-.*'");
    let mut asking = Session::start(user.command("kt configs set 'ev-.*' segment.ms=3d"));
    assert!(asking.wait_for("Continue?").contains("ev-2"));
    asking.press("n\n");
    assert_eq!(asking.finish(), Some(1));

    user.fail("kt groups delete 'app-*'", "write 'app-.*'");
    user.fail("kt groups reset 'nope.*' -t other --to-latest --execute", "no group");
    user.fail("kt delete-records 'nope.*' --before-offset 2", "nope.*");

    user.warn("kt configs set '.*' segment.ms=2d", "skipping __consumer_offsets");
    assert_eq!(user.succeed("kt configs get 'oth.*' segment.ms"), "other\t172800000\n");
}
