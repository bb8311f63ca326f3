//! Creates the topics that a source writes to, as its `topic.creation.*` keys say (KIP-158).

use std::collections::HashSet;
use std::sync::Arc;

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_connect_plugins::config::{Importance, Key, Type, Valid, with_prefix};
use kt_connect_plugins::{ConfigDef, Error, Props, Result};
use kt_java::regex::JavaRegex;
use kt_records::storage::Topic;

use crate::error::client_error;
use crate::output;
use crate::settings::Settings;

const PREFIX: &str = "topic.creation.";
const DEFAULT: &str = "default";

struct Group {
    include: Vec<JavaRegex>,
    exclude: Vec<JavaRegex>,
    /// Without its name.
    topic: Topic,
}

/// The groups in the order in which they are tried. There are none unless the connector and the worker want them.
pub(crate) struct Groups(Vec<Group>);

impl Groups {
    pub fn new(config: &Props, settings: &Settings) -> Result<Self> {
        if !settings.creates_topics || !config.keys().any(|key| key.starts_with(PREFIX)) {
            return Ok(Self(Vec::new()));
        }
        let listed = config
            .get("topic.creation.groups")
            .into_iter()
            .flat_map(|names| names.split(','));
        let listed = listed.map(str::trim).filter(|name| !["", DEFAULT].contains(name));
        let default = group(config, DEFAULT, None)?;
        let mut all = listed
            .map(|name| group(config, name, Some(&default.topic)))
            .collect::<Result<Vec<_>>>()?;
        all.push(default);
        Ok(Self(all))
    }

    pub fn topic(&self, name: &str) -> Result<Option<Topic>> {
        let any = |all: &[JavaRegex]| {
            all.iter()
                .try_fold(false, |is_found, one| Ok(is_found || one.try_matches(name)?))
        };
        let any = |all| any(all).map_err(|why: String| Error::config(why));
        for (group, left) in self.0.iter().zip((0..self.0.len()).rev()) {
            if left == 0 || any(&group.include)? && !any(&group.exclude)? {
                return Ok(Some(Topic {
                    name: name.to_owned(),
                    ..group.topic.clone()
                }));
            }
        }
        Ok(None)
    }
}

fn group(config: &Props, name: &str, default: Option<&Topic>) -> Result<Group> {
    let prefix = format!("{PREFIX}{name}.");
    let key = |name: &str, kind| Key::new(&format!("{prefix}{name}"), kind, Importance::Low, "");
    let count = |name, kind, inherited: Option<i32>| {
        let key = key(name, kind).valid(Valid::BetweenOr(1, i32::MAX.into(), -1));
        inherited.map_or(key.clone().required(), |number| key.default(&number.to_string()))
    };
    let definition = ConfigDef::new([
        key("include", Type::List),
        key("exclude", Type::List),
        count(
            "replication.factor",
            Type::Short,
            default.map(|topic| topic.replication_factor.into()),
        ),
        count("partitions", Type::Int, default.map(|topic| topic.partitions)),
    ]);
    let parsed = definition.parse(config)?;
    let patterns = |name| {
        let key = format!("{prefix}{name}");
        let compile = |text: &String| JavaRegex::new(text).map_err(|why| Error::config(format!("{key}: {why}")));
        parsed.list(&key).iter().map(compile).collect::<Result<_>>()
    };
    let number = |name| parsed.number(&format!("{prefix}{name}")).unwrap_or(-1);
    let mut configs = with_prefix(config, &prefix);
    configs.retain(|name, _| definition.get(&format!("{prefix}{name}")).is_none());
    Ok(Group {
        include: patterns("include")?,
        exclude: patterns("exclude")?,
        topic: Topic {
            name: String::new(),
            partitions: number("partitions") as i32,
            replication_factor: number("replication.factor") as i16,
            factor_key: format!("{prefix}replication.factor"),
            configs: configs.into_iter().collect(),
        },
    })
}

pub(super) struct Creator {
    groups: Groups,
    admin: Admin,
    known: HashSet<Arc<str>>,
}

impl Creator {
    pub async fn new(config: &Props, admin: &Properties, settings: &Settings) -> Result<Option<Self>> {
        let groups = Groups::new(config, settings)?;
        if groups.0.is_empty() {
            return Ok(None);
        }
        let admin = output::connect(admin).await.map_err(client_error)?;
        Ok(Some(Self {
            groups,
            admin,
            known: HashSet::new(),
        }))
    }

    pub async fn ensure(&mut self, name: &Arc<str>) -> Result<()> {
        if self.known.insert(name.clone())
            && let Some(topic) = self.groups.topic(name)?
        {
            topic.ensure(&self.admin).await.map_err(client_error)?;
        }
        Ok(())
    }
}
