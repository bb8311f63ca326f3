//! Reads connectors in three formats: Strimzi's `KafkaConnector`, the JSON of the REST API, and the properties of a
//! standalone worker.
//!
//! `kt apply` calls [`read`] for each document, and commands for a single connector call [`one_connector`]. All formats
//! become a [`Spec`]: the connector's config, and its *target* state, which is running, paused or stopped.

use std::collections::BTreeSet;
use std::path::Path;

use super::super::desired_state::{DesiredState, define_once};
use super::super::{Fault, Place};
use super::common::{self, RESOURCE_KEYS};
use super::load::{File, parse, parse_json};
use super::placeholders::{self, ValueKind};
use super::yaml::Node;
use super::{Document, Reading, flatten};
use crate::connect::{Config, Definition, Spec, TargetState};

pub const STRIMZI: &str = "KafkaConnector";
/// Stands in for the kind of the REST API's JSON, which has none.
pub const REST: &str = "connector";
const CLASS: &str = "connector.class";

/// Whether a document is a request to create a connector, or only its config.
pub fn is_rest(node: Node<'_>) -> bool {
    let is_kubernetes_resource = node.get("apiVersion").is_present();
    let is_request = node.get("config").is_map();
    let is_bare_config = node.get(CLASS).is_present();
    !is_kubernetes_resource && (is_request || is_bare_config)
}

/// Like [`is_rest`], but stricter. Use it among unrelated files, many of which have a key `config`.
pub fn is_connector(node: Node<'_>) -> bool {
    let has = |key| node.get(key).is_present() || node.get("config").get(key).is_present();
    is_rest(node) && [CLASS, "tasks.max"].into_iter().any(has)
}

/// Reads a connector's config. Fails if a value is a placeholder that a tool should have filled in, such as
/// `${DB_URL}`.
fn read_config(node: Node<'_>) -> Result<Config, Fault> {
    let mut config = Config::default();

    for entry in node.entries()? {
        let key = entry.name();
        let value = entry.connector_config_value()?;
        if let Some(placeholder) = placeholders::find(&value, ValueKind::ConnectorSetting) {
            return Err(placeholder.fault(&entry.place(), key));
        }
        config.insert(key.to_owned(), value);
    }
    Ok(config)
}

/// Reads a connector's document. Returns its name, if it has one, and its spec.
fn read_spec(document: Document<'_>) -> Result<(Option<String>, Spec), Fault> {
    let node = document.node;
    let (name, mut definition) = if document.kind == STRIMZI {
        (document.name(), strimzi_definition(node)?)
    } else if node.get("config").is_map() {
        // A request to create a connector. `tasks` and `type` are allowed because a worker's response has them.
        node.allow_only_keys(&["name", "config", "initial_state", "tasks", "type"])?;
        let name = node.get("name").if_present().unwrap_or(node.get("config").get("name"));
        let definition = Definition {
            config: read_config(node.get("config"))?,
            target: read_target_state(node.get("initial_state"))?.unwrap_or_default(),
        };
        (name, definition)
    } else {
        // A bare config.
        let definition = Definition {
            config: read_config(node)?,
            target: TargetState::default(),
        };
        (node.get("name"), definition)
    };

    let name = match name.if_present() {
        Some(name_node) => Some(common::name(name_node)?.trim()),
        None => None,
    };
    let name_in_config = definition.config.remove("name");
    if let (Some(name), Some(other)) = (name, name_in_config)
        && name != other.trim()
    {
        return Err(node.fault(format!(
            "the connector is called both '{name}' and '{other}'; keep one name"
        )));
    }

    // Only Strimzi's format declares the state that an existing connector must have.
    let spec = Spec {
        definition,
        sets_target: document.kind == STRIMZI,
    };
    Ok((name.map(str::to_owned), spec))
}

