//! The names of topics, groups and users on a command line.

/// A name is empty, which usually means that a shell variable was not set.
#[derive(Debug, thiserror::Error)]
#[error("the name is empty; is a variable not set?")]
pub(crate) struct EmptyName;

/// The value parser of every option and argument that takes a name.
pub(crate) fn parse(text: &str) -> Result<String, EmptyName> {
    if text.trim().is_empty() {
        return Err(EmptyName);
    }

    Ok(text.to_owned())
}

/// Like [`parse`], for a user. It may be written as the principal of an ACL: `User:alice`.
pub(crate) fn parse_user(text: &str) -> Result<String, EmptyName> {
    parse(text.strip_prefix("User:").unwrap_or(text))
}
