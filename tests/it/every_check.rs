//! Runs every check against every blind spot. A check fails if the blind spot hides something that it makes a claim about,
//! and passes otherwise: one that always fails is as useless as one that always passes.

use std::collections::BTreeSet;

use self::BlindSpot::{
    MissingPermission, MissingTopic, NewPartition, NoCommit, NoLeader, OpenTransaction, RegistryDown, UndecodableRecord,
};
use crate::every_stream::sources::files_with;
use crate::interop::librdkafka_transactions::open_transaction;
use crate::support::broker::Broker;
use crate::support::user::{LIMIT, User};
use crate::support::{free_ports, in_parallel, root, wait_until};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BlindSpot {
    MissingTopic,
    MissingPermission,
    NoLeader,
    OpenTransaction,
    NoCommit,
    NewPartition,
    UndecodableRecord,
    RegistryDown,
}

struct Check {
    /// What follows `kt`.
    line: &'static str,
    /// The blind spots that hide nothing from it. It has to fail in all others.
    passes_despite: &'static [BlindSpot],
}

const CHECKS: &[Check] = &[
    Check {
        line: "expect t --none --filter 'value.id<0' --wait 5s",
        passes_despite: &[NoCommit],
    },
    Check {
        line: "expect other t --count 5 --within 0 --wait 5s --filter '.id != 0'",
        passes_despite: &[NoCommit],
    },
    Check {
        line: "expect t --like expected.jsonl --within 0 --wait 5s",
        passes_despite: &[NoCommit],
    },
    Check {
        line: "expect t --valid --wait 5s",
        passes_despite: &[NoCommit, NewPartition],
    },
    Check {
        line: "expect t --unique-keys --wait 5s",
        passes_despite: &[NoCommit, UndecodableRecord, RegistryDown],
    },
    Check {
        line: "expect --caught-up g --within 0 --wait 5s",
        passes_despite: &[UndecodableRecord, RegistryDown],
    },
    Check {
        line: "broker-ctl wait consumed g timeout=1s",
        // The broker itself looks.
        passes_despite: &[MissingPermission, UndecodableRecord, RegistryDown],
    },
    Check {
        line: "lag g --max-lag 0 --interval 100ms --wait 5s",
        passes_despite: &[UndecodableRecord, RegistryDown],
    },
    Check {
        line: "status --strict",
        // A transaction that has just begun does not hang.
        passes_despite: &[MissingTopic, OpenTransaction, UndecodableRecord, RegistryDown],
    },
    Check {
        line: "copy --to there --topic t --verify --wait 5s",
        // It compares bytes.
        passes_despite: &[UndecodableRecord],
    },
    Check {
        line: "brokers can-restart 2 --ignore-topics t --wait 8s",
        // `cli::on_call` has a topic that is hidden on the broker in question.
        passes_despite: &[
            MissingTopic,
            MissingPermission,
            OpenTransaction,
            NoCommit,
            NewPartition,
            UndecodableRecord,
            RegistryDown,
        ],
    },
    Check {
        line: "groups explain g --for 100ms",
        passes_despite: &[UndecodableRecord, RegistryDown],
    },
    Check {
        line: "cluster diff $KT_BOOTSTRAP_SERVER there --topics t --skip brokers,acls,min.insync.replicas",
        passes_despite: &[NoLeader, OpenTransaction, NoCommit, UndecodableRecord, RegistryDown],
    },
    Check {
        line: "apply exported --check --wait 5s",
        passes_despite: &[NoLeader, OpenTransaction, NoCommit, UndecodableRecord],
    },
    Check {
        line: "schema check value.avsc --subject t-value",
        passes_despite: &[
            MissingTopic,
            MissingPermission,
            NoLeader,
            OpenTransaction,
            NoCommit,
            NewPartition,
            UndecodableRecord,
        ],
    },
    Check {
        line: "ui --config team.toml --check --wait 5s",
        // One record with the masked field is enough.
        passes_despite: &[OpenTransaction, NoCommit, NewPartition, UndecodableRecord],
    },
    Check {
        line: "ready --brokers 3 --timeout 5s",
        passes_despite: &[
            MissingTopic,
            MissingPermission,
            OpenTransaction,
            NoCommit,
            NewPartition,
            UndecodableRecord,
            RegistryDown,
        ],
    },
];

