//! Reads Jikkou's resources into the [`DesiredState`] of `kt apply`: topics, ACLs, quotas, users and schema subjects.
//!
//! [`read`] is called for each document. A [`Node`] is a YAML value with its file and line, and a [`Fault`] is an error
//! that points there. `desired.reach` records how complete the files are, which decides what `--prune` may delete.

use std::path::Path;

use kt_changes::plan::quotas;
use kt_changes::topics::changes::Definition;
use kt_client::admin::{AclResourceType, QuotaEntity, ScramMechanism};

use super::super::desired_state::{Credential, DesiredState, QUOTAS, Subject, VERSION_ANNOTATION, define_once};
use super::super::{Fault, user_name};
use super::common::{self, RESOURCE_KEYS, Rule};
use super::placeholders::ValueKind;
use super::yaml::{Node, hint};
use super::{Document, ReferencedDocuments};

const KINDS: [&str; 5] = [
    "KafkaTopic",
    "KafkaPrincipalAuthorization",
    "KafkaClientQuota",
    "KafkaUser",
    "SchemaRegistrySubject",
];

/// The fewest SCRAM iterations that Kafka accepts.
const MIN_ITERATIONS: i32 = 4096;
const DEFAULT_ITERATIONS: i32 = 8192;

pub fn read<'a>(
    document: Document<'a>,
    referenced: &ReferencedDocuments<'a>,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let spec = document.node.allow_only_keys(RESOURCE_KEYS)?.get("spec");
    let kind = document.kind;
    if document.annotation("jikkou.io/ignore").is_true() {
        return mark_unmanaged(document, spec, desired);
    }
    if document.annotation("jikkou.io/delete").is_true() {
        let note = format!(
            "{}: this {kind} is marked for deletion; kt deletes only with --prune",
            document.node.place()
        );
        desired.notes.push(note);
        return Ok(());
    }

    match kind {
        "KafkaTopic" => read_topic(document.name(), spec, referenced, desired)?,
        "KafkaPrincipalAuthorization" => {
            read_authorization(common::principal(document.name())?, spec, referenced, desired)?
        }
        // Jikkou lacks the last of `QUOTAS`, which is `controller_mutation_rate`.
        "KafkaClientQuota" => common::add_quotas(spec.get("configs"), &QUOTAS[..3], read_entity(spec)?, desired)?,
        "KafkaUser" => read_user(common::name(document.name())?, spec, desired)?,
        "SchemaRegistrySubject" => read_subject(document, spec, desired)?,
        _ => {
            return Err(document
                .node
                .get("kind")
                .fault(format!("kt does not apply a {kind}; {}", hint(kind, &KINDS))));
        }
    }
    Ok(())
}

/// Records that the resource of a document must be neither changed nor pruned.
fn mark_unmanaged(document: Document<'_>, spec: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    let name = document.name();

    match document.kind {
        "KafkaTopic" => {
            desired.unmanaged_topics.insert(name.text()?.to_owned());
        }
        "KafkaUser" | "KafkaPrincipalAuthorization" => {
            let user = name.text()?.trim_start_matches("User:");
            desired.unmanaged_users.insert(user.to_owned());
        }
        "KafkaClientQuota" => {
            desired
                .reach
                .unmanaged_quotas
                .insert(quotas::sorted(read_entity(spec)?));
        }
        "SchemaRegistrySubject" => {
            desired.reach.unmanaged_subjects.insert(name.text()?.to_owned());
        }
        _ => {}
    }
    Ok(())
}

/// Returns the document of this kind that `name` refers to.
fn find_referenced<'a>(kind: &'a str, name: Node<'a>, referenced: &ReferencedDocuments<'a>) -> Result<Node<'a>, Fault> {
    let text = name.text()?;
    referenced
        .get(kind, text)?
        .ok_or_else(|| name.fault(format!("no file has a {kind} '{text}'")))
}

fn read_topic<'a>(
    name: Node<'a>,
    spec: Node<'a>,
    referenced: &ReferencedDocuments<'a>,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    spec.allow_only_keys(&["partitions", "replicas", "configs", "configMapRefs"])?;
    let mut configs = common::configs(spec.get("configs"))?;
    // As in Jikkou, the values of ConfigMaps override the topic's own configs.
    for map in spec.get("configMapRefs").items()? {
        configs.extend(common::configs(
            find_referenced("ConfigMap", map, referenced)?.get("data"),
        )?);
    }

    // In a file, -1 leaves the number to the broker.
    let definition = Definition {
        partitions: spec.get("partitions").number_at_least(-1)?.filter(|count| *count != -1),
        replication_factor: spec.get("replicas").number_at_least(-1)?.filter(|count| *count != -1),
        replicas: Vec::new(),
        configs,
    };
    common::add_topic(name, definition, desired)
}

