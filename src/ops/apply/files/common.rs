//! What the formats have in common.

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

pub fn add_topic(name: Node<'_>, definition: Definition, wanted: &mut DesiredState) -> Result<(), Fault> {
    let topic = filled_in(name)?;

    kt_formats::topic_name::validate(topic).map_err(|why| name.fault(why))?;
    define(
        &mut wanted.topics,
        &format!("topic {topic}"),
        topic.to_owned(),
        name.place(),
        definition,
    )
}

pub fn configs(node: Node<'_>) -> Result<BTreeMap<String, String>, Fault> {
    node.entries()?
        .into_iter()
        .map(|entry| {
            entry.text().is_ok().then(|| filled_in(entry)).transpose()?;
            Ok((entry.name().to_owned(), entry.setting()?))
        })
        .collect()
}

pub fn add_quotas(
    node: Node<'_>,
    fields: &[(&str, &str)],
    entity: QuotaEntity,
    wanted: &mut DesiredState,
) -> Result<(), Fault> {
    node.only(&Vec::from_iter(fields.iter().map(|(field, _)| *field)))?;
    let mut values = Quotas::from_iter(fields.iter().map(|(_, key)| ((*key).to_owned(), None)));
    for entry in node.entries()? {
        let keys = fields.iter().filter(|(field, _)| *field == entry.name());
        values.extend(
            keys.map(|(_, key)| Ok(((*key).to_owned(), entry.number(0.0)?)))
                .collect::<Result<Vec<_>, Fault>>()?,
        );
    }
    let entity = quotas::sorted(entity);
    let owner = Resource::Quota {
        entity: entity.clone(),
        key: String::new(),
    }
    .owner();
    define(
        &mut wanted.quotas,
        &format!("the quota of {owner}"),
        entity,
        node.place(),
        values,
    )
}

/// Text that is no placeholder.
pub fn filled_in(node: Node<'_>) -> Result<&str, Fault> {
    let text = node.text()?;
    match placeholders::find(text, Text::Name) {
        Some(placeholder) => Err(placeholder.fault(&node.place(), node.name())),
        None => Ok(text),
    }
}

/// The password, or what is there instead and how to give one.
pub fn password(text: &str, place: impl std::fmt::Display, kind: Text) -> Result<String, String> {
    match placeholders::find(text, kind) {
        Some(Placeholder { what, example }) => Err(format!("the one in {place} is {what}, as with {example}")),
        None => Ok(text.to_owned()),
    }
}

/// A name that is certainly meant as it is written.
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

/// The fields of a rule, which the formats name differently.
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
        let operations = Vec::from_iter(
            AclOperation::ALL[2..]
                .iter()
                .map(|operation| (operation.name(), *operation)),
        );
        let host = self.host.given().map_or(Ok("*"), name)?;
        let entry = |node: &Node<'_>| {
            let (principal, host, operation) = (principal.to_owned(), host.to_owned(), node.choice(&operations)?);
            Ok(AccessControlEntry {
                principal,
                host,
                operation,
                permission,
            })
        };
        self.operations.iter().map(entry).collect()
    }

    pub fn resource_type(&self) -> Result<AclResourceType, Fault> {
        self.resource_type.choice(&Vec::from_iter(
            AclResourceType::ALL[2..].iter().map(|kind| (kind.name(), *kind)),
        ))
    }

    pub fn add(&self, principal: &str, wanted: &mut DesiredState) -> Result<(), Fault> {
        let resource_type = self.resource_type()?;
        let pattern = ResourcePattern {
            resource_type,
            name: if resource_type == AclResourceType::Cluster {
                "kafka-cluster"
            } else {
                name(self.name)?
            }
            .to_owned(),
            pattern_type: self
                .pattern_type
                .given()
                .map_or(Ok(PatternType::Literal), |node| node.choice(&PATTERN_TYPES))?,
        };
        for entry in self.entries(principal)? {
            wanted.acls.insert(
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
