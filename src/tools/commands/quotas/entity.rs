//! The options that say whose quotas are meant.

use kt_client::admin::QuotaEntity;
use kt_frame::args::names;
use kt_frame::{CliError, CliResult};

/// The name for everybody who has no quota of their own.
pub(super) const DEFAULT: &str = "<default>";

/// The group of the options that name an entity. The verbs that change something require one.
pub(super) const ENTITY: &str = "entity";

#[derive(clap::Args)]
pub(super) struct EntityArgs {
    #[arg(help = "A user, or '<default>' for every user without a quota")]
    #[arg(long, value_name = "USER", value_parser = names::parse_user, group = ENTITY)]
    user: Option<String>,
    #[arg(help = "A client id, or '<default>'. It can be combined with --user")]
    #[arg(long, value_name = "ID", value_parser = names::parse, group = ENTITY)]
    client_id: Option<String>,
    #[arg(help = "An IP address, or '<default>'")]
    #[arg(long, value_name = "ADDRESS", value_parser = names::parse, group = ENTITY)]
    ip: Option<String>,
}

impl EntityArgs {
    /// The parts that the options name, which may be none.
    pub fn into_parts(self) -> QuotaEntity {
        let mut parts = Vec::new();

        for (entity_type, name) in [("user", self.user), ("client-id", self.client_id), ("ip", self.ip)] {
            if let Some(name) = name {
                parts.push((entity_type.to_owned(), (name != DEFAULT).then_some(name)));
            }
        }
        QuotaEntity(parts)
    }

    /// An entity that can have quotas.
    pub fn into_entity(self) -> CliResult<QuotaEntity> {
        if self.ip.is_some() && (self.user.is_some() || self.client_id.is_some()) {
            return Err(CliError::usage("--ip cannot be combined with --user or --client-id"));
        }

        Ok(self.into_parts())
    }
}
