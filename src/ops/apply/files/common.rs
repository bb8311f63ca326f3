//! The parts that the readers of all formats share: names, configs, quotas, passwords and ACL rules.

use std::collections::BTreeMap;

use kt_client::admin::{
    AccessControlEntry, AclBinding, AclOperation, AclPermission, AclResourceType, PatternType, QuotaEntity,
    ResourcePattern,
};

use super::super::Fault;
use super::super::desired_state::{DesiredState, Quotas, define};
use super::placeholders::{self, Placeholder, Text};
use super::yaml::Node;
use crate::plan::topics::Definition;
use crate::plan::{Resource, quotas};

/// The keys of a Kubernetes resource.
pub const RESOURCE: &[&str] = &["apiVersion", "kind", "metadata", "spec", "status"];

pub fn add_topic(name: Node<'_>, definition: Definition, desired: &mut DesiredState) -> Result<(), Fault> {
    let topic = filled_in(name)?;

    kt_formats::topic_name::validate(topic).map_err(|why| name.fault(why))?;
    define(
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
        // Floats and lists are not checked for placeholders.
        if entry.text().is_ok() {
            filled_in(entry)?;
        }
        configs.insert(entry.name().to_owned(), entry.setting()?);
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
    node.only(&field_names)?;

    // A quota that the file omits keeps `None`, and so is removed from the cluster.
    let mut values: Quotas = fields.iter().map(|(_, key)| ((*key).to_owned(), None)).collect();
    for entry in node.entries()? {
        if let Some((_, key)) = fields.iter().find(|(field, _)| *field == entry.name()) {
            values.insert((*key).to_owned(), entry.number(0.0)?);
        }
    }

    let entity = quotas::sorted(entity);
    let owner = Resource::Quota {
        entity: entity.clone(),
        key: String::new(),
    }
    .owner();
    define(
        &mut desired.quotas,
        &format!("the quota of {owner}"),
        entity,
        node.place(),
        values,
    )
}

/// Returns the text of a node, and fails if it is a placeholder.
pub fn filled_in(node: Node<'_>) -> Result<&str, Fault> {
    let text = node.text()?;
    match placeholders::find(text, Text::Name) {
        Some(placeholder) => Err(placeholder.fault(&node.place(), node.name())),
        None => Ok(text),
    }
}

/// Returns the password. If the text is a placeholder, returns advice on how to fill it in.
pub fn password(text: &str, place: impl std::fmt::Display, kind: Text) -> Result<String, String> {
    match placeholders::find(text, kind) {
        Some(Placeholder { what, example }) => Err(format!("the one in {place} is {what}, as with {example}")),
        None => Ok(text.to_owned()),
    }
}

/// Returns a name. Fails if it is empty or a placeholder, or has curly quotes or invisible characters.
pub fn name(node: Node<'_>) -> Result<&str, Fault> {
    match filled_in(node)? {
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
    pub fn entries(&self, principal: &str) -> Result<Vec<AccessControlEntry>, Fault> {
        if self.operations.is_empty() {
            return Err(self.resource_type.fault("the rule has no operations"));
        }

        let permissions = [("allow", AclPermission::Allow), ("deny", AclPermission::Deny)];
        let permission = self
            .permission
            .given()
            .map_or(Ok(AclPermission::Allow), |node| node.choice(&permissions))?;
        // The first two operations are `Unknown` and `Any`, which no ACL can have.
        let operations: Vec<_> = AclOperation::ALL[2..]
            .iter()
            .map(|operation| (operation.name(), *operation))
            .collect();
        let host = self.host.given().map_or(Ok("*"), name)?;

        let entry = |node: &Node<'_>| {
            Ok(AccessControlEntry {
                principal: principal.to_owned(),
                host: host.to_owned(),
                operation: node.choice(&operations)?,
                permission,
            })
        };
        self.operations.iter().map(entry).collect()
    }

    pub fn resource_type(&self) -> Result<AclResourceType, Fault> {
        // The first two types are `Unknown` and `Any`, which no ACL can have.
        let types: Vec<_> = AclResourceType::ALL[2..]
            .iter()
            .map(|kind| (kind.name(), *kind))
            .collect();
        self.resource_type.choice(&types)
    }

    pub fn add(&self, principal: &str, desired: &mut DesiredState) -> Result<(), Fault> {
        let resource_type = self.resource_type()?;
        let resource_name = match resource_type {
            AclResourceType::Cluster => "kafka-cluster",
            _ => name(self.name)?,
        };
        let pattern_type = match self.pattern_type.given() {
            Some(node) => node.choice(&PATTERN_TYPES)?,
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
