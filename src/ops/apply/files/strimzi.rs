//! Reads Strimzi's `KafkaTopic` and `KafkaUser` resources.

use std::path::Path;

use base64::Engine;
use kt_client::admin::{QuotaEntity, ScramMechanism};

use super::super::Fault;
use super::super::desired_state::{Credential, DesiredState, QUOTAS, define};
use super::common::{self, RESOURCE, Rule};
use super::placeholders::Text;
use super::yaml::Node;
use super::{Document, Named, Reading};
use crate::plan::topics::Definition;

/// Strimzi's other kinds. They describe what runs in Kubernetes, so `kt` skips them.
pub const OTHER_KINDS: [&str; 7] = [
    "Kafka",
    "KafkaNodePool",
    "KafkaConnect",
    "KafkaMirrorMaker",
    "KafkaMirrorMaker2",
    "KafkaBridge",
    "KafkaRebalance",
];

pub fn read<'a>(
    document: Document<'a>,
    named: &Named<'a>,
    reading: &Reading,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let node = document.node.only(RESOURCE)?;
    let is_unmanaged = document
        .annotation("strimzi.io/managed")
        .text()
        .is_ok_and(|text| text == "false")
        || document.annotation("strimzi.io/pause-reconciliation").is_true();

    // An item of a list may omit its kind.
    let is_topic = match node.get("kind").given() {
        Some(kind) => kind.choice(&[("KafkaTopic", true), ("KafkaUser", false)])?,
        None => document.kind == "KafkaTopic",
    };
    if !is_topic {
        return user(document, is_unmanaged, named, reading, desired);
    }

    let spec = node
        .get("spec")
        .only(&["topicName", "partitions", "replicas", "config"])?;
    let name = spec.get("topicName").given().unwrap_or(document.name());
    if is_unmanaged {
        desired.unmanaged_topics.insert(common::filled_in(name)?.to_owned());
        return Ok(());
    }

    let definition = Definition {
        partitions: spec.get("partitions").number(1)?,
        replication_factor: spec.get("replicas").number(1)?,
        replicas: Vec::new(),
        configs: common::configs(spec.get("config"))?,
    };
    common::add_topic(name, definition, desired)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Authentication {
    Tls,
    Scram,
}

fn user<'a>(
    document: Document<'a>,
    is_unmanaged: bool,
    named: &Named<'a>,
    reading: &Reading,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let spec = document
        .node
        .get("spec")
        .only(&["authentication", "authorization", "quotas", "template"])?;
    let authentication = spec
        .get("authentication")
        .only(&["type", "password", "validityDays", "renewalDays"])?;
    let methods = [
        ("tls", Authentication::Tls),
        ("tls-external", Authentication::Tls),
        ("scram-sha-512", Authentication::Scram),
    ];
    let method = authentication
        .given()
        .map(|node| node.get("type").choice(&methods))
        .transpose()?;

    // The principal of a TLS user is the subject of its certificate.
    let name = common::name(document.name())?;
    let user = if method == Some(Authentication::Tls) {
        format!("CN={name}")
    } else {
        name.to_owned()
    };
    if is_unmanaged {
        desired.unmanaged_users.insert(user);
        return Ok(());
    }
    desired.reach.whole_users.insert(user.clone());
    desired.reach.strimzi_users.insert(user.clone());

    if method == Some(Authentication::Scram) {
        let mechanism = ScramMechanism::Sha512;
        let password = password(name, authentication.get("password"), named, reading)?;
        let key = (user.clone(), mechanism.name());
        let credential = Credential {
            mechanism,
            iterations: 4096,
            password,
        };
        define(
            &mut desired.credentials,
            &format!("user {user}"),
            key,
            authentication.place(),
            credential,
        )?;
    }

    if let Some(quotas) = spec.get("quotas").given() {
        common::add_quotas(
            quotas,
            &QUOTAS,
            QuotaEntity(vec![("user".to_owned(), Some(user.clone()))]),
            desired,
        )?;
    }

    add_acls(spec.get("authorization"), &user, desired)
}

