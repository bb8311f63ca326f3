//! The records that have the key of one record, and how each differs from the one before.

use std::time::Duration;

use kt_records::path::Part;
use kt_records::search::Found;
use kt_records::{Decoder, Received, Record};
use maud::{Html, html};
use tokio::time::{Instant, timeout_at};

use super::record;
use super::records::query::{Query, cursor};
use crate::page::{Failure, Page};
use crate::parts::diff::diff;
use crate::parts::{self, Tone, bytes};
use crate::visit::Visit;

const MAX_VERSIONS: usize = 25;
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Compaction compares bytes, too.
#[derive(Debug)]
struct OnlyKey(Vec<u8>);

impl Decoder for OnlyKey {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        if record.key == Some(&self.0) {
            then(record);
        }
        Ok(())
    }
}

struct Version {
    heading: Html,
    name: String,
    /// Its start, and one byte more if it is longer.
    value: Option<Vec<u8>>,
}

impl Version {
    fn of(visit: &Visit, raw: &Record<'_>, r: &Received<'_>) -> Self {
        let name = format!("offset {} of partition {}", r.offset, r.partition);
        let heading = html! { (record::marks(raw)) (parts::time(r.timestamp.ms())) span.utc { " UTC" } ", " a href=(record::address(visit, "record", raw)) { (name) } };
        Self {
            heading,
            name,
            value: r
                .value
                .map(|value| value[..value.len().min(bytes::PAGE_BYTES + 1)].to_vec()),
        }
    }

    fn text(&self) -> Option<&str> {
        self.value
            .as_deref()
            .filter(|value| value.len() <= bytes::PAGE_BYTES)
            .and_then(|value| bytes::text(value, usize::MAX))
    }

    fn after(&self, earlier: Option<&Self>) -> Html {
        match (earlier.and_then(Self::text).zip(self.text()), &self.value) {
            (Some((old, new)), _) => diff(&self.name, old, new)
                .unwrap_or_else(|| html! { p.dim { "Nothing that is shown here has changed." } }),
            (None, Some(value)) if value.len() > bytes::PAGE_BYTES => {
                html! { p.dim { "This value is too large to compare." } }
            }
            (None, Some(value)) => bytes::whole(&self.name, value),
            (None, None) => html! { p.dim { "The key was deleted." } },
        }
    }
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let topic = visit.params.required("topic")?;
    if record::is_masked(visit, topic, Part::Key) {
        return Err(Failure::forbidden("The keys are masked for your roles."));
    }
    let of_record = visit.asking(visit.params.keeping(|name, _| name != "rest"));
    let ((key, shown), _) = record::read(&of_record, |raw, r| {
        (raw.received.key.map(Vec::from), bytes::coloured(r.key))
    })
    .await?;
    // Partitions may have been added, so the key can be in any.
    let everywhere = visit.asking(
        visit
            .params
            .keeping(|name, _| ["topic", "key_as", "value_as", "rest"].contains(&name))
            .with("limit", MAX_VERSIONS + 1),
    );
    let query = Query::of(&everywhere)?;
    let mut opened = query.open(&everywhere).await?;
    opened.selection.decoders.insert(
        0,
        Box::new(OnlyKey(key.ok_or_else(|| Failure::invalid("This record has no key."))?)),
    );
    let mut notes = Vec::from_iter(
        opened
            .gaps
            .iter()
            .map(ToString::to_string)
            .chain(opened.partitions.open_transactions()),
    );
    let (mut search, mut versions, mut rest, deadline) = (
        opened.search(&query),
        Vec::new(),
        Vec::new(),
        Instant::now() + TIME_LIMIT,
    );
    // The last one only serves to compare, and is the first of the next page.
    while versions.len() <= MAX_VERSIONS {
        rest = search.rest();
        if Instant::now() >= deadline {
            break;
        }
        match timeout_at(
            deadline,
            search.next(&opened.selection, &|raw, r| Version::of(visit, raw, r)),
        )
        .await
        .unwrap_or(Ok(Found::Progress))?
        {
            Found::Match(version) => versions.push(version),
            Found::Missing(gap) => notes.push(gap.to_string()),
            Found::Progress => {}
            Found::End => break,
        }
    }
    notes.extend(opened.warnings());
    let body = html! {
        p.lead { "The committed records with the key " code { (shown) } ", the newest first." }
        div.notices { @for note in &notes { (parts::notice(Tone::Warn, note)) } }
        @for (n, version) in versions.iter().take(MAX_VERSIONS).enumerate() { section { h2 { (version.heading) } (version.after(versions.get(n + 1))) } }
        @if rest.is_empty() { p.hint { "The topic has no older one. Compaction and retention may have removed some." } }
        @else { div.actions { a.button href=(visit.url_with("rest", cursor(&rest))) { "Look further back" } } }
    };
    Ok(Page::new("History of a key", body)
        .below("Topics", visit.url("topics", &[]))
        .below(topic, visit.url("records", &[("topic", &topic)])))
}
