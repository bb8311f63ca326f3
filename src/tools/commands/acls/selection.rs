//! The options that name resources and ACLs.
//!
//! Kafka's script passes over an option that does not fit the others, and then adds or removes more than was asked.
//! Here, such an option is an error.

use kt_changes::acls::changes::supported_operations;
use kt_changes::acls::{resource_in_words, type_in_words};
use kt_client::admin::{AclOperation, AclResourceType, PatternType, Principal};
use kt_client::topic_name;
use kt_frame::args::kind::OptionKind;
use kt_frame::args::names;
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::trim;

use super::rules::{self, Clients, InvalidSelection, Resources, Roles, Rules, Selection};

pub(super) const RARE: &str = "Less common options";

/// The group of the arguments that name a resource. `add` and `remove` require one.
pub(super) const RESOURCE: &str = "resource";

/// The group of the options that name a principal. `add` requires one.
pub(super) const PRINCIPALS: &str = "principals";

#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidValue {
    #[error("a principal has a type and a name, as in User:alice")]
    Principal,
    #[error("Kafka only supports {}", operation_names(KNOWN_OPERATIONS))]
    Operation,
    #[error("the pattern types are literal, prefixed, any and match")]
    PatternType,
}

/// All but `Unknown` and `Any`, which no ACL can have.
const KNOWN_OPERATIONS: &[AclOperation] = AclOperation::ALL.split_at(2).1;

#[derive(clap::Args)]
pub(super) struct ResourceArgs {
    /// Topics. In every name of a resource, '*' means all.
    #[arg(value_name = "TOPIC", value_parser = names::parse, group = RESOURCE)]
    topics: Vec<String>,
    /// A topic. Each option that takes a name is repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, group = RESOURCE)]
    topic: Vec<String>,
    /// A group.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse, group = RESOURCE)]
    #[arg(add = OptionKind::Resource)]
    group: Vec<String>,
    /// The cluster itself.
    #[arg(long, group = RESOURCE)]
    #[arg(add = OptionKind::Resource)]
    cluster: bool,
    /// literal, prefixed, any (both) or match (all that apply).
    #[arg(long, value_name = "TYPE", value_parser = parse_pattern_type)]
    resource_pattern_type: Option<PatternType>,
    /// A transactional id.
    #[arg(long, value_name = "ID", value_parser = names::parse, group = RESOURCE, help_heading = RARE)]
    #[arg(add = OptionKind::Resource)]
    transactional_id: Vec<String>,
    /// A delegation token.
    #[arg(long, value_name = "ID", value_parser = names::parse, group = RESOURCE, help_heading = RARE)]
    #[arg(add = OptionKind::Resource)]
    delegation_token: Vec<String>,
    /// A user, for CreateTokens and DescribeTokens.
    #[arg(long, value_name = "PRINCIPAL", value_parser = names::parse, group = RESOURCE, help_heading = RARE)]
    #[arg(add = OptionKind::Resource)]
    user_principal: Vec<String>,
}

#[derive(clap::Args)]
pub(super) struct EntryArgs {
    /// Who is allowed, such as User:alice. 'User:*' means everyone.
    #[arg(long, value_name = "PRINCIPAL", value_parser = parse_principal, group = PRINCIPALS)]
    allow_principal: Vec<Principal>,
    /// Who is denied, whatever other ACLs allow.
    #[arg(long, value_name = "PRINCIPAL", value_parser = parse_principal, group = PRINCIPALS)]
    deny_principal: Vec<Principal>,
    /// Read, Write, Describe, Create, ... By default, All.
    #[arg(long, value_name = "OPERATION", value_parser = parse_operation, value_delimiter = ',')]
    operation: Vec<AclOperation>,
    /// What a producer needs on the topic and transactional id.
    #[arg(long, conflicts_with_all = ["operation", "deny_principal", "deny_host"])]
    producer: bool,
    /// What a consumer needs on the topic and group.
    #[arg(long, requires = "group", conflicts_with_all = ["operation", "deny_principal", "deny_host"])]
    consumer: bool,
    /// With --producer, also IdempotentWrite on the cluster.
    #[arg(long, requires = "producer", help_heading = RARE)]
    #[arg(conflicts_with_all = ["operation", "deny_principal", "deny_host"])]
    idempotent: bool,
    /// Where the --allow-principal connects from.
    #[arg(long, value_name = "HOST", value_parser = names::parse, requires = "allow_principal", help_heading = RARE)]
    allow_host: Vec<String>,
    /// Where the --deny-principal connects from.
    #[arg(long, value_name = "HOST", value_parser = names::parse, requires = "deny_principal", help_heading = RARE)]
    deny_host: Vec<String>,
}

impl ResourceArgs {
    pub fn has_pattern_type(&self) -> bool {
        self.resource_pattern_type.is_some()
    }