/// `kt connect` asks only workers, so no blind spot applies to it. `kt chaos` starts its own clusters; `cli::chaos` has
/// the cases in which it sees nothing.
const WITHOUT_A_ROW: [&str; 2] = ["chaos", "connect"];

const SCHEMA: &str = r#"{"type":"record","name":"R","fields":[{"name":"id","type":"long"}]}"#;

/// Topic `t` has Avro records in two partitions. Group `g` has read them, and the cluster `there` has a copy of both.
struct Deployment {
    user: User,
    registry_port: u16,
    _brokers: [Broker; 2],
}

impl Deployment {
    fn start() -> Self {
        let ports = free_ports(2);
        let (user, source) = User::with_broker(&format!(
            "--nodes 3 --topic other:1:3 --schema-registry={} --override super.users=User:nobody \
             --override allow.everyone.if.no.acl.found=true --override offsets.topic.num.partitions=1 \
             --override transaction.state.log.num.partitions=1",
            ports[0]
        ));
        let (_, target) = User::with_broker(&format!("--schema-registry={}", ports[1]));

        user.write("value.avsc", SCHEMA);
        user.succeed(&format!(
            "kt context add there --bootstrap-server {} --property schema.registry.url=http://127.0.0.1:{}",
            target.bootstrap(),
            ports[1]
        ));
        user.succeed("kt topics create t --replica-assignment 1,3 && kt broker-ctl wait leader");

        let deployment = Self {
            user,
            registry_port: ports[0],
            _brokers: [source, target],
        };
        deployment.succeed("kt datagen t --avsc value.avsc -n 4 && kt datagen other --avsc value.avsc -n 1");
        deployment.succeed("kt expect t --like expected.jsonl --update --count 4");
        deployment.succeed("kt export exported --topics t --subjects t-value");
        deployment.consume_and_copy();
        deployment
    }

    fn with_registry(&self, line: &str) -> String {
        format!(
            "export SCHEMA_REGISTRY_URL=http://127.0.0.1:{}; {line}",
            self.registry_port
        )
    }

    #[track_caller]
    fn succeed(&self, line: &str) -> String {
        self.user.succeed(&self.with_registry(line))
    }

    fn write_console_config(&self) {
        self.user.write(
            "console.properties",
            format!("schema.registry.url=http://127.0.0.1:{}", self.registry_port),
        );

        let config = format!(
            "[proxy]\ntrusted = ['127.0.0.1']\nuser_header = 'X-User'\n\
             [[cluster]]\nname = 'a'\nbootstrap_servers = '{}'\ncommand_config = 'console.properties'\n\
             [[role]]\nname = 'r'\nusers = ['sam']\nclusters = ['a']\nnames = ['t']\nrights = ['read']\n\
             mask.t = ['value.id']\n",
            self.user.servers
        );
        self.user.write("team.toml", config);
    }

    fn consume_and_copy(&self) {
        self.succeed("kt consumer-groups reset-offsets g --topic t --to-latest --execute");
        self.succeed("kt copy --to there --topic t --with configs,groups,schemas");
    }

    /// Each broker learns of a change at its own pace.
    fn wait_until_topic_is_hidden(&self) {
        for server in self.user.servers.split(',') {
            wait_until(LIMIT, "the topic is not listed", || {
                let listed = self.succeed(&format!("kt topics list --bootstrap-server {server}"));
                !listed.lines().any(|name| name == "t")
            });
        }
    }

