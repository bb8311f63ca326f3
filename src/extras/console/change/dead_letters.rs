//! Sends dead letters back: those of the plan, and none that have come since.

use kt_changes::plan::{Edit, Gate, Outcome, Resource, State};
use kt_client::ApiError;
use kt_pipeline::dead_letters::Replay;
use maud::html;

use super::{Proposal, Work};
use crate::page::Failure;
use crate::team::rights::Right;
use crate::views::dead_letters::{command, survey, table};
use crate::visit::Visit;

#[derive(Debug)]
pub struct Resending {
    replay: Replay,
    pub edit: Edit,
}

fn replayed<T: std::fmt::Display>(counts: impl IntoIterator<Item = (T, usize)>) -> State {
    let all = Vec::from_iter(
        counts
            .into_iter()
            .map(|(origin, records)| format!("{records} replayed to {origin}")),
    );
    State::Is(
        if all.is_empty() {
            "none replayed".to_owned()
        } else {
            all.join(", ")
        }
        .into(),
    )
}

pub(super) async fn propose(visit: &Visit) -> Result<Proposal, Failure> {
    let (topic, mut survey) = (visit.params.required("topic")?, survey(visit).await?);
    survey.ledger_error.take().map_or(Ok(()), Err)?;
    let due = survey.due();
    for origin in due.keys() {
        visit.need(Right::Write, origin)?;
        // A header could lead masked records to where they can be read.
        if visit.rights.allow(Right::Read, origin)
            && !visit
                .rights
                .masks(topic)
                .iter()
                .all(|field| visit.rights.masks(origin).contains(field))
        {
            return Err(Failure::forbidden(format!(
                "These dead-letter records have fields that are masked for your roles, but not in {origin}."
            )));
        }
    }
    let edit = (!due.is_empty()).then(|| {
        Edit::new(
            Resource::other("dead letters", topic),
            Some(State::Is("waiting".into())),
            replayed(due),
        )
    });
    let replay = survey.admit(&visit.consent()).await?;

    Ok(Proposal {
        title: format!("Replay the dead-letter records of {topic}"),
        command: command(visit, "dead-letters resend")?,
        name: "dead-letters resend",
        details: html! { (table(visit, topic, &replay.survey)) p.hint { "Every group that reads an origin gets them again. Producing a record cannot be undone." } },
        work: Work {
            resending: edit.map(|edit| Box::new(Resending { replay, edit })),
            ..Work::default()
        },
        back: visit.url("topic/dead-letters", &[]) + &visit.params.query(),
        onward: None,
        ..Proposal::default()
    })
}

impl Resending {
    pub async fn apply(self, gate: Option<&Gate>) -> Vec<Outcome> {
        let (Self { replay, edit }, mut all) = (self, Vec::new());
        let failed = |why: String| Outcome {
            edit: edit.clone(),
            error: Some(ApiError::kafka(why)),
        };
        // The journal keeps its entry after a failure, since some letters may have gone.
        let sending = async {
            match replay.resend(&drop).await {
                Ok(sent) => {
                    all.push(Outcome {
                        edit: Edit {
                            after: replayed(sent.counts),
                            ..edit.clone()
                        },
                        error: None,
                    });
                    all.extend(sent.problems.into_iter().map(failed));
                }
                Err(e) => all.push(failed(format!("{e}. A new plan sends the rest, and none twice."))),
            }
            Ok::<_, !>(())
        };
        let Ok(_) = match gate {
            Some(gate) => gate.around_async(edit.clone(), sending).await,
            None => sending.await.map(Some),
        };
        all
    }
}