fn strimzi_definition(node: Node<'_>) -> Result<Definition, Fault> {
    let keys = [
        "class",
        "tasksMax",
        "version",
        "config",
        "state",
        "pause",
        "autoRestart",
        "listOffsets",
        "alterOffsets",
    ];
    let spec = node
        .allow_only_keys(RESOURCE_KEYS)?
        .get("spec")
        .allow_only_keys(&keys)?;

    let mut config = read_config(spec.get("config"))?;
    config.insert(CLASS.to_owned(), common::name(spec.get("class"))?.to_owned());
    if let Some(max_tasks) = spec.get("tasksMax").number_at_least::<i32>(1)? {
        config.insert("tasks.max".to_owned(), max_tasks.to_string());
    }
    if let Some(version) = spec.get("version").optional_text()? {
        config.insert("connector.plugin.version".to_owned(), version.to_owned());
    }

    let target = match read_target_state(spec.get("state"))? {
        Some(target) => target,
        None if spec.get("pause").is_true() => TargetState::Paused,
        None => TargetState::default(),
    };
    Ok(Definition { config, target })
}

fn read_target_state(node: Node<'_>) -> Result<Option<TargetState>, Fault> {
    node.if_present()
        .map(|node| node.one_of(&TargetState::NAMES))
        .transpose()
}

/// Adds a connector's document to `desired`, with a note for each key that only Strimzi's operator can act on. A
/// connector whose reconciliation is paused is only recorded as unmanaged.
pub fn read(document: Document<'_>, desired: &mut DesiredState) -> Result<(), Fault> {
    let (name, spec) = read_spec(document)?;
    let name = name.ok_or_else(|| document.node.fault("the connector has no name"))?;
    if document.annotation("strimzi.io/pause-reconciliation").is_true() {
        desired.unmanaged_connectors.insert(name);
        return Ok(());
    }

    for key in ["autoRestart", "listOffsets", "alterOffsets"] {
        let note = format!("skipped, because it needs Strimzi's operator: {key}");
        if document.node.get("spec").get(key).is_present() && !desired.notes.contains(&note) {
            desired.notes.push(note);
        }
    }
    define_once(
        &mut desired.connectors,
        &format!("connector {name}"),
        name,
        document.node.place(),
        spec,
    )
}

/// Keeps the connectors of the chosen Connect cluster, and fails if a choice is needed but missing.
///
/// A connector's label names only its Connect cluster. So if the files are for several Kafka clusters, even a single
/// Connect cluster must be chosen explicitly: nothing says to which Kafka cluster it belongs.
pub fn choose_cluster(documents: &mut Vec<Document<'_>>, reading: &Reading) -> Result<(), Fault> {
    let connect_clusters: BTreeSet<_> = documents
        .iter()
        .filter_map(|document| document.connect_cluster())
        .collect();
    let kafka_clusters: BTreeSet<_> = documents.iter().filter_map(|document| document.cluster()).collect();
    let names = connect_clusters.iter().copied().collect::<Vec<_>>().join(", ");
    let is_ambiguous = connect_clusters.len() > 1 || (connect_clusters.len() == 1 && kafka_clusters.len() > 1);

    match reading.connect_cluster.as_deref() {
        Some(name) if !connect_clusters.contains(name) => Err(Fault(format!(
            "no file is for Connect cluster '{name}'; they name: {names}"
        ))),
        Some(name) => {
            documents.retain(|document| document.connect_cluster().is_none_or(|cluster| cluster == name));
            Ok(())
        }
        None if is_ambiguous => Err(Fault(format!(
            "the files are for several clusters; choose the connectors ({names}) with --connect-cluster"
        ))),
        None => Ok(()),
    }
}

/// Reads a file with exactly one connector, in any of the formats. Returns its name, if it has one, and its spec.
///
/// # Errors
/// The text is malformed, or has no connector or several.
pub fn one_connector(path: &Path, text: &str) -> Result<(Option<String>, Spec), Fault> {
    let has_extension = path
        .extension()
        .is_some_and(|extension| extension.eq_ignore_ascii_case("properties"));
    let sets_class = |line: &str| {
        line.trim_start()
            .strip_prefix(CLASS)
            .is_some_and(|rest| rest.trim_start().starts_with('='))
    };

    if has_extension || text.lines().any(sets_class) {
        from_properties(path, text)
    } else {
        only_connector(parse(path, text)?)
    }
}

