//! `kt container-config FILE`: writes the properties file of a container's server (Kafka: `KafkaDockerWrapper`). The
//! scripts of the image, in `src/support/image`, call it.

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::builder::TypedValueParser as _;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::{CliError, CliResult, Ui};
use kt_node_setup::container::{self, Container, Image};

pub(crate) static COMMAND: Command = Command {
    name: "container-config",
    about: "Write the properties file that a container's variables describe",
    purpose: Purpose::Broker,
    is_hidden: true,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, &args)
    }
}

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
    #[arg(value_parser = kt_frame::args::output::path().map(|dir| dir.display().to_string()))]
    data_dir: String,
    /// Write nothing, and print the command that starts the container's server with the file.
    #[arg(long)]
    print_command: bool,
    /// Write nothing, and print the options with which to format a broker's directories, one on each line.
    #[arg(long, conflicts_with = "print_command")]
    print_format_options: bool,
}

pub fn run(ui: &mut Ui, args: &Args) -> CliResult {
    let mut variables: BTreeMap<String, String> = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect();
    let service = container::service(&variables, &args.data_dir).map_err(failed)?;

    if args.print_command {
        let command = service.map_or("kafka-server-start".to_owned(), |s| format!("kt {}", s.words.join(" ")));
        return Ok(writeln!(ui.out(), "{command} {}", args.file.display())?);
    }

    let image = Image::of(&variables);
    let ignored = image.remove_ignored(&mut variables);

    if args.print_format_options {
        let options = broker(args, variables)?.format_options().map_err(failed)?;
        return Ok(options.iter().try_for_each(|option| writeln!(ui.out(), "{option}"))?);
    }

    let text = match service {
        Some(service) => {
            if !service.ignored.is_empty() {
                ui.warn(&format!(
                    "these settings have no effect: {}",
                    service.ignored.join(", ")
                ))?;
            }
            service.text()
        }
        None => {
            let text = broker(args, variables)?.server_properties().map_err(failed)?;

            ui.print_err(&format!("following the variables of {}", image.name()))?;
            if !ignored.is_empty() {
                ui.warn(&format!(
                    "these variables are for another image, and have no effect: {}",
                    ignored.join(", ")
                ))?;
            }
            text
        }
    };
    container::write_properties(&args.file, &text).map_err(failed)
}

fn broker(args: &Args, variables: BTreeMap<String, String>) -> CliResult<Container<'_>> {
    Ok(Container {
        variables,
        mounted: container::read_mounted(&args.mounted).map_err(failed)?,
        secrets: &args.secrets,
        data_dir: &args.data_dir,
    })
}

fn failed(error: container::Error) -> CliError {
    CliError::failed(error.to_string())
}
