//! Backup directories.

use super::{KEEPING, Sides, source};
use crate::support::user::LIMIT;
use crate::support::{copy_dir, tests_dir, wait_until};

#[test]
fn a_backup_grows_survives_a_kill_and_comes_back_whole() {
    let sides = Sides::new(&source(), KEEPING);
    let user = &sides.from;
    user.make_history();
    let mut slow = user.start("kt copy --to ./b --topic t --rate 1kB");
    wait_until(LIMIT, "a segment is there", || user.run("ls b/t-*/*.log").exit == 0);
    slow.signal(libc::SIGKILL);
    slow.finish();
    user.fail("kt copy --from ./b --to there --dry-run", "the backup was cut short");
    user.succeed("kt copy --to ./b --topic t");
    user.fail(
        "kt copy --from ./b --to there --with groups",
        "made without '--with groups'",
    );
    user.fill(2000..2030, "");
    assert_eq!(user.rows("kt copy --to ./b --topic t --with groups")[0]["records"], 30);
    let dumped =
        user.succeed("kt dump-log --files $(ls b/t-*/*.log | paste -sd,) --print-data-log | grep -c '^| offset'");
    assert_eq!(dumped, "1570\n");
    assert_eq!(sides.copy("--from ./b --with groups"), 1570);
    sides.assert_equal("t");
    assert_eq!(sides.to.next_keys("t"), user.next_keys("t"));
    assert_eq!(sides.copy("--from ./b"), 0);
}

#[test]
fn a_restore_tells_what_the_backup_has_missed() {
    let sides = Sides::new(&source(), KEEPING);
    let user = &sides.from;
    user.fill(0..30, "");
    user.succeed("kt copy --to ./b --topic t");
    user.fill(30..60, "");
    user.succeed("kt delete-records t --before-offset 15");
    user.fail("kt copy --to ./b --topic t", "deleted before they were copied");
    user.succeed("kt copy --to ./b --topic t");
    user.fail(
        "kt copy --from ./b --to there",
        "the backup lacks offsets 10 to 14 of partition t-0",
    );
    assert_eq!(sides.to.records("t").len(), 45);
}

#[test]
fn a_damaged_backup_restores_nothing() {
    let sides = Sides::new(&source(), KEEPING);
    let user = &sides.from;
    user.fill(0..300, "");
    user.succeed("kt copy --to ./good --topic t");
    let last = "bad/t-2/00000000000000000000.log";
    for (damage, why) in [
        (
            format!("printf X | dd of={last} bs=1 seek=900 conv=notrunc"),
            "its checksum does not match",
        ),
        (format!("truncate -s -1 {last}"), "is damaged: it has"),
        (format!("rm {last}"), last),
        (
            "sed -i 's/\"goal\": 100/\"goal\": 10/' bad/manifest.json".to_owned(),
            "manifest.json is damaged",
        ),
        (
            "sed -i 's/\"version\": 1/\"version\": 2/' bad/manifest.json".to_owned(),
            "needs a newer kt",
        ),
        ("rm bad/manifest.json".to_owned(), "is no backup"),
    ] {
        user.succeed(&format!("rm -rf bad && cp -r good bad && {damage}"));
        user.fail("kt copy --from ./bad --to there", why);
        assert_eq!(sides.to.succeed("kt topics list").trim(), "");
    }
    user.fail("kt copy --to ./bad --topic t", "neither empty nor a backup");
    user.fail("kt copy --to ./good --topic t --last 5", "other options");
    user.succeed("sed -i 's/$/\\r/; 1s/^/\\xef\\xbb\\xbf/' good/manifest.json");
    assert_eq!(sides.copy("--from ./good"), 300);
}

/// tests/fixtures/backup-1 was written by the first version of the format, and stays as it is.
#[test]
fn version_1_is_restored() {
    let sides = Sides::new(&source(), KEEPING);
    copy_dir(&tests_dir("fixtures/backup-1"), &sides.from.path("b"));
    assert_eq!(sides.copy("--from ./b --with configs,acls,groups"), 3);
    assert_eq!(sides.to.succeed("kt consume t -K :"), "b:2\nc:3\nd:4\n");
    assert_eq!(sides.to.next_keys("t"), "c\n");
}