fn add_acls(authorization: Node<'_>, user: &str, desired: &mut DesiredState) -> Result<(), Fault> {
    authorization.only(&["type", "acls"])?;
    if let Some(authorization_type) = authorization.get("type").given() {
        authorization_type.choice(&[("simple", ())])?;
    }
    for acl in authorization.get("acls").items()? {
        acl.only(&["resource", "operation", "operations", "host", "type"])?;
        let resource = acl.get("resource").only(&["type", "name", "patternType"])?;
        let rule = Rule {
            resource_type: resource.get("type"),
            name: resource.get("name"),
            pattern_type: resource.get("patternType"),
            host: acl.get("host"),
            permission: acl.get("type"),
            operations: acl
                .get("operations")
                .items()?
                .into_iter()
                .chain(acl.get("operation").given())
                .collect(),
        };
        rule.add(&format!("User:{user}"), desired)?;
    }
    Ok(())
}

/// Finds a user's password: in a `Secret` among the files, or else in the directory of mounted secrets. Without a
/// `secretKeyRef`, the secret has the user's name, like the secrets that Strimzi generates.
///
/// The inner error is advice on how to supply the password. It matters only if the password has to be set.
fn password<'a>(
    user: &'a str,
    node: Node<'a>,
    named: &Named<'a>,
    reading: &Reading,
) -> Result<Result<String, String>, Fault> {
    let reference = node
        .only(&["valueFrom"])?
        .get("valueFrom")
        .only(&["secretKeyRef"])?
        .get("secretKeyRef");
    let (secret, key) = match node.given() {
        Some(_) => (reference.get("name").text()?, reference.get("key").text()?),
        None => (user, "password"),
    };

    let in_files = match named.get("Secret", secret)? {
        Some(found) => in_secret(found, key)?,
        None => None,
    };
    if let Some(Ok(password)) = in_files {
        return Ok(Ok(password));
    }

    // Neither name may lead out of the directory.
    let is_plain = |name: &str| !name.contains(['/', '\\']) && name != "..";
    if let Some(dir) = &reading.secrets
        && is_plain(secret)
        && is_plain(key)
    {
        return Ok(mounted_password(&dir.join(secret).join(key)));
    }

    let how = match in_files {
        Some(Err(advice)) => advice,
        _ => format!("add a Secret '{secret}' with the key '{key}'"),
    };
    Ok(Err(format!(
        "{how}, or use --secrets DIR with a file DIR/{secret}/{key}"
    )))
}

fn mounted_password(file: &Path) -> Result<String, String> {
    let text = kt_formats::text::read_settings(file).map_err(|e| format!("{}: {e}", file.display()))?;

    let password = text.strip_suffix('\n').unwrap_or(&text);
    common::password(password, file.display(), Text::MountedSecret)
}

/// Reads a password from a `Secret`. Returns `None` if the key is missing, and an inner error for a placeholder.
fn in_secret<'a>(secret: Node<'a>, key: &'a str) -> Result<Option<Result<String, String>>, Fault> {
    if let Some(plain) = secret.get("stringData").get(key).given() {
        return Ok(Some(common::password(plain.text()?, plain.place(), Text::Password)));
    }

    let Some(encoded) = secret.get("data").get(key).given() else {
        return Ok(None);
    };
    if let Err(what) = common::password(encoded.text()?, encoded.place(), Text::Password) {
        return Ok(Some(Err(what)));
    }

    let bytes = base64::engine::general_purpose::STANDARD.decode(encoded.text()?.trim());
    match bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok()) {
        Some(text) => Ok(Some(common::password(&text, encoded.place(), Text::Password))),
        None => Err(encoded.fault(format!("{key} is not text in base64; plain text belongs in stringData"))),
    }
}
