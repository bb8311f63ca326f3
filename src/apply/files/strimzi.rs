//! Reads Strimzi's `KafkaTopic` and `KafkaUser` resources into the [`DesiredState`] of `kt apply`.
//!
//! [`read`] is called for each document. A [`Node`] is a YAML value with its file and line, and a [`Fault`] is an error
//! that points there. An *unmanaged* resource is neither changed nor deleted. A *placeholder* is a value that a tool
//! should have filled in, such as `${PASSWORD}`.

use std::path::Path;

use base64::Engine;
use kt_changes::topics::changes::Definition;
use kt_client::admin::{QuotaEntity, ScramMechanism};

use super::super::Fault;
use super::super::desired_state::{Credential, DesiredState, QUOTAS, define_once};
use super::common::{self, RESOURCE_KEYS, Rule};
use super::placeholders::ValueKind;
use super::yaml::Node;
use super::{Document, Reading, ReferencedDocuments};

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

const SCRAM_ITERATIONS: i32 = 4096;

/// A password, or else advice on how to supply it. The advice matters only if the password has to be set.
type PasswordOrAdvice = Result<String, String>;

/// Adds a `KafkaTopic` or a `KafkaUser` to `desired`. `referenced` has the documents that it may name, such as the
/// `Secret` with a user's password.
pub fn read<'a>(
    document: Document<'a>,
    referenced: &ReferencedDocuments<'a>,
    reading: &Reading,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let node = document.node.allow_only_keys(RESOURCE_KEYS)?;
    let is_unmanaged = document
        .annotation("strimzi.io/managed")
        .text()
        .is_ok_and(|text| text == "false")
        || document.annotation("strimzi.io/pause-reconciliation").is_true();

    // An item of a list may omit its kind.
    let is_topic = match node.get("kind").if_present() {
        Some(kind) => kind.one_of(&[("KafkaTopic", true), ("KafkaUser", false)])?,
        None => document.kind == "KafkaTopic",
    };
    if is_topic {
        read_topic(document, is_unmanaged, desired)
    } else {
        read_user(document, is_unmanaged, referenced, reading, desired)
    }
}

