//! The parts that the readers of Strimzi's, Jikkou's and topicctl's files share: names, configs, quotas, passwords and
//! ACL rules.
//!
//! Each function takes a [`Node`], which is a YAML value with its file and line, and fails with a [`Fault`] that points
//! there. A *placeholder* is a value that a tool should have filled in, such as `${NAME}`.

use std::collections::BTreeMap;

use kt_changes::plan::{Resource, quotas};
use kt_changes::topics::changes::Definition;
use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermission, AclResourceType, PatternType, QuotaEntity,
    ResourcePattern,
};

use super::super::Fault;
use super::super::desired_state::{DesiredState, Quotas, define_once};
use super::placeholders::{self, Placeholder, ValueKind};
use super::yaml::Node;

/// The keys of a Kubernetes resource.
pub const RESOURCE_KEYS: &[&str] = &["apiVersion", "kind", "metadata", "spec", "status"];

pub fn add_topic(name: Node<'_>, definition: Definition, desired: &mut DesiredState) -> Result<(), Fault> {
    let topic = text_without_placeholder(name)?;

    kt_formats::topic_name::validate(topic).map_err(|why| name.fault(why))?;
    define_once(
        &mut desired.topics,
        &format!("topic {topic}"),
        topic.to_owned(),
        name.place(),
        definition,
    )
}

pub fn configs(node: Node<'_>) -> Result<BTreeMap<String, String>, Fault> {
    let mut configs = BTreeMap::new();

    for entry in node.entries()? {
        // This only rejects a placeholder. The value comes from `config_value`, which also accepts floats and lists.
        if entry.text().is_ok() {
            text_without_placeholder(entry)?;
        }
        configs.insert(entry.name().to_owned(), entry.config_value()?);
    }
    Ok(configs)
}

/// Adds the quotas of an entity. `fields` maps the format's field names to Kafka's keys.
pub fn add_quotas(
    node: Node<'_>,
    fields: &[(&str, &str)],
    entity: QuotaEntity,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let field_names: Vec<_> = fields.iter().map(|(field, _)| *field).collect();
    node.allow_only_keys(&field_names)?;

    // A quota that the file omits keeps `None`, and so is removed from the cluster.
    let mut values: Quotas = fields.iter().map(|(_, key)| ((*key).to_owned(), None)).collect();
    for entry in node.entries()? {
        if let Some((_, key)) = fields.iter().find(|(field, _)| *field == entry.name()) {
            values.insert((*key).to_owned(), entry.number_at_least(0.0)?);
        }
    }

    let entity = quotas::sorted(entity);

    // The resource is only built to describe the entity in an error message, which does not need a key.
    let owner = Resource::Quota {
        entity: entity.clone(),
        key: String::new(),
    }
    .owner();
    define_once(
        &mut desired.quotas,
        &format!("the quota of {owner}"),
        entity,
        node.place(),
        values,
    )
}

/// Returns the text of a node, and fails if it is a placeholder.
pub fn text_without_placeholder(node: Node<'_>) -> Result<&str, Fault> {
    let text = node.text()?;
    match placeholders::find(text, ValueKind::Name) {
        Some(placeholder) => Err(placeholder.fault(&node.place(), node.name())),
        None => Ok(text),
    }
}

/// Returns the password. If the text is a placeholder, returns advice on how to fill it in.
pub fn password(text: &str, place: impl std::fmt::Display, kind: ValueKind) -> Result<String, String> {
    match placeholders::find(text, kind) {
        Some(Placeholder { what, example }) => Err(format!("the one in {place} is {what}, as with {example}")),
        None => Ok(text.to_owned()),
    }
}

/// Returns a name. Fails if it is empty or a placeholder, or has curly quotes or invisible characters.
pub fn name(node: Node<'_>) -> Result<&str, Fault> {
    match text_without_placeholder(node)? {
        "" => Err(node.fault(format!("{} is empty", node.name()))),
        text if text.contains(kt_formats::text::CURLY_QUOTES) || text.contains(kt_formats::text::is_invisible) => {
            Err(node.fault(format!("{} has curly quotes or an invisible character", node.name())))
        }
        text => Ok(text),
    }
}

pub fn principal(node: Node<'_>) -> Result<&str, Fault> {
    match name(node)? {
        text if text.contains(':') => Ok(text),
        text => Err(node.fault(format!("a principal has a type; write User:{text}"))),
    }
}

pub const PATTERN_TYPES: [(&str, PatternType); 3] = [
    ("literal", PatternType::Literal),
    ("prefix", PatternType::Prefixed),
    ("prefixed", PatternType::Prefixed),
];

/// The fields of an ACL rule, which each format names differently. A rule yields one ACL for each operation.
#[derive(Debug)]
pub struct Rule<'a> {
    pub resource_type: Node<'a>,
    pub name: Node<'a>,
    pub pattern_type: Node<'a>,
    pub host: Node<'a>,
    pub permission: Node<'a>,
    pub operations: Vec<Node<'a>>,
}

impl Rule<'_> {
    /// Returns one entry for each operation. Unless the rule says otherwise, it allows the operation from any host.
    pub fn entries(&self, principal: &str) -> Result<Vec<AccessControlEntry>, Fault> {
        if self.operations.is_empty() {
            return Err(self.resource_type.fault("the rule has no operations"));
        }

        let permissions = [("allow", AclPermission::Allow), ("deny", AclPermission::Deny)];
        let permission = match self.permission.if_present() {
            Some(node) => node.one_of(&permissions)?,
            None => AclPermission::Allow,
        };

        // The first two operations are `Unknown` and `Any`, which no ACL can have.
        let operations: Vec<_> = AclOperation::ALL[2..]
            .iter()
            .map(|operation| (operation.name(), *operation))
            .collect();
        let host = match self.host.if_present() {
            Some(node) => name(node)?,
            None => "*",
        };

        let mut entries = Vec::new();
        for node in &self.operations {
            entries.push(AccessControlEntry {
                principal: principal.to_owned(),
                host: host.to_owned(),
                operation: node.one_of(&operations)?,
                permission,
            });
        }
        Ok(entries)
    }

    pub fn resource_type(&self) -> Result<AclResourceType, Fault> {
        // The first two types are `Unknown` and `Any`, which no ACL can have.
        let types: Vec<_> = AclResourceType::ALL[2..]
            .iter()
            .map(|kind| (kind.name(), *kind))
            .collect();
        self.resource_type.one_of(&types)
    }

    /// Adds the rule's ACLs for `principal` to the desired state.
    pub fn add(&self, principal: &str, desired: &mut DesiredState) -> Result<(), Fault> {
        let resource_type = self.resource_type()?;
        let resource_name = match resource_type {
            AclResourceType::Cluster => "kafka-cluster",
            _ => name(self.name)?,
        };
        let pattern_type = match self.pattern_type.if_present() {
            Some(node) => node.one_of(&PATTERN_TYPES)?,
            None => PatternType::Literal,
        };
        let pattern = ResourcePattern {
            resource_type,
            name: resource_name.to_owned(),
            pattern_type,
        };

        for entry in self.entries(principal)? {
            desired.acls.insert(
                AclBinding {
                    pattern: pattern.clone(),
                    entry,
                },
                self.resource_type.place(),
            );
        }
        Ok(())
    }
}
