//! Asks the person at the terminal, and knows what the command line has answered already.

use std::io::{self, BufRead, BufReader, IsTerminal, Write};
use std::sync::Arc;

use kt_common::harm::{Ask, Consent, HarmId};

use super::{Ui, progress, terminal};
use crate::args::opts;
use crate::process::system;
use crate::{CliError, CliResult};

impl Ui {
    /// Whether `--yes` was given.
    pub fn has_yes(&self) -> bool {
        self.common.has(opts::YES)
    }

    /// Whether somebody is there to answer. Some CI systems give their jobs a terminal, at which nobody sits.
    pub fn can_ask(&self) -> bool {
        let is_ci = std::env::var_os("CI").is_some_and(|value| !value.is_empty());
        let has_keyboard = || io::stdin().is_terminal() || system::keyboard().is_ok();

        !self.is_silent && self.err_is_terminal && !is_ci && has_keyboard()
    }

    /// The way to put questions to the user. `None` if nobody is there, with `--yes`, and in a dry run.
    pub fn person(&self) -> Option<Ask> {
        let asks = self.can_ask() && !self.has_yes() && !self.is_dry_run.get();

        asks.then(|| Arc::new(ask) as Ask)
    }

    /// Asks a yes-or-no question. Returns true without asking if nobody is there to answer.
    pub fn confirm(&mut self, question: &str) -> CliResult<bool> {
        if !self.can_ask() {
            return Ok(true);
        }

        self.out.flush()?;
        Ok(ask(question))
    }

    /// The harms that the user accepts.
    pub fn consent(&self) -> Consent {
        if !self.dialect().has_safeguards() {
            return Consent::of_script();
        }

        let accepted = self.common.values(opts::ACCEPT).filter_map(HarmId::named);

        // A command may find the same harm at several of its steps.
        let accepted_questions = self.accepted_questions.clone();
        let ask_once = self.person().map(|ask| -> Ask {
            Arc::new(move |question| {
                let mut accepted = accepted_questions.lock();
                accepted.contains(question) || (ask(question) && accepted.insert(question.to_owned()))
            })
        });

        Consent::to(accepted)
            .asking(ask_once)
            .with_connection(self.connection())
    }

    /// Takes a value of `--accept`.
    pub(crate) fn accept(&mut self, names: &str) -> CliResult {
        for name in names.split(',') {
            if HarmId::named(name).is_none() {
                return Err(CliError::usage(format!(
                    "--accept takes the id that a refusal names, not '{name}'; see 'kt help harms'"
                )));
            }
            self.common.set(opts::ACCEPT, Some(name.to_owned()));
        }
        Ok(())
    }
}

/// Anything but a clear yes is a no, and so is a terminal that has gone.
pub(super) fn ask(question: &str) -> bool {
    let answer = progress::suspend(|| {
        write!(terminal::stderr(), "{question} [y/N] ")?;
        read_answer()
    });

    answer.is_ok_and(|answer| matches!(answer.trim(), "y" | "Y" | "yes"))
}

fn read_answer() -> io::Result<String> {
    let mut answer = String::new();

    // A pipe has the command's data, not the user's answer.
    if io::stdin().is_terminal() {
        io::stdin().read_line(&mut answer)?;
    } else {
        BufReader::new(system::keyboard()?).read_line(&mut answer)?;
    }
    Ok(answer)
}
