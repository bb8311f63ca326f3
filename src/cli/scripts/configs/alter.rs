//! `--alter`: changes configurations (with IncrementalAlterConfigs), quotas and SCRAM credentials.

use std::time::Duration;

use super::altered::Old;
use super::changes::{Changes, scram_credential};
use super::options::{EntityType, Request};
use super::{altered, describe, is_unsupported, quotas, resource, with_timeout};
use crate::ui::Format;
use crate::{CliError, CliResult, Parsed, Ui};
use kt_client::admin::{Admin, AlterConfigOp, ConfigResource, QuotaAlteration, ScramAlteration, ScramMechanism};
use kt_java::hash::hash_map_order;
use kt_java::lang::parse_double;
use kt_ops::plan::Change;
use kt_ops::plan::configs::{AlterConfigs, Setting};
use kt_ops::plan::scram::AlterCredentials;
use kt_ops::plan::{self, Plan};

pub async fn run(ui: &mut Ui, admin: &Admin, p: &Parsed, request: &Request) -> CliResult {
    if request.types.len() != request.names.len() {
        return Err(CliError::illegal_argument(
            "An entity name must be specified for every entity type",
        ));
    }
    let changes = Changes::read(ui.rules(), p)?;
    let mut alter = Alter {
        admin,
        request,
        changes: &changes,
        old: ui.takes_notes().then(Old::new),
        passes_unknown: !ui.rules().keeps_faults,
    };
    let end = alter.run().await;
    let old = alter.old.unwrap_or_default();
    if ui.format() != Format::Kafka {
        return altered::print(ui, request, &changes, &old, end);
    }
    end?;
    altered::note(ui, &changes, &old)?;
    let (primary_type, name) = (request.primary_type(), request.names[0].as_str());
    match name {
        "" => writeln!(
            ui.out(),
            "Completed updating default config for {} in the cluster.",
            primary_type.name()
        )?,
        _ => writeln!(
            ui.out(),
            "Completed updating config for {} {name}.",
            primary_type.singular()
        )?,
    }
    Ok(())
}

/// How long `kt configs` waits for the old values. It changes them without, too.
const OLD_VALUES_LIMIT: Duration = Duration::from_secs(5);

struct Alter<'a> {
    admin: &'a Admin,
    request: &'a Request,
    changes: &'a Changes,
    /// `None` if they are not shown.
    old: Option<Old>,
    /// Whether the cluster decides on quotas that `kt` does not know.
    passes_unknown: bool,
}