    fn cause(&mut self, blind_spot: BlindSpot) {
        match blind_spot {
            MissingTopic => {
                self.succeed("kt topics delete t");
                self.wait_until_topic_is_hidden();
            }
            MissingPermission => {
                self.succeed("kt acls add --topic t --allow-principal User:other --operation All");
                self.wait_until_topic_is_hidden();
            }
            NoLeader => {
                self.succeed("kt broker-ctl stop 3 && kt broker-ctl wait leader _schemas");
            }
            OpenTransaction => drop(open_transaction(&self.user.servers, "t")),
            NoCommit => {
                self.succeed("kt consumer-groups delete-offsets g --topic t:1");
            }
            NewPartition => {
                self.succeed("kt topics alter t --partitions 3 && kt broker-ctl wait leader t");
                self.succeed(r#"echo '{"id":-1}' | kt produce t -p 2 -k 1 --avsc value.avsc"#);
            }
            UndecodableRecord => {
                self.user.succeed(r"printf '\0\0\0\0\1\n' | kt produce t -k broken");
                self.consume_and_copy();
            }
            RegistryDown => self.registry_port = free_ports(1)[0],
        }
    }
}

fn run_checks(blind_spot: Option<BlindSpot>) {
    let mut deployment = Deployment::start();
    if let Some(blind_spot) = blind_spot {
        deployment.cause(blind_spot);
    }
    deployment.write_console_config();

    let mistakes = in_parallel(CHECKS, 5, |check| {
        let should_pass = blind_spot.is_none_or(|spot| check.passes_despite.contains(&spot));
        let done = deployment
            .user
            .run(&deployment.with_registry(&format!("kt {}", check.line)));
        let printed = done.out() + &done.err();

        let is_noisy = blind_spot.is_none()
            && ["warning", "not known", "could not"]
                .iter()
                .any(|word| printed.contains(word));
        let is_wrong = done.exit != i32::from(!should_pass);
        (is_wrong || is_noisy).then(|| format!("kt {} exits with {}:\n{printed}\n", check.line, done.exit))
    });

    let mistakes: String = mistakes.into_iter().flatten().collect();
    assert!(mistakes.is_empty(), "{mistakes}");
}

#[test]
fn a_healthy_deployment_passes_without_noise() {
    run_checks(None);
}

#[test]
fn missing_topic() {
    run_checks(Some(MissingTopic));
}

#[test]
fn missing_permission() {
    run_checks(Some(MissingPermission));
}

#[test]
fn no_leader() {
    run_checks(Some(NoLeader));
}

#[test]
fn an_open_transaction() {
    run_checks(Some(OpenTransaction));
}

#[test]
fn no_commit() {
    run_checks(Some(NoCommit));
}

#[test]
fn new_partition() {
    run_checks(Some(NewPartition));
}

#[test]
fn undecodable_record() {
    run_checks(Some(UndecodableRecord));
}

#[test]
fn registry_down() {
    run_checks(Some(RegistryDown));
}

/// A command is a check if it uses `Truth`, or if its manual page promises an exit code.
#[test]
fn every_check_has_a_row() {
    let mut commands = BTreeSet::new();

    for file in files_with(&["check::Truth"]) {
        let of_tools = file.strip_prefix("tools/commands/");
        if let Some(path) = of_tools.or(file.strip_prefix("extras/commands/")) {
            commands.insert(path.split(['/', '.']).next().unwrap().replace('_', "-"));
        }
    }

    for page in std::fs::read_dir(root().join("man")).unwrap() {
        let path = page.unwrap().path();
        let text = std::fs::read_to_string(&path).unwrap().to_lowercase();

        if text.contains("exit code 0 or 1") || text.contains("exit with 1") {
            let name = path.file_stem().unwrap().to_str().unwrap();
            commands.extend(name.strip_prefix("kt-").map(str::to_owned));
        }
    }
    assert!(commands.contains("lag") && commands.contains("ready"), "{commands:?}");

    // These are other names of `kt copy`.
    for form in ["backup-create", "backup-restore"] {
        if commands.remove(form) {
            commands.insert("copy".to_owned());
        }
    }

    // This is the module of `kt ui`.
    if commands.remove("console") {
        commands.insert("ui".to_owned());
    }

    commands.retain(|command| !WITHOUT_A_ROW.iter().any(|exempt| command.starts_with(exempt)));
    commands.retain(|command| {
        !CHECKS
            .iter()
            .any(|check| check.line.replace(' ', "-").starts_with(command))
    });
    assert_eq!(commands, BTreeSet::new(), "add these to CHECKS");
}
