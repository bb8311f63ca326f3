//! Jikkou's topics, ACLs, quotas, users and subjects.

use std::path::Path;

use kt_client::admin::{AclResourceType, QuotaEntity, ScramMechanism};

use super::super::desired_state::{Credential, DesiredState, QUOTAS, Subject, VERSION_ANNOTATION, define};
use super::super::{Fault, user_name};
use super::common::{self, RESOURCE, Rule};
use super::placeholders::Text;
use super::yaml::{Node, hint};
use super::{Document, Named};
use crate::plan::quotas;
use crate::plan::topics::Definition;

const KINDS: [&str; 5] = [
    "KafkaTopic",
    "KafkaPrincipalAuthorization",
    "KafkaClientQuota",
    "KafkaUser",
    "SchemaRegistrySubject",
];

pub fn read<'a>(document: Document<'a>, named: &Named<'a>, wanted: &mut DesiredState) -> Result<(), Fault> {
    let (spec, kind) = (document.node.only(RESOURCE)?.get("spec"), document.kind);
    let is_ignored = document.annotation("jikkou.io/ignore").is_true();
    if document.annotation("jikkou.io/delete").is_true() && !is_ignored {
        let note = format!(
            "{}: this {kind} is marked for deletion; kt deletes only with --prune",
            document.node.place()
        );
        wanted.notes.push(note);
        return Ok(());
    }
    match kind {
        "KafkaTopic" if is_ignored => drop(wanted.unmanaged_topics.insert(document.name().text()?.to_owned())),
        "KafkaUser" | "KafkaPrincipalAuthorization" if is_ignored => {
            wanted
                .unmanaged_users
                .insert(document.name().text()?.trim_start_matches("User:").to_owned());
        }
        "KafkaClientQuota" if is_ignored => drop(wanted.reach.unmanaged_quotas.insert(quotas::sorted(entity(spec)?))),
        "SchemaRegistrySubject" if is_ignored => {
            wanted
                .reach
                .unmanaged_subjects
                .insert(document.name().text()?.to_owned());
        }
        _ if is_ignored => {}
        "KafkaTopic" => topic(document.name(), spec, named, wanted)?,
        "KafkaPrincipalAuthorization" => authorization(common::principal(document.name())?, spec, named, wanted)?,
        "KafkaClientQuota" => common::add_quotas(spec.get("configs"), &QUOTAS[..3], entity(spec)?, wanted)?,
        "KafkaUser" => user(common::name(document.name())?, spec, wanted)?,
        "SchemaRegistrySubject" => subject(document, spec, wanted)?,
        _ => {
            return Err(document
                .node
                .get("kind")
                .fault(format!("kt does not apply a {kind}; {}", hint(kind, &KINDS))));
        }
    }
    Ok(())
}

fn referred<'a>(kind: &'a str, name: Node<'a>, named: &Named<'a>) -> Result<Node<'a>, Fault> {
    let text = name.text()?;
    named
        .get(kind, text)?
        .ok_or_else(|| name.fault(format!("no file has a {kind} '{text}'")))
}

fn topic<'a>(name: Node<'a>, spec: Node<'a>, named: &Named<'a>, wanted: &mut DesiredState) -> Result<(), Fault> {
    spec.only(&["partitions", "replicas", "configs", "configMapRefs"])?;
    let mut configs = common::configs(spec.get("configs"))?;
    // As in Jikkou, the maps win.
    for map in spec.get("configMapRefs").items()? {
        configs.extend(common::configs(referred("ConfigMap", map, named)?.get("data"))?);
    }
    let definition = Definition {
        partitions: spec.get("partitions").number(-1)?.filter(|n| *n != -1),
        replication_factor: spec.get("replicas").number(-1)?.filter(|n| *n != -1),
        replicas: Vec::new(),
        configs,
    };
    common::add_topic(name, definition, wanted)
}

fn authorization<'a>(
    principal: &str,
    spec: Node<'a>,
    named: &Named<'a>,
    wanted: &mut DesiredState,
) -> Result<(), Fault> {
    wanted.reach.whole_users.insert(user_name(principal).to_owned());
    let mut acls = spec.only(&["acls", "roles"])?.get("acls").items()?;
    for role in spec.get("roles").items()? {
        acls.extend(
            referred("KafkaPrincipalRole", role, named)?
                .get("spec")
                .only(&["acls"])?
                .get("acls")
                .items()?,
        );
    }
    for acl in acls {
        acl.only(&["resource", "type", "operations", "host"])?;
        let resource = acl.get("resource").only(&["type", "pattern", "patternType"])?;
        let rule = Rule {
            resource_type: resource.get("type"),
            name: resource.get("pattern"),
            pattern_type: resource.get("patternType"),
            host: acl.get("host"),
            permission: acl.get("type"),
            operations: acl.get("operations").items()?,
        };
        if !rule
            .pattern_type
            .text()
            .is_ok_and(|text| text.eq_ignore_ascii_case("match"))
        {
            rule.add(principal, wanted)?;
        } else if rule.resource_type()? == AclResourceType::Topic {
            let regex = fancy_regex::Regex::new(&format!("^(?:{})$", common::filled_in(rule.name)?));
            let regex = regex.map_err(|e| rule.name.fault(format!("it is not a regular expression: {e}")))?;
            let entries = rule.entries(principal)?.into_iter();
            wanted
                .matching_acls
                .extend(entries.map(|entry| (rule.name.place(), regex.clone(), entry)));
        } else {
            return Err(rule
                .pattern_type
                .fault("MATCH is only for topics; use LITERAL or PREFIXED"));
        }
    }
    Ok(())
}

