//! Exports the topics and users of a cluster as Strimzi resources.
//!
//! What Strimzi cannot express, such as SCRAM-SHA-256 or client quotas, is exported as Jikkou resources. What neither
//! can express becomes a note. The resources are built as JSON values, and [`yaml`] prints them for `kt export`.

use std::collections::{BTreeMap, BTreeSet};

use kt_changes::plan::Resource;
use kt_changes::plan::quotas::all_quotas;
use kt_changes::plan::scram::all_credentials;
use kt_changes::reassign::throttles;
use kt_changes::topics::changes::{Definition, visible_definitions, without_doubtful_replicas};
use kt_client::ApiError;
use kt_client::admin::{
    AclBinding, AclOperation, AclPermission, AclResourceType, Admin, PatternType, QuotaEntity, ResourcePattern,
    ScramMechanism,
};
use kt_common::visibility::all_acls;
use kt_formats::boxed;
use serde_json::{Map, Value, json};

use super::desired_state::QUOTAS;
use super::{Scope, empty_if_unsupported};

const STRIMZI: &str = "kafka.strimzi.io/v1";
const JIKKOU: &str = "kafka.jikkou.io/v1";

#[derive(Debug, Default)]
pub struct Export {
    /// Strimzi's `KafkaTopic` resources. Like `users`, they can be passed to kubectl.
    pub topics: Vec<Value>,
    pub users: Vec<Value>,
    /// The Jikkou resources.
    pub others: Vec<Value>,
    /// What no format can hold, in a sentence each.
    pub notes: Vec<String>,
}

/// Writes documents as one YAML stream.
///
/// # Errors
/// A value cannot be written as YAML.
pub fn yaml<'a>(documents: impl IntoIterator<Item = &'a Value>) -> Result<String, String> {
    let mut text = String::new();
    for document in documents {
        text += "---\n";
        text += &serde_saphyr::to_string(document).map_err(|e| e.to_string())?;
    }
    Ok(text)
}

/// Exports what is in `scope`. `cluster` is the cluster's name in Strimzi. With `everything`, the quotas that belong to
/// no user are exported, too.
///
/// # Errors
/// The cluster does not respond, or refuses to show something.
#[boxed]
pub async fn export(admin: &Admin, scope: &Scope, everything: bool, cluster: &str) -> Result<Export, ApiError> {
    let mut export = Export::default();

    let mut names: Vec<String> = admin
        .list_topics(false)
        .await?
        .into_iter()
        .map(|topic| topic.name)
        .collect();
    names.retain(|name| scope.has_topic(name));
    names.sort();
    names.dedup();

    for (name, definition) in names.iter().zip(visible_definitions(admin, &names).await) {
        // A topic has no definition if it was deleted after the listing.
        let Some(definition) = definition? else { continue };
        let definition = without_doubtful_replicas(definition);
        let resource_name = kubernetes_name(name);
        let spec = topic_spec(name, &resource_name, definition, &mut export.notes);
        export
            .topics
            .push(strimzi_resource("KafkaTopic", &resource_name, cluster, spec));
    }

    // The rest exports credentials, ACLs and quotas, which are in scope only if users are.
    if scope.users.is_none() {
        return Ok(export);
    }

    let (acls, quotas, credentials) = tokio::join!(all_acls(admin), all_quotas(admin), all_credentials(admin));
    let mut users = UserSpecs::new();
    export.add_credentials(empty_if_unsupported(credentials)?, scope, &mut users);
    export.add_acls(empty_if_unsupported(acls)?, scope, &mut users);
    export.add_quotas(empty_if_unsupported(quotas)?, scope, everything, &mut users);

    for (user, spec) in users {
        export.users.push(strimzi_user(&user, spec, cluster));
    }
    Ok(export)
}

/// The `spec` of each Strimzi `KafkaUser`, by user name. Credentials, ACLs and quotas each add a field.
type UserSpecs = BTreeMap<String, Map<String, Value>>;

impl Export {
    fn add_credentials(
        &mut self,
        credentials: BTreeMap<String, Vec<(ScramMechanism, i32)>>,
        scope: &Scope,
        users: &mut UserSpecs,
    ) {
        for (user, mechanisms) in credentials {
            if !scope.has_user(&user) {
                continue;
            }

            for (mechanism, _) in mechanisms {
                let authentication = json!({"type": mechanism.name().to_lowercase()});
                match mechanism {
                    ScramMechanism::Sha512 => {
                        let spec = users.entry(user.clone()).or_default();
                        spec.insert("authentication".into(), authentication);
                    }
                    ScramMechanism::Sha256 => {
                        let spec = json!({"authentications": [authentication]});
                        self.others.push(jikkou_resource("KafkaUser", &user, spec));
                    }
                }
            }
        }
    }

