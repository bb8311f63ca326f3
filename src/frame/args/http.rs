//! `--http-config`, for the services that programs call.

use kt_http::Protection;

use crate::cluster::properties_file;
use crate::{CliError, CliResult, Dialect};

#[derive(Debug, clap::Args)]
pub struct HttpArgs {
    /// A properties file for HTTPS and authentication: ssl.keystore.location and related settings, and
    /// basic.auth.user.info=NAME:PASSWORD,... to allow only these users.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    http_config: Option<String>,
}

impl HttpArgs {
    pub fn protection(&self) -> CliResult<Protection> {
        let Some(file) = &self.http_config else {
            return Ok(Protection::default());
        };
        let props = properties_file::read(Dialect::Kt, file)?;
        let settings = Vec::from_iter(props.iter());
        // A misspelled setting must not leave the server open.
        let read = match settings.iter().find(|(key, _)| !Protection::has_setting(key)) {
            Some((key, _)) => Err(format!("{key} is not a setting of --http-config; --help lists them")),
            None if settings.is_empty() => Err("it has no setting".to_owned()),
            None => Protection::read(&settings, ""),
        };
        read.map_err(|why| CliError::failed(format!("{file}: {why}")))
    }
}
