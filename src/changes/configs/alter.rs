//! Changes the configs of a topic, a broker, a group or another resource.

use std::collections::HashMap;
use std::time::Duration;

use kt_client::admin::{
    Admin, AlterConfigOp, ConfigEntry, ConfigResource, ConfigSource, DescribeClusterOptions, DescribeConfigsOptions,
    OpType, ResourceType,
};
use kt_formats::boxed;
use kt_java::config_def::ConfigType;
use kt_java::config_keys;
use tokio::time::Instant;

use super::changes::{AlterConfigs, Setting, own_source, with_items, without_items};
use super::validation::describe_any_broker;
use super::{TOPICS_AT_ONCE, harms};
use crate::operations::{Error, Front, Progress, Warning};
use crate::plan::Change;
use crate::reassign::cordons::{self, Cordons};

/// How long to wait for the old values. They are only reported, so the change is also made without them.
const OLD_VALUES_LIMIT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigChanges {
    /// The values to set. Their names are distinct.
    pub added: Vec<(String, String)>,
    pub deleted: Vec<String>,
}

/// Items to append to a config that is a list, and to subtract from it.
#[derive(Clone, Debug, Default)]
pub struct ListChange {
    pub key: String,
    /// Separated by commas.
    pub appended: String,
    pub subtracted: String,
}

#[derive(Clone, Debug)]
pub struct ChangeConfigs {
    /// Each gets the same changes.
    pub resources: Vec<ConfigResource>,
    pub changes: ConfigChanges,
    pub lists: Vec<ListChange>,
    /// Reads the old values, and looks for harms. Kafka's script sends the change right away.
    pub checks_first: bool,
    /// How long to wait for a broker that the cluster does not list. Without this, the request waits until it times out.
    pub broker_wait: Option<Duration>,
}

#[derive(Debug)]
pub struct ConfigPlan {
    /// It does not depend on the old values that were read, so it cannot be out of date.
    pub change: AlterConfigs,
    /// What the change amounts to: each list is here with its new value.
    pub effect: ConfigChanges,
    /// The values before the change by name, as far as they could be read.
    pub old: HashMap<String, Setting>,
}

impl ConfigChanges {
    pub fn is_empty(&self) -> bool {
        self.added.is_empty() && self.deleted.is_empty()
    }

    pub fn added_names(&self) -> impl Iterator<Item = &str> {
        self.added.iter().map(|(name, _)| name.as_str())
    }

    pub fn deleted_names(&self) -> impl Iterator<Item = &str> {
        self.deleted.iter().map(String::as_str)
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.added_names().chain(self.deleted_names())
    }

    pub(crate) fn of(&self, resource: ConfigResource) -> AlterConfigs {
        let deletions = self.deleted.iter().map(AlterConfigOp::delete);
        let settings = self.added.iter().map(|(key, value)| AlterConfigOp::set(key, value));

        AlterConfigs {
            resource,
            ops: deletions.chain(settings).collect(),
        }
    }
}

impl ChangeConfigs {
    /// Returns a plan or an error for each resource, in their order. The resources share their requests.
    #[boxed]
    pub async fn plan(&self, admin: &Admin, front: &mut dyn Front) -> Vec<Result<ConfigPlan, Error>> {
        let mut all = Vec::new();

        for resources in self.resources.chunks(TOPICS_AT_ONCE) {
            let mut plans = Vec::new();
            for resource in resources {
                plans.push(self.begin_plan(admin, resource, front).await);
            }

            if !self.lists.is_empty() {
                self.add_lists(admin, &mut plans).await;
            }
            if self.checks_first {
                check_and_read_old_values(admin, &mut plans, front).await;
            }
            all.extend(plans);
        }
        all
    }

