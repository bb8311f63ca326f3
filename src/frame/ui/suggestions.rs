//! Commands that `kt` suggests. Each must act on the cluster that the user has chosen, not on the default one.

use kt_client::config_def;
use kt_client::net::route;

use super::Ui;
use crate::args::argv::quote_without_secrets;
use crate::cluster::ConnectionOptions;

const NAMES_CLUSTER: [&str; 3] = ["--context", "--bootstrap-server", "--bootstrap-controller"];
const SERVERS: &str = "bootstrap.servers";
const NAMES_FILE: &str = "--command-config";

impl Ui {
    /// A command for the user to run next. `command` follows `kt`, and is already quoted for a shell.
    pub fn suggestion(&self, command: &str) -> String {
        format!("kt {command} {}", self.connection()).trim_end().to_owned()
    }

    /// The options that have chosen the cluster, quoted for a shell.
    pub(super) fn connection(&self) -> String {
        let mut options = Vec::new();

        if !NAMES_CLUSTER.iter().any(|name| self.has_connection_option(name)) {
            let mut of_batch = self.connection_options_of_batch.iter();

            while let Some(word) = of_batch.next() {
                // The line's file replaces the batch's file.
                let is_replaced = word.starts_with(NAMES_FILE) && self.has_connection_option(NAMES_FILE);

                if !is_replaced {
                    options.push(word.clone());
                } else if word == NAMES_FILE {
                    of_batch.next();
                }
            }
        }

        options.extend_from_slice(&self.connection_options);
        options.extend_from_slice(&self.resolved_connection.borrow());
        quote_without_secrets(&options)
    }

    /// Completes the options of suggestions with what the command line has given under names that only its command has.
    pub(crate) fn resolve_connection(&self, given: &ConnectionOptions<'_>) {
        let has_property = |key: &str| {
            self.connection_options
                .iter()
                .any(|word| word.contains(&format!("{key}=")))
        };
        // `--context` only adds its properties to servers that are given beside it.
        let names_cluster = has_property(SERVERS) || self.has_connection_option("--bootstrap-");
        let mut missing = Vec::new();

        if let Some(servers) = given.servers.or(given.overrides.get(SERVERS))
            && !names_cluster
        {
            missing.extend(["--bootstrap-server".to_owned(), servers.to_owned()]);
        }
        if let Some(file) = given.config_file
            && !self.has_connection_option(NAMES_FILE)
        {
            missing.extend([NAMES_FILE.to_owned(), file.to_owned()]);
        }

        for (key, value) in given.overrides.iter() {
            let is_needed = config_def::is_for_connecting(key) && key != SERVERS && !route::KEYS.contains(&key);

            if is_needed && !has_property(key) {
                missing.extend(["--command-property".to_owned(), format!("{key}={value}")]);
            }
        }
        self.resolved_connection.replace(missing);
    }

    fn has_connection_option(&self, name: &str) -> bool {
        self.connection_options.iter().any(|word| word.starts_with(name))
    }
}