/// Whom a quota is for.
fn entity(spec: Node<'_>) -> Result<QuotaEntity, Fault> {
    let names = spec
        .only(&["type", "entity", "configs"])?
        .get("entity")
        .only(&["user", "clientId"])?;
    // Each part of the entity, and the field with its name, unless it is the default.
    let (user, client) = (("user", Some("user")), ("client-id", Some("clientId")));
    let types: [(&str, &[_]); 6] = [
        ("USER", &[user]),
        ("USERS_DEFAULT", &[("user", None)]),
        ("USER_CLIENT", &[user, client]),
        ("USER_ALL_CLIENTS", &[user, ("client-id", None)]),
        ("CLIENT", &[client]),
        ("CLIENTS_DEFAULT", &[("client-id", None)]),
    ];
    let mut entity = QuotaEntity::default();
    for (kind, field) in spec.get("type").choice(&types)? {
        let name = field.map(|field| common::name(names.get(field))).transpose()?;
        entity.0.push(((*kind).to_owned(), name.map(str::to_owned)));
    }
    Ok(entity)
}

fn user(name: &str, spec: Node<'_>, wanted: &mut DesiredState) -> Result<(), Fault> {
    for login in spec.only(&["authentications"])?.get("authentications").items()? {
        login.only(&["type", "password", "iterations", "salt"])?;
        let mechanism = login
            .get("type")
            .choice(&[ScramMechanism::Sha256, ScramMechanism::Sha512].map(|m| (m.name(), m)))?;
        let password = match login.get("password").optional_text()? {
            Some(text) => common::password(text, login.get("password").place(), Text::Password),
            None => Err("kt does not generate passwords, so give it as 'password'".to_owned()),
        };
        let credential = Credential {
            mechanism,
            iterations: login.get("iterations").number(4096)?.unwrap_or(8192),
            password,
        };
        define(
            &mut wanted.credentials,
            &format!("user {name}"),
            (name.to_owned(), mechanism.name()),
            login.place(),
            credential,
        )?;
    }
    Ok(())
}

fn subject(document: Document<'_>, spec: Node<'_>, wanted: &mut DesiredState) -> Result<(), Fault> {
    spec.only(&["schemaType", "schema", "compatibilityLevel", "references"])?;
    let word = |node: Node<'_>, words: &[&'static str]| {
        let choices = Vec::from_iter(words.iter().map(|word| (*word, *word)));
        node.given()
            .map(|node| node.choice(&choices).map(str::to_owned))
            .transpose()
    };
    let levels = [
        "NONE",
        "BACKWARD",
        "BACKWARD_TRANSITIVE",
        "FORWARD",
        "FORWARD_TRANSITIVE",
        "FULL",
        "FULL_TRANSITIVE",
    ];
    let reference = |node: Node<'_>| {
        let version = node.only(&["name", "subject", "version"])?.get("version").number(1)?;
        let version = version.ok_or_else(|| node.fault("version is missing"))?;
        Ok((
            node.get("name").text()?.to_owned(),
            node.get("subject").text()?.to_owned(),
            version,
        ))
    };
    let subject = Subject {
        kind: word(spec.get("schemaType"), &["AVRO", "JSON", "PROTOBUF"])?.unwrap_or_else(|| "AVRO".to_owned()),
        text: schema(spec.get("schema"))?,
        references: spec
            .get("references")
            .items()?
            .into_iter()
            .map(reference)
            .collect::<Result<_, Fault>>()?,
        compatibility: word(spec.get("compatibilityLevel"), &levels)?,
        normalize: document
            .annotation("schemaregistry.jikkou.io/normalize-schema")
            .is_true(),
    };
    let name = common::name(document.name())?;
    let (what, place) = (format!("subject {name}"), document.name().place());
    if let Some(version) = document.annotation(VERSION_ANNOTATION).number(1)? {
        let (versions, key) = (&mut wanted.reach.versions, (name.to_owned(), version));
        let of_subject = (name.to_owned(), 0)..=(name.to_owned(), i64::MAX);
        let newest = versions.range(of_subject).next_back().map(|((_, newest), _)| *newest);
        define(
            versions,
            &format!("version {version} of {what}"),
            key,
            place.clone(),
            subject.clone(),
        )?;
        match newest {
            Some(newest) if newest > version => return Ok(()),
            Some(_) => drop(wanted.subjects.remove(name)),
            None => {}
        }
    }
    define(&mut wanted.subjects, &what, name.to_owned(), place, subject)
}

/// The text, or that of the file in `$ref`, which may be beside this one or below the working directory.
fn schema(node: Node<'_>) -> Result<String, Fault> {
    if !node.is_map() {
        return node.text().map(str::to_owned);
    }
    let reference = node.only(&["$ref"])?.get("$ref");
    let given = Path::new(reference.text()?);
    let beside = node
        .place()
        .file
        .parent()
        .map(|dir| dir.join(given))
        .filter(|path| path.exists());
    kt_formats::text::read_file(beside.as_deref().unwrap_or(given)).map_err(|e| reference.fault(e))
}
