//! `kt context`, and the protection of clusters.

use std::fs;

use crate::support::Outcome;
use crate::support::broker::Broker;
use crate::support::free_ports;
use crate::support::process::kt_with;

struct Home(tempfile::TempDir);

impl Home {
    fn new() -> Self {
        Self(tempfile::tempdir().expect("a temp dir"))
    }

    fn kt(&self, words: &[&str], stdin: &[u8]) -> Outcome {
        kt_with(self.0.path(), None, words, stdin)
    }

    fn succeed(&self, words: &[&str]) -> String {
        let done = self.kt(words, b"");
        assert_eq!(done.exit, 0, "{words:?}: {}", done.err());
        done.out()
    }

    fn file(&self) -> String {
        fs::read_to_string(self.0.path().join("config.toml")).expect("the contexts file")
    }

    fn write(&self, text: &str) {
        fs::write(self.0.path().join("config.toml"), text).expect("the contexts file");
    }
}

/// A broker with two listeners, so that one cluster can be reached at two addresses.
fn broker_with_two_addresses() -> (Broker, [String; 2]) {
    let ports = free_ports(2);
    let listeners = format!("PLAINTEXT://127.0.0.1:{},BACK://127.0.0.1:{}", ports[0], ports[1]);
    let map = "PLAINTEXT:PLAINTEXT,BACK:PLAINTEXT";
    let broker = Broker::with(&[("listeners", &listeners), ("listener.security.protocol.map", map)]);
    (broker, [0, 1].map(|i| format!("127.0.0.1:{}", ports[i])))
}

#[test]
fn a_protected_cluster_is_recognized_at_any_address() {
    let (_broker, [front, back]) = broker_with_two_addresses();
    let home = Home::new();
    home.succeed(&["context", "add", "prod", "--bootstrap-server", &front, "--protected"]);
    assert!(home.file().contains("cluster-id = "), "{}", home.file());
    let changes: [(&[&str], &[u8]); 4] = [
        (&["topics", "--create", "--topic", "t"], b""),
        (&["console-producer", "--topic", "t"], b"x\n"),
        (&["verifiable-producer", "--topic", "t", "--max-messages", "1"], b""),
        (
            &[
                "perf-test",
                "producer",
                "--topic",
                "t",
                "--num-records",
                "1",
                "--record-size",
                "1",
                "--throughput",
                "-1",
            ],
            b"",
        ),
    ];
    for (change, stdin) in changes {
        for way in [
            ["--bootstrap-server", &*front],
            ["--bootstrap-server", &*back],
            ["--context", "prod"],
        ] {
            let refused = home.kt(&[change, &way].concat(), stdin);
            assert_eq!(refused.exit, 1, "{change:?} {way:?}");
            assert!(
                refused.err().contains("context 'prod' is protected"),
                "{}",
                refused.err()
            );
        }
    }
    assert_eq!(
        home.succeed(&["topics", "--list", "--bootstrap-server", &back]).trim(),
        "",
        "nothing was changed"
    );
    for (change, stdin) in changes {
        let done = home.kt(&[change, &["--bootstrap-server", &back, "--yes"]].concat(), stdin);
        assert_eq!(done.exit, 0, "{change:?}: {}", done.err());
    }
    let other = Broker::start();
    home.succeed(&[
        "topics",
        "--create",
        "--topic",
        "t",
        "--bootstrap-server",
        other.bootstrap(),
    ]);
}

