//! Serves the requests that do not say which kind their groups have.

use kt_changes::groups::ahead::{self, Needs};
use kt_changes::groups::kinds::{self, Batch};
use kt_client::admin::Admin;
use kt_formats::boxed;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::changes::report_failure;
use kt_frame::{CliError, CliResult, Ui};

use super::{DEFAULT_TIMEOUT, DescribeGroups, Groups, Kind, Service, View};
use crate::front::failure;

/// Describes the groups kind by kind. A group that cannot be described does not hide those of other batches.
#[boxed(?Send)]
pub(crate) async fn describe(ui: &mut Ui, session: &Session, admin: &Admin, request: &DescribeGroups) -> CliResult {
    // Most groups are consumer groups, so their offsets need not wait until the kind is known.
    let offsets_ahead = async {
        if request.view == View::Offsets {
            ahead::read(admin, Kind::Consumer, &request.groups.names(), Needs::default()).await;
        }
    };
    let (batches, ()) = tokio::join!(kinds::batches(admin, &request.groups), offsets_ahead);
    let batches = batches.map_err(|e| failure(ui, e))?;

    // Each kind has its own columns.
    if ui.format() == Format::Csv {
        kinds::only_kind(&batches).map_err(|e| failure(ui, e))?;
    }
    if let [batch] = &batches[..] {
        return Service::new(session, admin, batch.kind, DEFAULT_TIMEOUT)
            .describe(ui, request)
            .await;
    }

    let mut overall = Ok(());
    ui.hold_sheets();
    for Batch { kind, groups } in batches {
        let part = DescribeGroups {
            groups,
            ..request.clone()
        };
        let result = match Service::new(session, admin, kind, DEFAULT_TIMEOUT)
            .describe(ui, &part)
            .await
        {
            Err(CliError::Exception(e)) => Err(CliError::Request(e)),
            result => result,
        };
        if let Err(CliError::Request(cause)) = &result {
            ui.advise(cause);
        }

        report_failure(ui, result, &mut overall)?;
    }
    ui.print_held_sheets()?;
    overall
}

/// The service that can change these groups. They must be of one kind, because each kind has its own plan.
pub(crate) async fn service_for(ui: &Ui, session: &Session, admin: &Admin, groups: &Groups) -> CliResult<Service> {
    let kind = kinds::common_kind(admin, groups).await.map_err(|e| failure(ui, e))?;

    Ok(Service::new(session, admin, kind, DEFAULT_TIMEOUT))
}
