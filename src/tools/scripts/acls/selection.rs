//! Reads the options that name ACLs. Each mistake is reported where Kafka's tool finds it, and in its words.

use kt_changes::acls::changes::supported_operations;
use kt_client::admin::{AclResourceType, PatternType, Principal};
use kt_frame::args::opts::OptError;
use kt_frame::{CliError, CliResult, Opt, Parsed};
use kt_java::lang::trim;

use super::options::opt;
use crate::commands::acls::rules::{self, Clients, InvalidSelection, Resources, Roles, Rules, Selection};

const RESOURCES: [(&Opt, AclResourceType); 5] = [
    (opt::TOPIC, AclResourceType::Topic),
    (opt::GROUP, AclResourceType::Group),
    (opt::TRANSACTIONAL_ID, AclResourceType::TransactionalId),
    (opt::DELEGATION_TOKEN, AclResourceType::DelegationToken),
    (opt::USER_PRINCIPAL, AclResourceType::User),
];

/// # Errors
/// The options name no principal or resource, or an operation that the resource does not have.
pub fn to_add(options: &Parsed) -> CliResult<Rules> {
    let pattern_type = pattern_type(options)?;
    if !matches!(pattern_type, PatternType::Literal | PatternType::Prefixed) {
        return Err(CliError::usage_with_help(format!(
            "A '--resource-pattern-type' value of '{pattern_type}' is not valid when adding acls."
        )));
    }

    selection(options)?.to_add().map_err(kafkas_error)
}

/// # Errors
/// The options name no resource, or an operation that the resource does not have.
pub fn to_remove(options: &Parsed) -> CliResult<Rules> {
    selection(options)?.to_remove().map_err(kafkas_error)
}

/// # Errors
/// `--resource-pattern-type` is invalid.
pub fn resources(options: &Parsed) -> CliResult<Resources> {
    let mut named = Vec::new();
    for (option, resource_type) in RESOURCES {
        named.extend(options.values(option).map(|name| (resource_type, name.to_owned())));
    }

    Ok(Resources {
        named,
        has_cluster: options.has(opt::CLUSTER),
        pattern_type: pattern_type(options)?,
    })
}

/// # Errors
/// A principal is not in the form `User:alice`.
pub fn principals(options: &Parsed, option: &Opt) -> CliResult<Vec<Principal>> {
    let parsed = options.values(option).map(|text| trim(text).parse());

    parsed.collect::<Result<_, _>>().map_err(CliError::Exception)
}

fn selection(options: &Parsed) -> CliResult<Selection> {
    Ok(Selection {
        allowed: clients(options, opt::ALLOW_PRINCIPAL, opt::ALLOW_HOST)?,
        denied: clients(options, opt::DENY_PRINCIPAL, opt::DENY_HOST)?,
        resources: resources(options)?,
        operations: options.values(opt::OPERATION).map(rules::operation).collect(),
        roles: Roles {
            producer: options.has(opt::PRODUCER),
            consumer: options.has(opt::CONSUMER),
            idempotent: options.has(opt::IDEMPOTENT),
        },
    })
}

fn clients(options: &Parsed, principal: &Opt, host: &Opt) -> CliResult<Clients> {
    Ok(Clients {
        principals: principals(options, principal)?,
        hosts: options.values(host).map(str::to_owned).collect(),
    })
}

fn pattern_type(options: &Parsed) -> CliResult<PatternType> {
    let name = options.value(opt::RESOURCE_PATTERN_TYPE)?.unwrap_or_default();

    Ok(rules::pattern_type(name).ok_or_else(|| OptError::CannotParse {
        value: name.to_string(),
        name: opt::RESOURCE_PATTERN_TYPE.name,
    })?)
}

fn kafkas_error(error: InvalidSelection) -> CliError {
    match error {
        InvalidSelection::NoResource => CliError::usage_with_help(
            "You must provide at least one resource: --topic <topic> or --cluster or --group <group> or \
             --delegation-token <Delegation Token ID>",
        ),
        InvalidSelection::NoPrincipal => CliError::usage_with_help(
            "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.",
        ),
        InvalidSelection::UnsupportedOperation(resource_type) => {
            let names: Vec<_> = supported_operations(resource_type).iter().map(|o| o.name()).collect();
            CliError::usage_with_help(format!(
                "ResourceType {resource_type} only supports operations [{}]",
                names.join(", ")
            ))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use kt_client::admin::{AccessControlEntry, ResourcePattern};
    use kt_frame::Invocation;
    use kt_frame::args::opts::parse;

    use super::*;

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
