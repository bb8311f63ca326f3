//! `kt container-config FILE`: writes the server.properties of a container (Kafka: `KafkaDockerWrapper`). The scripts of
//! the image, in `src/image`, call it.

mod settings;

use std::io::Write;
use std::path::{Path, PathBuf};

use settings::Container;

use crate::{CliError, CliResult};
use kt_formats::{properties, text};

/// Parts of the names of settings with secrets. A file without them stays open to any user that the container runs as.
const SECRET_KEYS: [&str; 4] = ["password", "jaas.config", "secret", "ssl.keystore.key"];

#[derive(Debug, clap::Args)]
pub struct Args {
    /// The file to write.
    file: PathBuf,
    /// A server.properties to start from, if it exists. The variables override it.
    #[arg(long, value_name = "FILE", default_value = "/mnt/shared/config/server.properties")]
    mounted: PathBuf,
    /// The directory of the files that `KAFKA_SSL_KEYSTORE_FILENAME` and similar variables name.
    #[arg(long, value_name = "DIR", default_value = "/etc/kafka/secrets")]
    secrets: PathBuf,
    /// Where the broker keeps its data if no setting says so.
    #[arg(long, value_name = "DIR", default_value = "/var/lib/kafka/data")]
    data_dir: String,
}

pub fn run(args: &Args) -> CliResult {
    let failed = |path: &Path, e: &dyn std::fmt::Display| CliError::failed(format!("{}: {e}", path.display()));
    let mounted = match text::read_bytes(&args.mounted, text::MAX_SETTINGS_BYTES) {
        Ok(bytes) => text::decode_or_windows_1252(&bytes).map_err(|e| failed(&args.mounted, &e))?,
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => String::new(),
        Err(e) => return Err(failed(&args.mounted, &e)),
    };
    let container = Container {
        variables: std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
            .collect(),
        mounted,
        secrets: &args.secrets,
        data_dir: &args.data_dir,
    };
    let text = container.server_properties()?;
    // The scripts read it as Latin-1.
    let ascii = properties::to_ascii(&text);
    let file = match SECRET_KEYS.iter().any(|part| text.contains(part)) {
        true => kt_formats::files::create_file_for_owner(&args.file),
        false => std::fs::File::create(&args.file),
    };
    file.and_then(|mut file| file.write_all(ascii.as_ref()))
        .map_err(|e| failed(&args.file, &e))
}
