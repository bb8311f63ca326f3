//! `shared::group_tools`

use kt_client::admin::{Admin, GroupListing, GroupState, GroupType};
use kt_client::{AdminError, ApiError};
use kt_frame::cluster::{Choice, ConnectionOptions, Target};
use kt_frame::{CliResult, Parsed, Ui};
use kt_ops::groups::{GroupStates, Kind};

use crate::requests::groups::reset::Resetter;
pub use crate::requests::groups::{
    committed_offsets, first_error, future_failed, or_dash, print_error, runtime_exception, widest,
};
use crate::scripts::group_tools::{self as script, requests};

/// A tool's connection and options.
#[derive(Debug)]
pub struct Service<'a> {
    pub admin: Admin,
    pub options: &'a Parsed,
    target: Target,
    resetter: Resetter,
}

impl<'a> Service<'a> {
    pub async fn connect(ui: &mut Ui, p: &'a Parsed, kind: Kind) -> CliResult<Self> {
        let target = script::open(ui, p)?;
        let service = script::service(ui, &target, p, kind).await?;

        Ok(Self {
            admin: service.admin.clone(),
            options: p,
            target,
            resetter: Resetter::new(service, requests::reset(ui, p, kind)?).await?,
        })
    }

    fn typed(&self) -> &crate::requests::groups::Service {
        &self.resetter.service
    }

    pub fn named_groups(&self) -> Vec<String> {
        self.resetter.request.groups.names()
    }

    pub async fn groups(&self) -> CliResult<Vec<String>> {
        self.typed().groups(&self.resetter.request.groups).await
    }

    pub async fn all_groups(&self) -> CliResult<Vec<GroupListing>> {
        self.typed().all_groups(&self.resetter.request.groups).await
    }

    pub async fn groups_in_states(&self, states: Vec<GroupState>) -> Result<Vec<GroupListing>, AdminError> {
        self.list_groups(self.typed().kind.types(), states).await
    }

    pub async fn list_groups(
        &self,
        types: Vec<GroupType>,
        states: Vec<GroupState>,
    ) -> Result<Vec<GroupListing>, AdminError> {
        self.typed().list_groups(types, states).await
    }

    pub async fn group_states(&self, groups: &[String]) -> Result<GroupStates, AdminError> {
        kt_ops::groups::states(&self.admin, self.typed().kind, groups).await
    }

    pub async fn wait_until_inactive(&self, ui: &mut Ui, groups: &[String]) -> CliResult {
        let limit = self.resetter.request.wait_inactive;

        self.typed().wait_until_inactive(ui, groups, limit).await
    }

    #[deprecated(note = "`Service::connect` checks the protection")]
    #[allow(deprecated)]
    pub fn check_protection(&self) -> CliResult {
        self.target.check_protection(self.options)
    }
}

pub fn print_failure(ui: &mut Ui, kind: Kind, options: &Parsed, e: &ApiError) -> CliResult {
    let choice = ConnectionOptions::of(options)
        .and_then(|given| Choice::new(ui, given))
        .ok();

    script::print_failure(ui, kind, choice.as_ref().map(Choice::connect_config), e)
}

pub mod csv {
    pub use crate::requests::groups::csv::{PlanLine, line, parse_line};
}

pub mod deletion {
    use super::Service;
    use crate::requests::groups::delete_offsets as typed;
    pub use crate::requests::groups::delete_offsets::{DELETED_OFFSETS, Selection};
    use kt_frame::{CliResult, Ui};

    impl Selection {
        pub async fn of_topics(service: &Service<'_>, args: impl Iterator<Item = &str>) -> CliResult<Self> {
            Self::of_arguments(&service.admin, args).await
        }
    }

    pub async fn delete_offsets(ui: &mut Ui, service: &Service<'_>, group: &str, selection: Selection) -> CliResult {
        typed::delete_offsets(ui, service.typed(), group, selection).await
    }
}

pub mod groups {
    pub use kt_ops::groups::{GroupStates, Kind};
}

pub mod lag {
    pub use crate::requests::groups::lag::{Position, time_lags};
}

pub mod options {
    pub use crate::scripts::group_tools::options::{
        Action, SCENARIOS, check_available, check_describe, check_extensions, check_scenarios, opt, parse_names,
    };
}

pub mod partitions {
    pub use crate::requests::groups::partitions::{check_partitions, partitions_of_topics, topic_with_partitions};
}

pub mod reset {
    use std::collections::HashMap;
    use std::io::{self, Write};

    use kt_formats::TopicPartition;

    use super::Service;
    use super::options::opt;
    use super::undo::UndoFile;
    pub use crate::requests::groups::reset::{NewOffsets, RESET, failed_commit};
    use kt_frame::{CliResult, Parsed, Ui};

    impl NewOffsets {
        pub fn refused(ui: &mut Ui, p: &Parsed, group: String, why: String) -> CliResult<Self> {
            Self::refusal(ui, p.has(opt::EXPORT), group, why)
        }
    }

    pub async fn old_offsets(service: &Service<'_>, group: &str) -> CliResult<HashMap<TopicPartition, i64>> {
        service.typed().committed(group).await
    }

    pub async fn finish(
        ui: &mut Ui,
        service: &Service<'_>,
        new: &mut NewOffsets,
        undo: Option<&mut UndoFile>,
    ) -> CliResult {
        service.resetter.finish(ui, new, undo).await
    }

    pub fn print_all(
        ui: &mut Ui,
        service: &Service<'_>,
        all: &[NewOffsets],
        kafka: fn(&mut dyn Write, &[NewOffsets]) -> io::Result<()>,
    ) -> CliResult {
        service.resetter.print(ui, all, kafka)
    }
}

pub mod scenario {
    use kt_formats::TopicPartition;

    use super::Service;
    pub use crate::requests::groups::scenario::Scope;
    pub use kt_frame::args::time::age_ms;
    use kt_frame::{CliResult, Ui};

    pub async fn new_offsets(
        ui: &mut Ui,
        service: &Service<'_>,
        scope: Scope<'_>,
    ) -> CliResult<Option<Vec<(TopicPartition, i64)>>> {
        crate::requests::groups::scenario::new_offsets(ui, &service.resetter, scope).await
    }
}

pub mod undo {
    pub use crate::requests::groups::undo::UndoFile;
}

pub mod wait {}
