//! What `kt analyze` finds in a topic, and the topics that nobody uses.

use std::time::Duration;

use kt_common::command::Command;
use kt_pipeline::analyze::unused::{self, Unused};
use kt_pipeline::analyze::{self, Analysis};
use kt_pipeline::{Pass, Source};
use kt_records::{LeaderTimeouts, Selection, Times};
use maud::{Html, html};
use serde_json::json;

use super::records::{self, decoders};
use crate::cluster::QUESTION_LIMIT;
use crate::page::{Failure, Page};
use crate::parts::list::{self, Column};
use crate::parts::{self, Tone, form, known, number, section, size};
use crate::visit::Visit;

/// Below the minute after which proxies give up.
const TIME_LIMIT: Duration = Duration::from_secs(45);
const DEFAULT_RECORDS: u64 = 100_000;

/// The topic of a visit, within its times.
pub async fn source(visit: &Visit) -> Result<Source, Failure> {
    let mut props = visit.cluster.consumer_props();
    props.set("isolation.level", "read_committed");
    props.set_default("fetch.max.bytes", "2097152");
    Ok(Source {
        admin: visit.cluster.admin().await?,
        props,
        topic: visit.params.required("topic")?.to_owned(),
        partition: None,
        times: Times {
            from: visit.params.time_ms("from")?,
            until: None,
        },
        patience: LeaderTimeouts {
            silent: QUESTION_LIMIT,
            ..LeaderTimeouts::default()
        },
    })
}

/// Runs a pass over a topic, which goes on if the browser leaves.
pub async fn in_turn<T>(
    visit: &Visit,
    pass: impl Future<Output = Result<T, kt_pipeline::Error>>,
) -> Result<T, Failure> {
    let _turn = records::turn(visit).await?;
    let too_long = |_| {
        Failure::invalid(format!(
            "The topic was not read within {TIME_LIMIT:?}. Choose fewer records, or use the command."
        ))
    };
    Ok(tokio::time::timeout(TIME_LIMIT, pass).await.map_err(too_long)??)
}

async fn find(visit: &Visit, last: u64) -> Result<Analysis, Failure> {
    let (source, selection) = (
        source(visit).await?,
        Selection {
            decoders: decoders::of(visit)?,
            filters: Vec::new(),
        },
    );
    let mut pass = Pass::over(&source).await?;
    let is_cut = pass.keep_newest(last);
    let mut found = in_turn(visit, analyze::topic(&source, pass, &selection, &|_, _| {})).await?;
    found
        .notes
        .extend(is_cut.then(|| "older records were skipped".to_owned()));
    #[cfg(feature = "schemas")]
    if let Some(registry) = visit.cluster.registry()? {
        found.name_versions(&registry);
    }
    // A reason may quote a value, and the first bytes of a binary one look like an id.
    if !visit.rights.masks(&source.topic).is_empty() {
        found
            .undecodable_examples
            .iter_mut()
            .for_each(|flaw| flaw.reason = "masked".to_owned());
        found.schemas.retain(|used| used.version.is_some());
    }
    Ok(found)
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let (topic, last) = (
        visit.params.required("topic")?,
        visit.params.number("last")?.unwrap_or(DEFAULT_RECORDS),
    );
    let found = find(visit, last).await?;
    let body = html! {
        (super::topic::tabs(visit, topic, "topic/analysis"))
        form.inline {
            (form::hidden(visit, &["topic"]))
            (form::short(visit, "last", "Newest records", "100000"))
            (form::short(visit, "from", "From time", "e.g. 2h ago"))
            button data-busy="Reading" { "Analyze" }
        }
        div.notices { @for note in found.gaps.iter().chain(&found.notes) { (parts::notice(Tone::Warn, format!("Note: {note}."))) } }
        @if found.records == 0 { (parts::empty("No records", "There is nothing to analyze.")) } @else { (findings(visit, &found)) }
    };
    let command = Command::new("analyze")
        .word(topic)
        .option("last", last)
        .options("from-time", visit.params.get("from"));
    Ok(Page::new(topic, body)
        .below("Topics", visit.url("topics", &[]))
        .command(visit.here(visit.with_registry(command)))
        .json(visit, || json!([found])))
}

