//! `kt install-links DIR`: creates links to this binary, named like Kafka's scripts.

mod kafka_home;
mod link;

use std::path::PathBuf;

use anyhow::Context as _;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::dispatch::registry;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Release;
use serde_json::json;

use self::link::Link;

pub(crate) static COMMAND: Command = Command {
    name: "install-links",
    about: "Create links named like Kafka's scripts",
    purpose: Purpose::Setup,
    examples: &[
        (
            "kt install-links DIR",
            "Create kafka-topics.sh and the others in a directory",
        ),
        (
            "kt install-links DIR --as-version 2.8",
            "For scripts that parse the output of Kafka 2.8",
        ),
    ],
    shapes: &[&LINKS],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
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
    /// Directory for the links. Created if missing.
    #[arg(value_parser = kt_frame::args::output::path())]
    dir: PathBuf,
    /// Print as the tools of this Kafka release did, from 2.4 on. With --kafka-home, also write its config files.
    #[arg(long, value_name = "RELEASE")]
    as_version: Option<Release>,
    /// Replace existing files.
    #[arg(long)]
    force: bool,
    /// Lay out the directory like Kafka's download, for courses and quick starts: the links in bin, and settings in
    /// config. Existing settings are never replaced.
    #[arg(long)]
    kafka_home: bool,
}

pub static LINKS: Shape = Shape {
    action: "",
    columns: &[table::text("link", "path of the link"), table::ERROR],
};

/// Links every script's name, with each of its endings. If a name is taken, creates no links unless `--force` is given.
pub fn run(ui: &mut Ui, args: &Args) -> CliResult {
    if cfg!(windows) && args.as_version.is_some() {
        return Err(CliError::usage(
            "links on Windows cannot have a release of their own; set KT_KAFKA_OUTPUT to the release instead",
        ));
    }

    let binary = std::env::current_exe()?;
    let dir = if args.kafka_home {
        args.dir.join("bin")
    } else {
        args.dir.clone()
    };
    std::fs::create_dir_all(&dir).with_context(|| dir.display().to_string())?;

    let mut links: Vec<Link> = registry::all_scripts()
        .filter(|tool| !tool.script.is_empty())
        .flat_map(|tool| Link::of_script(&dir, tool.script, &binary, args.as_version))
        .collect();

    // Confluent's own `cub` may be there, and does the same.
    links.extend(Link::of_cub(&dir, &binary).filter(|cub| !cub.is_taken()));

    if let Some(taken) = links.iter().find(|link| !args.force && link.is_taken()) {
        return Err(CliError::failed(format!(
            "{} already exists; use --force to replace it",
            taken.path.display()
        )));
    }

    let staging = tempfile::tempdir_in(&dir).with_context(|| dir.display().to_string())?;
    let mut sheet = Sheet::new(&LINKS);
    for link in &links {
        let error = link.install(staging.path()).err().map(|e| e.to_string());
        sheet.push(vec![json!(link.path.display().to_string()), json!(error)]);
        if error.is_some() {
            break;
        }
    }

    let config_dir = args.dir.join("config");
    let config_files = args
        .kafka_home
        .then(|| kafka_home::write_config(&config_dir, args.as_version))
        .transpose()?;

    if ui.wants_data() {
        return sheet.print_changes(ui);
    }
    sheet.outcome()?;
    writeln!(ui.out(), "created {} links in {}", links.len(), dir.display())?;
    if let Some(count) = config_files {
        writeln!(ui.out(), "created {count} files in {}", config_dir.display())?;
    }
    Ok(())
}
