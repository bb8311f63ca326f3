//! Makes the changes of a saved plan anew, and refuses unless they come out exactly the same.

use std::collections::HashMap;
use std::path::Path;

use kt_apply::connect;
use kt_apply::desired_state::DesiredState;
use kt_apply::saved::{SavedPlan, Sources, needs_secret};
use kt_apply::work::Work;
use kt_changes::plan::{Edit, Resource, losses};
use kt_frame::cluster::Access;
use kt_frame::cluster::Session;
use kt_frame::ui::edits;
use kt_frame::{CliError, CliResult, Ui};

use super::connectors::Connectors;
use super::proposal::Proposal;
use super::registry::Schemas;
use super::{Args, NOTHING_APPLIED};

/// The files, if the plan needs a secret from them: those of the command line, or else those that it was made from.
fn secrets(args: &Args, plan: &SavedPlan) -> CliResult<DesiredState> {
    let Some(edit) = plan.changes.iter().find(|edit| needs_secret(edit)) else {
        return Ok(DesiredState::default());
    };
    let (given, saved) = (args.sources(), plan.sources.clone());
    if given.paths.is_empty() && !saved.paths.iter().all(|path| path.exists()) {
        return Err(CliError::failed(format!(
            "a saved plan contains no secrets, so the secret of {} must come from the original files; pass them too, as in \
             'kt apply PATH --from-plan FILE'\n{NOTHING_APPLIED}",
            edit.thing
        )));
    }
    super::read(Sources {
        paths: if given.paths.is_empty() {
            saved.paths
        } else {
            given.paths
        },
        cluster: given.cluster.or(saved.cluster),
        connect_cluster: given.connect_cluster.or(saved.connect_cluster),
        secrets: given.secrets.or(saved.secrets),
    })
}

pub async fn propose(ui: &mut Ui, session: &Session, args: &Args, path: &Path) -> CliResult<Proposal> {
    let plan = SavedPlan::read(path).map_err(|fault| CliError::failed(fault.0))?;
    let out_of_date = format!(
        "{} does not match the current state of this cluster, so {NOTHING_APPLIED}; make a new plan",
        path.display()
    );
    let refuse = |differences: Vec<String>| edits::fail_with(differences, &out_of_date);
    let choice = session.choose(ui)?;
    let access = plan.cluster.as_ref().map(|_| Access::change_if(!args.only_looks()));
    let mut proposal = Proposal::open(ui, session, &choice, access).await?;
    proposal.wanted = secrets(args, &plan)?;
    if let Some((admin, seen)) = proposal.admin.as_ref().zip(plan.cluster.as_ref()) {
        proposal.work = Work::of_edits(admin, &plan.changes, &proposal.wanted).await?;
        // After the work has looked, which notices by itself what changes from then on.
        refuse(plan.other_identities(&seen.read_again(admin).await?))?;
        let is_of_old_topic = |edit: &Edit| {
            edit.thing
                .within_topic()
                .is_some_and(|name| !seen.topics.contains_key(name))
        };
        if plan.changes.iter().any(is_of_old_topic) {
            proposal
                .notes
                .push("the cluster reported no topic ids, so kt cannot check whether one was created again".to_owned());
        }
    }
    let mut now = proposal.work.edits();
    if let Some(url) = &plan.registry {
        let schemas = Schemas::of_saved(choice.props(), args.schema_registry.as_deref(), &plan.schemas)?;
        let elsewhere = format!("the plan is for the schema registry at {url}, not at {}", schemas.url());
        refuse(Vec::from_iter((schemas.url() != url).then_some(elsewhere)))?;
        refuse(schemas.differences()?)?;
        now.extend(schemas.edits());
        proposal.schemas = Some(schemas);
    }
    let place = plan.changes.iter().find_map(|edit| match &edit.thing {
        Resource::Connector { workers, .. } => Some(workers),
        _ => None,
    });
    if let Some(place) = place {
        let mut connectors = Connectors::choose(ui, &args.connect, &choice, session.options().is_given())?;
        let workers = &connectors.connect.workers;
        let elsewhere = format!(
            "the plan is for the Connect workers at {place}, not at {}",
            workers.urls()
        );
        refuse(Vec::from_iter((workers.urls() != *place).then_some(elsewhere)))?;
        connectors.steps = connect::drift::of_edits(workers, &plan.changes, &proposal.wanted)?;
        now.extend(connectors.edits());
        proposal.connectors = Some(connectors);
    }
    refuse(plan.differences(&now))?;
    proposal.dry_run().await?;
    let places: HashMap<&Resource, usize> = plan.changes.iter().map(|edit| &edit.thing).zip(0..).collect();
    let of_cluster = proposal
        .planned
        .iter()
        .take_while(|outcome| !matches!(outcome.edit.thing, Resource::Other { .. } | Resource::Connector { .. }))
        .count();
    // As the reviewer has read them.
    proposal.planned[..of_cluster].sort_by_key(|outcome| places.get(&outcome.edit.thing));
    refuse(losses::differences(&plan.losses, &proposal.losses))?;
    Ok(proposal)
}
