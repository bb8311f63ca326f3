//! Strimzi's `KafkaTopic` and `KafkaUser`.

use base64::Engine;
use kt_client::admin::{QuotaEntity, ScramMechanism};

use super::super::Fault;
use super::super::desired_state::{Credential, DesiredState, QUOTAS, define};
use super::common::{self, RESOURCE, Rule};
use super::placeholders::Text;
use super::yaml::Node;
use super::{Document, Named, Reading};
use crate::plan::topics::Definition;

/// They describe what runs in Kubernetes.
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
    wanted: &mut DesiredState,
) -> Result<(), Fault> {
    let node = document.node.only(RESOURCE)?;
    let is_unmanaged = document
        .annotation("strimzi.io/managed")
        .text()
        .is_ok_and(|text| text == "false")
        || document.annotation("strimzi.io/pause-reconciliation").is_true();
    if !node
        .get("kind")
        .given()
        .map_or(Ok(document.kind == "KafkaTopic"), |kind| {
            kind.choice(&[("KafkaTopic", true), ("KafkaUser", false)])
        })?
    {
        return user(document, is_unmanaged, named, reading, wanted);
    }
    let spec = node
        .get("spec")
        .only(&["topicName", "partitions", "replicas", "config"])?;
    let name = spec.get("topicName").given().unwrap_or(document.name());
    if is_unmanaged {
        wanted.unmanaged_topics.insert(common::filled_in(name)?.to_owned());
        return Ok(());
    }
    let definition = Definition {
        partitions: spec.get("partitions").number(1)?,
        replication_factor: spec.get("replicas").number(1)?,
        replicas: Vec::new(),
        configs: common::configs(spec.get("config"))?,
    };
    common::add_topic(name, definition, wanted)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Login {
    Tls,
    Scram,
}

fn user<'a>(
    document: Document<'a>,
    is_unmanaged: bool,
    named: &Named<'a>,
    reading: &Reading,
    wanted: &mut DesiredState,
) -> Result<(), Fault> {
    let spec = document
        .node
        .get("spec")
        .only(&["authentication", "authorization", "quotas", "template"])?;
    let authentication = spec
        .get("authentication")
        .only(&["type", "password", "validityDays", "renewalDays"])?;
    let logins = [
        ("tls", Login::Tls),
        ("tls-external", Login::Tls),
        ("scram-sha-512", Login::Scram),
    ];
    let login = authentication
        .given()
        .map(|node| node.get("type").choice(&logins))
        .transpose()?;
    let name = common::name(document.name())?;
    let user = if login == Some(Login::Tls) {
        format!("CN={name}")
    } else {
        name.to_owned()
    };
    if is_unmanaged {
        wanted.unmanaged_users.insert(user);
        return Ok(());
    }
    wanted.reach.whole_users.insert(user.clone());
    wanted.reach.strimzi_users.insert(user.clone());
    if login == Some(Login::Scram) {
        let mechanism = ScramMechanism::Sha512;
        let password = password(name, authentication.get("password"), named, reading)?;
        let (key, credential) = (
            (user.clone(), mechanism.name()),
            Credential {
                mechanism,
                iterations: 4096,
                password,
            },
        );
        define(
            &mut wanted.credentials,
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
            wanted,
        )?;
    }
    let authorization = spec.get("authorization").only(&["type", "acls"])?;
    authorization
        .get("type")
        .given()
        .map(|node| node.choice(&[("simple", ())]))
        .transpose()?;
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
        rule.add(&format!("User:{user}"), wanted)?;
    }
    Ok(())
}

/// The password, or how to give it. Without a reference, it is where Strimzi puts those that it makes up.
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
    let is_plain = |name: &str| !name.contains(['/', '\\']) && name != "..";
    let file = reading
        .secrets
        .as_ref()
        .filter(|_| is_plain(secret) && is_plain(key))
        .map(|dir| dir.join(secret).join(key));
    Ok(match file {
        Some(file) => match kt_formats::text::read_settings(&file) {
            Ok(text) => common::password(
                text.strip_suffix('\n').unwrap_or(&text),
                file.display(),
                Text::MountedSecret,
            ),
            Err(e) => Err(format!("{}: {e}", file.display())),
        },
        None => {
            let how = in_files.and_then(Result::err);
            let how = how.unwrap_or_else(|| format!("add a Secret '{secret}' with the key '{key}'"));
            Err(format!("{how}, or use --secrets DIR with a file DIR/{secret}/{key}"))
        }
    })
}

/// The password in a `Secret`, or what is there instead. `None` if it lacks the key.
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
