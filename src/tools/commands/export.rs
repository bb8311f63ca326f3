//! `kt export`: writes topics, users and schemas as files for `kt apply`.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use kt_apply::Scope;
use kt_apply::export::{self, Export};
use kt_common::Names;
use kt_frame::args::output;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::files::write_atomically;
use kt_frame::{CliError, CliResult, Ui};

use super::apply::registry;
use super::apply::scope::ScopeArgs;

pub(crate) static COMMAND: Command = Command {
    name: "export",
    about: "Write topics, users and schemas as files for kt apply",
    purpose: Purpose::Topics,
    examples: &[
        (
            "kt export --topics 'orders.*'",
            "Print some topics as Strimzi's resources",
        ),
        ("kt export DIR", "Write all topics and users to a directory"),
    ],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const HAS_FORMATS: bool = false;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args).await
    }
}

#[derive(Debug, clap::Args)]
pub struct Args {
    /// Where to write topics.yaml, users.yaml and jikkou.yaml. Without it, or with -, everything goes to stdout.
    #[arg(value_hint = clap::ValueHint::DirPath)]
    dir: Option<PathBuf>,
    #[command(flatten)]
    scope: ScopeArgs,
    /// The name of the cluster in Strimzi's label.
    #[arg(long, value_name = "NAME", default_value = "my-cluster")]
    cluster: String,
    /// Overwrite existing files.
    #[arg(long, requires = "dir")]
    force: bool,
    /// The schema registry, if not that of the context or of SCHEMA_REGISTRY_URL.
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
}

const FILES: [&str; 3] = ["topics.yaml", "users.yaml", "jikkou.yaml"];

/// # Errors
/// The cluster or its registry does not show something, or a file cannot be written.
pub async fn run(ui: &mut Ui, session: &Session, mut args: Args) -> CliResult {
    args.dir.take_if(|dir| output::is_stdout(dir));

    let (everything, all) = (!args.scope.is_given(), || -> Option<Names> { Some(Box::new(|_| true)) });
    let scope = if everything {
        Scope {
            topics: all(),
            users: all(),
            subjects: all(),
        }
    } else {
        args.scope.scope()?
    };
    let mut paths = args.dir.iter().flat_map(|dir| FILES.map(|name| dir.join(name)));
    if let Some(path) = paths.find(|path| !args.force && path.exists()) {
        return Err(CliError::failed(format!(
            "{} already exists; --force replaces it",
            path.display()
        )));
    }
    let target = session.choose(ui)?.open_for_admin(ui, session, Access::Read)?;
    let admin = target.admin(ui).await?;
    let Export {
        topics,
        users,
        mut others,
        notes,
    } = ui
        .waiting(
            "reading the cluster",
            export::export(&admin, &scope, everything, &args.cluster),
        )
        .await?;
    if let Some(subjects) = &scope.subjects {
        others.extend(registry::export(
            &target.connect.props,
            args.schema_registry.as_deref(),
            subjects,
            everything,
        )?);
    }
    for (name, documents) in FILES.into_iter().zip([topics, users, others]) {
        let text = export::yaml(&documents).map_err(CliError::failed)?;
        match &args.dir {
            None => ui.out().write_all(text.as_bytes())?,
            // An empty one only replaces what is outdated. Without topics.yaml, the directory might have no file.
            Some(dir) if text.is_empty() && name != FILES[0] && !dir.join(name).exists() => {}
            Some(dir) if text.is_empty() => write(dir, name, "# The cluster has none.\n")?,
            Some(dir) => write(dir, name, &text)?,
        }
    }
    notes.iter().try_for_each(|note| ui.print_err(note))
}

fn write(dir: &Path, name: &str, text: &str) -> CliResult {
    let path = dir.join(name);
    let written = std::fs::create_dir_all(dir).and_then(|()| write_atomically(&path, text));
    Ok(written.with_context(|| path.display().to_string())?)
}
