//! Asks on the terminal before ACLs are removed (Kafka: `confirmAction`).

use std::io::{IsTerminal, stdin};

use crate::ui::Format;
use crate::{CliError, CliResult, Ui};

/// Asks a question and returns whether the answer is yes.
///
/// # Errors
/// There is no terminal or, for Kafka's script, no answer. The script then fails with a `NullPointerException`.
pub fn ask(ui: &mut Ui, question: &str) -> CliResult<bool> {
    let on_stdout = ui.format() == Format::Kafka;
    let shown = if on_stdout {
        ui.out_is_terminal()
    } else {
        ui.err_is_terminal()
    };
    let interactive = shown && stdin().is_terminal();
    if !interactive && !ui.rules().keeps_faults {
        return Err(CliError::failed(
            "nothing was removed, because there is no terminal to ask for confirmation; add --force to remove without asking",
        ));
    }
    match on_stdout {
        true => writeln!(ui.out(), "{question}")?,
        false => ui.print_err(question)?,
    }
    if !interactive {
        return Err(null_pointer_exception(
            "java.io.Console.readLine()",
            "java.lang.System.console()",
        ));
    }
    ui.flush()?;
    let mut answer = String::new();
    if stdin().read_line(&mut answer)? == 0 && ui.rules().keeps_faults {
        return Err(null_pointer_exception(
            "String.equalsIgnoreCase(String)",
            "java.io.Console.readLine()",
        ));
    }
    Ok(answer.trim_end_matches(['\r', '\n']).eq_ignore_ascii_case("y"))
}

/// The JVM's exception for a method call on `null`.
fn null_pointer_exception(called: &str, source: &str) -> CliError {
    let text = format!("Cannot invoke \"{called}\" because the return value of \"{source}\" is null");
    CliError::exception("java.lang.NullPointerException", text)
}
