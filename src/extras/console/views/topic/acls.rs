//! The ACLs that apply to a topic: by its name, by a prefix, or by the wildcard.

use kt_client::admin::{AclBinding, AclBindingFilter, AclResourceType, PatternType, ResourcePattern};
use kt_formats::wire::ErrorCode;
use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::Failure;
use crate::parts;
use crate::views::acls::{HEADINGS, cells};
use crate::visit::Visit;

const MAX_SHOWN: usize = 100;

/// Returns `None` if the cluster has no authorizer.
async fn load(cluster: &Opened, topic: &str) -> Result<Option<Vec<AclBinding>>, Failure> {
    let pattern = ResourcePattern {
        resource_type: AclResourceType::Topic,
        name: topic.to_owned(),
        pattern_type: PatternType::Match,
    };
    let filter = AclBindingFilter {
        pattern: Some(pattern),
        entry: None,
    };

    let mut acls = match cluster.admin().await?.describe_acls(&filter).await {
        Err(e) if e.code == ErrorCode::SECURITY_DISABLED => return Ok(None),
        acls => acls?,
    };
    acls.sort_by(|a, b| (&a.entry, &a.pattern).cmp(&(&b.entry, &b.pattern)));
    Ok(Some(acls))
}

pub async fn section(visit: &Visit, topic: &str) -> Html {
    if !visit.may_open("acls") {
        return Html::default();
    }

    let acls = visit.cluster.topic_parts.acls.get(visit, topic, load).await;
    let body = parts::loaded(&acls, |acls| match acls.as_deref() {
        None => parts::note("This cluster has no authorizer, so every client has access."),
        Some([]) => parts::note("No ACL applies to this topic."),
        Some(acls) => html! {
            (parts::table("ACLs", &HEADINGS, html! { @for acl in acls.iter().take(MAX_SHOWN) { tr { (cells(acl)) } } }))
            @if acls.len() > MAX_SHOWN { p.hint { "And " (parts::amount(acls.len() - MAX_SHOWN)) " more." } }
        },
    });
    parts::section("ACLs", body)
}
