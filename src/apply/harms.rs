//! The harms in what files declare. Those that any plan can have are found by [`kt_changes::plan::harms`].

use kt_changes::acls::flaws;
use kt_changes::acls::rules::Rules;
use kt_changes::configs::alter::ConfigChanges;
use kt_changes::configs::harms::of_values;
use kt_changes::plan::change_set::value;
use kt_changes::plan::harms::of_omissions;
use kt_changes::plan::{Edit, Resource, State};
use kt_client::admin::{Admin, ResourceType};
use kt_common::harm::{Consent, Harm, HarmId, Refused};
use kt_common::spelling::near_miss_of;
use kt_formats::boxed;

/// Refuses the ACLs and configs that `kt acls add` and `kt configs set` refuse, a mistyped `--keep-config`, and an
/// omitted retention.
#[boxed]
pub async fn check(admin: &Admin, edits: &[Edit], kept_configs: &[String], consent: Consent) -> Result<(), Refused> {
    let mut new_acls = Rules::new();

    for edit in edits.iter().filter(|edit| edit.is_change()) {
        match &edit.thing {
            Resource::Acl { acl } if edit.after != State::Absent => {
                let entries = new_acls.entry(acl.pattern.clone()).or_default();
                entries.insert(acl.entry.clone());
            }
            Resource::Config { resource, key } if resource.resource_type == ResourceType::Topic => {
                if let Some(pattern) = kept_configs.iter().find(|pattern| is_meant_for(pattern, key)) {
                    consent.permit(unkept_config(pattern, key, &resource.name))?;
                }

                let changes = ConfigChanges {
                    added: Vec::from_iter(value(&edit.after).map(|value| (key.clone(), value))),
                    deleted: Vec::new(),
                };
                for harm in of_values(resource, &changes) {
                    consent.permit(harm)?;
                }
            }
            _ => {}
        }
    }

    if let Some(harm) = of_omissions(admin, edits).await {
        consent.permit(harm)?;
    }

    flaws::check(admin, &new_acls, consent).await
}

/// Whether a regular expression that does not match `key` would match it as a list or a glob, or without a typo.
fn is_meant_for(pattern: &str, key: &str) -> bool {
    let literal = pattern.replace('\\', "");

    literal
        .split([',', '|'])
        .map(str::trim)
        .any(|item| match item.split_once('*') {
            Some((start, end)) => key.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
            None => item == key || near_miss_of(item, [key]).is_some(),
        })
}

fn unkept_config(pattern: &str, key: &str, topic: &str) -> Harm {
    Harm::new(
        HarmId::UNMATCHED_GUARD,
        format!("--keep-config '{pattern}' does not match {key}, which would change in topic {topic}"),
        format!("write a regular expression that matches the whole name, or add --keep-config {key}"),
    )
}
