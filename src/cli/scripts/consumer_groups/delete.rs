//! `--delete` and `--delete-offsets`.

use super::options::opt;
use crate::shared::group_tools::deletion::{Selection, delete_offsets};
use crate::shared::group_tools::groups::Kind;
use crate::shared::group_tools::{Service, delete_groups};
use crate::{CliResult, Ui};
use kt_java::hash::hash_map_order;

pub(super) async fn groups(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let groups = service.groups().await?;
    service.wait_until_inactive(ui, &groups).await?;
    let items = hash_map_order(delete_groups::delete(service, groups).await, |(g, _)| g);
    delete_groups::print(ui, Kind::Consumer, &items)
}

/// Deletes committed offsets of one group.
pub(super) async fn offsets(ui: &mut Ui, service: &Service<'_>) -> CliResult {
    let p = service.options;
    let group = p.value(opt::GROUP)?.unwrap_or_default().to_string();
    service.wait_until_inactive(ui, std::slice::from_ref(&group)).await?;
    let selection = Selection::of_topics(service, p.values(opt::TOPIC)).await?;
    delete_offsets(ui, service, &group, selection).await
}