fn from_properties(path: &Path, text: &str) -> Result<(Option<String>, Spec), Fault> {
    let whole_file = Place {
        file: path.into(),
        line: 0,
    };
    let properties = kt_java::properties::parse(text).map_err(|e| whole_file.fault(e))?;
    let mut config: Config = properties.into_iter().collect();

    for (key, value) in &config {
        if let Some(placeholder) = placeholders::find(value, ValueKind::ConnectorSetting) {
            return Err(placeholder.fault(&whole_file, key));
        }
    }

    let name = config.remove("name").map(|name| name.trim().to_owned());
    let spec = Spec {
        definition: Definition {
            config,
            ..Definition::default()
        },
        sets_target: false,
    };
    Ok((name, spec))
}

/// Like [`one_connector`], for JSON from a form. Its faults name neither a file nor a shell command.
///
/// # Errors
/// The text does not define exactly one valid connector.
pub fn pasted_connector(json: &str) -> Result<(Option<String>, Spec), Fault> {
    only_connector(parse_json(Path::new(""), json)?)
}

/// Finds the one connector among the documents of a parsed file, and reads it.
fn only_connector((file, roots): File) -> Result<(Option<String>, Spec), Fault> {
    let whole_file = Place {
        file: file.clone(),
        line: 0,
    };

    let mut documents = Vec::new();
    for root in roots.iter().filter_map(|root| Node::root(&file, root).if_present()) {
        if is_rest(root) {
            documents.push(Document {
                group: "",
                kind: REST,
                node: root,
                inherited: None,
            });
        } else if root.get("apiVersion").is_present() {
            flatten(root, None, &mut documents)?;
        }
    }
    documents.retain(|document| [STRIMZI, REST].contains(&document.kind));
    match documents[..] {
        [document] => document.check_rendered().and_then(|()| read_spec(document)),
        [] => Err(whole_file.fault(format!("it has no connector: a config with {CLASS}, or a {STRIMZI}"))),
        _ => Err(whole_file.fault("it has several connectors; use 'kt apply'")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, text: &str) -> String {
        match one_connector(Path::new(name), text) {
            Ok((name, Spec { definition, .. })) => format!("{name:?} {:?} {:?}", definition.config, definition.target),
            Err(fault) => fault.0,
        }
    }

    #[test]
    fn only_the_faults_of_a_file_name_it_and_suggest_a_command() {
        let json = r#"{"config": {"connector.class": "Db", "url": "${DB_URL}"}}"#;
        let what = "url is a placeholder for a variable; fill it in first";

        let in_file = format!("c.json, line 1: {what}, as with 'envsubst < FILE | kt apply -'");
        assert_eq!(read("c.json", json), in_file);
        assert_eq!(pasted_connector(json).err(), Some(Fault(what.to_owned())));
    }

    #[test]
    fn all_formats_mean_the_same() {
        let expected = r#"Some("c") {"a": "1.0", "connector.class": "Db", "tasks.max": "2"} Running"#;
        for text in [
            "name=c\nconnector.class = Db\ntasks.max=2\na=1.0",
            "{\n\t\"name\":\"c\",\n\t\"config\":{\"connector.class\":\"Db\",\"tasks.max\":2,\"a\":1.0}\n}",
            r#"{"name": "c", "connector.class": "Db", "tasks.max": "2", "a": "1.0"}"#,
            "apiVersion: kafka.strimzi.io/v1\nkind: KafkaConnector\nmetadata: {name: c}\n\
             spec: {class: Db, tasksMax: 2, config: {a: 1.0}}",
        ] {
            assert_eq!(read("f", text), expected, "{text}");
        }
        let escaped = read("f.json", r#"{"connector.class": "a\/\ud83d\ude00 {{ x }}"}"#);
        assert_eq!(escaped, r#"None {"connector.class": "a/😀 {{ x }}"} Running"#);
    }

    #[test]
    fn mistakes_are_named_with_their_place() {
        for (text, expected) in [
            (
                r#"{"name": "c", "config": {"name": "d"}}"#,
                "line 1: the connector is called both 'c' and 'd'",
            ),
            (
                "{\"config\": {},\n\"initialState\": 1}",
                "line 2: the document has no key 'initialState'; did you mean",
            ),
            (r#"{"config": {"a": 1,}}"#, "f.json: line 1, column"),
            ("{}", "it has no connector"),
        ] {
            assert!(read("f.json", text).contains(expected), "{}", read("f.json", text));
        }
    }
}
