//! `kt apply --plan` and `--from-plan`.

use rand::SeedableRng;
use rand::rngs::StdRng;

use super::apply::{ALICE, topic};
use super::undo::any_change;
use super::{LIMIT, User};

#[test]
fn a_plan_has_no_secrets_and_is_applied_as_it_was_reviewed() {
    let (user, _broker) = User::with_broker("--nodes 2 --topic shop-old --topic shop-orders:1:2");
    user.succeed("seq 12 | kt produce shop-old && kt consumer-groups reset-offsets billing --topic shop-old --to-earliest --execute");
    let secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: alice}, stringData: {password: hunter2}}\n";
    user.write("k/users.yaml", format!("{ALICE}{secret}"));
    user.write(
        "k/topics.yaml",
        topic("shop-orders", "partitions: 3, replicas: 1") + &topic("shop-new", ""),
    );
    let before = user.state();
    let lines = user.succeed("kt apply k --prune --topics 'shop-.*' --plan k/plan.json --plan plan.md");
    assert_eq!(user.state(), before);
    let [json, markdown] = ["k/plan.json", "plan.md"].map(|name| std::fs::read_to_string(user.path(name)).unwrap());
    assert!(!json.contains("hunter2") && !markdown.contains("hunter2"));
    assert!(markdown.contains(&format!("```diff\n{lines}```")), "{markdown}");
    assert!(
        markdown.contains("topic shop-old loses 12 records, and is read by group billing"),
        "{markdown}"
    );

    user.write(
        "edited.md",
        markdown.replacen("- topic shop-old", "- topic shop-older", 1),
    );
    user.fail("kt apply --from-plan edited.md", "no longer says what it would do");
    user.succeed("mv k moved");
    user.fail("kt apply --from-plan plan.md", "a saved plan contains no secrets");
    // What the files have gained since is not a part of the plan.
    user.write("moved/later.yaml", topic("shop-later", ""));
    assert_eq!(user.succeed("kt apply moved --from-plan plan.md"), lines);
    assert_eq!(
        user.succeed("kt apply moved --prune --topics 'shop-.*' --dry-run"),
        "+ topic shop-later\n"
    );
    user.fail("kt apply moved --from-plan moved/plan.json", "make a new plan");
}

#[test]
fn a_plan_does_not_delete_more_than_the_reviewer_saw() {
    let (user, _broker) = User::with_broker("--topic kept --topic old");
    user.write("t.yaml", topic("kept", ""));
    for (change, why) in [
        ("echo late | kt produce old", "topic old was empty, but has records now"),
        (
            "kt consumer-groups reset-offsets g --topic old --to-latest --execute",
            "topic old is now read by group g",
        ),
        (
            "kt topics delete old && kt topics create old",
            "topic old was deleted and created again",
        ),
    ] {
        user.succeed(&format!(
            "kt apply t.yaml --prune --topics '.*' --plan plan.json && {change}"
        ));
        user.fail("kt apply --from-plan plan.json", why);
    }
    user.succeed("kt apply - --prune --topics '.*' --plan plan.json < t.yaml && kt topics create newer && kt apply --from-plan plan.json");
    assert_eq!(user.succeed("kt topics list --exclude-internal"), "kept\nnewer\n");
}

#[test]
fn whatever_happens_in_between_a_plan_is_made_exactly_or_not_at_all() {
    let (user, _broker) = User::with_broker("--nodes 2 --topic a:1:1 --topic b:2:2");
    user.succeed("seq 9 | kt produce a && kt export wanted");
    let mut rng = StdRng::seed_from_u64(7);
    let mut disturb = |count: usize| (0..count).for_each(|_| drop(user.run(&format!("kt {}", any_change(&mut rng)))));
    let (mut made, mut refused) = (0, 0);
    let enough = if crate::support::is_nightly() { 10 } else { 2 };
    while made < enough || refused < enough {
        disturb(5);
        let planned = user.succeed("kt apply wanted --prune --topics '.*' --users 'alice|CN=bob|no' --plan plan.json");
        disturb(3);
        let (before, entries) = (user.state(), user.rows("kt log").len());
        let done = user.run("kt apply --from-plan plan.json");
        if done.exit != 0 {
            assert!(done.err().contains("make a new plan"), "{}", done.err());
            assert_eq!((user.state(), user.rows("kt log").len()), (before, entries));
            refused += 1;
        } else if !planned.is_empty() {
            let noted = user.succeed(&format!("kt log {} | sort", user.rows("kt log")[0]["id"]));
            let mut lines = Vec::from_iter(planned.lines());
            lines.sort_unstable();
            assert_eq!(Vec::from_iter(noted.lines()), lines);
            made += 1;
        }
    }
}

#[test]
fn a_plan_for_a_connector_leaves_a_newer_password() {
    let user = User::of("");
    let mut broker = user.start("kt broker --port 0 --topic t --connect=0 --client-config client.properties");
    let (_, mut lines) = broker.until(LIMIT, |line| line.starts_with("connect.url="));
    let url = lines.pop().unwrap().replace("connect.url=", "");
    let with = |line: &str| format!("export KT_CLIENT_CONFIG=client.properties KAFKA_CONNECT_URL={url}; {line}");
    let write = |tasks: u8, password: &str| {
        let config =
            format!(r#""connector.class": "FileStreamSink", "topics": "t", "file": "out", "tasks.max": {tasks}"#);
        user.write(
            "c.json",
            format!(r#"{{"name": "c", "config": {{{config}, "db.password": "{password}"}}}}"#),
        );
    };
    write(1, "first-password");
    user.succeed(&with(
        "kt apply c.json --plan new.json && ! grep first-password new.json && kt apply --from-plan new.json",
    ));
    write(2, "first-password");
    user.succeed(&with("kt apply c.json --plan tasks.json"));
    write(1, "second-password");
    user.succeed(&with("kt apply c.json && kt apply --from-plan tasks.json"));
    write(2, "second-password");
    user.succeed(&with("kt apply c.json --check"));
    user.fail(&with("kt apply --from-plan new.json"), "make a new plan");
}
