//! Turns options into ACLs. Makes no requests.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::IndexSet;

use super::options::opt;
use crate::args::opts::OptError;
use crate::{CliError, CliResult, Opt, Parsed};
use kt_client::admin::{
    AccessControlEntry, AclOperation, AclPermission, AclResourceType, PatternType, Principal, ResourcePattern,
};
use kt_java::hash::hash_map_order;
use kt_java::lang::trim;
use kt_ops::plan::acls::supported_operations;

/// ACLs by resource. Kafka's tool uses maps whose order varies from run to run. These are sorted.
pub type Rules = BTreeMap<ResourcePattern, BTreeSet<AccessControlEntry>>;

/// Operations on one type of resource.
type Grant = (AclResourceType, &'static [AclOperation]);

const PRODUCER: &[Grant] = &[
    (
        AclResourceType::Topic,
        &[AclOperation::Write, AclOperation::Describe, AclOperation::Create],
    ),
    (
        AclResourceType::TransactionalId,
        &[AclOperation::Write, AclOperation::Describe],
    ),
];
const CONSUMER: &[Grant] = &[
    (AclResourceType::Topic, &[AclOperation::Read, AclOperation::Describe]),
    (AclResourceType::Group, &[AclOperation::Read]),
];

/// The ACLs to add (Kafka: `getResourceToAcls`).
///
/// # Errors
/// The options name no principal or resource, or an operation that the resource does not have.
pub fn to_add(p: &Parsed) -> CliResult<Rules> {
    let pattern_type = pattern_type(p)?;
    if !matches!(pattern_type, PatternType::Literal | PatternType::Prefixed) {
        return Err(CliError::usage_with_help(format!(
            "A '--resource-pattern-type' value of '{pattern_type}' is not valid when adding acls."
        )));
    }
    let rules = to_remove(p)?;
    if rules.values().any(BTreeSet::is_empty) {
        return Err(CliError::usage_with_help(
            "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.",
        ));
    }
    Ok(rules)
}

/// The ACLs to remove. An empty set stands for all ACLs of its resource (Kafka: `getResourceFilterToAcls`).
///
/// # Errors
/// The options name no resource, or an operation that the resource does not have.
pub fn to_remove(p: &Parsed) -> CliResult<Rules> {
    let mut rules = Rules::new();
    let mut roles = Vec::new();
    roles.extend(p.has(opt::PRODUCER).then_some(PRODUCER));
    roles.extend(p.has(opt::CONSUMER).then_some(CONSUMER));
    if roles.is_empty() {
        let entries = entries(p, &operations(p))?;
        let resources = resources(p)?;
        if resources.is_empty() {
            return Err(CliError::usage_with_help(
                "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or \
                 --delegation-token <Delegation Token ID>",
            ));
        }
        rules.extend(resources.into_iter().map(|resource| (resource, entries.clone())));
    }
    for (resource_type, operations) in roles.into_iter().flatten() {
        let entries = entries(p, operations)?;
        for resource in resources(p)?.into_iter().filter(|r| r.resource_type == *resource_type) {
            rules.entry(resource).or_default().extend(entries.iter().cloned());
        }
    }
    if p.has(opt::IDEMPOTENT) {
        rules.insert(cluster(), entries(p, &[AclOperation::IdempotentWrite])?);
    }
    rules
        .iter()
        .try_for_each(|(resource, entries)| check_operations(resource.resource_type, entries))?;
    Ok(rules)
}

/// The resources that the options name (Kafka: `getResourceFilter`).
///
/// # Errors
/// `--resource-pattern-type` is invalid.
pub fn resources(p: &Parsed) -> CliResult<BTreeSet<ResourcePattern>> {
    let pattern_type = pattern_type(p)?;
    let mut resources = BTreeSet::new();
    for (option, resource_type) in [
        (opt::TOPIC, AclResourceType::Topic),
        (opt::GROUP, AclResourceType::Group),
        (opt::TRANSACTIONAL_ID, AclResourceType::TransactionalId),
        (opt::DELEGATION_TOKEN, AclResourceType::DelegationToken),
        (opt::USER_PRINCIPAL, AclResourceType::User),
    ] {
        resources.extend(p.values(option).map(|name| {
            ResourcePattern {
                resource_type,
                // Kafka's tool trims all names but this one.
                name: if option == opt::TRANSACTIONAL_ID {
                    name
                } else {
                    trim(name)
                }
                .to_string(),
                pattern_type,
            }
        }));
    }
    if pattern_type == PatternType::Literal && (p.has(opt::CLUSTER) || p.has(opt::IDEMPOTENT)) {
        resources.insert(cluster());
    }
    Ok(resources)
}

/// The principals of an option, in the order of Java's sets.
///
/// # Errors
/// One is not in the form `User:alice`.
pub fn principals(p: &Parsed, option: &Opt) -> CliResult<Vec<Principal>> {
    let parsed = p.values(option).map(|text| trim(text).parse());
    let all = parsed.collect::<Result<IndexSet<Principal>, _>>();
    let all = all.map_err(CliError::Exception)?;
    Ok(hash_map_order(all.into_iter().collect(), |principal| principal))
}

fn cluster() -> ResourcePattern {
    ResourcePattern {
        resource_type: AclResourceType::Cluster,
        name: "kafka-cluster".to_string(),
        pattern_type: PatternType::Literal,
    }
}

fn pattern_type(p: &Parsed) -> CliResult<PatternType> {
    let name = p.value(opt::RESOURCE_PATTERN_TYPE)?.unwrap_or_default();
    let known = PatternType::ALL.iter().filter(|t| **t != PatternType::Unknown);
    let found = known.copied().find(|t| t.name().eq_ignore_ascii_case(name));
    Ok(found.ok_or_else(|| OptError::CannotParse {
        value: name.to_string(),
        name: opt::RESOURCE_PATTERN_TYPE.name,
    })?)
}

/// The operations of `--operation`, by default all.
fn operations(p: &Parsed) -> Vec<AclOperation> {
    match p.has(opt::OPERATION) {
        true => p.values(opt::OPERATION).map(|name| operation(trim(name))).collect(),
        false => vec![AclOperation::All],
    }
}

/// Kafka's `SecurityUtils.operation`: `DescribeConfigs` in any case. With an underscore it is unknown.
fn operation(name: &str) -> AclOperation {
    let is_named = |o: &AclOperation| o.name().replace('_', "").eq_ignore_ascii_case(name);
    let found = AclOperation::ALL.iter().copied().find(is_named);
    found.unwrap_or(AclOperation::Unknown)
}

/// The entries for these operations, for each allowed and denied principal and host.
fn entries(p: &Parsed, operations: &[AclOperation]) -> CliResult<BTreeSet<AccessControlEntry>> {
    let mut entries = BTreeSet::new();
    for (permission, principal, host) in [
        (AclPermission::Allow, opt::ALLOW_PRINCIPAL, opt::ALLOW_HOST),
        (AclPermission::Deny, opt::DENY_PRINCIPAL, opt::DENY_HOST),
    ] {
        let hosts: Vec<&str> = match p.has(host) {
            true => p.values(host).map(trim).collect(),
            false => vec!["*"],
        };
        for principal in principals(p, principal)? {
            for host in &hosts {
                entries.extend(operations.iter().map(|operation| AccessControlEntry {
                    principal: principal.to_string(),
                    host: (*host).to_string(),
                    operation: *operation,
                    permission,
                }));
            }
        }
    }
    Ok(entries)
}

/// Kafka's `validateOperation`.
fn check_operations(resource_type: AclResourceType, entries: &BTreeSet<AccessControlEntry>) -> CliResult {
    let supported = supported_operations(resource_type);
    if entries.iter().all(|e| supported.contains(&e.operation)) {
        return Ok(());
    }
    let names: Vec<&str> = supported.iter().map(|o| o.name()).collect();
    Err(CliError::usage_with_help(format!(
        "ResourceType {resource_type} only supports operations [{}]",
        names.join(", ")
    )))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Invocation;
    use crate::args::opts::parse;

    fn options(line: &str) -> Parsed {
        let words: Vec<String> = line.split(' ').map(str::to_string).collect();
        parse(opt::TABLE, Invocation::Script, &words).unwrap()
    }

    /// `TOPIC orders LITERAL: User:a * READ ALLOW, ...`
    fn text(rules: CliResult<Rules>) -> Vec<String> {
        let entry = |e: &AccessControlEntry| format!("{} {} {} {}", e.principal, e.host, e.operation, e.permission);
        let line = |(r, entries): (&ResourcePattern, &BTreeSet<AccessControlEntry>)| {
            let entries: Vec<String> = entries.iter().map(entry).collect();
            format!(
                "{} {} {}: {}",
                r.resource_type,
                r.name,
                r.pattern_type,
                entries.join(", ")
            )
        };
        rules.unwrap().iter().map(line).collect()
    }

    #[test]
    fn a_producer_that_consumes_has_the_rights_of_both() {
        let p = options("--producer --consumer --idempotent --topic t --group g --allow-principal User:a");
        let want = [
            "TOPIC t LITERAL: User:a * READ ALLOW, User:a * WRITE ALLOW, User:a * CREATE ALLOW, User:a * DESCRIBE ALLOW",
            "GROUP g LITERAL: User:a * READ ALLOW",
            "CLUSTER kafka-cluster LITERAL: User:a * IDEMPOTENT_WRITE ALLOW",
        ];
        assert_eq!(text(to_add(&p)), want);
    }

    #[test]
    fn hosts_apply_only_to_their_own_principals() {
        let p = options(
            "--allow-principal User:a --allow-host h --deny-principal User:b --operation describeconfigs --topic t",
        );
        let want = "TOPIC t LITERAL: User:a h DESCRIBE_CONFIGS ALLOW, User:b * DESCRIBE_CONFIGS DENY";
        assert_eq!(text(to_add(&p)), [want]);
    }

    #[test]
    fn without_principals_all_acls_of_a_resource_are_removed() {
        let p = options("--operation Read --topic t --resource-pattern-type match");
        assert_eq!(text(to_remove(&p)), ["TOPIC t MATCH: "]);
    }

    #[test]
    fn errors_match_kafkas() {
        let error = |line: &str| to_add(&options(line)).unwrap_err().to_string();
        let who = "--allow-principal User:a";
        assert!(error("--topic t").starts_with("You must specify one of: --allow-principal"));
        assert!(error(who).starts_with("You must provide at least one resource"));
        assert!(error(&format!("{who} --cluster --resource-pattern-type prefixed")).starts_with("You must provide"));
        assert_eq!(
            error(&format!("{who} --delegation-token t --operation DESCRIBE_TOKENS")),
            "ResourceType DELEGATION_TOKEN only supports operations [ALL, DESCRIBE]"
        );
        assert_eq!(
            error("--topic t --resource-pattern-type unknown"),
            "Cannot parse argument 'unknown' of option resource-pattern-type"
        );
        assert_eq!(
            error("--topic t --resource-pattern-type any"),
            "A '--resource-pattern-type' value of 'ANY' is not valid when adding acls."
        );
    }
}
