//! `kt backup create` and `kt backup restore`: a copy, of which one side is a backup.

use clap::Arg;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::{CliResult, Ui};

use super::{Args, COMPARED, COPIED, EXIT_CODES};

pub(crate) static CREATE: Command = Command {
    name: "backup create",
    is_listed_alone: true,
    about: "Back up topics, or add their new records to a backup\n\n\
        This is 'kt copy --to PLACE', by default of all topics.",
    examples: &[(
        "kt backup create ./nightly orders",
        "Back up a topic with its configs and group offsets",
    )],
    shapes: &[&COPIED, &COMPARED],
    exit_codes: EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<CreateArgs>()
};

pub(crate) static RESTORE: Command = Command {
    name: "backup restore",
    is_listed_alone: true,
    about: "Restore topics from a backup\n\n\
        This is 'kt copy --from PLACE --with all'.",
    examples: &[(
        "kt backup restore PLACE --rename 'restored.*'",
        "Restore all topics under other names",
    )],
    shapes: &[&COPIED, &COMPARED],
    exit_codes: EXIT_CODES,
    effect: Effect::Other,
    ..Command::of::<RestoreArgs>()
};

const NOT_FOR_CREATE: &[&str] = &["to_config", "newer_keys", "groups_only", "config", "replication_factor"];
const NOT_FOR_RESTORE: &[&str] = &["from_config", "compress", "encrypt_to", "keep", "follow"];

#[derive(Debug, clap::Args)]
#[command(mut_arg("to", as_place), mut_args(|arg| adapt(arg, NOT_FOR_CREATE)))]
#[command(mut_group("sides", |sides| sides.required(false)))]
struct CreateArgs {
    #[command(flatten)]
    copy: Args,
}

#[derive(Debug, clap::Args)]
#[command(mut_arg("from", as_place), mut_args(|arg| adapt(arg, NOT_FOR_RESTORE)))]
#[command(mut_group("sides", |sides| sides.required(false)))]
struct RestoreArgs {
    #[command(flatten)]
    copy: Args,
}

/// Makes `--to` or `--from` the first word.
fn as_place(side: Arg) -> Arg {
    side.long(None)
        .index(1)
        .required(true)
        .value_name("PLACE")
        .value_parser(parse_place)
        .value_hint(clap::ValueHint::DirPath)
        .help("A directory, or a bucket such as s3://BUCKET/PATH")
}

/// Hides the options that are for the other direction, and puts the topics behind the place.
fn adapt(arg: Arg, unsuitable: &[&str]) -> Arg {
    match arg.get_id().as_str() {
        "names" => arg.index(2),
        id if unsuitable.contains(&id) => arg.hide(true),
        _ => arg,
    }
}

/// `kt copy` would take a plain name for a context.
fn parse_place(place: &str) -> Result<String, Box<dyn std::error::Error + Send + Sync>> {
    if kt_frame::args::output::is_stdout(place) {
        return Err(kt_frame::args::values::InvalidValue::Stdout.into());
    }

    let prefix = if place.contains(['/', '\\']) { "" } else { "./" };
    Ok(format!("{prefix}{}", kt_frame::args::names::parse(place)?))
}

impl Verb for CreateArgs {
    type Request = Args;

    fn request(mut self, _: &Ui) -> CliResult<Args> {
        self.copy.topics.default_to_all();

        Ok(self.copy)
    }

    async fn run(ui: &mut Ui, session: &Session, copy: Args) -> CliResult {
        super::run(ui, session, copy).await
    }
}

impl Verb for RestoreArgs {
    type Request = Args;

    fn request(mut self, _: &Ui) -> CliResult<Args> {
        if self.copy.groups_only.is_none() {
            self.copy.with.insert(0, "all".to_owned());
        }

        Ok(self.copy)
    }

    async fn run(ui: &mut Ui, session: &Session, copy: Args) -> CliResult {
        super::run(ui, session, copy).await
    }
}