fn findings(visit: &Visit, all: &Analysis) -> Html {
    let largest = all.partitions.iter().map(|share| share.bytes).fold(1, u64::max) as f64;
    let (shown, links) = list::paged(visit, "partitions", &all.partitions);
    let partitions = html! {
        @for share in shown {
            tr {
                th scope="row" { (share.partition) }
                td.number { (number(share.is_complete.then_some(share.records as i64))) }
                td.share { (parts::meter(share.bytes as f64 / largest, Tone::Plain)) (size(share.is_complete.then_some(share.bytes as i64))) }
            }
        }
    };
    let sizes = html! { @for (name, cells) in all.sizes() { tr { th scope="row" { (name) } @for cell in cells { td.number { (cell) } } } } };
    let facts = html! { @for (name, lines) in all.facts() { tr { th scope="row" { (name) } td.wrap.long { @for line in lines { div { (line) } } } } } };
    html! {
        (parts::figures(&[
            ("Records", number(Some(all.records as i64))),
            ("Their size", size(Some(all.bytes as i64))),
            ("Stored on one replica", size(Some(all.stored_bytes as i64))),
            ("Largest partition", known(all.skew.map(|skew| format!("{skew} × its share")))),
        ]))
        section.health.advising[!all.advice.is_empty()] aria-label="Advice" {
            p.title { @if all.advice.is_empty() { "No recommendations" } @else { "What to do" } }
            ul { @for advice in &all.advice { li { (advice) } } }
        }
        (section("Partitions", html! { (parts::table("Partitions", &["Partition", "#Records", "Size"], partitions)) (links) }))
        (section("Keys, codecs and schemas", html! { div.facts { (parts::table("Findings", &["What", "Found"], facts)) } }))
        (section("Sizes", parts::table("Sizes", &["Of", "#Least", "#Median", "#90 %", "#99 %", "#Most"], sizes)))
    }
}

pub async fn unused(visit: &Visit) -> Result<Page, Failure> {
    let idle = visit.params.get("idle").unwrap_or("7d");
    let (admin, length) = (
        visit.cluster.admin().await?,
        kt_common::time::parse_duration(idle).map_err(Failure::invalid)?,
    );
    let survey = in_turn(visit, unused::survey(&admin, length)).await?;
    let columns: [Column<&Unused>; 6] = [
        ("Name", Some(|a, b| a.topic.cmp(&b.topic))),
        ("State", None),
        ("#Records", Some(|a, b| a.records.cmp(&b.records))),
        ("#Size", Some(|a, b| a.disk_bytes.cmp(&b.disk_bytes))),
        ("#Replicas", Some(|a, b| a.replicas.cmp(&b.replicas))),
        ("#Groups", None),
    ];
    let cells = |own: &&Unused| {
        html! {
            th.wrap scope="row" { a href=(visit.topic_url(&own.topic)) { (own.topic) } }
            td { (parts::badge(if own.state == "unused" { Tone::Warn } else { Tone::Plain }, own.state)) }
            td.number { (number(own.records)) }
            td.number { (size(own.disk_bytes)) }
            td.number { (own.replicas) }
            td.number { (own.groups.len()) }
        }
    };
    let nothing = parts::empty("All topics are in use", "Each is written, and read by a group.");
    let body = html! {
        form.inline { (form::short(visit, "idle", "Look back", "7d")) button { "Look" } }
        div.notices { @for gap in &survey.gaps { (parts::notice(Tone::Warn, gap)) } }
        p.lead { "Topics that are " (survey.summary()) "." }
        (list::table(visit, ("Unused topics", nothing), &columns, survey.topics.iter().collect(), cells))
        @for note in &survey.notes { p.hint { "Note: " (note) "." } }
    };
    Ok(Page::new("Unused topics", body)
        .below("Topics", visit.url("topics", &[]))
        .command(visit.here(Command::new("analyze").option("idle", idle)))
        .json(visit, || json!(survey.topics)))
}
