//! `kt generate DIR`: writes completions and man pages from the definitions that parse the command lines, and the
//! reference of JSON output from the shapes.

use std::path::{Path, PathBuf};

use super::{completions, manual, reference};
use crate::cluster::Session;
use crate::definition::{Command, Effect, Runtime, Verb};
use crate::{CliError, CliResult, Ui};

pub static COMMAND: Command = Command {
    name: "generate",
    about: "Write completions, man pages and docs/output.md",
    is_hidden: true,
    effect: Effect::Other,
    ..Command::of::<Args>()
};

#[derive(Debug, clap::Args)]
struct Args {
    /// Directory to write `completions/`, `man/` and `docs/output.md` to.
    #[arg(value_parser = crate::args::output::path())]
    dir: PathBuf,
}

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(_: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(&args.dir)
    }
}

/// Writes `DIR/completions`, `DIR/man` and `DIR/docs/output.md`.
pub fn run(dir: &Path) -> CliResult {
    let failed = |e: std::io::Error| CliError::failed(format!("{}: {e}", dir.display()));
    let [scripts, man, docs] = ["completions", "man", "docs"].map(|name| dir.join(name));
    for directory in [&scripts, &man, &docs] {
        std::fs::create_dir_all(directory).map_err(failed)?;
    }
    for (shell, file) in [("bash", "kt.bash"), ("zsh", "_kt"), ("fish", "kt.fish")] {
        std::fs::write(scripts.join(file), completions::script(shell)?).map_err(failed)?;
    }
    manual::write_pages(&man).map_err(failed)?;
    std::fs::write(docs.join("output.md"), reference::page()).map_err(failed)
}
