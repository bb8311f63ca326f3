//! Writes what a cluster has as Strimzi's resources, and as Jikkou's where Strimzi has none.

use std::collections::{BTreeMap, BTreeSet};

use kt_client::ApiError;
use kt_client::admin::{
    AclBinding, AclOperation, AclPermission, AclResourceType, Admin, PatternType, QuotaEntity, ScramMechanism,
};
use kt_formats::boxed;
use serde_json::{Map, Value, json};

use super::desired_state::QUOTAS;
use super::{Scope, or_none};
use crate::plan::acls::all_acls;
use crate::plan::quotas::all_quotas;
use crate::plan::scram::all_credentials;
use crate::plan::topics::{Definition, definitions};
use crate::plan::{Resource, throttles};

const STRIMZI: &str = "kafka.strimzi.io/v1";
const JIKKOU: &str = "kafka.jikkou.io/v1";

#[derive(Debug, Default)]
pub struct Export {
    /// Strimzi's, which kubectl takes.
    pub topics: Vec<Value>,
    pub users: Vec<Value>,
    /// Jikkou's.
    pub others: Vec<Value>,
    /// What no format can hold, in a sentence each.
    pub notes: Vec<String>,
}

/// # Errors
/// A value cannot be written as YAML.
pub fn yaml<'a>(documents: impl IntoIterator<Item = &'a Value>) -> Result<String, String> {
    let one = |document| {
        Ok(format!(
            "---\n{}",
            serde_saphyr::to_string(document).map_err(|e| e.to_string())?
        ))
    };
    documents.into_iter().map(one).collect()
}

/// `cluster` is the name that Strimzi has for it. With `everything`, also the quotas that belong to no user.
///
/// # Errors
/// The cluster does not answer, or refuses to show something.
#[boxed]
pub async fn export(admin: &Admin, scope: &Scope, everything: bool, cluster: &str) -> Result<Export, ApiError> {
    let mut export = Export::default();
    let strimzi = |kind: &str, name: &str, spec: Value| json!({"apiVersion": STRIMZI, "kind": kind, "metadata": {"name": name, "labels": {"strimzi.io/cluster": cluster}}, "spec": spec});
    let topics = admin.list_topics(false).await?.into_iter().map(|topic| topic.name);
    let names = Vec::from_iter(topics.filter(|name| scope.has_topic(name)).collect::<BTreeSet<_>>());
    for (name, definition) in names.iter().zip(definitions(admin, &names).await) {
        let Some(definition) = definition? else { continue };
        let resource = resource_name(name);
        let spec = topic_spec((resource != *name).then_some(name), definition, name, &mut export.notes);
        export.topics.push(strimzi("KafkaTopic", &resource, spec));
    }
    if scope.users.is_none() {
        return Ok(export);
    }
    let (acls, quotas, credentials) = tokio::join!(all_acls(admin), all_quotas(admin), all_credentials(admin));
    let mut users: BTreeMap<String, Map<String, Value>> = BTreeMap::new();
    for (user, all) in or_none(credentials)?
        .into_iter()
        .filter(|(user, _)| scope.has_user(user))
    {
        for (mechanism, _) in all {
            let login = json!({"type": mechanism.name().to_lowercase()});
            match mechanism {
                ScramMechanism::Sha512 => drop(
                    users
                        .entry(user.clone())
                        .or_default()
                        .insert("authentication".into(), login),
                ),
                ScramMechanism::Sha256 => {
                    export
                        .others
                        .push(jikkou("KafkaUser", &user, json!({"authentications": [login]})))
                }
            }
        }
    }
    let mut by_principal: BTreeMap<String, Vec<AclBinding>> = BTreeMap::new();
    for acl in or_none(acls)?
        .into_iter()
        .filter(|acl| scope.has_principal(&acl.entry.principal))
    {
        by_principal.entry(acl.entry.principal.clone()).or_default().push(acl);
    }
    for (principal, acls) in by_principal {
        let user = principal.strip_prefix("User:");
        let (theirs, others): (Vec<_>, Vec<_>) = acls.into_iter().partition(|acl| user.is_some() && is_in_strimzi(acl));
        if let Some(user) = user.filter(|_| !theirs.is_empty()) {
            let authorization = json!({"type": "simple", "acls": rules(theirs, true)});
            users
                .entry(user.to_owned())
                .or_default()
                .insert("authorization".into(), authorization);
        }
        if !others.is_empty() {
            export.others.push(jikkou(
                "KafkaPrincipalAuthorization",
                &principal,
                json!({"acls": rules(others, false)}),
            ));
        }
    }
    for (entity, values) in or_none(quotas)? {
        match entity.name("user").flatten() {
            Some(user) if !scope.has_user(user) => {}
            Some(user) if entity.0.len() == 1 => {
                let quotas = quota_fields(&entity, &values, &QUOTAS, &mut export.notes);
                users
                    .entry(user.to_owned())
                    .or_default()
                    .insert("quotas".into(), quotas);
            }
            None if !everything => {}
            _ => export.others.extend(jikkou_quota(&entity, &values, &mut export.notes)),
        }
    }
    for (user, mut spec) in users {
        let by_certificate = user
            .strip_prefix("CN=")
            .filter(|name| resource_name(name) == *name && !spec.contains_key("authentication"));
        if by_certificate.is_some() {
            spec.shift_insert(0, "authentication".into(), json!({"type": "tls-external"}));
        }
        export
            .users
            .push(strimzi("KafkaUser", by_certificate.unwrap_or(&user), spec.into()));
    }
    Ok(export)
}

