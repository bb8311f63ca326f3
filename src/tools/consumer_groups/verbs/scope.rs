//! How the two nouns find the groups that a verb works on.

use kt_changes::groups::Narrowing;
use kt_client::admin::Admin;
use kt_frame::cluster::{Access, Session};
use kt_frame::{CliResult, Ui};

use crate::consumer_groups::args::{Timeout, narrow};
use crate::consumer_groups::{Groups, Kind, Service, any_kind};

/// The options that only one noun has, and its way to the groups.
pub(super) trait Scope: clap::Args {
    /// Narrows `groups`, and returns the service for their kind.
    async fn select(
        self,
        ui: &mut Ui,
        session: &Session,
        admin: &Admin,
        groups: &mut Groups,
        narrowing: &Narrowing,
    ) -> CliResult<Service>;
}

#[derive(Debug, clap::Args)]
pub(super) struct AnyKind {}

impl Scope for AnyKind {
    async fn select(
        self,
        ui: &mut Ui,
        session: &Session,
        admin: &Admin,
        groups: &mut Groups,
        narrowing: &Narrowing,
    ) -> CliResult<Service> {
        narrow(ui, admin, groups, narrowing, None).await?;

        any_kind::service_for(ui, session, admin, groups).await
    }
}

#[derive(Debug, clap::Args)]
pub(super) struct Consumers {
    #[command(flatten)]
    timeout: Timeout,
}

impl Scope for Consumers {
    async fn select(
        self,
        ui: &mut Ui,
        session: &Session,
        admin: &Admin,
        groups: &mut Groups,
        narrowing: &Narrowing,
    ) -> CliResult<Service> {
        let service = Service::new(session, admin, Kind::Consumer, self.timeout.timeout);
        narrow(ui, &service.admin, groups, narrowing, Some(service.kind)).await?;

        Ok(service)
    }
}

/// The service for consumer groups.
pub(super) async fn connect(ui: &mut Ui, session: &Session, access: Access, timeout: Timeout) -> CliResult<Service> {
    let admin = session.admin(ui, access).await?;

    Ok(Service::new(session, &admin, Kind::Consumer, timeout.timeout))
}
