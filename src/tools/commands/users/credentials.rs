//! Creates, changes and deletes SCRAM credentials.

use std::io::{self, IsTerminal};

use kt_changes::plan::scram::{AlterCredentials, all_credentials};
use kt_changes::plan::{Occasion, Plans};
use kt_client::admin::{ScramAlteration, ScramMechanism};
use kt_common::words::shell_word;
use kt_frame::cluster::Session;
use kt_frame::ui::changes;
use kt_frame::{CliError, CliResult, Ui};

/// Kafka's default.
const ITERATIONS: i32 = 4096;

/// A mechanism and its iterations.
type Credential = (ScramMechanism, i32);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    Create,
    Alter,
    Delete,
}

pub(super) struct ChangeUsers {
    pub action: Action,
    pub users: Vec<String>,
    /// `None` means both.
    pub mechanism: Option<ScramMechanism>,
    /// Whether it is no error that a user to create exists, or that another does not.
    pub skips_inapplicable: bool,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

#[derive(Debug, thiserror::Error)]
#[error("the mechanisms are SCRAM-SHA-256 and SCRAM-SHA-512")]
pub(super) struct UnknownMechanism;

pub(super) fn parse_mechanism(name: &str) -> Result<ScramMechanism, UnknownMechanism> {
    ScramMechanism::by_name(&name.to_uppercase()).ok_or(UnknownMechanism)
}

pub(super) async fn change(ui: &mut Ui, session: &Session, request: ChangeUsers) -> CliResult {
    let access = session.begin_change(ui, request.is_dry_run);
    let admin = session.admin(ui, access).await?;

    let existing = all_credentials(&admin)
        .await
        .map_err(|e| e.about("cannot read the SCRAM credentials"))?;

    // All names are checked before anybody has to type a password.
    let mut chosen = Vec::new();
    for user in &request.users {
        let present = existing.get(user).map_or(&[][..], Vec::as_slice);
        let credentials = request.credentials_to_change(present);

        if credentials.is_empty() {
            request.skip(ui, user)?;
        }
        chosen.push((user.as_str(), credentials));
    }

    let alterations = match request.action {
        Action::Create | Action::Alter => upsertions(session, chosen)?,
        Action::Delete => deletions(chosen),
    };
    let has_deletions = request.action == Action::Delete && !alterations.is_empty();

    // Kafka takes only one credential of a user in a request.
    let mut plans = Plans::default();
    for alteration in alterations {
        plans.push([AlterCredentials {
            user: alteration.user().to_owned(),
            alterations: vec![alteration],
        }]);
    }

    plans.read(&admin).await;

    let occasion = if has_deletions {
        Occasion::Listed
    } else {
        Occasion::Named
    };
    crate::front::review(ui, &admin, &plans.edits(), occasion).await?;
    changes::apply(ui, session, &admin, &plans).await?;

    if has_deletions {
        let describe = ui.suggestion("users describe");
        ui.print_err(&format!("any ACLs and quotas remain; '{describe}' shows them"))?;
    }
    Ok(())
}

impl ChangeUsers {
    /// None if the action does not apply to a user with these credentials.
    fn credentials_to_change(&self, present: &[Credential]) -> Vec<Credential> {
        let mechanisms = match self.mechanism {
            Some(only) => vec![only],
            None => vec![ScramMechanism::Sha256, ScramMechanism::Sha512],
        };
        let mut matching = present.to_vec();
        matching.retain(|(mechanism, _)| mechanisms.contains(mechanism));

        match self.action {
            Action::Alter | Action::Delete => matching,
            Action::Create if matching.is_empty() => mechanisms.into_iter().map(|new| (new, ITERATIONS)).collect(),
            Action::Create => Vec::new(),
        }
    }

    /// Says that the action does not apply to a user, and fails unless that was expected.
    fn skip(&self, ui: &mut Ui, user: &str) -> CliResult {
        let reason = match self.action {
            Action::Create => format!("user '{user}' already exists"),
            Action::Alter | Action::Delete => format!("user '{user}' has no matching SCRAM credentials"),
        };
        if self.skips_inapplicable {
            return ui.print_err(&reason);
        }

        let advice = match self.action {
            Action::Create => {
                let alter = ui.suggestion(&format!("users alter {}", shell_word(user)));
                format!("to change the password: {alter}")
            }
            Action::Alter | Action::Delete => format!("see '{}'", ui.suggestion("users list")),
        };
        Err(CliError::failed(format!("{reason}; {advice}")))
    }
}

fn upsertions(session: &Session, chosen: Vec<(&str, Vec<Credential>)>) -> CliResult<Vec<ScramAlteration>> {
    let mut alterations = Vec::new();
    let mut skipped_users = 0;

    for (user, credentials) in chosen {
        if credentials.is_empty() {
            skipped_users += 1;
            continue;
        }

        let password = read_password(session, user, std::mem::take(&mut skipped_users))?;
        for (mechanism, iterations) in credentials {
            alterations.push(ScramAlteration::Upsert {
                user: user.to_owned(),
                mechanism,
                iterations,
                password: password.clone(),
                salt: None,
            });
        }
    }
    Ok(alterations)
}

fn deletions(chosen: Vec<(&str, Vec<Credential>)>) -> Vec<ScramAlteration> {
    let mut users = Vec::new();
    let mut alterations = Vec::new();

    for (user, credentials) in chosen {
        if credentials.is_empty() || users.contains(&user) {
            continue;
        }

        users.push(user);
        for (mechanism, _) in credentials {
            alterations.push(ScramAlteration::Delete {
                user: user.to_owned(),
                mechanism,
            });
        }
    }
    alterations
}

/// Standard input has a line for each user. Those of the `skipped_users` before this one must not become its password.
fn read_password(session: &Session, user: &str, skipped_users: usize) -> CliResult<String> {
    // A dry run sends nothing.
    if session.is_dry_run() {
        return Ok("unused".to_owned());
    }

    let password = if io::stdin().is_terminal() {
        let password = rpassword::prompt_password(format!("Password for {}: ", kt_formats::printable::line(user)))?;
        if rpassword::prompt_password("Repeat it: ")? != password {
            return Err(CliError::failed("the passwords differ; nothing was changed"));
        }
        password
    } else {
        let line = io::stdin().lines().nth(skipped_users).transpose()?.unwrap_or_default();
        line.trim_start_matches('\u{feff}').to_owned()
    };

    if password.is_empty() {
        return Err(CliError::failed(format!(
            "there is no password for user '{user}'; type it, or pipe it to standard input"
        )));
    }
    Ok(password)
}
