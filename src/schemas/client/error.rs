//! Why a registry did not do what it was asked.

/// An error that names the registry and, where it can, what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ClientError {
    /// The settings contradict each other, or one is missing.
    #[error("{0}")]
    Settings(String),
    #[error("no schema registry responds at {urls}: {cause}")]
    Unreachable { urls: String, cause: String },
    #[error("{url} denied access (HTTP {status}): set basic.auth.user.info=USER:PASSWORD or bearer.auth.token")]
    Credentials { url: String, status: u16 },
    /// An error that the registry returned.
    #[error("{message} ({url}, error {code})")]
    Refused { url: String, code: i64, message: String },
    #[error("{url} does not seem to be a schema registry: {what}")]
    Unexpected { url: String, what: String },
    /// A schema in the registry that cannot be read.
    #[error("schema {schema} of {url} cannot be read: {why}")]
    Schema { url: String, schema: String, why: String },
}

impl ClientError {
    /// Whether a change may have been made despite this error, because only the response was lost.
    #[doc(hidden)]
    pub fn may_be_applied(&self) -> bool {
        matches!(self, Self::Unreachable { .. } | Self::Refused { code: 500..600 | 50000..60000, .. })
    }

    /// Whether the registry answered that it does not have what was asked for.
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Refused { code, .. } if *code == 404 || (40400..40500).contains(code))
    }

    /// Turns the answer that the registry does not have something into `None`.
    ///
    /// # Errors
    /// Any other error.
    pub fn if_found<T>(answer: Result<T, Self>) -> Result<Option<T>, Self> {
        match answer {
            Err(e) if e.is_not_found() => Ok(None),
            answer => answer.map(Some),
        }
    }
}
