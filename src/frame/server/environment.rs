//! The variables of every program that runs against a test broker: under `kt dev` and `kt chaos`, after
//! `kt broker --detach`, and in the test kits.
//!
//! Each variable that names a service names this cluster's service or none. An inherited value would lead a test to the
//! developer's real registry or Connect cluster.

use std::io;
use std::path::{Path, PathBuf};

use kt_formats::files::{ScratchDir, write_atomically};

use crate::cluster::changes::{JOURNAL_VARIABLE, journal_of};
use crate::cluster::contexts_file::Contexts;
use crate::cluster::test_broker::{
    ADDRESSES_VARIABLE, DIR_VARIABLE, OUTER_CONFIG_VARIABLE, OUTER_JOURNAL_VARIABLE, TestBroker, is_same_address,
};
use crate::cluster::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE, CONTEXT_VARIABLE};
use crate::server::Started;
use crate::ui::progress;

/// The address of `--control`.
pub const CONTROL_VARIABLE: &str = "KT_CONTROL";

/// A name, and its value or `None` to remove it.
pub type Variable = (&'static str, Option<String>);

const SERVERS: [&str; 4] = [
    BOOTSTRAP_VARIABLE,
    "BOOTSTRAP_SERVERS",
    "KAFKA_BOOTSTRAP_SERVERS",
    "SPRING_KAFKA_BOOTSTRAP_SERVERS",
];
const REGISTRY: &str = "SCHEMA_REGISTRY_URL";
const CONNECT: &str = "KAFKA_CONNECT_URL";

/// The developer's preferences. They apply to a command that the developer types, but not to a test kit.
pub const PREFERENCES: [&str; 6] = [
    "KAFKA_OPTS",
    "KT_ALLOWED_HOSTS",
    "KT_CONFIG",
    "KT_KAFKA_OUTPUT",
    "KT_LOG_FORMAT",
    "KT_PAGER",
];

struct Service<'a> {
    /// The option that starts it.
    option: &'static str,
    address: Option<&'a String>,
    variables: &'static [&'static str],
}

/// Quarkus and Micronaut read the names that begin with `KAFKA_` or `MP_`.
fn services(started: &Started) -> [Service<'_>; 7] {
    [
        Service {
            option: "--port",
            address: Some(&started.bootstrap_servers),
            variables: &SERVERS,
        },
        Service {
            option: "--schema-registry",
            address: started.schema_registry.as_ref(),
            variables: &[
                REGISTRY,
                "KAFKA_SCHEMA_REGISTRY_URL",
                "MP_MESSAGING_CONNECTOR_SMALLRYE_KAFKA_SCHEMA_REGISTRY_URL",
                "SPRING_KAFKA_PROPERTIES_SCHEMA_REGISTRY_URL",
            ],
        },
        Service {
            option: "--connect",
            address: started.connect.as_ref(),
            variables: &[CONNECT],
        },
        Service {
            option: "--rest-proxy",
            address: started.rest_proxy.as_ref(),
            variables: &["REST_PROXY_URL"],
        },
        Service {
            option: "--ui",
            address: started.ui.as_ref(),
            variables: &["KT_UI_URL"],
        },
        Service {
            option: "--control",
            address: started.control.as_ref(),
            variables: &[CONTROL_VARIABLE],
        },
        Service {
            option: "--metrics",
            address: started.metrics.as_ref(),
            variables: &["KT_METRICS_URL"],
        },
    ]
}

/// Whether a test broker may set this variable.
pub fn is_known(name: &str) -> bool {
    [
        CONFIG_VARIABLE,
        CONTEXT_VARIABLE,
        JOURNAL_VARIABLE,
        OUTER_JOURNAL_VARIABLE,
        OUTER_CONFIG_VARIABLE,
        ADDRESSES_VARIABLE,
        DIR_VARIABLE,
    ]
    .contains(&name)
        || services(&Started::default())
            .iter()
            .any(|service| service.variables.contains(&name))
}

pub fn is_inherited(name: &str) -> bool {
    std::env::var_os(name).is_some_and(|value| !value.is_empty())
}

/// What names a cluster now, and will give way to the test broker in the later steps of a job.
pub fn replaced(started: &Started) -> Vec<&'static str> {
    let earlier = TestBroker::inherited().filter(TestBroker::has_stopped);
    let is_in_use = |value: &str| {
        let is_left_over = earlier
            .as_ref()
            .is_some_and(|broker| broker.listens_at(value) || broker.owns(value));

        !value.is_empty() && !is_left_over
    };

    let mut names = Vec::new();
    for service in services(started) {
        let Some(address) = service.address else { continue };

        for &name in service.variables {
            if std::env::var(name).is_ok_and(|value| is_in_use(&value) && !is_same_address(&value, address)) {
                names.push(name);
            }
        }
    }
    if std::env::var(CONFIG_VARIABLE).is_ok_and(|file| is_in_use(&file)) {
        names.push(CONFIG_VARIABLE);
    }

    let is_context_used = !is_inherited(BOOTSTRAP_VARIABLE) && !is_inherited(CONFIG_VARIABLE);
    if is_inherited(CONTEXT_VARIABLE) {
        names.push(CONTEXT_VARIABLE);
    } else if is_context_used && Contexts::load().is_ok_and(|all| matches!(all.pick(None), Ok(Some(_)))) {
        names.push("the current context");
    }
    names
}