    async fn begin_plan(
        &self,
        admin: &Admin,
        resource: &ConfigResource,
        front: &mut dyn Front,
    ) -> Result<ConfigPlan, Error> {
        if let Some(limit) = self.broker_wait {
            wait_for_broker(admin, resource, limit, front).await?;
        }

        Ok(ConfigPlan {
            change: self.changes.of(resource.clone()),
            effect: self.changes.clone(),
            old: HashMap::new(),
        })
    }

    async fn add_lists(&self, admin: &Admin, plans: &mut [Result<ConfigPlan, Error>]) {
        let resources: Vec<_> = plans
            .iter()
            .flatten()
            .map(|plan| plan.change.resource.clone())
            .collect();
        let described = admin
            .describe_configs(&resources, DescribeConfigsOptions::default())
            .await;

        for (planned, (_, entries)) in plans.iter_mut().filter(|planned| planned.is_ok()).zip(described) {
            let Ok(plan) = planned else { continue };

            let added = match entries {
                Ok(entries) => self.plan_lists(admin, plan, entries).await,
                Err(e) => Err(e.into()),
            };
            if let Err(e) = added {
                *planned = Err(e);
            }
        }
    }

    async fn plan_lists(
        &self,
        admin: &Admin,
        plan: &mut ConfigPlan,
        mut entries: Vec<ConfigEntry>,
    ) -> Result<(), Error> {
        let resource = plan.change.resource.clone();

        // The cluster-wide defaults describe only the keys that are set.
        if resource.resource_type == ResourceType::Broker && resource.name.is_empty() {
            entries.extend(describe_any_broker(admin).await.unwrap_or_default());
        }

        for list in &self.lists {
            let entry = entries
                .iter()
                .find(|entry| entry.name == list.key)
                .filter(|entry| may_be_list(entry));
            let Some(entry) = entry else {
                return Err(Error::NotAList(list.key.clone()));
            };

            let old = entry.value.as_deref().unwrap_or_default();
            let new = without_items(&with_items(old, &list.appended), &list.subtracted);

            plan.change.ops.push(list.operation(&resource, entry, &new));
            plan.effect.added.push((list.key.clone(), new));
        }
        Ok(())
    }
}

/// Replaces each plan that has a harm by its refusal.
async fn check_and_read_old_values(admin: &Admin, plans: &mut [Result<ConfigPlan, Error>], front: &mut dyn Front) {
    for planned in plans.iter_mut() {
        let Ok(plan) = planned else { continue };

        if let Err(e) = check(admin, plan, front).await {
            *planned = Err(e);
        }
    }

    let touched = plans.iter().flatten();
    let touched: Vec<_> = touched
        .map(|plan| plan.effect.of(plan.change.resource.clone()))
        .collect();
    let present = AlterConfigs::read(&admin.with_timeout(OLD_VALUES_LIMIT), &touched).await;

    for (plan, present) in plans.iter_mut().flatten().zip(present) {
        for found in present.unwrap_or_default() {
            plan.old.insert(found.name, found.setting);
        }
    }
}

async fn check(admin: &Admin, plan: &ConfigPlan, front: &mut dyn Front) -> Result<(), Error> {
    let resource = &plan.change.resource;

    for harm in harms::of_values(resource, &plan.effect) {
        front.consent().permit(harm)?;
    }

    if resource.resource_type == ResourceType::Broker {
        for harm in harms::of_broker_keys(admin, plan).await {
            front.consent().permit(harm)?;
        }
        warn_of_cordon(admin, plan, front).await;
    }
    Ok(())
}

