//! All that a run of `kt apply` would do, and the doing.

use std::path::PathBuf;

use anyhow::Context as _;
use kt_apply::connect::Step;
use kt_apply::desired_state::DesiredState;
use kt_apply::saved::{SavedPlan, Sources};
use kt_apply::stages::{self, Stage};
use kt_apply::work::Work;
use kt_changes::plan::losses::{self, Loss};
use kt_changes::plan::{Edit, Gate, Occasion, Outcome, harms, has_failed, stale};
use kt_changes::reassign::course::Course;
use kt_changes::reassign::mover::Pace;
use kt_client::admin::Admin;
use kt_frame::args::output;
use kt_frame::cluster::{Access, Choice, Session};
use kt_frame::process::files::write_atomically;
use kt_frame::process::shutdown;
use kt_frame::ui::{count, edits};
use kt_frame::{CliResult, Ui};

use super::connectors::Connectors;
use super::registry::Schemas;
use super::{Args, NOTHING_APPLIED};
use crate::front;
use crate::reassign_partitions::moving;

#[derive(Debug, Default)]
pub struct Proposal {
    /// `None` if only connectors change.
    pub admin: Option<Admin>,
    servers: String,
    pub wanted: DesiredState,
    pub work: Work,
    pub schemas: Option<Schemas>,
    pub connectors: Option<Connectors>,
    pub notes: Vec<String>,
    /// Why the cluster does not match the files even afterwards, or may not.
    pub remains: Vec<String>,
    /// What [`Proposal::dry_run`] has found.
    pub planned: Vec<Outcome>,
    pub losses: Vec<Loss>,
}

impl Proposal {
    /// One that is empty. Without an access, it does not connect to the brokers.
    pub async fn open(ui: &mut Ui, session: &Session, choice: &Choice, access: Option<Access>) -> CliResult<Self> {
        let Some(access) = access else {
            shutdown::report_progress(|| "nothing was changed".to_owned());
            shutdown::catch_if_interruptible()?;
            return Ok(Self::default());
        };
        Ok(Self {
            admin: Some(choice.clone().open_for_admin(ui, session, access)?.admin(ui).await?),
            servers: choice.bootstrap_servers().to_owned(),
            ..Self::default()
        })
    }

    fn edits(&self) -> Vec<Edit> {
        self.planned.iter().map(|outcome| outcome.edit.clone()).collect()
    }

    /// Finds everything that would change, and fails if the cluster would refuse any of it.
    pub async fn dry_run(&mut self) -> CliResult {
        if let Some(admin) = &self.admin {
            self.planned = self.work.dry_run(admin).await;
            self.losses = losses::of(admin, &self.edits()).await;
        }
        self.planned
            .extend(edits::planned(self.schemas.iter().flat_map(Schemas::edits)));
        self.planned
            .extend(edits::planned(self.connectors.iter().flat_map(Connectors::edits)));
        let refused = self.planned.iter().filter_map(|Outcome { edit, error }| {
            let place = self.wanted.place_of(&edit.thing).map(|place| format!("{place}: "));
            Some(format!(
                "{}{}: {}",
                place.unwrap_or_default(),
                edit.thing,
                error.as_ref()?.text()
            ))
        });
        edits::fail_with(refused.collect(), NOTHING_APPLIED)
    }

    /// Refuses the harms that the user has not accepted. In a real run, the gate finds those of the plans.
    pub async fn check_harms(&self, ui: &Ui, args: &Args) -> CliResult {
        let Some(admin) = &self.admin else {
            return Ok(());
        };
        let edits = self.edits();
        let mut consent = ui.consent();

        if args.only_looks() {
            consent = consent.asking(None);

            for harm in harms::of(&edits, &self.losses, Occasion::Declared) {
                consent.permit(harm)?;
            }
        }
        Ok(kt_apply::harms::check(admin, &edits, &args.keep_config, consent).await?)
    }

    /// Writes the same plan to each path.
    pub async fn save(&self, ui: &mut Ui, paths: &[PathBuf], sources: Sources) -> CliResult {
        let mut plan = SavedPlan::of(self.edits());
        (plan.sources, plan.servers, plan.losses) = (sources, self.servers.clone(), self.losses.clone());
        plan.notes = [&self.wanted.notes[..], &self.notes, &self.remains].concat();
        if let Some(admin) = &self.admin {
            plan.cluster = Some(self.work.identity(admin).await?);
        }
        if let Some(schemas) = self.schemas.as_ref().filter(|schemas| !schemas.edits().is_empty()) {
            (plan.registry, plan.schemas) = (Some(schemas.url().to_owned()), schemas.to_save()?);
        }
        for path in paths {
            let text = plan.text_for(path).map_err(std::io::Error::from)?;
            if output::is_stdout(path) {
                output::print(ui, &text)?;
            } else {
                write_atomically(path, &text).with_context(|| path.display().to_string())?;
            }
        }
        Ok(())
    }

