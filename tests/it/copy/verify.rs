//! `kt copy --verify`.

use super::{KEEPING, Sides, source};

const VERIFY: &str = "kt copy --to there --topic t --verify";

#[test]
fn each_difference_is_named_and_nothing_is_changed() {
    let sides = Sides::new(&source(), KEEPING);
    let user = &sides.from;
    user.make_history();
    user.succeed("kt configs alter --topic t --add-config segment.ms=9999999");
    user.fail(VERIFY, "the target has no topic t");
    assert_eq!(sides.copy("--topic t"), 1540);
    user.fail(VERIFY, "group 'g' has no offset in the target");
    user.fail(VERIFY, "segment.ms is 9999999 in the source");
    user.succeed(&format!("{VERIFY} --with nothing"));
    sides.copy("--topic t --with configs,groups");
    assert_eq!(user.rows(VERIFY)[0]["equal"], 1540);

    user.succeed("kt copy --to ./b --topic t --with groups && kt delete-records t --before-offset 130");
    user.succeed("kt copy --to ./b --topic t --verify && kt copy --from ./b --to there --verify");
    user.warn(VERIFY, "the target has 10 records before the first");
    sides
        .to
        .succeed("kt consumer-groups reset-offsets g --topic t:1 --shift-by 2 --execute");
    user.fail(VERIFY, "partition t-1: group 'g' would skip 2 records");
    user.succeed("echo a | kt produce t -p 0");
    user.fail(VERIFY, "partition t-0: 1 records of the source are not in the target");
    sides.to.succeed("echo b | kt produce t -p 2");
    user.fail(VERIFY, "partition t-2: 1 records of the target are not in the source");
    user.fail(
        &format!("kt copy --to {} --topic t --verify", user.servers),
        "compared with itself",
    );
}

#[test]
fn the_rules_of_the_copy_apply_and_what_cannot_be_read_is_no_proof() {
    let open = "--override super.users= --override allow.everyone.if.no.acl.found=true";
    let sides = Sides::new(&source(), &format!("{KEEPING} {open}"));
    let rules = "--filter 'value.n>10' --mask value.mail";
    sides.from.fill(0..30, "");
    let copied = sides.copy(&format!("--topic t {rules}"));
    assert_eq!(sides.from.rows(&format!("{VERIFY} {rules}"))[0]["equal"], copied);
    sides.from.fail(VERIFY, "are not in the target");

    sides
        .to
        .succeed("kt acls add --topic t --allow-principal User:ANONYMOUS --operation Write");
    sides.from.fail(&format!("{VERIFY} {rules} --with nothing"), "uthoriz");
    sides.from.fill(30..33, "");
    assert_eq!(
        sides.copy(&format!("--topic t {rules}")),
        3,
        "copying needs no right to read"
    );
}