/// The files that the variables name. They are removed when this is dropped.
#[derive(Debug)]
pub struct Environment {
    dir: ScratchDir,
    /// Whether the cluster's data outlives this run, so that a later run may undo its changes.
    keeps_data: bool,
    newest_change_at_start: Option<u64>,
}

impl Environment {
    pub fn new(keeps_data: bool) -> io::Result<Self> {
        Ok(Self {
            dir: ScratchDir::new("client")?,
            keeps_data,
            newest_change_at_start: keeps_data.then(newest_change).flatten(),
        })
    }

    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    pub fn client_config(&self) -> PathBuf {
        self.dir.path().join("client.properties")
    }

    pub fn write_client_config(&self, text: &str) -> io::Result<()> {
        write_atomically(&self.client_config(), text)
    }

    /// Returns `None` if the user's journal applies.
    pub fn journal(&self) -> Option<PathBuf> {
        (!self.keeps_data).then(|| self.dir.path().join("journal"))
    }

    pub fn variables(&self, started: &Started) -> Vec<Variable> {
        let mut addresses = vec![started.bootstrap_servers.as_str()];
        addresses.extend(started.schema_registry.as_deref());
        addresses.extend(started.connect.as_deref());

        let outer_journal = outer(JOURNAL_VARIABLE, OUTER_JOURNAL_VARIABLE);
        let journal = self.journal().map(|dir| dir.display().to_string());
        let mut variables = vec![
            path_variable(CONFIG_VARIABLE, &self.client_config()),
            (CONTEXT_VARIABLE, None),
            path_variable(DIR_VARIABLE, self.dir()),
            (ADDRESSES_VARIABLE, Some(addresses.join(","))),
            (JOURNAL_VARIABLE, journal.or_else(|| outer_journal.clone())),
            (OUTER_JOURNAL_VARIABLE, outer_journal),
            (OUTER_CONFIG_VARIABLE, outer(CONFIG_VARIABLE, OUTER_CONFIG_VARIABLE)),
        ];

        for service in services(started) {
            for &name in service.variables {
                // Without these two, kt would try the usual port, where the developer's own service may listen.
                let empty = [REGISTRY, CONNECT].contains(&name).then(String::new);
                variables.push((name, service.address.cloned().or(empty)));
            }
        }
        variables
    }

    /// The file that the test kits apply from top to bottom: `NAME=VALUE` sets a variable, and `NAME` removes it.
    pub fn text_for_kits(&self, started: &Started) -> String {
        let mut variables = PREFERENCES.map(|name| (name, None)).to_vec();
        variables.extend(self.variables(started));
        variables.push(path_variable("KT_CONFIG", &self.dir.path().join("config.toml")));

        let lines = variables.into_iter().map(|(name, value)| match value {
            Some(value) => format!("{name}={value}\n"),
            None => format!("{name}\n"),
        });
        lines.collect()
    }

    /// Logs what the user may not expect.
    pub fn announce(&self, started: &Started) {
        for Service {
            option,
            address,
            variables,
        } in services(started)
        {
            if address.is_some() {
                continue;
            }
            for name in variables.iter().filter(|name| is_inherited(name)) {
                tracing::warn!(
                    "{name} is not passed on, because it belongs to another cluster; {option} starts that service \
                     for this one"
                );
            }
        }
    }
}

impl Drop for Environment {
    /// A run that has changed nothing adds no line to the output of its command.
    fn drop(&mut self) {
        if self.keeps_data && newest_change() != self.newest_change_at_start {
            progress::tell("this cluster keeps its data, so its changes were recorded in your usual journal");
        }
    }
}

/// The user's own path in a variable. An earlier test broker may have moved it to the variable `saved`.
fn outer(name: &str, saved: &str) -> Option<String> {
    let path = std::env::var(name).ok()?;
    let is_replaced = TestBroker::inherited().is_some_and(|broker| broker.owns(&path));

    if is_replaced {
        std::env::var(saved).ok()
    } else {
        Some(path)
    }
}

/// The number of the newest entry in the user's own journal.
fn newest_change() -> Option<u64> {
    // No test broker listens at the empty address.
    journal_of([""]).ok()??.ids().ok()?.into_iter().max()
}

fn path_variable(name: &'static str, path: &Path) -> Variable {
    (name, Some(path.display().to_string()))
}
