//! A refusal stays on its form, in the user's words.

use super::{Console, plan};
use crate::support::user::User;

#[test]
fn a_reset_that_a_new_member_prevents_returns_to_its_form() {
    let (user, _broker) = User::with_broker("--topic t:1 --override group.initial.rebalance.delay.ms=0");
    user.succeed("seq 9 | kt produce t && kt consume t -g g --from-beginning -n 9");
    let console = Console::of(&user, "");

    let (_, planned) = console.post("group/reset", "group=g&to=offset&at=4");
    let _member = user.start("kt console-consumer t -g g");
    user.succeed("kt broker-ctl wait stable g");

    let (status, page) = console.post("group/reset", &plan(&planned));
    assert!(status >= 400 && page.contains(r#"name="at" value="4""#), "{page}");
    assert!(
        page.contains("Stop its consumers") && !page.contains("coordinator"),
        "{page}"
    );

    let (_, page) = console.post("group/delete", "group=g");
    assert!(!page.contains("Invalid request"), "{page}");
    assert!(page.contains(r#"href="/c/cluster/group?group=g">Go back"#), "{page}");
}

#[test]
fn extreme_and_mistyped_values_are_not_planned_as_something_else() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 9 | kt produce t && kt groups reset g --topic t --to-offset 4 --execute");
    let console = Console::of(&user, "");

    console.change("group/reset", &format!("group=g&to=shift&at={}", i64::MAX));
    assert_eq!(user.succeed("kt lag g --partitions --jq '.[].offset'"), "9\n");

    let acl = "principal=User:+alice&permission=DENY&operation=READ&type=TOPIC&name=t";
    let (status, page) = console.post("acls/add", acl);
    assert!(status == 409 && page.contains("as in User:alice"), "{page}");
}

#[test]
fn the_planner_gives_no_advice_for_the_command_line() {
    let (user, _broker) = User::with_broker("--nodes 3 --topic t:3:3");
    user.succeed("kt broker-ctl stop 3");
    let console = Console::of(&user, "");

    let page = console.page("reassignments/plan?goal=count");
    assert!(
        page.contains("is down; start it") && !page.contains("--drain"),
        "{page}"
    );
}

#[cfg(feature = "schemas")]
#[test]
fn an_incompatible_schema_is_explained_in_words() {
    let user = User::of("");
    let (console, _) = Console::start(&user, "kt broker --port 0 --ui=0 --schema-registry=0", "embedded");
    console.change("schemas/register", "subject=s&schema=%22string%22");

    let (_, page) = console.post("schemas/register", "subject=s&schema=%22int%22");
    assert!(page.contains("does not match"), "{page}");
    assert!(!page.contains("errorType") && !page.contains("oldSchema"), "{page}");
}
