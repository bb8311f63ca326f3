//! What people who know kcat, getopt and Unix expect of `kt produce` and `kt consume`.

use crate::support::broker::Broker;
use crate::support::user::User;

#[cfg(target_os = "linux")]
#[test]
fn a_hangup_delivers_what_is_held_unless_it_is_ignored() {
    use std::io::Write;
    use std::process::Stdio;

    use crate::support::user::LIMIT;
    use crate::support::wait_until;

    let (user, _broker) = User::with_broker("--topic default:1 --topic ignore:1");
    for (handling, code) in [("default", 129), ("ignore", 0)] {
        let line = format!(
            "exec env --{handling}-signal=HUP kt console-producer {handling} --timeout 100000 --batch-size 500 \
             --reader-property parse.key=true 2> log"
        );
        let mut writer = user.command(&line).stdin(Stdio::piped()).spawn().expect("a process");
        // The second record pushes out the first batch, and the third waits for its own to be full.
        let mut input = writer.stdin.take();
        let lines = format!("k\ta\nk\t{}\nk\theld\n", "x".repeat(600));
        input
            .as_mut()
            .expect("a pipe")
            .write_all(lines.as_bytes())
            .expect("lines");
        let read = || user.succeed(&format!("kt consume {handling}"));
        wait_until(LIMIT, "the first batch arrives", || read().starts_with('a'));
        user.succeed(&format!("kill -HUP {}", writer.id()));
        input.take_if(|_| handling == "ignore");
        assert_eq!(writer.wait().expect("an exit status").code(), Some(code));
        assert!(read().ends_with("held\n"));
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_named() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed("seq 100000 | kt produce t");
    for line in [
        "consume t",
        "consume t -n1",
        "console-consumer t --last 1",
        "topics list",
        "status",
        "--help",
    ] {
        user.fail(
            &format!("kt {line} > /dev/full"),
            "cannot write to standard output: No space left",
        );
    }
}

#[test]
fn kcats_settings_log_in() {
    let user = User::of("");
    let file = user.path("java.properties").display().to_string();
    let login = [
        "--tls",
        "--sasl",
        "scram-sha-512:alice:wonder",
        "--topic",
        "t:1",
        "--client-config",
        &file,
    ];
    let broker = Broker::with_args(&login);
    let props = kt::client::props::Properties::load(&file).expect("the broker's file");
    let certificates = props.get("ssl.truststore.certificates").map(str::to_owned);
    let in_file = || std::fs::read_to_string(props.get("ssl.truststore.location").expect("a store")).expect("a file");
    user.write("ca.pem", certificates.unwrap_or_else(in_file));
    let settings = format!(
        "metadata.broker.list={} security.protocol=sasl_ssl ssl.ca.location=ca.pem sasl.mechanisms=SCRAM-SHA-512 \
         sasl.username=alice sasl.password=wonder",
        broker.bootstrap()
    );
    user.write("kcat.conf", settings.replace(' ', "\r\n"));
    user.succeed(&format!(
        "echo k:v | kt produce t -K: -X{}",
        settings.replace(' ', " -X ")
    ));
    let read = user.succeed("kt consume t -n1 --command-config kcat.conf -X enable.partition.eof=true 2>&1");
    assert_eq!(read, "warning: the property enable.partition.eof has no effect\nv\n");
}

#[test]
fn a_refusal_names_what_was_typed() {
    let user = User::of("127.0.0.1:1");
    for (words, refusal) in [
        ("t -g g -l 1", "--group cannot be used with --last"),
        ("t -g g --until-time now", "--group cannot be used with --until-time"),
        ("t -O end --until-time now", "--offset cannot be used with --until-time"),
        ("t -O -5 --until-time now", "--offset cannot be used with --until-time"),
        ("--include t -p 0", "--include cannot be used with --partition"),
        ("t -e", "there is no option -e; omit it"),
    ] {
        user.fail(&format!("kt consume {words}"), refusal);
    }
}

#[test]
fn an_action_of_consumer_groups_points_to_that_tool() {
    let (user, _broker) = User::with_broker("--topic list:1");
    user.succeed("echo a | kt produce list");

    user.fail("kt consume --list", "Did you mean: kt consumer-groups --list");
    user.fail("kt groups --describe -g g", "kt consumer-groups --describe -g g");
    user.fail("kt groups describe g --state Stable", "it is for 'list'");
    user.fail("kt consumer-groups --describe -g g --state Stable", "it is for 'list'");
    user.fail("kt consumer-groups --del -g g", "there is no action '--del'");
    assert_eq!(user.succeed("kt consume list"), "a\n");
}

#[test]
fn a_filter_says_when_no_record_had_its_field() {
    let (user, _broker) = User::with_broker("--topic t:1");
    user.succeed(r#"echo '{"n":1}' | kt produce t"#);
    assert_eq!(user.succeed("kt consume t --filter 'value.n == 1' 2>&1"), "{\"n\":1}\n");
    let note = "filter 'value.m=1': no record had JSON with the field value.m";
    for line in [
        "consume t",
        "consume t -l1",
        "copy --topic t --to ./backup --accept unmatched-guard",
    ] {
        let said = user.succeed(&format!("kt {line} --filter value.m=1 2>&1"));
        assert!(said.contains(note), "{line}: {said}");
    }
}
