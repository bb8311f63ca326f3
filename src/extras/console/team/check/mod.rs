//! Checks a team's configuration against its clusters, and shows what a user would see. It changes nothing.

mod inventory;
pub(super) mod lint;
mod masks;

use std::sync::Arc;
use std::time::Duration;

use kt_formats::boxed;
use kt_formats::check::Truth;

use self::inventory::Inventory;
pub use self::inventory::{InspectionError, UserView, VisibleResource};
use self::masks::MaskCheck;
use super::Person;
use super::audit::Audit;
use super::config::Config;
use super::file::Line;
use crate::cluster::{Cluster, QUESTION_LIMIT};
use crate::{Options, Shared};

/// How many topics are sampled for each mask when the console starts.
const TOPICS_AT_START: usize = 20;

/// A mistake in a configuration, or a part that could not be checked.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Finding {
    pub is_correct: Truth<()>,
    /// Begins with the file and the line.
    pub message: String,
}

impl Finding {
    fn mistake(line: &Line, message: &str) -> Self {
        Self {
            is_correct: Truth::No,
            message: line.error(message).to_string(),
        }
    }

    fn unknown(line: &Line, message: &str) -> Self {
        Self {
            is_correct: Truth::Unknown(()),
            ..Self::mistake(line, message)
        }
    }
}

/// A configured console that does not serve. Its requests to registries and Connect workers block.
pub struct Inspection {
    shared: Shared,
    cluster_lines: Vec<Line>,
    warnings: Vec<Finding>,
    timeout: Duration,
}

impl std::fmt::Debug for Inspection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Inspection").finish_non_exhaustive()
    }
}

impl Config {
    /// `clusters` are those of this configuration, in order. `timeout` applies to each Kafka request.
    pub fn inspect(self, clusters: Vec<Cluster>, timeout: Duration) -> Inspection {
        let options = Options {
            host: self.host,
            port: self.port,
            clusters,
            is_read_only: true,
            journal: None,
        };

        Inspection {
            shared: Shared {
                roles: self.roles,
                audit: self.audit.map(|(sink, _)| Audit::new(sink)).unwrap_or_default(),
                ..Shared::new(options, self.port)
            },
            cluster_lines: self.clusters.into_iter().map(|cluster| cluster.line).collect(),
            warnings: self.warnings,
            timeout,
        }
    }
}

impl Inspection {
    /// Returns nothing if all clusters respond, and every name and mask matches something.
    #[boxed]
    pub async fn check(&self) -> Vec<Finding> {
        let mut findings = self.warnings.clone();
        let mut inventories = Vec::new();

        for (cluster, line) in self.shared.clusters.iter().zip(&self.cluster_lines) {
            match Inventory::of_everything(cluster, self.timeout).await {
                Ok(inventory) => inventories.push(inventory),
                Err(e) => findings.push(Finding::unknown(
                    line,
                    &format!("cluster {} cannot be checked: {e}", cluster.given.name),
                )),
            }
        }

        for role in &self.shared.roles {
            let Some(inventories) = inventory::of_role(&self.shared, role, &inventories) else {
                continue;
            };

            for name in role.names.iter().filter(|name| name.as_str() != "*") {
                if !inventories.iter().any(|inventory| inventory.has_match(name)) {
                    let message = format!(
                        "the name '{}' of role {} matches no topic, group, connector or subject",
                        name.as_str(),
                        role.name
                    );
                    findings.push(Finding::mistake(&role.line, &message));
                }
            }
        }

        let masks = MaskCheck {
            shared: &self.shared,
            inventories: &inventories,
            max_topics: usize::MAX,
            timeout: self.timeout,
        };
        findings.extend(masks.run().await);
        findings
    }

    /// Returns a view of each cluster in which the user has a role.
    ///
    /// # Errors
    /// The resources of such a cluster cannot be listed.
    #[boxed]
    pub async fn view_as(&self, user: &str, groups: &[String]) -> Result<Vec<UserView>, InspectionError> {
        let person = Person {
            name: user.to_owned(),
            groups: groups.to_vec(),
            ..Person::default()
        };
        let mut views = Vec::new();

        for cluster in &self.shared.clusters {
            let rights = self.shared.rights_of(Some(&person), cluster);

            if !rights.roles().is_empty() {
                let inventory = Inventory::of_everything(cluster, self.timeout).await?;
                views.push(inventory.view(&self.shared, &rights));
            }
        }
        Ok(views)
    }
}

/// Logs the masks that hide nothing. Clusters that are down are skipped, since their pages report that.
pub async fn warn_of_idle_masks(shared: Arc<Shared>) {
    let timeout = QUESTION_LIMIT * 2;
    let mut inventories = Vec::new();

    for cluster in &shared.clusters {
        let has_masks = shared
            .roles
            .iter()
            .any(|role| !role.masks.is_empty() && role.applies_in(&cluster.given.name));
        if has_masks {
            inventories.extend(Inventory::of_topics(cluster, timeout).await.ok());
        }
    }

    let masks = MaskCheck {
        shared: &shared,
        inventories: &inventories,
        max_topics: TOPICS_AT_START,
        timeout,
    };
    for finding in masks.run().await {
        tracing::warn!("{}", finding.message);
    }
}