fn jikkou(kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": JIKKOU, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

fn topic_spec(topic_name: Option<&String>, mut definition: Definition, name: &str, notes: &mut Vec<String>) -> Value {
    let mut spec = Map::from_iter(topic_name.map(|name| ("topicName".to_owned(), json!(name))));
    spec.insert("partitions".into(), definition.partition_count().into());
    match Vec::from_iter(BTreeSet::from_iter(definition.replicas.iter().map(Vec::len))).as_slice() {
        [] => notes.push(format!(
            "the cluster does not report the replicas of {name}, so their number is omitted"
        )),
        [factor] => drop(spec.insert("replicas".into(), (*factor).into())),
        _ => notes.push(format!(
            "the partitions of {name} differ in their number of replicas, so it is omitted"
        )),
    }
    definition.configs.retain(|key, _| !throttles::is_mark(key));
    spec.extend((!definition.configs.is_empty()).then(|| ("config".to_owned(), json!(definition.configs))));
    spec.into()
}

/// The name itself if Kubernetes allows it. Otherwise one that it does, with a checksum that keeps it apart from others.
fn resource_name(name: &str) -> String {
    let is_plain = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_label = |label: &str| {
        label.starts_with(is_plain) && label.ends_with(is_plain) && label.chars().all(|c| is_plain(c) || c == '-')
    };
    if name.split('.').all(is_label) {
        return name.to_owned();
    }
    let plain: String = name
        .to_lowercase()
        .chars()
        .take(200)
        .map(|c| if is_plain(c) { c } else { '-' })
        .collect();
    format!("{}-{:08x}", plain.trim_matches('-'), crc32c::crc32c(name.as_bytes()))
        .trim_start_matches('-')
        .to_owned()
}

fn is_in_strimzi(acl: &AclBinding) -> bool {
    use AclResourceType as R;
    let has_type = matches!(
        acl.pattern.resource_type,
        R::Topic | R::Group | R::Cluster | R::TransactionalId
    );
    has_type && acl.entry.operation <= AclOperation::IdempotentWrite
}

/// `DESCRIBE_CONFIGS` as `DescribeConfigs`.
fn pascal_case(name: &str) -> String {
    name.split('_')
        .map(|word| format!("{}{}", &word[..1], word[1..].to_lowercase()))
        .collect()
}

/// A rule for each resource, host and permission.
fn rules(acls: Vec<AclBinding>, is_strimzi: bool) -> Vec<Value> {
    let mut grouped: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for AclBinding { pattern, entry } in acls {
        grouped
            .entry((pattern, entry.host, entry.permission))
            .or_default()
            .push(entry.operation.name());
    }
    let rule = |((pattern, host, permission), operations): (
        (kt_client::admin::ResourcePattern, String, AclPermission),
        Vec<&str>,
    )| {
        let (kind, name) = (pattern.resource_type.name(), pattern.name);
        if !is_strimzi {
            let resource = json!({"type": kind, "pattern": name, "patternType": pattern.pattern_type.name()});
            return json!({"resource": resource, "type": permission.name(), "operations": operations, "host": host});
        }
        let kind = pascal_case(kind);
        let mut resource = json!({"type": format!("{}{}", kind[..1].to_lowercase(), &kind[1..])});
        if pattern.resource_type != AclResourceType::Cluster {
            resource["name"] = name.into();
        }
        if pattern.pattern_type == PatternType::Prefixed {
            resource["patternType"] = "prefix".into();
        }
        let mut rule =
            json!({"resource": resource, "operations": Vec::from_iter(operations.into_iter().map(pascal_case))});
        if host != "*" {
            rule["host"] = host.into();
        }
        if permission == AclPermission::Deny {
            rule["type"] = "deny".into();
        }
        rule
    };
    grouped.into_iter().map(rule).collect()
}

fn quota_fields(
    entity: &QuotaEntity,
    values: &[(String, f64)],
    fields: &[(&str, &str)],
    notes: &mut Vec<String>,
) -> Value {
    for (key, _) in values
        .iter()
        .filter(|(key, _)| !fields.iter().any(|(_, known)| known == key))
    {
        let thing = Resource::Quota {
            entity: entity.clone(),
            key: key.clone(),
        };
        notes.push(format!("{thing} is omitted, because no format has it"));
    }
    let field = |(field, key): &(&str, &str)| {
        let (_, value) = values.iter().find(|(name, _)| name == key)?;
        Some(((*field).to_owned(), crate::plan::quotas::number(*value)))
    };
    Map::from_iter(fields.iter().filter_map(field)).into()
}

fn jikkou_quota(entity: &QuotaEntity, values: &[(String, f64)], notes: &mut Vec<String>) -> Option<Value> {
    let (kind, names) = match (entity.name("user"), entity.name("client-id")) {
        (Some(None), None) => ("USERS_DEFAULT", json!({})),
        (Some(Some(user)), Some(Some(client))) => ("USER_CLIENT", json!({"user": user, "clientId": client})),
        (Some(Some(user)), Some(None)) => ("USER_ALL_CLIENTS", json!({"user": user})),
        (None, Some(Some(client))) => ("CLIENT", json!({"clientId": client})),
        (None, Some(None)) => ("CLIENTS_DEFAULT", json!({})),
        _ => {
            quota_fields(entity, values, &[], notes);
            return None;
        }
    };
    let spec = json!({"type": kind, "entity": names, "configs": quota_fields(entity, values, &QUOTAS[..3], notes)});
    Some(json!({"apiVersion": JIKKOU, "kind": "KafkaClientQuota", "metadata": {}, "spec": spec}))
}