impl ListChange {
    /// Kafka's APPEND and SUBTRACT keep what another client changes meanwhile, and SET does not. But if the resource has no
    /// value of its own, they start from Kafka's default and not from the inherited value. So the whole list is set where
    /// that would make a difference.
    fn operation(&self, resource: &ConfigResource, entry: &ConfigEntry, new_value: &str) -> AlterConfigOp {
        let is_own = entry.source == own_source(resource);
        let default = default_for_lists(resource, entry);
        let extends_default = default.is_some_and(|default| with_items(default, new_value) == new_value);

        // The cluster-wide defaults of brokers do not describe an inherited value, so the journal would not know the result.
        let has_default =
            default.is_some() && default == entry.value.as_deref() && resource.resource_type != ResourceType::Broker;

        let (op, value) = match (self.appended.as_str(), self.subtracted.as_str()) {
            (items, "") if is_own => (OpType::Append, items),
            (_, "") if extends_default => (OpType::Append, new_value),
            ("", items) if is_own || has_default => (OpType::Subtract, items),
            _ => (OpType::Set, new_value),
        };

        AlterConfigOp {
            op,
            ..AlterConfigOp::set(&self.key, value)
        }
    }
}

/// The list from which APPEND and SUBTRACT start if the config is not set. `None` if it is not known.
fn default_for_lists<'a>(resource: &ConfigResource, entry: &'a ConfigEntry) -> Option<&'a str> {
    // The brokers that do not tell the type fail to append to a config that is not set (KAFKA-9644).
    ConfigType::from_code(entry.config_type)?;

    let definitions = match resource.resource_type {
        _ if entry.source == ConfigSource::DefaultConfig => return Some(entry.value.as_deref().unwrap_or_default()),
        ResourceType::Topic => config_keys::TOPIC,
        ResourceType::Broker => config_keys::BROKER,
        _ => return None,
    };
    Some(definitions.get(&entry.name)?.default.unwrap_or_default())
}

/// Brokers before Kafka 2.6 do not tell the type. The value of a sensitive config is not known.
fn may_be_list(entry: &ConfigEntry) -> bool {
    !entry.is_sensitive && ConfigType::from_code(entry.config_type).is_none_or(|kind| kind == ConfigType::List)
}

/// With fewer than three other brokers, applications can no longer create their topics with the usual three replicas.
async fn warn_of_cordon(admin: &Admin, plan: &ConfigPlan, front: &mut dyn Front) {
    const USUAL_FACTOR: usize = 3;

    let cordons_all = plan
        .effect
        .added
        .iter()
        .any(|(key, value)| key == cordons::CONFIG && value.trim() == "*");
    if !cordons_all {
        return;
    }
    let Ok(broker) = plan.change.resource.name.parse::<i32>() else {
        return;
    };
    let Ok((cluster, cordons)) = tokio::try_join!(admin.cluster(), Cordons::read(admin)) else {
        return;
    };

    let others = cluster
        .nodes
        .keys()
        .filter(|id| **id != broker && !cordons.brokers.contains(id))
        .count();
    if others < USUAL_FACTOR {
        front.warn(Warning::CordonBlocksTopics { broker, others });
    }
}

/// A request about one broker goes to that broker, so it would only time out while the cluster does not list it.
/// Returns at once for any other resource. Controllers can also change a broker that is down.
#[boxed]
pub async fn wait_for_broker(
    admin: &Admin,
    resource: &ConfigResource,
    limit: Duration,
    front: &mut dyn Front,
) -> Result<(), Error> {
    let is_of_broker = matches!(
        resource.resource_type,
        ResourceType::Broker | ResourceType::BrokerLogger
    );
    let Ok(id) = resource.name.parse::<i32>() else {
        return Ok(());
    };
    if !is_of_broker || admin.uses_controllers() || admin.cluster().await?.nodes.contains_key(&id) {
        return Ok(());
    }

    let deadline = Instant::now() + limit;
    let mut backoff = admin.backoff().for_polling();
    loop {
        let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
        let mut listed: Vec<i32> = cluster.nodes.iter().map(|node| node.id).collect();
        if listed.contains(&id) {
            return Ok(());
        }
        if Instant::now() >= deadline {
            listed.sort();
            return Err(Error::UnlistedBroker { id, listed });
        }

        front.progress(Progress::WaitingForBroker(id));
        backoff.wait().await;
        admin.forget_readings();
    }
}