    fn add_acls(&mut self, acls: BTreeSet<AclBinding>, scope: &Scope, users: &mut UserSpecs) {
        let mut by_principal: BTreeMap<String, Vec<AclBinding>> = BTreeMap::new();
        for acl in acls {
            if scope.has_principal(&acl.entry.principal) {
                by_principal.entry(acl.entry.principal.clone()).or_default().push(acl);
            }
        }

        for (principal, acls) in by_principal {
            let user = principal.strip_prefix("User:");
            let (for_strimzi, for_jikkou): (Vec<_>, Vec<_>) = acls
                .into_iter()
                .partition(|acl| user.is_some() && can_strimzi_express(acl));

            if let Some(user) = user
                && !for_strimzi.is_empty()
            {
                let authorization = json!({"type": "simple", "acls": rules(for_strimzi, strimzi_rule)});
                let spec = users.entry(user.to_owned()).or_default();
                spec.insert("authorization".into(), authorization);
            }
            if !for_jikkou.is_empty() {
                let spec = json!({"acls": rules(for_jikkou, jikkou_rule)});
                self.others
                    .push(jikkou_resource("KafkaPrincipalAuthorization", &principal, spec));
            }
        }
    }

    fn add_quotas(
        &mut self,
        quotas: BTreeMap<QuotaEntity, Vec<(String, f64)>>,
        scope: &Scope,
        everything: bool,
        users: &mut UserSpecs,
    ) {
        for (entity, values) in quotas {
            // A quota for a client id, or for the default user, belongs to no user.
            let user = entity.name("user").flatten();
            let is_selected = match user {
                Some(user) => scope.has_user(user),
                None => everything,
            };
            if !is_selected {
                continue;
            }

            // Strimzi can express only the quota of a user alone, without a client id.
            let has_one_part = entity.0.len() == 1;
            match user {
                Some(user) if has_one_part => {
                    let fields = quota_fields(&entity, &values, &QUOTAS, &mut self.notes);
                    let spec = users.entry(user.to_owned()).or_default();
                    spec.insert("quotas".into(), fields);
                }
                _ => self.others.extend(jikkou_quota(&entity, &values, &mut self.notes)),
            }
        }
    }
}

/// Strimzi derives the principal `CN=NAME` from a TLS user called `NAME`, so such a principal becomes a TLS user.
fn strimzi_user(user: &str, mut spec: Map<String, Value>, cluster: &str) -> Value {
    if let Some(name) = user.strip_prefix("CN=")
        && kubernetes_name(name) == name
        && !spec.contains_key("authentication")
    {
        spec.shift_insert(0, "authentication".into(), json!({"type": "tls-external"}));
        return strimzi_resource("KafkaUser", name, cluster, spec.into());
    }
    strimzi_resource("KafkaUser", user, cluster, spec.into())
}

fn strimzi_resource(kind: &str, name: &str, cluster: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "labels": {"strimzi.io/cluster": cluster}});
    json!({"apiVersion": STRIMZI, "kind": kind, "metadata": metadata, "spec": spec})
}

fn jikkou_resource(kind: &str, name: &str, spec: Value) -> Value {
    json!({"apiVersion": JIKKOU, "kind": kind, "metadata": {"name": name}, "spec": spec})
}

/// Returns the `spec` of a `KafkaTopic`. `resource_name` is the topic's name in Kubernetes.
fn topic_spec(name: &str, resource_name: &str, mut definition: Definition, notes: &mut Vec<String>) -> Value {
    let mut spec = Map::new();
    if resource_name != name {
        spec.insert("topicName".into(), name.into());
    }
    spec.insert("partitions".into(), definition.partition_count().into());

    let factors: BTreeSet<usize> = definition.replicas.iter().map(Vec::len).collect();
    match factors.first() {
        None => notes.push(format!(
            "the cluster does not report the replicas of {name}, so their number is omitted"
        )),
        Some(&factor) if factors.len() == 1 => {
            spec.insert("replicas".into(), factor.into());
        }
        Some(_) => notes.push(format!(
            "the partitions of {name} differ in their number of replicas, so it is omitted"
        )),
    }

    definition.configs.retain(|key, _| !throttles::is_mark(key));
    if !definition.configs.is_empty() {
        spec.insert("config".into(), json!(definition.configs));
    }
    spec.into()
}

