//! The connector or the offsets that a command line gives.

use std::path::{Path, PathBuf};

use kt_apply::connect::Spec;
use kt_apply::connect::offsets::Offset;
use kt_apply::files::one_connector;
use kt_formats::text;
use kt_frame::{CliError, CliResult};

#[derive(Debug, clap::Args)]
pub struct ConnectorArgs {
    /// The JSON of the REST API, a properties file, or Strimzi's `KafkaConnector`. '-' is standard input.
    #[arg(required_unless_present = "config", value_hint = clap::ValueHint::FilePath)]
    file: Option<PathBuf>,
    /// Name of the connector, instead of that in the file.
    #[arg(long)]
    name: Option<String>,
    /// A setting, overriding the file. Repeatable.
    #[arg(long, value_name = "KEY=VALUE")]
    config: Vec<String>,
}

impl ConnectorArgs {
    pub fn reads_stdin(&self) -> bool {
        self.file.as_deref() == Some(Path::new("-"))
    }

    /// The name, if there is one, and the rest.
    pub fn read(&self) -> CliResult<(Option<String>, Spec)> {
        let (name, mut spec) = match self.file.as_deref().map(read).transpose()? {
            Some((path, text)) => one_connector(path, &text).map_err(|fault| CliError::failed(fault.0))?,
            None => (None, Spec::default()),
        };
        let config = &mut spec.definition.config;
        for setting in &self.config {
            // The text may be a secret.
            let pair = setting.split_once('=').filter(|(key, _)| !key.is_empty());
            let (key, value) = pair.ok_or_else(|| CliError::usage("--config: expected KEY=VALUE"))?;
            config.insert(key.to_owned(), value.to_owned());
        }
        let name = self.name.clone().or(config.remove("name")).or(name);
        // Workers trim it.
        Ok((name.map(|name| name.trim().to_owned()), spec))
    }
}

pub fn offsets(file: &Path) -> CliResult<Vec<Offset>> {
    let (path, text) = read(file)?;
    Offset::parse_all(&text).map_err(|why| CliError::failed(format!("{}: {why}", path.display())))
}

/// Also returns what messages call the file.
fn read(file: &Path) -> CliResult<(&Path, String)> {
    if file != Path::new("-") {
        return Ok((file, text::read_file(file)?));
    }

    Ok((Path::new(text::stdin::NAME), text::read_stdin()?))
}