    /// Kafka's script ignores words without an option. Here they are topics, so one that was meant as the second value of
    /// an option would grant or revoke more than intended.
    pub fn check_words(&self) -> CliResult {
        for word in &self.topics {
            let names_cluster = self.cluster && word == "kafka-cluster";
            let could_be_topic = word == "*" || topic_name::is_legal(word);

            if names_cluster || !could_be_topic || !self.topic.is_empty() {
                return Err(CliError::usage(format!(
                    "unexpected argument '{word}'; each option takes one value, and --cluster none. If it is a topic, \
                     put --topic before it"
                )));
            }
        }
        Ok(())
    }

    pub fn into_resources(self) -> Resources {
        let mut named = Vec::new();

        for (resource_type, names) in [
            (AclResourceType::Topic, self.topics),
            (AclResourceType::Topic, self.topic),
            (AclResourceType::Group, self.group),
            (AclResourceType::TransactionalId, self.transactional_id),
            (AclResourceType::DelegationToken, self.delegation_token),
            (AclResourceType::User, self.user_principal),
        ] {
            named.extend(names.into_iter().map(|name| (resource_type, name)));
        }

        Resources {
            named,
            has_cluster: self.cluster,
            pattern_type: self.resource_pattern_type.unwrap_or(PatternType::Literal),
        }
    }
}

impl EntryArgs {
    pub fn select(self, resources: ResourceArgs) -> CliResult<Selection> {
        resources.check_words()?;

        let resources = resources.into_resources();
        let has_role = self.producer || self.consumer;

        if has_role && !resources.has(AclResourceType::Topic) {
            return Err(CliError::usage("--producer and --consumer need a topic"));
        }
        if self.consumer && !self.producer && (resources.has_cluster || resources.has(AclResourceType::TransactionalId))
        {
            return Err(CliError::usage(
                "--consumer takes a topic and a group, and no --cluster or --transactional-id",
            ));
        }
        if resources.has_cluster && resources.pattern_type != PatternType::Literal && !has_role {
            return Err(CliError::usage(
                "--cluster has no name that --resource-pattern-type could apply to; give it a command of its own",
            ));
        }

        Ok(Selection {
            resources,
            allowed: Clients {
                principals: self.allow_principal,
                hosts: self.allow_host,
            },
            denied: Clients {
                principals: self.deny_principal,
                hosts: self.deny_host,
            },
            operations: self.operation,
            roles: Roles {
                producer: self.producer,
                consumer: self.consumer,
                idempotent: self.idempotent,
            },
        })
    }
}

/// A role has no operations on some types of resources, such as `--producer` on a group.
pub(super) fn warn_of_unused_resources(ui: &Ui, selection: &Selection, rules: &Rules) -> CliResult {
    let mut resources = selection.resources.patterns();
    if selection.resources.has_cluster {
        resources.insert(rules::cluster());
    }

    let role = if selection.roles.producer {
        "--producer"
    } else {
        "--consumer"
    };
    for unused in resources.iter().filter(|resource| !rules.contains_key(resource)) {
        ui.warn(&format!(
            "warning: {role} has no effect on {}",
            resource_in_words(unused)
        ))?;
    }
    Ok(())
}

pub(super) fn explain(error: InvalidSelection) -> CliError {
    CliError::usage(match error {
        InvalidSelection::NoResource => "name a topic, --group, --cluster or another resource".to_owned(),
        InvalidSelection::NoPrincipal => "name an --allow-principal or a --deny-principal".to_owned(),
        InvalidSelection::UnsupportedOperation(resource_type) => format!(
            "the operations of a {} are {}",
            type_in_words(resource_type),
            operation_names(supported_operations(resource_type))
        ),
    })
}

pub(super) fn parse_principal(text: &str) -> Result<Principal, InvalidValue> {
    let principal = trim(text).parse::<Principal>().ok();

    principal
        .filter(|principal| !principal.principal_type.is_empty() && !principal.name.is_empty())
        .ok_or(InvalidValue::Principal)
}

/// Also takes the names as they are printed, such as `DESCRIBE_CONFIGS`.
fn parse_operation(text: &str) -> Result<AclOperation, InvalidValue> {
    let operation = rules::operation(&text.replace(['_', '-'], ""));

    if KNOWN_OPERATIONS.contains(&operation) {
        Ok(operation)
    } else {
        Err(InvalidValue::Operation)
    }
}

fn parse_pattern_type(text: &str) -> Result<PatternType, InvalidValue> {
    rules::pattern_type(text).ok_or(InvalidValue::PatternType)
}

/// `All, Read, DescribeConfigs`, as Kafka's documentation writes them.
fn operation_names(operations: &[AclOperation]) -> String {
    operations
        .iter()
        .map(|operation| format!("{operation:?}"))
        .collect::<Vec<_>>()
        .join(", ")
}
