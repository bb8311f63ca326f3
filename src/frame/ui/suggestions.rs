//! Commands that `kt` suggests. Each must act on the cluster that the user has chosen, not on the default one.

use super::Ui;
use crate::args::argv::quote_without_secrets;

const NAMES_CLUSTER: [&str; 3] = ["--context", "--bootstrap-server", "--bootstrap-controller"];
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
        quote_without_secrets(&options)
    }

    fn has_connection_option(&self, name: &str) -> bool {
        self.connection_options.iter().any(|word| word.starts_with(name))
    }
}
