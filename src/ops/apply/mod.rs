//! Topics, users, schemas and connectors as files: `files` reads what is wanted, `drift` finds how a cluster differs from that, and
//! `export` writes the files for a cluster. `guards` says what must not be deleted, and `saved` is a plan as a file.

pub mod desired_state;
pub mod drift;
pub mod export;
pub mod files;
#[doc(hidden)]
pub mod guards;
#[doc(hidden)]
pub mod saved;
#[cfg(feature = "schemas")]
pub mod schemas;
#[doc(hidden)]
pub mod state_topics;
#[doc(hidden)]
pub mod work;

#[doc(hidden)]
pub use crate::released::names::wanted;

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use kt_client::ApiError;
use kt_formats::wire::ErrorCode;

use crate::Names;

/// Where a file says something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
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

/// What is wrong, with its place and what to do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault(pub String);

impl Place {
    pub fn fault(&self, what: impl fmt::Display) -> Fault {
        if self.is_pasted() {
            return Fault(what.to_string());
        }
        Fault(format!("{self}: {what}"))
    }

    /// For a fault that a shell command remedies. `example` is that command in quotes.
    pub(crate) fn fault_with_example(&self, what: impl fmt::Display, example: &str) -> Fault {
        // The commands work on files, so they are no help in a form.
        if self.is_pasted() {
            return self.fault(what);
        }
        self.fault(format!("{what}, as with {example}"))
    }

    /// Whether the text comes from a form, and so has no file's name.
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

/// What is exported or pruned. `None` is nothing.
#[derive(Default)]
pub struct Scope {
    /// Never includes topics that begin with `_`, which are those of Kafka and its services.
    pub topics: Option<Names>,
    /// Their ACLs, quotas and passwords.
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
        !name.starts_with('_') && self.topics.as_ref().is_some_and(|has| has(name))
    }

    fn has_user(&self, name: &str) -> bool {
        self.users.as_ref().is_some_and(|has| has(name))
    }

    fn has_principal(&self, principal: &str) -> bool {
        self.has_user(user_name(principal))
    }
}

/// What files and scopes call a principal.
fn user_name(principal: &str) -> &str {
    principal.strip_prefix("User:").unwrap_or(principal)
}

/// A cluster without an authorizer has no ACLs, and one that is too old has no quotas or passwords to show.
fn or_none<T: Default>(answer: Result<T, ApiError>) -> Result<T, ApiError> {
    match answer {
        Err(e) if matches!(e.code, ErrorCode::SECURITY_DISABLED | ErrorCode::UNSUPPORTED_VERSION) => Ok(T::default()),
        answer => answer,
    }
}
