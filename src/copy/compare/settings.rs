//! Compares the partitions, configs and ACLs of a topic and its copy.

use std::collections::BTreeMap;

use kt_client::admin::ResourceType;

use crate::cluster::prepare::{MAX_BYTES, stays_behind};
use crate::cluster::survey;
use crate::error::Result;
use crate::inventory::Topic;
use crate::source::Source;

/// Also those that a cluster's topic has by default.
async fn all_configs(topic: &Topic, side: &Source) -> Result<BTreeMap<String, String>> {
    let Some(admin) = side.admin() else {
        return Ok(topic.configs.clone().unwrap_or_default());
    };
    let entries = survey::configs(admin, ResourceType::Topic, std::slice::from_ref(&topic.name))
        .await
        .remove(0)?;
    Ok(entries
        .into_iter()
        .filter_map(|entry| Some((entry.name, entry.value?)))
        .collect())
}

/// A config counts if either side sets it for the topic.
pub(super) async fn differences([topic, copy]: [&Topic; 2], [source, target]: [&Source; 2]) -> Result<Vec<String>> {
    let mut found = Vec::new();
    let (here, there) = (topic.partitions.len(), copy.partitions.len());
    found.extend((here != there).then(|| format!("it has {here} partitions in the source, and {there} in the target")));
    if let Some((own, theirs)) = topic
        .configs
        .as_ref()
        .zip(copy.configs.as_ref())
        .filter(|(own, theirs)| own != theirs)
    {
        let (mut here, there) = (all_configs(topic, source).await?, all_configs(copy, target).await?);
        here.extend(
            topic
                .max_message_bytes
                .map(|bytes| (MAX_BYTES.to_owned(), bytes.to_string())),
        );
        let keys = own.keys().chain(theirs.keys().filter(|key| !own.contains_key(*key)));
        for key in keys.filter(|key| !stays_behind(key) && here.get(*key) != there.get(*key)) {
            let [here, there] = [&here, &there].map(|configs| configs.get(key).map_or("not set", String::as_str));
            found.push(format!("{key} is {here} in the source, and {there} in the target"));
        }
    }
    if let (Some(own), Some(theirs)) = (&topic.acls, &copy.acls) {
        for (has, lacks, side) in [(own, theirs, "target"), (theirs, own, "source")] {
            for acl in has.iter().filter(|acl| !lacks.contains(acl)) {
                found.push(format!(
                    "the {side} lacks the ACL {:?} {:?} for {}",
                    acl.permission, acl.operation, acl.principal
                ));
            }
        }
    }
    Ok(found
        .iter()
        .map(|what| format!("topic {}: {what}", topic.name))
        .collect())
}