impl Alter<'_> {
    async fn run(&mut self) -> CliResult {
        let (request, changes) = (self.request, self.changes);
        let (primary_type, name) = (request.primary_type(), request.names[0].as_str());
        match primary_type {
            EntityType::Topics | EntityType::ClientMetrics | EntityType::Brokers | EntityType::Groups => {
                self.resource(resource(primary_type, name)?).await
            }
            EntityType::BrokerLoggers => self.loggers(name).await,
            EntityType::Users | EntityType::Clients => self.users().await,
            EntityType::Ips => {
                let is_quota = |name: &str| quotas::IP_QUOTAS.contains(&name);
                let others: Vec<&str> = all_names(changes).filter(|n| !is_quota(n)).collect();
                if !others.is_empty() && !self.passes_unknown {
                    return Err(CliError::illegal_argument(format!(
                        "Only connection quota configs can be added for 'ips' using --bootstrap-server. \
                     Unexpected config names: {}",
                        hash_map_order(others, |name| *name).join(", ")
                    )));
                }
                self.quotas().await
            }
        }
    }

    async fn resource(&mut self, resource: ConfigResource) -> CliResult {
        let changes = self.changes;
        let deletions = changes.deleted.iter().map(AlterConfigOp::delete);
        let additions = changes
            .added
            .iter()
            .map(|(name, value)| AlterConfigOp::set(name, value));
        let ops = deletions.chain(additions).collect();
        let plan = Plan::of([AlterConfigs { resource, ops }]);
        if let Some(old) = &mut self.old {
            // Only to report them. The change does not depend on them, so it cannot be out of date.
            let present = AlterConfigs::read(&self.admin.with_timeout(OLD_VALUES_LIMIT), plan.changes()).await;
            let found = present.iter().flatten().flatten();
            old.extend(found.map(|found| (found.name.clone(), found.setting.clone())));
        }
        let admin = self.admin.with_timeout(Duration::from_secs(30));
        let done = with_timeout(60, plan.apply_all(&admin)).await?;
        done.map(drop).map_err(|e| match is_unsupported(&e) {
        true => CliError::illegal_argument(
            "The INCREMENTAL_ALTER_CONFIGS API is not supported by the cluster. The API is supported starting from \
             version 2.3.0. You may want to use an older version of this tool to interact with your cluster, or upgrade \
             your brokers to version 2.3.0 or newer to avoid this error.",
        ),
        false => e.into(),
    })
    }

    async fn loggers(&mut self, name: &str) -> CliResult {
        let (admin, changes) = (self.admin, self.changes);
        let entries = describe::entries(admin, EntityType::BrokerLoggers, name, false).await?;
        let is_logger = |name: &str| entries.iter().any(|e| e.name == name);
        let deleted = changes.deleted.iter().map(String::as_str);
        let unknown: Vec<&str> = deleted.chain(changes.added_names()).filter(|n| !is_logger(n)).collect();
        if !unknown.is_empty() {
            return Err(CliError::illegal_argument(format!(
                "Invalid broker logger(s): {}",
                unknown.join(",")
            )));
        }
        self.resource(resource(EntityType::BrokerLoggers, name)?).await
    }

    async fn users(&mut self) -> CliResult {
        let (request, changes) = (self.request, self.changes);
        // Only a number can be a quota. Anything else may be a password, which no message must repeat.
        let passes_unknown = self.passes_unknown && changes.added.iter().all(|(_, value)| value.parse::<f64>().is_ok());
        let is_quota = |name: &str| {
            quotas::CLIENT_QUOTAS.contains(&name) || (passes_unknown && !name.to_uppercase().starts_with("SCRAM"))
        };
        let is_scram = |name: &str| ScramMechanism::by_name(name).is_some();
        let deleted = || changes.deleted.iter().map(String::as_str);
        // Clients have only quotas. Kafka lists unknown names first, then SCRAM mechanisms.
        let unsupported = |names: Vec<&'_ str>, for_clients: bool| -> Vec<String> {
            let unknown = names.iter().filter(|n| !is_quota(n) && !is_scram(n));
            let scram = names.iter().filter(|n| for_clients && is_scram(n));
            unknown.chain(scram).map(|n| (*n).to_string()).collect()
        };
        let for_clients = request.primary_type() == EntityType::Clients || request.types.len() == 2;
        let subjects = match for_clients {
            true => ("quota configs", "clients"),
            false => ("quota and SCRAM credential configs", "users"),
        };
        let refused = |verb: &str, names: &[String]| {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            let names = hash_map_order(names, |name| *name).join(",");
            let (configs, entities) = subjects;
            CliError::illegal_argument(format!(
                "Only {configs} can be {verb} for '{entities}' using --bootstrap-server. Unexpected config names: {names}"
            ))
        };
        let added_unsupported = unsupported(changes.added_names().collect(), for_clients);
        if !added_unsupported.is_empty() {
            return Err(refused("added", &added_unsupported));
        }
        let deleted_unsupported = unsupported(deleted().collect(), for_clients);
        if !deleted_unsupported.is_empty() {
            return Err(refused("deleted", &deleted_unsupported));
        }
        let has_quotas = all_names(changes).any(is_quota);
        if all_names(changes).any(is_scram) {
            if request.names.iter().any(String::is_empty) {
                return Err(CliError::illegal_argument(
                    "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials \
                 using --bootstrap-server.",
                ));
            }
            if has_quotas {
                return Err(CliError::illegal_argument(
                    "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
                ));
            }
        }
        match has_quotas {
            true => self.quotas().await,
            false => self.scram(&request.names[0]).await,
        }
    }

    async fn quotas(&mut self) -> CliResult {
        let (admin, request, changes) = (self.admin, self.request, self.changes);
        let old = quotas::describe(admin, request).await?;
        let is_set = |name: &String| {
            old.first()
                .is_some_and(|(_, values)| values.iter().any(|(key, _)| key == name))
        };
        let unset: Vec<&str> = changes
            .deleted
            .iter()
            .filter(|n| !is_set(n))
            .map(String::as_str)
            .collect();
        if !unset.is_empty() {
            return Err(CliError::illegal_argument(format!(
                "Invalid config(s): {}",
                unset.join(",")
            )));
        }
        let mut ops = Vec::new();
        for (key, value) in &changes.added {
            let Some(number) = parse_double(value) else {
                return Err(CliError::illegal_argument(format!(
                    "Cannot parse quota configuration value for {key}: {value}"
                )));
            };
            ops.push((key.clone(), Some(number)));
        }
        ops.extend(changes.deleted.iter().map(|key| (key.clone(), None)));
        let alteration = QuotaAlteration {
            entity: quotas::entity(request)?,
            ops,
        };
        if let Some(shown) = &mut self.old {
            shown.extend(all_names(changes).map(|name| (name.to_owned(), Setting::Inherited(None))));
            let values = old.iter().take(1).flat_map(|(_, values)| values);
            shown.extend(values.map(|(name, value)| (name.clone(), Setting::Own(value.to_string()))));
        }
        Ok(with_timeout(60, plan::apply(admin, alteration)).await??)
    }

    async fn scram(&self, user: &str) -> CliResult {
        let changes = self.changes;
        let mut alterations = Vec::new();
        for mechanism in changes.deleted.iter().filter_map(|name| ScramMechanism::by_name(name)) {
            alterations.push(ScramAlteration::Delete {
                user: user.to_string(),
                mechanism,
            });
        }
        for (name, value) in &changes.added {
            let Some(mechanism) = ScramMechanism::by_name(name) else {
                continue;
            };
            let (iterations, password) = scram_credential(mechanism, value)?;
            alterations.push(ScramAlteration::Upsert {
                user: user.to_string(),
                mechanism,
                iterations,
                password,
                salt: None,
            });
        }
        let user = user.to_owned();
        Ok(with_timeout(60, plan::apply(self.admin, AlterCredentials { user, alterations })).await??)
    }
}

fn all_names(changes: &Changes) -> impl Iterator<Item = &str> {
    changes.added_names().chain(changes.deleted.iter().map(String::as_str))
}
