//! Sends the requests about one group together, which the steps of an operation would send one after another.
//!
//! The client [keeps the responses](Admin::reading_once). Errors are ignored here, because the step that needs a
//! response then asks again, and reports them.

use kt_client::admin::Admin;
use kt_formats::boxed;

use super::{Kind, standalone};
use crate::plan::Gate;

/// What the operation is going to read, besides the group's offsets.
#[derive(Clone, Copy, Debug, Default)]
pub struct Needs {
    pub description: bool,
    /// The extent of its partition of `__consumer_offsets`.
    pub commit_log: bool,
    pub permissions: bool,
}

/// Does nothing for several groups, whose steps batch their requests in different ways.
#[boxed]
pub async fn read(admin: &Admin, kind: Kind, groups: &[String], needs: Needs) {
    let [group] = groups else {
        return;
    };
    if kind != Kind::Consumer || !admin.keeps_readings() {
        return;
    }

    let admin = &Gate::impatient(admin).once();
    let all_offsets = [(group.clone(), None)];

    let description = async {
        if needs.description {
            admin.describe_subscriptions(groups).await;
        }
    };
    let commit_log = async {
        if needs.commit_log {
            standalone::log_extents(admin, groups.iter()).await;
        }
    };
    let permissions = async {
        if needs.permissions
            && let Some((_, Err(e))) = admin.authorized_group_operations(groups).await.pop()
        {
            admin.tolerates(&e);
        }
    };
    let offsets = admin.list_group_offsets(&all_offsets, false);

    tokio::join!(offsets, description, commit_log, permissions);
}
