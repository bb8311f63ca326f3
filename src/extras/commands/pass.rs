//! A pass over a topic, for the commands of `kt-pipeline`.

use kt_frame::records::reading::{Clients, Scope, ensure_exists, leader_timeouts};
use kt_frame::ui::progress::Progress;
use kt_frame::{CliResult, Ui};
use kt_pipeline::Source;

/// # Errors
/// There is no such topic or partition.
pub async fn source(ui: &Ui, clients: &Clients, topic: &str, scope: Scope) -> CliResult<Source> {
    ensure_exists(&clients.props, topic, scope.partition).await?;

    Ok(Source {
        admin: clients.admin.clone(),
        props: clients.props.clone(),
        topic: topic.to_owned(),
        partition: scope.partition,
        times: scope.times,
        patience: leader_timeouts(ui, &clients.props)?,
    })
}

/// Lets a bar show a pass over a topic.
pub fn shown_in(bar: &Progress) -> impl Fn(u64, u64) + Sync {
    |done, total| bar.describe(done, total, format!("{done} of {total} offsets"))
}
