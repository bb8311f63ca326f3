use serde_json::{Value, json};

use crate::support::user::User;

pub fn states(user: &User, options: &str) -> Value {
    user.rows(&format!("kt dead-letters list {options}"))
        .iter()
        .map(|row| json!([row["count"], row["state"]]))
        .collect()
}

#[test]
fn letters_go_back_once_and_none_by_a_guess() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic dlq:1");
    user.succeed("for n in 1 2; do echo v$n | kt produce dlq -k k -H trace=$n -H dead-letter-topic=t -H dead-letter-partition=1 -H \"dead-letter-reason=Order $n timed out\"; done");
    user.succeed("echo own | kt produce dlq -H from=t; echo x | kt produce dlq -H __streams.errors.topic=gone; echo | kt produce dlq --null '' -H __dlq.errors.topic=t");
    assert_eq!(
        states(&user, "dlq"),
        json!([[2, "waiting"], [1, "no-origin"], [1, "bad-origin"], [1, "no-copy"]])
    );
    user.succeed(&format!(
        "kt context add prod --bootstrap-server {} --protected",
        user.servers
    ));
    user.fail("kt dead-letters resend dlq", "--yes");
    assert_eq!(
        user.rows("kt dead-letters resend dlq --cause TIMED --dry-run"),
        [json!({"origin": "t", "planned": 2, "sent": null})]
    );
    assert_eq!(user.succeed("kt topics list"), "dlq\nt\n");
    user.succeed("kt dead-letters resend dlq --yes --filter value=v2");
    user.fail(
        "kt dead-letters resend dlq --yes",
        "offset 2 of partition 0: no header names the origin",
    );
    let expected = "1 k v2 trace=2,kt-resend-attempts=1,kt-resend-source=dlq/0/1\n1 k v1 trace=1,kt-resend-attempts=1,kt-resend-source=dlq/0/0\n";
    assert_eq!(user.succeed(r"kt consume t -f '%p %k %s %h\n'"), expected);
    user.fail(
        "kt dead-letters resend dlq --yes --topic-header from",
        "replayed 1 dead letter",
    );
    user.succeed("kt expect t --count 3 && kt expect t --none --filter header.from=t");
}

#[test]
fn a_loop_ends_also_if_its_headers_are_dropped() {
    let (user, _broker) = User::with_broker("--topic t:1 --topic dlq:1");
    user.succeed("echo x | kt produce t");
    let fail_and_resend = |offset| {
        format!(
            "echo x | kt produce dlq -H __dlq.errors.topic=t -H __dlq.errors.partition=0 -H __dlq.errors.offset={offset} && kt dead-letters resend dlq"
        )
    };
    for offset in 0..3 {
        user.succeed(&fail_and_resend(offset));
    }
    user.fail(&fail_and_resend(3), "--max-attempts allows more");
    user.succeed("kt expect t --count 4");
}

#[test]
fn a_recreated_topic_has_other_letters_also_without_topic_ids() {
    for options in ["", "--as-version 2.7"] {
        let (user, _broker) = User::with_broker(&format!("--topic t:1 {options}"));
        for _ in 0..2 {
            user.succeed("kt topics create dlq; echo x | kt produce dlq -H dead-letter-topic=t && kt dead-letters resend dlq && kt topics delete dlq");
        }
        user.succeed("kt expect t --count 2");
    }
}

#[test]
fn a_letter_that_is_refused_holds_up_no_other() {
    let (user, _broker) = User::with_broker("--topic dlq:1");
    user.succeed("kt topics create t --config max.message.bytes=1000; (seq 20; seq -s '' 7 7919 9000000; seq 21 40) | kt produce dlq -H dead-letter-topic=t");
    user.fail(
        "kt dead-letters resend dlq",
        "offset 20 of partition 0 was not replayed",
    );
    assert_eq!(user.succeed("kt consume t"), user.succeed("seq 40"));
    assert_eq!(states(&user, "dlq"), json!([[1, "waiting"], [40, "resent"]]));
}

/// The note is in format 1, as a run leaves it that is killed before or after its batch.
#[test]
fn an_unconfirmed_round_is_finished() {
    for has_arrived in [false, true] {
        let (user, _broker) = User::with_broker("--topic t:1 --topic dlq:1");
        user.succeed("kt topics create _kt_dead_letters --config cleanup.policy=compact; echo x | kt produce dlq -H dead-letter-topic=t");
        let id = |topic| {
            user.rows(&format!("kt topics describe {topic}"))[0]["topic_id"]
                .as_str()
                .unwrap()
                .to_owned()
        };
        let letter = json!([[0, 0, user.rows("kt consume dlq")[0]["timestamp"]], 1]);
        let entry = json!({"topic": "t", "topic_id": id("t"), "partition": 0, "offset": 0, "is_sent": false, "letters": [letter]});
        user.write(
            "note",
            json!({"version": 1, "producer_id": 900, "producer_epoch": 0, "entries": [entry]}).to_string(),
        );
        user.succeed(&format!(
            "kt produce _kt_dead_letters -k dlq/{}/900 --file note",
            id("dlq")
        ));
        if has_arrived {
            user.succeed("echo x | kt produce t -H kt-resend-source=dlq/0/0");
        }
        assert_eq!(states(&user, "dlq"), json!([[1, "unconfirmed"]]));
        user.succeed("kt dead-letters resend dlq");
        assert_eq!(
            (user.succeed("kt consume t"), states(&user, "dlq")),
            ("x\n".to_owned(), json!([[1, "resent"]]))
        );
    }
}

#[kt_needs::time]
#[test]
fn runs_that_are_killed_or_overlap_send_each_letter_once() {
    let (user, _broker) = User::with_broker("--topic t:3 --topic dlq:2");
    user.succeed("seq 30000 | sed 's/.*/&:&/' | kt produce dlq -K : -H dead-letter-topic=t");
    for arrived in [1, 8000] {
        let _killed = user.start("kt dead-letters resend dlq");
        user.succeed(&format!("kt expect t --at-least {arrived} --within 2m"));
    }
    for mut run in [(); 2].map(|()| user.start("kt dead-letters resend dlq")) {
        let (exit, printed) = run.finish();
        assert!(exit == 0 || printed.contains("another process"), "{printed}");
    }
    user.succeed("kt dead-letters resend dlq");
    user.succeed("kt expect t --count 30000 --unique-keys");
}
