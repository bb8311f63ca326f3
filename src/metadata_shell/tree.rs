//! The metadata as a tree of directories and files (Kafka: `MetadataNode` and its subclasses).

use std::collections::BTreeMap;
use std::fmt::Display;
use std::io::{self, Write};

use super::image::Image;
use super::security::ScramCredential;
use super::settings::Limits;
use super::topics::Topic;
use super::values::Id;
use kt_java::{KAFKA_COMMIT, KAFKA_VERSION};

/// A directory or a file.
#[derive(Clone, Copy)]
pub enum Entry<'a> {
    File(&'a dyn Display),
    Root(&'a Image),
    /// About the shell itself.
    Local,
    Image(&'a Image),
    Features(&'a Image),
    Cluster(&'a Image),
    Brokers(&'a Image),
    Controllers(&'a Image),
    Topics(&'a Image),
    TopicsById(&'a Image),
    TopicsByName(&'a Image),
    Topic(&'a Topic),
    Configs(&'a Image),
    Config(&'a BTreeMap<String, String>),
    Quotas(&'a Image),
    Quota(&'a Limits),
    ProducerIds(&'a Image),
    Acls(&'a Image),
    AclsById(&'a Image),
    Scram(&'a Image),
    /// The users of a mechanism. `None` if it has none.
    ScramUsers(Option<&'a BTreeMap<String, ScramCredential>>),
    Tokens(&'a Image),
}

const FINALIZED: &str = "finalized_";
const SCRAM_MECHANISMS: [(&str, i8); 2] = [("SCRAM-SHA-256", 1), ("SCRAM-SHA-512", 2)];

impl std::fmt::Debug for Entry<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Entry").field(&self.names()).finish()
    }
}

impl<'a> Entry<'a> {
    pub fn is_directory(self) -> bool {
        !matches!(self, Self::File(_))
    }

    /// The names of a directory's children, sorted as in Java.
    pub fn names(self) -> Vec<String> {
        let mut names = self.unsorted_names();
        if names.iter().all(|name| name.is_ascii()) {
            names.sort_unstable();
        } else {
            names.sort_by(|a, b| a.encode_utf16().cmp(b.encode_utf16()));
        }
        names
    }

    fn unsorted_names(self) -> Vec<String> {
        fn texts<T: Display>(names: impl IntoIterator<Item = T>) -> Vec<String> {
            names.into_iter().map(|name| name.to_string()).collect()
        }
        match self {
            Self::File(_) => Vec::new(),
            Self::Root(_) => texts(["image", "local"]),
            Self::Local => texts(["version", "commitId"]),
            Self::Image(_) => texts([
                "acls",
                "clientQuotas",
                "cluster",
                "configs",
                "delegationToken",
                "features",
                "producerIds",
                "provenance",
                "scram",
                "topics",
            ]),
            Self::Features(image) => {
                let finalized = image.features.keys().map(|name| format!("{FINALIZED}{name}"));
                finalized.chain(["metadataVersion".to_owned()]).collect()
            }
            Self::Cluster(_) => texts(["brokers", "controllers"]),
            Self::Brokers(image) => texts(image.brokers.keys()),
            Self::Controllers(image) => texts(image.controllers.keys()),
            Self::Topics(_) => texts(["byId", "byName"]),
            Self::TopicsById(image) => texts(image.topics.keys()),
            Self::TopicsByName(image) => texts(image.topic_ids.keys()),
            Self::Topic(topic) => {
                let mut names = texts(topic.partitions.keys());
                names.extend(["id".to_owned(), "name".to_owned()]);
                names
            }
            Self::Configs(image) => texts(image.configs.keys()),
            Self::Config(values) => texts(values.keys()),
            Self::Quotas(image) => image.quotas.names().collect(),
            Self::Quota(limits) => texts(limits.keys()),
            Self::ProducerIds(_) => texts(["nextProducerId"]),
            Self::Acls(_) => texts(["byId"]),
            Self::AclsById(image) => texts(image.acls.keys()),
            Self::Scram(_) => texts(SCRAM_MECHANISMS.map(|(name, _)| name)),
            Self::ScramUsers(users) => texts(users.into_iter().flat_map(BTreeMap::keys)),
            Self::Tokens(image) => texts(image.tokens.keys()),
        }
    }

    /// Finds a directory's child. Fails for some quotas that [`Entry::names`] lists, see [`super::settings::Quotas`].
    pub fn child(self, name: &str) -> Option<Self> {
        fn file<T: Display>(value: &T) -> Entry<'_> {
            Entry::File(value)
        }
        Some(match self {
            Self::File(_) => return None,
            Self::Root(image) => match name {
                "image" => Self::Image(image),
                "local" => Self::Local,
                _ => return None,
            },
            Self::Local => match name {
                "version" => Self::File(&KAFKA_VERSION),
                "commitId" => Self::File(&KAFKA_COMMIT),
                _ => return None,
            },
            Self::Image(image) => match name {
                "acls" => Self::Acls(image),
                "clientQuotas" => Self::Quotas(image),
                "cluster" => Self::Cluster(image),
                "configs" => Self::Configs(image),
                "delegationToken" => Self::Tokens(image),
                "features" => Self::Features(image),
                "producerIds" => Self::ProducerIds(image),
                "provenance" => file(&image.provenance),
                "scram" => Self::Scram(image),
                "topics" => Self::Topics(image),
                _ => return None,
            },
            Self::Features(image) => match name.strip_prefix(FINALIZED) {
                // Features that are not finalized have level 0.
                Some(feature) => image.features.get(feature).map_or(Self::File(&0), file),
                None => return (name == "metadataVersion").then(|| file(&image.metadata_version)),
            },
            Self::Cluster(image) => match name {
                "brokers" => Self::Brokers(image),
                "controllers" => Self::Controllers(image),
                _ => return None,
            },
            Self::Brokers(image) => file(image.brokers.get(&name.parse().ok()?)?),
            Self::Controllers(image) => file(image.controllers.get(&name.parse().ok()?)?),
            Self::Topics(image) => match name {
                "byId" => Self::TopicsById(image),
                "byName" => Self::TopicsByName(image),
                _ => return None,
            },
            Self::TopicsById(image) => Self::Topic(image.topics.get(&Id::parse(name)?)?),
            Self::TopicsByName(image) => Self::Topic(image.topics.get(image.topic_ids.get(name)?)?),
            Self::Topic(topic) => match name {
                "id" => file(&topic.id),
                "name" => file(&topic.name),
                number => file(topic.partitions.get(&number.parse().ok()?)?),
            },
            Self::Configs(image) => Self::Config(image.configs.get(name)?),
            Self::Config(values) => file(values.get(name)?),
            Self::Quotas(image) => Self::Quota(image.quotas.get(name)?),
            Self::Quota(limits) => file(limits.get(name)?),
            Self::ProducerIds(image) => return (name == "nextProducerId").then(|| file(&image.next_producer_id)),
            Self::Acls(image) => return (name == "byId").then_some(Self::AclsById(image)),
            Self::AclsById(image) => file(image.acls.get(&Id::parse(name)?)?),
            Self::Scram(image) => {
                let (_, mechanism) = SCRAM_MECHANISMS.iter().find(|(known, _)| *known == name)?;
                Self::ScramUsers(image.scram.get(mechanism))
            }
            Self::ScramUsers(users) => file(users?.get(name)?),
            Self::Tokens(image) => file(image.tokens.get(name)?),
        })
    }

    /// Prints a file's text, or everything in a directory.
    pub fn print(self, out: &mut dyn Write, depth: usize) -> io::Result<()> {
        let indent = depth * 2;
        if let Self::File(text) = self {
            return writeln!(out, "{:indent$}{text}", "");
        }
        for name in self.names() {
            writeln!(out, "{:indent$}{name}:", "")?;
            if let Some(child) = self.child(&name) {
                child.print(out, depth + 1)?;
            }
        }
        Ok(())
    }
}