fn read_authorization<'a>(
    principal: &str,
    spec: Node<'a>,
    referenced: &ReferencedDocuments<'a>,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    desired
        .reach
        .users_with_complete_acls
        .insert(user_name(principal).to_owned());

    let mut acls = spec.allow_only_keys(&["acls", "roles"])?.get("acls").items()?;
    for role in spec.get("roles").items()? {
        let role_spec = find_referenced("KafkaPrincipalRole", role, referenced)?.get("spec");
        acls.extend(role_spec.allow_only_keys(&["acls"])?.get("acls").items()?);
    }

    for acl in acls {
        acl.allow_only_keys(&["resource", "type", "operations", "host"])?;
        let resource = acl
            .get("resource")
            .allow_only_keys(&["type", "pattern", "patternType"])?;
        let rule = Rule {
            resource_type: resource.get("type"),
            name: resource.get("pattern"),
            pattern_type: resource.get("patternType"),
            host: acl.get("host"),
            permission: acl.get("type"),
            operations: acl.get("operations").items()?,
        };

        let is_regex = rule
            .pattern_type
            .text()
            .is_ok_and(|text| text.eq_ignore_ascii_case("match"));
        if is_regex {
            add_matching_acls(&rule, principal, desired)?;
        } else {
            rule.add(principal, desired)?;
        }
    }
    Ok(())
}

/// Adds a `MATCH` rule, whose name is a regular expression. It is expanded later, when the topics are known.
fn add_matching_acls(rule: &Rule<'_>, principal: &str, desired: &mut DesiredState) -> Result<(), Fault> {
    if rule.resource_type()? != AclResourceType::Topic {
        return Err(rule
            .pattern_type
            .fault("MATCH is only for topics; use LITERAL or PREFIXED"));
    }

    let regex = fancy_regex::Regex::new(&format!("^(?:{})$", common::text_without_placeholder(rule.name)?));
    let regex = regex.map_err(|e| rule.name.fault(format!("it is not a regular expression: {e}")))?;
    for entry in rule.entries(principal)? {
        desired.matching_acls.push((rule.name.place(), regex.clone(), entry));
    }
    Ok(())
}

/// Reads the entity that a quota applies to.
fn read_entity(spec: Node<'_>) -> Result<QuotaEntity, Fault> {
    let names = spec
        .allow_only_keys(&["type", "entity", "configs"])?
        .get("entity")
        .allow_only_keys(&["user", "clientId"])?;

    // Each of Jikkou's types has one or two parts. A part is a pair of Kafka's entity type and the field of
    // `spec.entity` that has its name. A part without a field (`None`) is the default for all users, or all clients.
    let user = ("user", Some("user"));
    let client = ("client-id", Some("clientId"));
    let types: [(&str, &[_]); 6] = [
        ("USER", &[user]),
        ("USERS_DEFAULT", &[("user", None)]),
        ("USER_CLIENT", &[user, client]),
        ("USER_ALL_CLIENTS", &[user, ("client-id", None)]),
        ("CLIENT", &[client]),
        ("CLIENTS_DEFAULT", &[("client-id", None)]),
    ];

    let mut entity = QuotaEntity::default();
    for (kind, field) in spec.get("type").one_of(&types)? {
        let name = field.map(|field| common::name(names.get(field))).transpose()?;
        entity.0.push(((*kind).to_owned(), name.map(str::to_owned)));
    }
    Ok(entity)
}

fn read_user(name: &str, spec: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    for authentication in spec
        .allow_only_keys(&["authentications"])?
        .get("authentications")
        .items()?
    {
        authentication.allow_only_keys(&["type", "password", "iterations", "salt"])?;

        let mechanisms =
            [ScramMechanism::Sha256, ScramMechanism::Sha512].map(|mechanism| (mechanism.name(), mechanism));
        let mechanism = authentication.get("type").one_of(&mechanisms)?;

        // A missing password is not a fault yet. Its error is advice, which is shown only if the password has to be
        // set.
        let password = match authentication.get("password").optional_text()? {
            Some(text) => common::password(text, authentication.get("password").place(), ValueKind::Password),
            None => Err("kt does not generate passwords, so give it as 'password'".to_owned()),
        };
        let iterations = authentication.get("iterations").number_at_least(MIN_ITERATIONS)?;
        let credential = Credential {
            mechanism,
            iterations: iterations.unwrap_or(DEFAULT_ITERATIONS),
            password,
        };
        define_once(
            &mut desired.credentials,
            &format!("user {name}"),
            (name.to_owned(), mechanism.name()),
            authentication.place(),
            credential,
        )?;
    }
    Ok(())
}

