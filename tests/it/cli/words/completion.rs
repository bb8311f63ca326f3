//! Tab completes the words without dashes.

use std::process::Command;

use crate::support::broker::Broker;
use crate::support::kt;
use crate::support::process::kt_with;

#[test]
fn names_are_completed_after_an_action() {
    let (home, broker) = (
        tempfile::tempdir().unwrap(),
        Broker::with_args(&["--topic", "payments:1"]),
    );
    let servers = broker.bootstrap();
    for line in [
        &format!("context add prod --bootstrap-server {servers}"),
        "consumer-groups reset-offsets billing --topic payments --to-earliest --execute",
    ] {
        let done = kt_with(home.path(), Some(servers), &line.split(' ').collect::<Vec<_>>(), b"");
        assert_eq!(done.exit, 0, "{}", done.err());
    }
    for (line, wanted) in [
        ("topics describe pa", "payments"),
        ("topic describe pa", "payments"),
        ("--context prod topics delete pa", "payments"),
        ("topics describe payments --under-min", "--under-min-isr-partitions"),
        ("help --a", "--all"),
        ("help topi", "topics"),
        ("--cont", "--context"),
        ("--context p", "prod"),
        ("broker l", "list"),
        ("consume pa", "payments"),
        ("consumer-groups describe b", "billing"),
        ("context use p", "prod"),
        ("status --context p", "prod"),
    ] {
        let mut bash = Command::new(kt());
        bash.env("KT_COMPLETE", "bash")
            .env("KT_COMPLETE_LINE", format!("kt {line}"));
        bash.env("KT_COMPLETE_WORD", line.rsplit(' ').next().unwrap());
        let mut fish = Command::new(kt());
        fish.env("KT_COMPLETE", "fish").args(["--", "kt"]).args(line.split(' '));
        for mut shell in [bash, fish] {
            shell
                .env("KT_CONFIG", home.path().join("config.toml"))
                .env("XDG_CACHE_HOME", home.path());
            shell.env("KT_BOOTSTRAP_SERVER", servers);
            // A busy machine may miss the time that a completion has.
            let replies = (0..100).map(|_| String::from_utf8(shell.output().unwrap().stdout).unwrap());
            let reply = replies.into_iter().find(|reply| !reply.is_empty()).unwrap_or_default();
            assert_eq!(reply.trim_end().split('\t').next(), Some(wanted), "{line}");
        }
    }
}
