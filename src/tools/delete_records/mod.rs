//! Runs the deletion of records before an offset or a time (KIP-107).

pub(crate) mod command;
pub(crate) mod offsets_file;
mod outcome;
pub mod script;

pub(crate) use kt_changes::delete_records::{Before, Deletion, Offsets};
use kt_changes::plan::{Gate, Occasion, losses};
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::nearest;
use kt_frame::ui::{Format, edits};
use kt_frame::{CliResult, Ui};

pub(crate) use self::outcome::DELETED;
use self::outcome::Outcome;
use crate::front::{failure, review};

#[boxed]
pub(crate) async fn run(ui: &mut Ui, admin: &Admin, deletion: Deletion) -> CliResult {
    let is_dry_run = deletion.is_dry_run;
    let plan = match deletion.plan(admin, &ui.consent()).await {
        Ok(plan) => plan,
        Err(e) => {
            nearest::hint_at_topics(ui, admin, &deletion.offsets.topics()).await;
            return Err(failure(ui, e));
        }
    };

    if Gate::asks(admin) {
        let predicted = plan.predicted_outcomes(admin).await;
        review(ui, admin, &edits::accepted(predicted), Occasion::Named).await?;
    }

    if !is_dry_run && ui.format() == Format::Kafka {
        writeln!(ui.out(), "Executing records delete operation")?;
    }
    let partitions = deletion.execute(admin, &plan).await;
    Outcome { partitions, is_dry_run }.print(ui)?;

    if is_dry_run && ui.takes_notes() {
        edits::print_losses(ui, &losses::of(admin, &plan.edits()).await)?;
    }
    Ok(())
}
