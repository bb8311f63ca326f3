//! `kt dead-letters resend`

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Verb};
use kt_frame::process::shutdown;
use kt_frame::ui::count;
use kt_frame::ui::progress::Work;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_pipeline::dead_letters::{Replay, Sent};
use serde_json::json;

use super::survey::{self, Query, SurveyArgs};
use crate::errors::failed;

pub(super) static COMMAND: Command = Command {
    name: "dead-letters resend",
    has_long_flag: true,
    about: "Replay each pending dead letter once to its original topic",
    examples: &[
        (
            "kt dead-letters resend TOPIC --cause timeout --dry-run",
            "Show which records would be replayed",
        ),
        (
            "kt dead-letters resend TOPIC --topic-header source",
            "Replay dead letters whose origin is in a custom header",
        ),
    ],
    shapes: &[&RESENT],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

static RESENT: Shape = Shape {
    action: "--resend",
    columns: &[
        table::text("origin", "the topic that the records are replayed to"),
        table::number("planned", "how many were waiting or unconfirmed"),
        table::number("sent", "how many have arrived, null in a dry run"),
    ],
};

#[derive(Debug, clap::Args)]
struct Args {
    #[command(flatten)]
    letters: SurveyArgs,
    /// Show the plan, and send nothing.
    #[arg(long)]
    dry_run: bool,
}

struct Request {
    query: Query,
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        Ok(Request {
            query: self.letters.query(true)?,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let mut survey = request
            .query
            .run(ui, session, session.begin_change_with_rows(ui, request.is_dry_run))
            .await?;

        // Without the ledger, a dead letter could be replayed twice.
        if let Some(e) = &survey.ledger_error {
            return Err(CliError::failed(format!("{e}; nothing was sent")));
        }
        if let Some(harm) = survey.unmatched_field() {
            ui.consent().permit(harm)?;
        }
        if !ui.wants_data() {
            ui.announce(|ui| survey::print_groups(ui, &survey.groups))?;
        }

        let mut problems = std::mem::take(&mut survey.pass.gaps);
        problems.extend(survey.obstacles());

        let replay = survey.admit(&ui.consent()).await?;
        problems.extend(resend(ui, replay, request.is_dry_run).await?);

        survey::fail_with(&problems)
    }
}

/// Returns the problems of single dead letters.
async fn resend(ui: &mut Ui, replay: Replay, is_dry_run: bool) -> CliResult<Vec<String>> {
    let due: Vec<_> = replay
        .survey
        .due()
        .into_iter()
        .map(|(topic, letters)| (topic.to_owned(), letters))
        .collect();
    let total: usize = due.iter().map(|(_, letters)| letters).sum();
    for (topic, letters) in &due {
        ui.announce(|ui| ui.print_err(&format!("plan: replay {} to {topic}", count(*letters, "dead letter"))))?;
    }

    let mut sent = None;
    if total == 0 {
        ui.print_err("no dead letters are pending")?;
    } else if !is_dry_run {
        ui.flush()?;
        replay.survey.review().await.map_err(failed)?;

        sent = Some(send(ui, replay, total).await?);
    }

    if ui.wants_data() {
        let rows = due.iter().map(|(topic, letters)| {
            let arrived = sent.as_ref().map(|sent| sent.counts.get(topic).copied().unwrap_or(0));
            json!({"origin": topic, "planned": letters, "sent": arrived})
        });
        Sheet::of(&RESENT, rows).print(ui)?;
    }
    Ok(sent.unwrap_or_default().problems)
}

async fn send(ui: &mut Ui, replay: Replay, total: usize) -> CliResult<Sent> {
    let done = Arc::new(AtomicUsize::new(0));
    let counter = done.clone();
    shutdown::report_progress(move || describe_progress(&counter, total));

    let bar = ui.progress(Work::Items("letters", Some(total as u64)));
    let advance = |letters: usize| bar.set((done.fetch_add(letters, Ordering::Relaxed) + letters) as u64);
    let sent = replay.resend(&advance).await;
    drop(bar);

    let sent = sent.map_err(|e| CliError::failed(format!("{e}\n{}", describe_progress(&done, total))))?;
    ui.print_err(&format!(
        "replayed {}",
        count(done.load(Ordering::Relaxed), "dead letter")
    ))?;
    Ok(sent)
}

fn describe_progress(done: &AtomicUsize, total: usize) -> String {
    format!(
        "{} of {total} dead letters were replayed; the same command replays the rest without duplicates",
        done.load(Ordering::Relaxed)
    )
}
