//! Finds AWS credentials for kt's clients of other AWS services, in the same sources as MSK's IAM authentication does.

use reqsign_aws_v4::Credential;

use super::credentials::Chain;
use crate::error::ApiError;
use crate::security::{Environment, system};

pub struct AwsCredentials(Chain);

impl std::fmt::Debug for AwsCredentials {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AwsCredentials").finish_non_exhaustive()
    }
}

impl AwsCredentials {
    pub fn of_process() -> Self {
        Self(Chain::with_defaults(system::context(&Environment::of_process()), None))
    }

    /// Returns credentials that are valid now. May block.
    ///
    /// # Errors
    /// There are no credentials, or a configured source has failed. A fallback is not accepted here, because a later
    /// source could belong to another identity.
    pub fn current(&self) -> Result<Credential, ApiError> {
        let credential = self.0.current().map_err(ApiError::config)?;

        // The chain has a remark only if a source has failed before the one that supplied the credentials.
        match self.0.remark() {
            Some(fallback_remark) => Err(ApiError::config(fallback_remark)),
            None => Ok(credential),
        }
    }
}