#[test]
fn verifying_a_reassignment_is_a_change_unless_throttles_are_preserved() {
    let broker = Broker::start();
    let home = Home::new();
    home.write(&format!(
        "current = \"prod\"\n[contexts.prod]\nbootstrap-server = \"{}\"\nprotected = true\n",
        broker.bootstrap()
    ));
    home.succeed(&["topics", "--create", "--topic", "t", "--yes"]);
    let plan = home.0.path().join("plan.json");
    let partition = r#"{"topic":"t","partition":0,"replicas":[1]}"#;
    fs::write(&plan, format!(r#"{{"version":1,"partitions":[{partition}]}}"#)).expect("a file");
    let plan = plan.to_str().expect("UTF-8");
    let verify = ["reassign-partitions", "verify", "--reassignment-json-file", plan];
    let refused = home.kt(&verify, b"");
    assert_eq!(refused.exit, 1);
    assert!(
        refused.err().contains("context 'prod' is protected"),
        "{}",
        refused.err()
    );
    home.succeed(&[&verify[..], &["--preserve-throttles"]].concat());
    home.succeed(&[&verify[..], &["--yes"]].concat());
}

#[test]
fn the_first_connection_identifies_a_protected_cluster() {
    let (_broker, [front, back]) = broker_with_two_addresses();
    let home = Home::new();
    home.write(&format!(
        "[contexts.prod]\nbootstrap-server = \"{front}\" # the front door\nprotected = true\n"
    ));
    home.succeed(&["topics", "--list", "--context", "prod"]);
    assert!(
        home.file()
            .contains("# the front door\nprotected = true\ncluster-id = "),
        "{}",
        home.file()
    );
    let refused = home.kt(
        &["topics", "--create", "--topic", "t", "--bootstrap-server", &back],
        b"",
    );
    assert!(
        refused.err().contains("context 'prod' is protected"),
        "{}",
        refused.err()
    );
}

#[test]
fn contexts_are_edited_in_place() {
    let home = Home::new();
    home.write("# mine\ncurrent = \"a\"\n\n# the first\n[contexts.a]\nbootstrap-server = \"a:1\" # old\n");
    let properties = ["--property", "client.id=me", "--property", "ssl.key.password=hunter2"];
    home.succeed(&[&["context", "add", "b", "--bootstrap-server", "b:1"][..], &properties].concat());
    home.succeed(&["context", "edit", "a", "--bootstrap-server", "a:2"]);
    home.succeed(&["context", "edit", "b", "--property", "client.id="]);
    let expected = "# mine\ncurrent = \"a\"\n\n# the first\n[contexts.a]\nbootstrap-server = \"a:2\" # old\n\n\
                    [contexts.b]\nbootstrap-server = \"b:1\"\n\n[contexts.b.properties]\n\"ssl.key.password\" = \"hunter2\"\n";
    assert_eq!(home.file(), expected);
    assert!(!home.succeed(&["context", "show", "b"]).contains("hunter2"));
    home.succeed(&["context", "remove", "a"]);
    assert!(
        !home.file().contains("a:2") && !home.file().contains("current"),
        "{}",
        home.file()
    );
    for (words, error) in [
        (
            &["add", "b", "--bootstrap-server", "c:1"][..],
            "context 'b' already exists",
        ),
        (&["add", "c"], "a context needs --bootstrap-server"),
        (
            &["add", "c", "--bootstrap-server", "c"],
            "--bootstrap-server c: expected HOST:PORT",
        ),
        (&["add", "c", "--command-config", "/no/such/file"], "/no/such/file: "),
        (&["edit", "a", "--protected"], "context 'a' does not exist"),
        (&["edit", "b", "--property", "x"], "--property x: expected KEY=VALUE"),
        (&["remove", "a"], "context 'a' does not exist"),
    ] {
        let before = home.file();
        let done = home.kt(&[&["context"], words].concat(), b"");
        assert_eq!(done.exit, 1, "{words:?}");
        assert!(done.err().contains(error), "{words:?}: {}", done.err());
        assert_eq!(home.file(), before, "{words:?}");
    }
}

#[test]
fn a_protected_cluster_that_is_down_is_saved_with_a_warning() {
    let home = Home::new();
    let server = format!("127.0.0.1:{}", free_ports(1)[0]);
    let added = home.kt(
        &["context", "add", "prod", "--bootstrap-server", &server, "--protected"],
        b"",
    );
    assert_eq!(added.exit, 0);
    assert!(added.err().contains("connection refused"), "{}", added.err());
    // Its address alone is enough to refuse, without a connection.
    let refused = home.kt(
        &["topics", "--create", "--topic", "t", "--bootstrap-server", &server],
        b"",
    );
    assert!(
        refused.err().contains("context 'prod' is protected"),
        "{}",
        refused.err()
    );
    home.succeed(&["context", "edit", "prod", "--protected=false"]);
    assert!(home.file().contains("protected = false"));
}
