//! A user with a client.properties and an environment, for the tests of logins.

use std::process::Command;
use std::time::Duration;

use crate::support::process::Process;
use crate::support::{Outcome, kt};

pub(super) struct Client {
    home: tempfile::TempDir,
    variables: Vec<(String, String)>,
}

impl Client {
    pub fn new(servers: &str, properties: &str) -> Self {
        let client = Self {
            home: tempfile::tempdir().expect("a temp dir"),
            variables: Vec::new(),
        };
        client.file(
            "client.properties",
            &format!("bootstrap.servers={servers}\n{properties}"),
        );
        client
    }

    pub fn with(mut self, variable: &str, value: &str) -> Self {
        self.variables.push((variable.to_owned(), value.to_owned()));
        self
    }

    /// Writes a file in the home directory, where commands run. Returns its path.
    pub fn file(&self, name: &str, text: &str) -> String {
        let path = self.home.path().join(name);
        std::fs::write(&path, text).expect("a file");
        path.display().to_string()
    }

    /// Runs `kt` with these words, and none of the variables of whoever runs the tests.
    pub fn run(&self, words: &str, input: &str) -> Outcome {
        let mut command = Command::new(kt());
        command
            .args(words.split(' '))
            .args(["--command-config", "client.properties"]);
        command
            .current_dir(&self.home)
            .env_clear()
            .env("HOME", self.home.path())
            .envs(self.variables.clone());
        Process::start(&mut command, input.as_bytes()).wait(Duration::from_secs(120))
    }

    pub fn succeeds(&self, words: &str, input: &str) -> String {
        let done = self.run(words, input);
        assert_eq!(done.exit, 0, "{words}: {}{}", done.out(), done.err());
        done.out()
    }

    /// Uses both kinds of client: `kt`'s own connections, and librdkafka's.
    pub fn does_the_everyday_job(&self, topic: &str) {
        self.succeeds(&format!("topics --create --topic {topic} --partitions 1"), "");
        self.succeeds(&format!("console-producer --topic {topic}"), "a\nb\n");
        let read = format!("console-consumer --topic {topic} --group {topic} --max-messages 2");
        assert_eq!(self.succeeds(&format!("{read} --from-beginning"), ""), "a\nb\n");
        self.succeeds(
            &format!("consumer-groups --group {topic} --topic {topic} --reset-offsets --to-earliest --execute"),
            "",
        );
        assert_eq!(self.succeeds(&read, ""), "a\nb\n");
        let perf = format!("perf-test producer {topic} --num-records 100 --record-size 10 --accept test-on-live-data");
        assert!(self.succeeds(&perf, "").contains("100 records sent"));
    }

    /// Both kinds of client end with an error that has all these parts.
    pub fn is_refused(&self, parts: &[&str]) {
        for words in ["topics --list", "console-producer --topic refused"] {
            let done = self.run(words, "a\n");
            let error = done.err().split_whitespace().collect::<Vec<_>>().join(" ");
            assert!(!error.contains("Failed to create new"), "{words}: {error}");
            assert!(
                done.exit == 1 && parts.iter().all(|part| error.contains(part)),
                "{words}: {} {error}",
                done.exit
            );
        }
    }
}
