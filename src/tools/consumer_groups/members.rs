//! Removes members from a consumer group.
//!
//! A static member does not leave when it stops (KIP-345). It keeps its partitions, and blocks resets, until its session
//! times out.

use kt_changes::plan::Plans;
use kt_changes::plan::actions::RemoveMember;
use kt_client::admin::{Admin, MemberDescription};
use kt_client::wording::brief;
use kt_common::words::shell_word;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::ui::changes;
use kt_frame::{CliError, CliResult, Ui};

pub(crate) struct RemoveMembers {
    pub group: String,
    /// Instance ids or member ids.
    pub members: Vec<String>,
    /// Whether `--dry-run` was given.
    pub is_dry_run: bool,
}

#[boxed]
pub(crate) async fn remove(ui: &mut Ui, session: &Session, admin: &Admin, request: &RemoveMembers) -> CliResult {
    let group = &request.group;
    let mut members = members_of(admin, group).await?;

    if let Some(unknown) = request
        .members
        .iter()
        .find(|id| !members.iter().any(|member| has_id(member, id)))
    {
        let ids: Vec<_> = members.iter().map(id_of).collect();
        let present = if ids.is_empty() { "none".to_owned() } else { brief(&ids) };
        return Err(CliError::failed(format!(
            "group '{group}' has no member '{unknown}', so nothing was changed; its members: {present}"
        )));
    }

    members.retain(|member| request.names(member));
    let mut plans = Plans::default();
    plans.push(members.into_iter().map(|member| RemoveMember {
        group: group.clone(),
        member,
    }));
    changes::apply(ui, session, admin, &plans).await?;

    if !session.is_dry_run()
        && let Some(back) = members_of(admin, group)
            .await?
            .iter()
            .find(|member| request.names(member))
    {
        return Err(CliError::failed(format!(
            "member '{}' has joined again; stop its consumer first",
            id_of(back)
        )));
    }
    ui.note("a consumer that is still running joins again at its next heartbeat")
}

impl RemoveMembers {
    fn names(&self, member: &MemberDescription) -> bool {
        self.members.iter().any(|id| has_id(member, id))
    }
}

/// After a change was refused because the group has these static members.
pub(super) fn advise_on_static(ui: &mut Ui, group: &str, instances: &[String]) -> CliResult {
    if instances.is_empty() {
        return Ok(());
    }

    let instances: Vec<_> = instances.iter().map(|id| shell_word(id)).collect();
    let command = format!("groups remove-members {} {}", shell_word(group), instances.join(" "));
    ui.note(&format!(
        "static members stay until their sessions time out; once they have stopped, remove them with: {}",
        ui.suggestion(&command)
    ))
}

async fn members_of(admin: &Admin, group: &str) -> CliResult<Vec<MemberDescription>> {
    let (_, described) = admin.describe_consumer_groups(&[group.to_owned()]).await.remove(0);

    Ok(described?.members)
}

fn id_of(member: &MemberDescription) -> &str {
    member.group_instance_id.as_ref().unwrap_or(&member.member_id)
}

fn has_id(member: &MemberDescription, id: &str) -> bool {
    id_of(member) == id || member.member_id == id
}
