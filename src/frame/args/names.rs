//! The names of topics, groups and users on a command line.

use kt_common::Names;
use kt_java::regex::JavaRegex;

use crate::{CliError, CliResult};

/// A name is empty, which usually means that a shell variable was not set.
#[derive(Debug, thiserror::Error)]
#[error("the name is empty; is a variable not set?")]
pub struct EmptyName;

/// The value parser of every option and argument that takes a name.
pub fn parse(text: &str) -> Result<String, EmptyName> {
    if text.trim().is_empty() {
        return Err(EmptyName);
    }

    Ok(text.to_owned())
}

/// Like [`parse`], for a user. It may be written as the principal of an ACL: `User:alice`.
pub fn parse_user(text: &str) -> Result<String, EmptyName> {
    parse(text.strip_prefix("User:").unwrap_or(text))
}

/// One regular expression for the values of a repeated option.
pub fn any_of(patterns: &[String]) -> Option<String> {
    (!patterns.is_empty()).then(|| patterns.join("|"))
}

/// The names that the value of an option matches.
pub fn matching(option: &str, pattern: Option<&str>) -> CliResult<Option<Names>> {
    let Some(pattern) = pattern else { return Ok(None) };
    let regex = JavaRegex::new(pattern).map_err(|why| CliError::usage(format!("--{option}: {why}")))?;
    let gave_up = |why| crate::ui::progress::tell(&format!("warning: a name is excluded from the scope: {why}"));
    Ok(Some(Box::new(move |name| {
        regex.try_matches(name).map_err(gave_up).unwrap_or(false)
    })))
}
