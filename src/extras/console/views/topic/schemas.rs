//! The latest schemas of a topic's keys and values.

use kt_schemas::client::{ClientError, Version};
use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::Failure;
use crate::parts::{self, bytes};
use crate::visit::Visit;

async fn load(cluster: &Opened, topic: &str) -> Result<Vec<Version>, Failure> {
    let mut versions = Vec::new();

    if let Some(registry) = cluster.registry()? {
        for part in ["key", "value"] {
            versions.extend(ClientError::if_found(
                registry.version(&format!("{topic}-{part}"), "latest"),
            )?);
        }
    }
    Ok(versions)
}

/// Whoever may look at a topic may look at its subjects.
pub async fn section(visit: &Visit, topic: &str) -> Html {
    if !visit.cluster.given.connect.props.contains_key("schema.registry.url") {
        return Html::default();
    }

    let versions = visit.cluster.topic_parts.schemas.get(visit, topic, load).await;
    let body = parts::loaded(&versions, |versions| {
        html! {
            @if versions.is_empty() { (parts::note(format!("The registry has no subject {topic}-key or {topic}-value."))) }
            @for latest in versions {
                div.note {
                    a href=(visit.url("subject", &[("subject", &latest.subject)])) { (latest.subject) }
                    ", version " (latest.version) ", " (latest.schema.kind) " schema " (latest.id)
                    details.fold {
                        summary { "Definition" }
                        (bytes::whole(&latest.subject, latest.schema.text.as_bytes()))
                    }
                }
            }
        }
    });
    parts::section("Schema", body)
}
