//! The one place that says which rights each page needs. A page that is not listed here does not exist.

use serde_json::{Map, Value, json};

use self::About::{Cluster, Named, Something, Subject};
use crate::page::Failure;
use crate::team::audit::Event;
use crate::team::rights::Right::{self, Change, Look, Read, Write};
use crate::visit::{Params, Visit};

#[derive(Clone, Copy, Debug)]
enum About {
    /// The page itself leaves out the names that the right does not cover.
    Something,
    /// All names.
    Cluster,
    /// The name in this field. A form that lacks it yet needs the right for some name.
    Named(&'static str),
    Subject,
}

const TOPIC: About = Named("topic");
const GROUP: About = Named("group");

#[rustfmt::skip] // a table
const PAGES: &[(&str, &[Right], About)] = &[
    ("overview",            &[Look],        Something),
    ("nodes",               &[Change],      Cluster),
    ("brokers",             &[Look],        Something),
    ("broker",              &[Look],        Something),
    ("topics",              &[Look],        Something),
    ("topics/unused",       &[Look],        Cluster),
    ("topics/create",       &[Change],      TOPIC),
    ("topic",               &[Look],        TOPIC),
    ("topic/partitions",    &[Look],        TOPIC),
    ("topic/configs",       &[Look],        TOPIC),
    ("topic/clients",       &[Look],        TOPIC),
    ("topic/change",        &[Change],      TOPIC),
    ("topic/purge",         &[Change],      TOPIC),
    ("topic/delete",        &[Change],      TOPIC),
    ("topic/analysis",      &[Read],        TOPIC),
    ("topic/dead-letters",  &[Read],        TOPIC),
    // Its plan also needs to write to each origin.
    ("topic/resend",        &[Read],        TOPIC),
    ("records",             &[Read],        TOPIC),
    ("records/events",      &[Read],        TOPIC),
    ("records/export",      &[Read],        TOPIC),
    ("records/export/outcome", &[Look],     TOPIC),
    ("records/histogram",   &[Look],        TOPIC),
    ("records/produce",     &[Write],       TOPIC),
    ("record",              &[Read],        TOPIC),
    ("record/download",     &[Read],        TOPIC),
    ("record/history",      &[Read],        TOPIC),
    ("record/send",         &[Read, Write], TOPIC),
    ("groups",              &[Look],        Something),
    ("group",               &[Look],        GROUP),
    ("group/reset",         &[Change],      GROUP),
    ("group/delete",        &[Change],      GROUP),
    ("group/delete-offsets", &[Change],     GROUP),
    ("query",               &[Read],        Something),
    ("schemas",             &[Look],        Something),
    ("schemas/register",    &[Change],      Subject),
    ("subject",             &[Look],        Subject),
    ("connectors",          &[Look],        Something),
    ("connector",           &[Look],        Named("connector")),
    ("connector/act",       &[Change],      Named("connector")),
    // A connector's config can make it read and write any topic.
    ("connectors/create",   &[Change],      Cluster),
    ("connector/change",    &[Change],      Cluster),
    ("acls",                &[Look],        Cluster),
    ("acls/add",            &[Change],      Cluster),
    ("acls/remove",         &[Change],      Cluster),
    ("reassignments",       &[Look],        Cluster),
    ("reassignments/plan",  &[Look],        Cluster),
    ("reassignments/start", &[Change],      Cluster),
    ("reassignments/cancel", &[Change],     Cluster),
    ("reassignments/stop",  &[Change],      Cluster),
    ("journal",             &[Look],        Cluster),
    ("entry",               &[Look],        Cluster),
    ("entry/undo",          &[Change],      Cluster),
];

/// The fields of a request that the audit log has. Others may hold records or secrets.
const NOTED: [&str; 14] = [
    "topic",
    "group",
    "source",
    "subject",
    "connector",
    "partition",
    "offset",
    "from",
    "until",
    "filter",
    "where",
    "key",
    "order",
    "sql",
];

pub fn pages() -> impl Iterator<Item = &'static str> {
    PAGES.iter().map(|(page, ..)| *page)
}

impl Visit {
    pub fn need(&self, right: Right, name: &str) -> Result<(), Failure> {
        if matches!(right, Write | Change) && self.shared.is_audit_topic(&self.cluster, name) {
            return Err(Failure::forbidden("This topic is the console's audit log."));
        }
        unless(self.rights.allow(right, name), right, &format!("'{name:.300}'"))
    }

    pub fn need_everywhere(&self, right: Right) -> Result<(), Failure> {
        unless(self.rights.allow_everywhere(right), right, "the whole cluster")
    }

    /// Returns the rights that the page takes.
    pub fn check(&self, page: &str, params: &Params) -> Result<&'static [Right], Failure> {
        let (_, rights, about) = PAGES
            .iter()
            .find(|(own, ..)| *own == page)
            .ok_or_else(|| Failure::missing("There is no such page."))?;
        // Some pages trim a name.
        let names = |field| params.exact(field).into_iter().chain(params.get(field));
        for &right in *rights {
            unless(self.rights.allow_somewhere(right), right, "anything in this cluster")?;
            match about {
                Something => {}
                Cluster => self.need_everywhere(right)?,
                Named(field) => names(field).try_for_each(|name| self.need(right, name))?,
                Subject => names("subject").try_for_each(|name| {
                    unless(self.rights.allow_subject(right, name), right, &format!("'{name:.300}'"))
                })?,
            }
        }
        params.get("topic").map_or(Ok(()), |topic| self.need(Look, topic))?;
        Ok(rights)
    }

    /// Every request passes this before its page is made.
    pub async fn enter(&self, page: &str) -> Result<(), Failure> {
        let reads = self.check(page, &self.params)?.contains(&Read);
        let is_only_a_form =
            page == "records" && !self.wants_json() || page == "query" && self.params.get("sql").is_none();
        if reads && !is_only_a_form {
            self.shared
                .note(Event::Read, Some(&self.caller), self.details(page))
                .await?;
        }
        Ok(())
    }

    pub async fn note_if_refused(&self, page: &str, failure: &Failure) {
        if failure.status == axum::http::StatusCode::FORBIDDEN {
            let mut details = self.details(page);
            details["reason"] = json!(failure.text);
            self.shared.note_anyway(Event::Refusal, &self.caller, details).await;
        }
    }

    /// Whether a link to this address of the cluster is of use.
    pub fn may_open(&self, url: &str) -> bool {
        let (path, query) = url.split_once('?').unwrap_or((url, ""));
        self.check(
            path.strip_prefix(&self.url("", &[])).unwrap_or(path),
            &Params::parse(query.as_bytes()),
        )
        .is_ok()
    }

    /// For the audit log.
    pub fn details(&self, page: &str) -> Value {
        let mut details = Map::from_iter([
            ("cluster".to_owned(), json!(self.cluster.given.name)),
            ("page".to_owned(), json!(page)),
        ]);
        for name in NOTED {
            let text = Vec::from_iter(self.params.all(name)).join("\n");
            details.extend((!text.is_empty()).then(|| (name.to_owned(), json!(text))));
        }
        details.into()
    }
}

fn unless(is_allowed: bool, right: Right, what: &str) -> Result<(), Failure> {
    is_allowed
        .then_some(())
        .ok_or_else(|| Failure::forbidden(format!("None of your roles may {} {what}.", right.verb())))
}
