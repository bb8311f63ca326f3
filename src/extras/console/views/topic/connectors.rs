//! The connectors that read or write a topic.

use kt_apply::connect;
use kt_apply::connect::status::State;
use kt_java::regex::JavaRegex;
use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::Failure;
use crate::parts;
use crate::team::rights::Right;
use crate::views::connectors::state;
use crate::visit::Visit;

const TOPIC_SETTINGS: [&str; 4] = ["topics", "topic", "kafka.topic", "errors.deadletterqueue.topic.name"];

#[derive(Debug)]
pub struct Usage {
    connector: String,
    kind: Option<String>,
    state: State,
    /// Those that its config names, and those that the workers have seen it use (KIP-558).
    topics: Vec<String>,
    pattern: Option<JavaRegex>,
}

impl Usage {
    fn includes(&self, topic: &str) -> bool {
        self.topics.iter().any(|name| name == topic)
            || self
                .pattern
                .as_ref()
                .is_some_and(|pattern| pattern.try_matches(topic) == Ok(true))
    }
}

fn load(cluster: &Opened) -> Result<Vec<Usage>, connect::Error> {
    let mut usages = Vec::new();
    let Some(workers) = cluster.workers()? else {
        return Ok(usages);
    };

    for connector in workers.connectors()? {
        let config = workers.definition(&connector.name)?.unwrap_or_default().config;
        let lists = TOPIC_SETTINGS.iter().filter_map(|key| config.get(*key));

        let mut topics = workers.topics(&connector.name).unwrap_or_default();
        topics.extend(
            lists
                .flat_map(|list| list.split(','))
                .map(|topic| topic.trim().to_owned()),
        );

        usages.push(Usage {
            state: connector.overall_state().clone(),
            connector: connector.name,
            kind: connector.kind,
            topics,
            pattern: config
                .get("topics.regex")
                .and_then(|pattern| JavaRegex::new(pattern.trim()).ok()),
        });
    }
    Ok(usages)
}

pub async fn section(visit: &Visit, topic: &str) -> Html {
    if !visit.cluster.given.connect.props.contains_key(connect::URL) {
        return Html::default();
    }

    // A worker's error can name a connector that the user may not see.
    let load = async |cluster: &Opened, _: &str| {
        load(cluster).map_err(|_| Failure::invalid("the Connect workers did not describe their connectors."))
    };
    let usages = visit.cluster.topic_parts.connectors.get(visit, "", load).await;

    parts::section(
        "Connectors",
        parts::loaded(&usages, |usages| table(visit, usages, topic)),
    )
}

fn table(visit: &Visit, usages: &[Usage], topic: &str) -> Html {
    let is_shown = |usage: &&Usage| usage.includes(topic) && visit.rights.allow(Right::Look, &usage.connector);
    let shown: Vec<_> = usages.iter().filter(is_shown).collect();

    if shown.is_empty() {
        return parts::note(match visit.rights.allow_everywhere(Right::Look) {
            true => "No connector uses this topic.",
            false => "No visible connector uses this topic.",
        });
    }

    let rows = html! {
        @for usage in shown {
            tr {
                th.wrap scope="row" { a href=(visit.url("connector", &[("connector", &usage.connector)])) { (usage.connector) } }
                td { (parts::known(usage.kind.as_ref())) }
                td { (state(&usage.state)) }
            }
        }
    };
    parts::table("Connectors", &["Name", "Type", "State"], rows)
}
