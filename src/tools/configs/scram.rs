//! SCRAM credentials in the form of configurations: `SCRAM-SHA-256=[iterations=8192,password=secret]`.

use kt_changes::plan::scram::AlterCredentials;
use kt_client::admin::{ScramAlteration, ScramMechanism};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::parse_int;

use super::changes::Changes;

/// The default number of iterations of a SCRAM credential.
const DEFAULT_ITERATIONS: i32 = 4096;
/// The minimum number of iterations that Kafka allows, for either mechanism.
const MIN_ITERATIONS: i32 = 4096;

/// The change of the credentials that `changes` names.
pub(super) fn alteration(ui: &Ui, user: &str, changes: &Changes) -> CliResult<AlterCredentials> {
    let mut alterations = Vec::new();

    for mechanism in changes.deleted_names().filter_map(ScramMechanism::by_name) {
        alterations.push(ScramAlteration::Delete {
            user: user.to_owned(),
            mechanism,
        });
    }

    for (name, value) in &changes.added {
        let Some(mechanism) = ScramMechanism::by_name(name) else {
            continue;
        };

        // Kafka's messages repeat the text, which contains the password.
        let plain = CliError::usage(format!(
            "write {name}=[password=PASSWORD], or {name}=[iterations=N,password=PASSWORD] with at least \
             {MIN_ITERATIONS} iterations"
        ));
        let (iterations, password) = parse(mechanism, value).map_err(|kafkas| ui.worded(kafkas, plain))?;

        alterations.push(ScramAlteration::Upsert {
            user: user.to_owned(),
            mechanism,
            iterations,
            password,
            salt: None,
        });
    }

    Ok(AlterCredentials {
        user: user.to_owned(),
        alterations,
    })
}

/// Parses `[iterations=N,]password=P` to the iterations and the password.
fn parse(mechanism: ScramMechanism, text: &str) -> CliResult<(i32, String)> {
    let name = mechanism.name();
    let invalid =
        || CliError::illegal_argument(format!("Invalid credential property {}={text}", name.replace('-', "_")));

    let (iterations, rest) = match text.strip_prefix("iterations=") {
        Some(tail) => {
            let (digits, rest) = tail.split_once(',').ok_or_else(invalid)?;
            let unsigned = digits.strip_prefix('-').unwrap_or(digits);
            if !unsigned.bytes().all(|b| b.is_ascii_digit()) {
                return Err(invalid());
            }
            (Some(digits), rest)
        }
        None => (None, text),
    };
    let password = rest
        .strip_prefix("password=")
        .filter(|p| !p.contains(['\n', '\r']))
        .ok_or_else(invalid)?;

    let iterations = match iterations {
        None | Some("-1") => DEFAULT_ITERATIONS,
        Some(digits) => parse_int(digits).map_err(CliError::illegal_argument)?,
    };
    if iterations < MIN_ITERATIONS {
        return Err(CliError::illegal_argument(format!(
            "Iterations {iterations} is less than the minimum {MIN_ITERATIONS} required for {name}"
        )));
    }
    Ok((iterations, password.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scram_credentials_have_a_password() {
        let read = |s: &str| parse(ScramMechanism::Sha256, s).map_err(|e| e.to_string());
        assert_eq!(read("password=p=,x"), Ok((4096, "p=,x".to_string())));
        assert_eq!(read("iterations=8192,password=p"), Ok((8192, "p".to_string())));
        assert_eq!(read("iterations=-1,password=p"), Ok((4096, "p".to_string())));
        assert_eq!(
            read("iterations=8192").unwrap_err(),
            "Invalid credential property SCRAM_SHA_256=iterations=8192"
        );
        assert_eq!(read("iterations=,password=p").unwrap_err(), "For input string: \"\"");
        let few = "Iterations 100 is less than the minimum 4096 required for SCRAM-SHA-256";
        assert_eq!(read("iterations=100,password=p").unwrap_err(), few);
    }
}
