//! What a cluster knows about its users, for `kt users list` and `describe`.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::plan::quotas::all_quotas;
use kt_changes::plan::scram::all_credentials;
use kt_changes::rows;
use kt_client::ApiError;
use kt_client::admin::{AclBinding, Admin, QuotaEntity, ScramMechanism};
use kt_common::visibility::all_acls;
use kt_formats::wire::ErrorCode;
use kt_frame::ui::table::{self, Column, Shape, Sheet};
use kt_frame::ui::{Format, edits};
use kt_frame::{CliResult, Ui};
use serde_json::{Value, json};

use crate::commands::acls::render::ACLS;
use crate::commands::quotas;

const USER: Column = table::text("user", "name of the user");
const CREDENTIALS: Column = table::list(
    "credentials",
    "its SCRAM mechanisms; null, as below, if they cannot be read",
);

pub(super) static USERS: Shape = Shape {
    action: "--list",
    columns: &[
        USER,
        CREDENTIALS,
        table::number("quota_count", "quotas that apply to it").headed("QUOTAS"),
        table::number("acl_count", "ACLs that apply to it").headed("ACLS"),
    ],
};

pub(super) static DETAILS: Shape = Shape {
    action: "--describe",
    columns: &[
        USER,
        CREDENTIALS,
        table::list(
            "quotas",
            "its quotas and the user defaults that apply, as rows of `kt quotas list`",
        ),
        table::list("acls", "its ACLs and those of `User:*`, as rows of `kt acls list`"),
    ],
};

/// A part is `None` if it could not be read.
struct Directory {
    credentials: Option<BTreeMap<String, Vec<(ScramMechanism, i32)>>>,
    quotas: Option<BTreeMap<QuotaEntity, Vec<(String, f64)>>>,
    acls: Option<BTreeSet<AclBinding>>,
}

impl Directory {
    fn users(&self) -> BTreeSet<&str> {
        let mut users: BTreeSet<&str> = self
            .credentials
            .iter()
            .flatten()
            .map(|(user, _)| user.as_str())
            .collect();
        users.extend(
            self.quotas
                .iter()
                .flatten()
                .filter_map(|(entity, _)| entity.name("user")?),
        );
        users.extend(
            self.acls
                .iter()
                .flatten()
                .filter_map(|acl| acl.entry.principal.strip_prefix("User:")),
        );

        users.remove("*");
        users
    }

    fn mechanisms(&self, user: &str) -> Option<Vec<&str>> {
        let credentials = self.credentials.as_ref()?.get(user).into_iter().flatten();
        Some(credentials.map(|(mechanism, _)| mechanism.name()).collect())
    }

    fn quotas(&self, user: &str) -> Option<Vec<Value>> {
        let all = self.quotas.as_ref()?;
        let for_all_clients = all.get(&QuotaEntity(vec![("user".to_owned(), Some(user.to_owned()))]));
        let is_overridden = |name: &String| for_all_clients.into_iter().flatten().any(|(other, _)| other == name);

        let mut rows = Vec::new();
        for (entity, values) in all {
            for (name, value) in values {
                let applies = match entity.name("user") {
                    Some(Some(owner)) => owner == user,
                    Some(None) => !is_overridden(name),
                    None => false,
                };
                if applies {
                    rows.push(quotas::row(entity, name, *value));
                }
            }
        }
        Some(rows)
    }

    fn acls(&self, user: &str) -> Option<Vec<Value>> {
        let applies = |acl: &&AclBinding| [Some(user), Some("*")].contains(&acl.entry.principal.strip_prefix("User:"));
        Some(self.acls.as_ref()?.iter().filter(applies).map(rows::acl).collect())
    }

    fn summary(&self, user: &str) -> Value {
        json!({
            "user": user,
            "credentials": self.mechanisms(user),
            "quota_count": self.quotas(user).map(|rows| rows.len()),
            "acl_count": self.acls(user).map(|rows| rows.len()),
        })
    }

    fn details(&self, user: &str) -> Value {
        json!({
            "user": user,
            "credentials": self.mechanisms(user),
            "quotas": self.quotas(user),
            "acls": self.acls(user),
        })
    }

    fn print_tables(&self, ui: &mut Ui, user: &str) -> CliResult {
        Sheet::of(&USERS, [self.summary(user)]).print(ui)?;

        for (shape, rows) in [(&quotas::QUOTAS, self.quotas(user)), (&ACLS, self.acls(user))] {
            if let Some(rows) = rows.filter(|rows| !rows.is_empty()) {
                writeln!(ui.out())?;
                Sheet::of(shape, rows).print(ui)?;
            }
        }
        Ok(())
    }
}

pub(super) struct ShowUsers {
    /// Empty means all.
    pub names: Vec<String>,
    pub has_details: bool,
    pub skips_missing: bool,
}

pub(super) async fn print(ui: &mut Ui, admin: &Admin, request: ShowUsers) -> CliResult {
    admin.cluster().await?;
    let (credentials, quotas, mut acls) = tokio::join!(all_credentials(admin), all_quotas(admin), all_acls(admin));
    if acls.as_ref().is_err_and(|e| e.code == ErrorCode::SECURITY_DISABLED) {
        ui.print_err("the cluster has no authorizer, so every user has all permissions")?;
        acls = Ok(BTreeSet::new());
    }

    let mut problems = Vec::new();
    let mut report = |part: &str, e: &ApiError| problems.push(format!("cannot read the {part}: {}", e.text()));
    let directory = Directory {
        credentials: credentials.inspect_err(|e| report("credentials", e)).ok(),
        quotas: quotas.inspect_err(|e| report("quotas", e)).ok(),
        acls: acls.inspect_err(|e| report("ACLs", e)).ok(),
    };

    let known = directory.users();
    let mut users = if request.names.is_empty() {
        known.iter().copied().collect::<Vec<_>>()
    } else {
        request.names.iter().map(String::as_str).collect::<Vec<_>>()
    };

    // A user may exist in the part that could not be read.
    if problems.is_empty() {
        for user in users.extract_if(.., |user| !known.contains(*user)) {
            let problem = format!("no credential, quota or ACL names the user '{user}'");
            if request.skips_missing {
                ui.print_err(&problem)?;
            } else {
                problems.push(problem);
            }
        }
    }

    match (request.has_details, ui.format()) {
        (false, _) => Sheet::of(&USERS, users.iter().map(|user| directory.summary(user))).print(ui)?,
        (true, Format::Table | Format::Kafka) => ui.paged(|ui| {
            for (index, user) in users.iter().enumerate() {
                if index > 0 {
                    writeln!(ui.out())?;
                }
                directory.print_tables(ui, user)?;
            }
            Ok(())
        })?,
        (true, _) => Sheet::of(&DETAILS, users.iter().map(|user| directory.details(user))).print(ui)?,
    }
    edits::fail_with(problems, "the result is incomplete")
}