fn read_topic(document: Document<'_>, is_unmanaged: bool, desired: &mut DesiredState) -> Result<(), Fault> {
    let spec = document
        .node
        .get("spec")
        .allow_only_keys(&["topicName", "partitions", "replicas", "config"])?;
    let name = spec.get("topicName").if_present().unwrap_or(document.name());
    if is_unmanaged {
        desired
            .unmanaged_topics
            .insert(common::text_without_placeholder(name)?.to_owned());
        return Ok(());
    }

    let definition = Definition {
        partitions: spec.get("partitions").number_at_least(1)?,
        replication_factor: spec.get("replicas").number_at_least(1)?,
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

fn read_user<'a>(
    document: Document<'a>,
    is_unmanaged: bool,
    referenced: &ReferencedDocuments<'a>,
    reading: &Reading,
    desired: &mut DesiredState,
) -> Result<(), Fault> {
    let spec = document
        .node
        .get("spec")
        .allow_only_keys(&["authentication", "authorization", "quotas", "template"])?;
    let authentication =
        spec.get("authentication")
            .allow_only_keys(&["type", "password", "validityDays", "renewalDays"])?;
    let methods = [
        ("tls", Authentication::Tls),
        ("tls-external", Authentication::Tls),
        ("scram-sha-512", Authentication::Scram),
    ];
    let method = match authentication.if_present() {
        Some(node) => Some(node.get("type").one_of(&methods)?),
        None => None,
    };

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

    // A `KafkaUser` is complete: the user should have no ACLs, quotas or password other than those that it lists.
    // `reach` records that, because it decides whether what the files omit is removed or left alone.
    desired.reach.users_with_complete_acls.insert(user.clone());
    desired.reach.strimzi_users.insert(user.clone());

    if method == Some(Authentication::Scram) {
        let mechanism = ScramMechanism::Sha512;
        let password = find_password(name, authentication.get("password"), referenced, reading)?;
        let key = (user.clone(), mechanism.name());
        let credential = Credential {
            mechanism,
            iterations: SCRAM_ITERATIONS,
            password,
        };
        define_once(
            &mut desired.credentials,
            &format!("user {user}"),
            key,
            authentication.place(),
            credential,
        )?;
    }

    if let Some(quotas) = spec.get("quotas").if_present() {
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
    authorization.allow_only_keys(&["type", "acls"])?;
    if let Some(authorization_type) = authorization.get("type").if_present() {
        // This fails for any type but `simple`.
        authorization_type.one_of(&[("simple", ())])?;
    }
    for acl in authorization.get("acls").items()? {
        acl.allow_only_keys(&["resource", "operation", "operations", "host", "type"])?;
        let resource = acl.get("resource").allow_only_keys(&["type", "name", "patternType"])?;

        // Older versions of Strimzi have a single `operation`.
        let mut operations = acl.get("operations").items()?;
        operations.extend(acl.get("operation").if_present());

        let rule = Rule {
            resource_type: resource.get("type"),
            name: resource.get("name"),
            pattern_type: resource.get("patternType"),
            host: acl.get("host"),
            permission: acl.get("type"),
            operations,
        };
        rule.add(&format!("User:{user}"), desired)?;
    }
    Ok(())
}

/// Finds a user's password: in a `Secret` among the files, or else in the directory of mounted secrets. Without a
/// `secretKeyRef`, the secret has the user's name, like the secrets that Strimzi generates.
fn find_password<'a>(
    user: &'a str,
    node: Node<'a>,
    referenced: &ReferencedDocuments<'a>,
    reading: &Reading,
) -> Result<PasswordOrAdvice, Fault> {
    let reference = node
        .allow_only_keys(&["valueFrom"])?
        .get("valueFrom")
        .allow_only_keys(&["secretKeyRef"])?
        .get("secretKeyRef");
    let (secret, key) = match node.if_present() {
        Some(_) => (reference.get("name").text()?, reference.get("key").text()?),
        None => (user, "password"),
    };

    // `in_files` is `None` if the files lack the secret or its key, and has advice if the value is a placeholder.
    let in_files = match referenced.get("Secret", secret)? {
        Some(found) => password_in_secret(found, key)?,
        None => None,
    };
    if let Some(Ok(password)) = in_files {
        return Ok(Ok(password));
    }

    // The names of the secret and the key become parts of a path, so neither may lead out of the directory.
    let is_plain = |name: &str| !name.contains(['/', '\\']) && name != "..";
    if let Some(dir) = &reading.secrets
        && is_plain(secret)
        && is_plain(key)
    {
        return Ok(mounted_password(&dir.join(secret).join(key)));
    }

    // There is no password. That is an error only if one has to be set, so the result is advice, not a `Fault`.
    let how = match in_files {
        Some(Err(advice)) => advice,
        _ => format!("add a Secret '{secret}' with the key '{key}'"),
    };
    Ok(Err(format!(
        "{how}, or use --secrets DIR with a file DIR/{secret}/{key}"
    )))
}

fn mounted_password(file: &Path) -> PasswordOrAdvice {
    let text = kt_formats::text::read_settings(file).map_err(|e| format!("{}: {e}", file.display()))?;

    let password = text.strip_suffix('\n').unwrap_or(&text);
    common::password(password, file.display(), ValueKind::MountedSecret)
}

/// Reads a password from a `Secret`. Returns `None` if the key is missing, and advice for a placeholder.
fn password_in_secret<'a>(secret: Node<'a>, key: &'a str) -> Result<Option<PasswordOrAdvice>, Fault> {
    if let Some(plain) = secret.get("stringData").get(key).if_present() {
        return Ok(Some(common::password(
            plain.text()?,
            plain.place(),
            ValueKind::Password,
        )));
    }

    let Some(encoded) = secret.get("data").get(key).if_present() else {
        return Ok(None);
    };

    // A placeholder may stand in place of the base64 text, or be encoded in it.
    if let Err(advice) = common::password(encoded.text()?, encoded.place(), ValueKind::Password) {
        return Ok(Some(Err(advice)));
    }

    let bytes = base64::engine::general_purpose::STANDARD.decode(encoded.text()?.trim());
    match bytes.ok().and_then(|bytes| String::from_utf8(bytes).ok()) {
        Some(text) => Ok(Some(common::password(&text, encoded.place(), ValueKind::Password))),
        None => Err(encoded.fault(format!("{key} is not text in base64; plain text belongs in stringData"))),
    }
}
