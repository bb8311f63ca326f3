//! The entry point. The program's name decides whether it is one of Kafka's scripts, or `kt`.

use std::env::consts::EXE_SUFFIX;
use std::ffi::OsString;
use std::path::Path;

use super::registry::{self, Target};
use super::{completions, line, reference, removed, script};
use crate::args::argv::{self, SCRIPT_OPTION};
use crate::args::tool::Tool;
use crate::cluster::Session;
use crate::dispatch::run_class;
use crate::parts::{self, Part};
use crate::process::ending;
use crate::ui::{progress, table, voice};
use crate::{CliResult, Invocation, Ui};

/// Runs the command that argv names, and returns its exit code.
pub fn main(parts: &'static [&'static Part], argv: Vec<OsString>) -> u8 {
    parts::install(parts);
    kt_client::prompts::show_with(progress::tell);

    ending::supervise(move || run(&argv)).unwrap_or_else(|e| {
        // There is no better place to report that stderr is closed.
        let _ = Ui::stdio(Invocation::Kt).print_err(&format!("cannot start a thread: {e}"));
        1
    })
}

fn run(argv: &[OsString]) -> u8 {
    // Only the first call sets it.
    let _ = table::IS_REGISTERED.set(reference::is_registered);
    if completions::answer(argv) {
        return 0;
    }
    let words: Vec<String> = argv.iter().map(|w| w.to_string_lossy().into_owned()).collect();
    argv::hide_secrets(argv::client_secret_at);
    let (script, arguments) = named_script(&words);
    let (invocation, result) = match script {
        Some(tool) => (Invocation::Script, run_as_script(tool, arguments)),
        None => (Invocation::Kt, run_as_kt(arguments)),
    };

    match result {
        Ok(()) => 0,
        Err(e) => e.exit_code(invocation),
    }
}

/// The script that argv names, by the program's name or by [`SCRIPT_OPTION`], and the arguments after that.
fn named_script(words: &[String]) -> (Option<&'static Tool>, &[String]) {
    if let [_, option, name, arguments @ ..] = words
        && option == SCRIPT_OPTION
        && let Some(script) = script_of_file(name)
    {
        return (Some(script), arguments);
    }

    match words {
        [] => (None, words),
        [program, arguments @ ..] => (script_of_file(program), arguments),
    }
}

pub(super) fn script_of_file(path: &str) -> Option<&'static Tool> {
    let name = Path::new(path).file_name()?.to_str()?;

    // A search of PATH may yield `.EXE`.
    let name = if cfg!(windows) {
        name.to_lowercase()
    } else {
        name.to_owned()
    };
    let name = name.strip_suffix(EXE_SUFFIX).unwrap_or(&name);

    registry::find_script(name.strip_suffix(".sh").unwrap_or(name))
}

fn run_as_script(tool: &'static Tool, arguments: &[String]) -> CliResult {
    voice::show_notices(Invocation::Script);

    let mut ui = Ui::stdio(Invocation::Script);
    let session = &Session::default();
    let (tool, arguments) = run_class::resolve(tool, arguments.to_vec());

    let (end, mistake) = match removed::update(tool, &arguments) {
        Ok(updated) => {
            let noted = line::apply_notes(&mut ui, &updated.notes);
            (
                noted.and_then(|()| script::run(&mut ui, session, tool, updated.arguments)),
                None,
            )
        }
        // Kafka's parser refuses the option in Kafka's words.
        Err(mistake) => (script::run(&mut ui, session, tool, arguments), Some(mistake)),
    };
    let end = line::conclude(&mut ui, session, Some(Target::Script(tool)), end);

    if let Some(mistake) = mistake
        && end.is_err()
        && ui.err_is_terminal()
    {
        progress::tell(&format!("kt: {mistake}"));
    }
    end
}

fn run_as_kt(arguments: &[String]) -> CliResult {
    kt_formats::text::stdin::accept_dash();
    voice::show_notices(Invocation::Kt);

    let mut ui = Ui::stdio(Invocation::Kt);
    let session = &Session::default();
    let end = line::run(&mut ui, session, arguments);

    session.changes().close();
    end
}

/// For a caller that is already in a runtime, and prints the error itself.
pub fn run_on_own_thread(ui: &mut Ui, words: &[String]) -> CliResult {
    let session = &Session::default();
    let end = std::thread::scope(|scope| scope.spawn(|| line::run_silently(ui, session, words).result).join());

    end.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