    /// With `--wait-running`, waits for the connectors.
    pub fn wait(&self, ui: &mut Ui, session: &Session, args: &Args) -> CliResult {
        let mut all = self.connectors.iter();
        all.try_for_each(|connectors| connectors.wait(ui, session, &args.connect, &self.wanted))
    }

    /// What has changed since it was planned, in a sentence each.
    async fn differences(&self) -> CliResult<Vec<String>> {
        let mut all = Vec::new();
        if let Some(admin) = &self.admin {
            all = self.work.differences(admin).await?;
            all.extend(losses::grown_since(admin, &self.edits(), &self.losses).await);
        }
        if let Some(schemas) = &self.schemas {
            all.extend(schemas.differences()?);
        }
        if let Some(Connectors { connect, steps }) = &self.connectors {
            all.extend(Step::differences_of_all(steps, &connect.workers)?);
        }
        Ok(all)
    }

    pub async fn carry_out(mut self, ui: &mut Ui, session: &Session, args: &Args) -> CliResult {
        if !ui.has_yes() {
            self.schemas.iter().try_for_each(Schemas::check_protection)?;
            self.connectors
                .iter()
                .try_for_each(|connectors| connectors.check_protection(ui, session))?;
        }
        if let Some(admin) = &self.admin {
            front::review(ui, admin, &self.edits(), Occasion::Declared).await?;
        }

        let consequence = format!("that has changed since the plan was made, so {NOTHING_APPLIED}");
        edits::fail_with(self.differences().await?, &consequence)?;

        let (admin, mut work) = (self.admin.as_ref(), Some(std::mem::take(&mut self.work)));
        let done = stages::in_order(async |stage| match (stage, admin, &self.connectors) {
            (Stage::Cluster, Some(admin), _) => {
                change(
                    ui,
                    session,
                    admin,
                    work.take().unwrap_or_default(),
                    self.schemas.as_ref(),
                    args.pace(),
                )
                .await
            }
            (_, _, Some(Connectors { connect, steps })) => connect.apply(ui, session, admin, steps, stage).await,
            _ => Ok(Vec::new()),
        })
        .await?;
        if ui.wants_data() {
            ui.announce(|ui| session.print_edits(ui, &done))?;
        }
        let made = done.iter().filter(|outcome| outcome.error.is_none()).count();
        let way_on = if args.from_plan.is_some() {
            "make a new plan"
        } else {
            "run the same command again"
        };
        let all = count(self.planned.len(), "change");
        edits::fail_with(
            edits::failures(&done),
            &format!("made {made} of {all}; {way_on} to continue"),
        )?;
        self.remains.iter().try_for_each(|sentence| ui.print_err(sentence))?;
        ui.print_err(&format!("made {}", count(made, "change")))?;
        self.wait(ui, session, args)
    }
}

/// Stops after the first kind of change that fails.
async fn change(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    work: Work,
    schemas: Option<&Schemas>,
    pace: Pace,
) -> CliResult<Vec<Outcome>> {
    let mut done = Vec::new();
    for (course, plans) in [(work.rising, work.plans), (work.falling, work.growth)] {
        if !has_failed(&done) {
            done.extend(follow(ui, session, admin, course, pace).await?);
        }
        if !has_failed(&done) {
            done.extend(ui.waiting("changing the cluster", plans.apply(admin)).await);
        }
    }
    if let Some(schemas) = schemas.filter(|_| !has_failed(&done)) {
        let gate = admin.attachment::<Gate>();
        if let Some(gate) = gate {
            gate.identify(admin).await;
        }
        done.extend(schemas.apply(gate));
    }
    Ok(done)
}

async fn follow(ui: &mut Ui, session: &Session, admin: &Admin, course: Course, pace: Pace) -> CliResult<Vec<Outcome>> {
    let (planned, differences) = (course.edits(), course.differences(admin).await?);
    if !differences.is_empty() {
        return Ok(stale::refused(planned, &differences));
    }
    if !course.is_empty() {
        moving::run(ui, session, admin, course.into_moves(), pace).await?;
    }
    Ok(edits::planned(planned))
}
