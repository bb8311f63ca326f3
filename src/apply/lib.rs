//! The engine of `kt apply` and `kt export`: topics, users, schemas and connectors, declared in files (GitOps).
//!
//! Read the modules in this order:
//!
//! 1. [`files`] reads the formats of Strimzi, Jikkou and topicctl into one [`desired_state::DesiredState`].
//! 2. [`drift`] compares that with a cluster, and returns plans. `schemas` does the same for a schema registry.
//! 3. `guards` and `state_topics` decide what must not be deleted, even if the files lack it.
//! 4. `work` orders the plans and the replica moves, and `saved` stores their edits as a file for review.
//! 5. `harms` checks the edits as the commands check their options.
//!
//! [`export`] goes the other way, and writes the files for an existing cluster.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

pub mod connect;
pub mod desired_state;
pub mod drift;
pub mod export;
pub mod files;
pub mod guards;
pub mod harms;
pub mod saved;
#[cfg(feature = "schemas")]
pub mod schemas;
pub mod stages;
pub mod state_topics;
pub mod work;

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use kt_client::ApiError;
use kt_common::Names;
use kt_formats::wire::ErrorCode;

/// A position in a file, for messages.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// Empty for text that was pasted into a form of the web console.
    pub file: Arc<Path>,
    /// 0 for the file as a whole.
    pub line: u64,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.line {
            0 => write!(f, "{}", self.file.display()),
            line => write!(f, "{}, line {line}", self.file.display()),
        }
    }
}

/// An error in the files. Its text has the position, the problem, and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault(pub String);

impl Place {
    pub fn fault(&self, what: impl fmt::Display) -> Fault {
        if self.is_pasted() {
            return Fault(what.to_string());
        }
        Fault(format!("{self}: {what}"))
    }

    /// Like [`Place::fault`], for a problem that a shell command solves. `example` is that command in quotes.
    pub(crate) fn fault_with_example(&self, what: impl fmt::Display, example: &str) -> Fault {
        // The commands work on files, so they are no help in a form.
        if self.is_pasted() {
            return self.fault(what);
        }
        self.fault(format!("{what}, as with {example}"))
    }

    /// Whether the text was pasted into a form of the web console, and so has no file name.
    fn is_pasted(&self) -> bool {
        self.file.as_os_str().is_empty()
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Fault {}

/// Selects by name what is exported or pruned. A field that is `None` selects nothing.
#[derive(Default)]
pub struct Scope {
    /// Never includes topics that begin with `_`, which are those of Kafka and its services.
    pub topics: Option<Names>,
    /// Selects the ACLs, quotas and passwords of users.
    pub users: Option<Names>,
    pub subjects: Option<Names>,
}

impl fmt::Debug for Scope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scope").finish_non_exhaustive()
    }
}

impl Scope {
    fn has_topic(&self, name: &str) -> bool {
        !name.starts_with('_') && self.topics.as_ref().is_some_and(|is_selected| is_selected(name))
    }

    fn has_user(&self, name: &str) -> bool {
        self.users.as_ref().is_some_and(|is_selected| is_selected(name))
    }

    fn has_principal(&self, principal: &str) -> bool {
        self.has_user(user_name(principal))
    }
}

/// Returns the name that files and scopes use for a principal, which is without `User:`.
fn user_name(principal: &str) -> &str {
    principal.strip_prefix("User:").unwrap_or(principal)
}

/// Treats a missing feature as an empty list. A cluster without an authorizer has no ACLs, and an old cluster cannot
/// describe quotas or passwords.
fn empty_if_unsupported<T: Default>(response: Result<T, ApiError>) -> Result<T, ApiError> {
    match response {
        Err(e) if matches!(e.code, ErrorCode::SECURITY_DISABLED | ErrorCode::UNSUPPORTED_VERSION) => Ok(T::default()),
        response => response,
    }
}