const COMPATIBILITY_LEVELS: [&str; 7] = [
    "NONE",
    "BACKWARD",
    "BACKWARD_TRANSITIVE",
    "FORWARD",
    "FORWARD_TRANSITIVE",
    "FULL",
    "FULL_TRANSITIVE",
];

fn read_subject(document: Document<'_>, spec: Node<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    spec.allow_only_keys(&["schemaType", "schema", "compatibilityLevel", "references"])?;
    let subject = Subject {
        kind: keyword(spec.get("schemaType"), &["AVRO", "JSON", "PROTOBUF"])?.unwrap_or_else(|| "AVRO".to_owned()),
        text: read_schema(spec.get("schema"))?,
        references: spec
            .get("references")
            .items()?
            .into_iter()
            .map(read_schema_reference)
            .collect::<Result<_, Fault>>()?,
        compatibility: keyword(spec.get("compatibilityLevel"), &COMPATIBILITY_LEVELS)?,
        normalize: document
            .annotation("schemaregistry.jikkou.io/normalize-schema")
            .is_true(),
    };

    let name = common::name(document.name())?;
    let what = format!("subject {name}");
    let place = document.name().place();

    // A subject may have several numbered versions, in any order. All go into `versions`. `subjects` gets only the
    // newest, so a version either replaces the newest one so far, or is not added there.
    if let Some(version) = document.annotation(VERSION_ANNOTATION).number_at_least(1)? {
        let newest_so_far = newest_version(desired, name);
        define_once(
            &mut desired.reach.versions,
            &format!("version {version} of {what}"),
            (name.to_owned(), version),
            place.clone(),
            subject.clone(),
        )?;

        match newest_so_far {
            Some(newest) if newest > version => return Ok(()),
            Some(_) => {
                desired.subjects.remove(name);
            }
            None => {}
        }
    }
    define_once(&mut desired.subjects, &what, name.to_owned(), place, subject)
}

/// Returns the highest version number of a subject in the documents that have been read so far.
fn newest_version(desired: &DesiredState, subject: &str) -> Option<i64> {
    let of_subject = (subject.to_owned(), 0)..=(subject.to_owned(), i64::MAX);
    let last_entry = desired.reach.versions.range(of_subject).next_back();
    last_entry.map(|((_subject, number), _)| *number)
}

/// Returns the keyword that a node names, in its canonical spelling. `None` if the value is missing.
fn keyword(node: Node<'_>, keywords: &[&'static str]) -> Result<Option<String>, Fault> {
    let Some(node) = node.if_present() else { return Ok(None) };

    let choices: Vec<_> = keywords.iter().map(|keyword| (*keyword, *keyword)).collect();
    Ok(Some(node.one_of(&choices)?.to_owned()))
}

/// Reads the name, subject and version of a reference to another schema.
fn read_schema_reference(node: Node<'_>) -> Result<(String, String, i64), Fault> {
    let version = node
        .allow_only_keys(&["name", "subject", "version"])?
        .get("version")
        .number_at_least(1)?;
    let version = version.ok_or_else(|| node.fault("version is missing"))?;

    let name = node.get("name").text()?;
    let subject = node.get("subject").text()?;
    Ok((name.to_owned(), subject.to_owned(), version))
}

/// Returns the text of a schema, which is inline or in the file that `$ref` names. That path is tried relative to the
/// resource's file first, and then relative to the working directory.
fn read_schema(node: Node<'_>) -> Result<String, Fault> {
    if !node.is_map() {
        return node.text().map(str::to_owned);
    }
    let reference = node.allow_only_keys(&["$ref"])?.get("$ref");
    let given = Path::new(reference.text()?);
    let beside = node
        .place()
        .file
        .parent()
        .map(|dir| dir.join(given))
        .filter(|path| path.exists());
    kt_formats::text::read_file(beside.as_deref().unwrap_or(given)).map_err(|e| reference.fault(e))
}
