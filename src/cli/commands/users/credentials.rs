//! Creates, changes and deletes SCRAM credentials.

use std::io::{self, IsTerminal};

use kt_client::admin::{Admin, ScramAlteration, ScramMechanism};
use kt_ops::plan::Plans;
use kt_ops::plan::scram::{AlterCredentials, all_credentials};
use kt_ops::words::shell_word;

use super::opt;
use crate::shared::nouns;
use crate::{CliError, CliResult, Parsed, Ui};

/// Kafka's default.
const ITERATIONS: i32 = 4096;

pub(super) async fn change(ui: &mut Ui, admin: &Admin, options: &Parsed, users: &[&str]) -> CliResult {
    let mechanisms = match options
        .value(opt::MECHANISM)?
        .map(|name| ScramMechanism::by_name(&name.to_uppercase()))
    {
        None => vec![ScramMechanism::Sha256, ScramMechanism::Sha512],
        Some(Some(mechanism)) => vec![mechanism],
        Some(None) => return Err(CliError::usage("--mechanism is SCRAM-SHA-256 or SCRAM-SHA-512")),
    };
    let existing = all_credentials(admin)
        .await
        .map_err(|e| e.about("cannot read the SCRAM credentials"))?;

    let mut alterations = Vec::new();
    for user in users {
        let mut credentials = existing.get(*user).cloned().unwrap_or_default();
        credentials.retain(|(mechanism, _)| mechanisms.contains(mechanism));

        match (options.has(opt::CREATE), credentials.is_empty()) {
            (true, true) => credentials.extend(mechanisms.iter().map(|mechanism| (*mechanism, ITERATIONS))),
            (true, false) => {
                let advice = format!("to change the password: kt users alter {}", shell_word(user));
                return Err(CliError::failed(format!("user '{user}' already exists; {advice}")));
            }
            (false, true) => {
                return Err(CliError::failed(format!(
                    "user '{user}' has no matching SCRAM credentials; see 'kt users list'"
                )));
            }
            (false, false) => {}
        }

        let password = if options.has(opt::DELETE) {
            None
        } else {
            Some(read_password(ui, user)?)
        };
        for (mechanism, iterations) in credentials {
            let user = (*user).to_owned();
            let alteration = match password.clone() {
                Some(password) => ScramAlteration::Upsert {
                    user,
                    mechanism,
                    iterations,
                    password,
                    salt: None,
                },
                None => ScramAlteration::Delete { user, mechanism },
            };
            alterations.push(alteration);
        }
    }

    // Kafka takes only one credential of a user in a request.
    let mut plans = Plans::default();
    for alteration in alterations {
        plans.push([AlterCredentials {
            user: alteration.user().to_owned(),
            alterations: vec![alteration],
        }]);
    }

    if options.has(opt::DELETE) {
        nouns::confirm(
            ui,
            &format!("Delete the passwords of {}? This cannot be undone.", users.join(", ")),
        )?;
    }
    plans.read(admin).await;
    nouns::apply(ui, admin, &plans).await?;

    if options.has(opt::DELETE) {
        ui.print_err("any ACLs and quotas remain; 'kt users describe' shows them")?;
    }
    Ok(())
}

fn read_password(ui: &mut Ui, user: &str) -> CliResult<String> {
    // A dry run sends nothing.
    if ui.is_rehearsing() {
        return Ok("unused".to_owned());
    }

    let password = if io::stdin().is_terminal() {
        let password = rpassword::prompt_password(format!("Password for {}: ", kt_formats::printable::line(user)))?;
        if rpassword::prompt_password("Repeat it: ")? != password {
            return Err(CliError::failed("the passwords differ; nothing was changed"));
        }
        password
    } else {
        let line = io::stdin().lines().next().transpose()?.unwrap_or_default();
        line.trim_start_matches('\u{feff}').to_owned()
    };

    if password.is_empty() {
        return Err(CliError::failed(format!(
            "there is no password for user '{user}'; type it, or pipe it to standard input"
        )));
    }
    Ok(password)
}
