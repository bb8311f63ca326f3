//! The ACL problems that can stop a consumer, with their descriptions and the commands that fix them.

use kt_client::admin::{AclBinding, AclResourceType, PatternType, ResourcePattern};
use kt_common::words::argument;

use super::users::ANY_HOST;

/// An ACL problem that may stop a consumer. The variants are ordered by likelihood, the most likely first.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum AclFault {
    #[error("an ACL denies {}; see {}", denial_text(.0), list_command_for(&.0.pattern))]
    ReadDenied(AclBinding),

    #[error(
        "an ACL may be missing: {}; see {}",
        missing_text(principal, topic, host.as_deref()),
        list_command("topic", topic)
    )]
    ReadMissing {
        principal: String,
        topic: String,
        /// The consumer's host, if the user is allowed to read only from other hosts.
        host: Option<String>,
    },

    #[error(
        "an ACL may be missing: no user with Read on the topic {topic} has it on the group; see {}",
        list_command("group", group)
    )]
    GroupMissing { topic: String, group: String },

    #[error(
        "an ACL may be missing: the group has none, and allow.everyone.if.no.acl.found does not apply to the topic \
         {topic}, which has some; see {}",
        list_command("topic", topic)
    )]
    NoLongerOpen { topic: String },

    #[error(
        "the application may be unable to write its results: an ACL denies {}; see {}",
        denial_text(.0),
        list_command_for(&.0.pattern)
    )]
    WriteDenied(AclBinding),

    #[error(
        "the application may be unable to write its results: {principal} has ACLs on {}, but none that allows Write \
         from the consumers' hosts; see {}",
        resource_text(pattern),
        list_command_for(pattern)
    )]
    WriteMissing {
        principal: String,
        pattern: ResourcePattern,
    },
}

impl AclFault {
    /// The fault that a grant such as Create or Describe suggests, if its user has no Write on the same resource.
    pub(super) fn write_missing(grant: &AclBinding) -> Self {
        Self::WriteMissing {
            principal: grant.entry.principal.clone(),
            pattern: grant.pattern.clone(),
        }
    }

    /// The topic, or the prefix of the topics, that cannot be written to.
    pub(super) fn output_topic(&self) -> Option<&str> {
        let (Self::WriteDenied(AclBinding { pattern, .. }) | Self::WriteMissing { pattern, .. }) = self else {
            return None;
        };

        (pattern.resource_type == AclResourceType::Topic).then_some(pattern.name.as_str())
    }
}

/// Describes a deny rule, in words that continue "an ACL denies".
pub fn denial_text(acl: &AclBinding) -> String {
    let entry = &acl.entry;
    let mut text = format!(
        "{} {:?} on {}",
        entry.principal,
        entry.operation,
        resource_text(&acl.pattern)
    );

    if entry.host != ANY_HOST {
        text += &format!(" from {}", entry.host);
    }
    text
}

pub fn missing_text(principal: &str, topic: &str, host: Option<&str>) -> String {
    let origin = host.map(|host| format!(" from {host}")).unwrap_or_default();

    format!("{principal} has Read on the group, but not on the topic {topic}{origin}")
}

pub fn removal_command(denial: &AclBinding) -> String {
    let AclBinding { pattern, entry } = denial;
    let mut command = format!(
        "acls remove {} --operation {:?} {}",
        argument("deny-principal", &entry.principal),
        entry.operation,
        argument(&option_for(pattern), &pattern.name)
    );

    if pattern.pattern_type == PatternType::Prefixed {
        command += " --resource-pattern-type prefixed";
    }
    if entry.host != ANY_HOST {
        command += &format!(" {}", argument("deny-host", &entry.host));
    }
    command
}

pub fn grant_command(principal: &str, topic: &str, host: Option<&str>) -> String {
    let mut command = format!(
        "acls add {} --operation Read {}",
        argument("allow-principal", principal),
        argument("topic", topic)
    );

    if let Some(host) = host {
        command += &format!(" {}", argument("allow-host", host));
    }
    command
}

fn resource_text(pattern: &ResourcePattern) -> String {
    let kind = option_for(pattern).replace('-', " ");

    match (pattern.pattern_type, pattern.name.as_str()) {
        (PatternType::Prefixed, prefix) => format!("the {kind} prefix {prefix}"),
        (_, "*") => format!("every {kind}"),
        (_, name) => format!("the {kind} {name}"),
    }
}

/// The option of `kt acls` for a topic, a group or a transactional id.
fn option_for(pattern: &ResourcePattern) -> String {
    pattern.resource_type.name().to_lowercase().replace('_', "-")
}

fn list_command_for(pattern: &ResourcePattern) -> String {
    list_command(&option_for(pattern), &pattern.name)
}

/// The command that lists all ACLs that apply to a resource, including those for a prefix or the wildcard.
fn list_command(option: &str, name: &str) -> String {
    format!("kt acls list {} --resource-pattern-type match", argument(option, name))
}