/// Returns the name itself if Kubernetes allows it. Otherwise returns a sanitized name, with a checksum to keep it
/// unique.
fn kubernetes_name(name: &str) -> String {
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

/// Whether Strimzi can express an ACL's resource type and operation.
fn can_strimzi_express(acl: &AclBinding) -> bool {
    use AclResourceType as R;
    let has_type = matches!(
        acl.pattern.resource_type,
        R::Topic | R::Group | R::Cluster | R::TransactionalId
    );

    // Operations are ordered by Kafka's codes. Strimzi lacks those after `IdempotentWrite`, such as `CreateTokens`.
    has_type && acl.entry.operation <= AclOperation::IdempotentWrite
}

/// `DESCRIBE_CONFIGS` as `DescribeConfigs`.
fn pascal_case(name: &str) -> String {
    name.split('_')
        .map(|word| format!("{}{}", &word[..1], word[1..].to_lowercase()))
        .collect()
}

/// Groups ACLs into one rule for each resource, host and permission, and renders each rule with `render`.
fn rules(acls: Vec<AclBinding>, render: fn(Rule) -> Value) -> Vec<Value> {
    let mut grouped: BTreeMap<_, Vec<&str>> = BTreeMap::new();
    for AclBinding { pattern, entry } in acls {
        let operations = grouped.entry((pattern, entry.host, entry.permission)).or_default();
        operations.push(entry.operation.name());
    }

    grouped
        .into_iter()
        .map(|((pattern, host, permission), operations)| {
            render(Rule {
                pattern,
                host,
                permission,
                operations,
            })
        })
        .collect()
}

struct Rule {
    pattern: ResourcePattern,
    host: String,
    permission: AclPermission,
    operations: Vec<&'static str>,
}

fn jikkou_rule(rule: Rule) -> Value {
    let resource = json!({
        "type": rule.pattern.resource_type.name(),
        "pattern": rule.pattern.name,
        "patternType": rule.pattern.pattern_type.name(),
    });
    json!({"resource": resource, "type": rule.permission.name(), "operations": rule.operations, "host": rule.host})
}

/// Fields that have Strimzi's default value are omitted.
fn strimzi_rule(rule: Rule) -> Value {
    // Strimzi writes resource types in camel case, as in `transactionalId`.
    let kind = pascal_case(rule.pattern.resource_type.name());
    let mut resource = json!({"type": format!("{}{}", kind[..1].to_lowercase(), &kind[1..])});
    if rule.pattern.resource_type != AclResourceType::Cluster {
        resource["name"] = rule.pattern.name.into();
    }
    if rule.pattern.pattern_type == PatternType::Prefixed {
        resource["patternType"] = "prefix".into();
    }

    let operations: Vec<_> = rule.operations.into_iter().map(pascal_case).collect();
    let mut rendered = json!({"resource": resource, "operations": operations});
    if rule.host != "*" {
        rendered["host"] = rule.host.into();
    }
    if rule.permission == AclPermission::Deny {
        rendered["type"] = "deny".into();
    }
    rendered
}

/// Renders the quotas that a format has `fields` for, and adds a note for each other quota. Each of `fields` is a
/// name in the format with its key in Kafka, such as `("producerByteRate", "producer_byte_rate")`.
fn quota_fields(
    entity: &QuotaEntity,
    values: &[(String, f64)],
    fields: &[(&str, &str)],
    notes: &mut Vec<String>,
) -> Value {
    for (key, _) in values {
        let has_field = fields.iter().any(|(_, kafka_key)| kafka_key == key);
        if !has_field {
            let quota = Resource::Quota {
                entity: entity.clone(),
                key: key.clone(),
            };
            notes.push(format!("{quota} is omitted, because no format has it"));
        }
    }

    let mut rendered = Map::new();
    for (field, kafka_key) in fields {
        if let Some((_, value)) = values.iter().find(|(key, _)| key == kafka_key) {
            rendered.insert((*field).to_owned(), kt_changes::plan::quotas::number(*value));
        }
    }
    rendered.into()
}

/// Returns a `KafkaClientQuota`, or `None` if Jikkou cannot express the entity.
fn jikkou_quota(entity: &QuotaEntity, values: &[(String, f64)], notes: &mut Vec<String>) -> Option<Value> {
    // `None` means that the entity has no such part, and `Some(None)` stands for the default user or client.
    let (kind, names) = match (entity.name("user"), entity.name("client-id")) {
        (Some(None), None) => ("USERS_DEFAULT", json!({})),
        (Some(Some(user)), Some(Some(client))) => ("USER_CLIENT", json!({"user": user, "clientId": client})),
        (Some(Some(user)), Some(None)) => ("USER_ALL_CLIENTS", json!({"user": user})),
        (None, Some(Some(client))) => ("CLIENT", json!({"clientId": client})),
        (None, Some(None)) => ("CLIENTS_DEFAULT", json!({})),
        _ => {
            // Jikkou has no type for this entity. With an empty list of fields, all its quotas become notes.
            quota_fields(entity, values, &[], notes);
            return None;
        }
    };

    // Jikkou lacks the last of `QUOTAS`, which is `controller_mutation_rate`.
    let spec = json!({"type": kind, "entity": names, "configs": quota_fields(entity, values, &QUOTAS[..3], notes)});
    Some(json!({"apiVersion": JIKKOU, "kind": "KafkaClientQuota", "metadata": {}, "spec": spec}))
}
