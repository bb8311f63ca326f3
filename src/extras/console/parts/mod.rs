//! The pieces that pages are made of.

pub mod bytes;
pub mod chart;
pub mod configs;
pub mod diff;
pub mod edits;
pub mod form;
pub mod json;
pub mod list;
pub mod replicas;

use kt_common::time::rough_duration;
use kt_common::visibility::Visibility;
use kt_health::lag::Verdict;
use maud::{Html, ToHtml, html};

use crate::cache::Loaded;
use crate::watch::Seen;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tone {
    Good,
    Warn,
    Bad,
    Plain,
}

impl Tone {
    fn class(self) -> &'static str {
        match self {
            Self::Good => "good",
            Self::Warn => "warn",
            Self::Bad => "bad",
            Self::Plain => "plain",
        }
    }
}

pub fn badge(tone: Tone, text: impl ToHtml) -> Html {
    html! { span class={ "badge " (tone.class()) } { (text) } }
}

pub fn notice(tone: Tone, text: impl ToHtml) -> Html {
    html! { p class={ "notice " (tone.class()) } role=(if tone == Tone::Bad { "alert" } else { "status" }) { (text) } }
}

pub fn verdict(verdict: Verdict) -> Html {
    let tone = match verdict {
        Verdict::Ok => Tone::Good,
        Verdict::Warn | Verdict::Unknown => Tone::Warn,
        _ => Tone::Bad,
    };
    badge(tone, verdict.name())
}

/// `1,234,567`
pub fn digits(number: i64) -> String {
    let plain = number.unsigned_abs().to_string();
    let groups = plain.as_bytes().rchunks(3).rev().map(String::from_utf8_lossy);
    format!(
        "{}{}",
        if number < 0 { "-" } else { "" },
        Vec::from_iter(groups).join(",")
    )
}

/// What is not known is never shown as 0.
pub fn known(value: Option<impl ToHtml>) -> Html {
    html! { @if let Some(value) = value { (value) } @else { span.dim title="Unknown" { "–" } } }
}

pub fn number(value: Option<i64>) -> Html {
    known(value.map(digits))
}

pub fn amount(count: usize) -> String {
    digits(count.try_into().unwrap_or(i64::MAX))
}

pub fn size(bytes: Option<i64>) -> Html {
    known(bytes.map(
        |bytes| html! { data value=(bytes) title={ (digits(bytes)) " bytes" } { (kt_common::words::size(bytes)) } },
    ))
}

/// From a second on, in whole seconds.
pub fn duration(ms: Option<i64>) -> Html {
    known(ms.map(|ms| match ms {
        0 => "0".to_owned(),
        _ => rough_duration(ms),
    }))
}

pub fn rate(per_second: Option<f64>) -> Html {
    let text = |rate: f64| {
        if rate > 0.0 && rate < 9.95 {
            format!("{rate:.1}")
        } else {
            digits(rate.round() as i64)
        }
    };
    known(per_second.map(|rate| text(rate) + "/s"))
}

/// In UTC, like the times in commands. `times.mjs` can convert it to the browser's zone.
pub fn time(ms: Option<i64>) -> Html {
    let shown = |ms| match chrono::DateTime::from_timestamp_millis(ms) {
        Some(time) => html! {
            time datetime=(time.format("%Y-%m-%dT%H:%M:%S%.3fZ")) { (time.format("%Y-%m-%d %H:%M:%S%.3f")) }
        },
        None => html! { (ms) },
    };
    known(ms.filter(|ms| *ms != -1).map(shown))
}

pub fn ids(ids: &[i32]) -> String {
    Vec::from_iter(ids.iter().map(i32::to_string)).join(", ")
}

/// A bar that is filled to a share from 0 to 1. The text beside it has to say the same.
pub fn meter(share: f64, tone: Tone) -> Html {
    let width = format!("{:.1}%", share.clamp(0.0, 1.0) * 100.0);
    html! { svg class={ "meter " (tone.class()) } aria-hidden="true" { rect width=(width) height="100%" {} } }
}

pub fn figures(all: &[(&str, Html)]) -> Html {
    html! { dl.figures { @for (name, value) in all { div { dt { (name) } dd { (value) } } } } }
}

pub fn section(title: &str, body: Html) -> Html {
    html! { section { h2 { (title) } (body) } }
}

/// The zone is hidden while times are local.
fn heading_text(heading: &str) -> Html {
    match heading.strip_suffix(" (UTC)") {
        Some(text) => html! { (text) span.utc { " (UTC)" } },
        None => html! { (heading.trim_start_matches('#')) },
    }
}

/// Headings that begin with `#` are those of numbers.
pub fn table(name: &str, headings: &[&str], rows: Html) -> Html {
    let heading = |text: &str| html! { th.number[text.starts_with('#')] scope="col" { (heading_text(text)) } };
    table_with(name, html! { @for text in headings { (heading(text)) } }, rows)
}

/// A table that is wider than the screen scrolls by itself, also by keyboard.
pub fn table_with(name: &str, headings: Html, rows: Html) -> Html {
    html! {
        div.scroll tabindex="0" role="group" aria-label=(name) {
            table aria-label=(name) { thead { tr { (headings) } } tbody { (rows) } }
        }
    }
}

pub fn empty(title: &str, advice: impl ToHtml) -> Html {
    html! { div.state { p.title { (title) } p { (advice) } } }
}

pub fn loading(what: &str) -> Html {
    html! { div.state role="status" { p.waiting { (what) } } }
}

/// One line in place of a section's table.
pub fn note(text: impl ToHtml) -> Html {
    html! { p.note { (text) } }
}

/// Shows a value from a cache, or why it is missing.
pub fn loaded<T>(value: &Loaded<T>, show: impl FnOnce(&T) -> Html) -> Html {
    match value.as_deref() {
        Some(Ok(value)) => show(value),
        Some(Err(failure)) => note(format!("Unavailable: {}", failure.text)),
        None => html! { p.note.waiting { "Loading" } },
    }
}

/// Says what the figures of the watch lack.
pub fn caveats(seen: &Seen) -> Html {
    html! {
        div.notices {
            @if let Some(why) = seen.troubles.iter().flatten().next() {
                (notice(Tone::Warn, format!("These figures may be out of date: {why}")))
            }
            @for gap in seen.report.iter().flat_map(|report| &report.survey.gaps) { (notice(Tone::Warn, gap)) }
            @if let Some(caveat) = seen.report.as_ref().and_then(|report| hidden_by_acls(report.survey.visibility)) {
                (notice(Tone::Plain, caveat))
            }
        }
    }
}

/// The commands speak of "this user". A visitor would take that for their own account, and not for the console's.
fn hidden_by_acls(visibility: Visibility) -> Option<&'static str> {
    match (visibility.lacks_topics, visibility.lacks_groups) {
        (false, false) => None,
        (true, false) => Some(
            "Note that the console's Kafka principal is not allowed to describe all topics, \
             so offsets in the others are hidden.",
        ),
        (false, true) => Some(
            "Note that the console's Kafka principal is not allowed to describe the cluster, \
             so groups without the Describe permission are hidden.",
        ),
        (true, true) => Some(
            "Note that only the groups and topics that the console's Kafka principal is allowed to describe are shown.",
        ),
    }
}

#[test]
fn numbers_are_grouped() {
    assert_eq!(
        [0, 999, 1000, -1_234_567].map(digits),
        ["0", "999", "1,000", "-1,234,567"]
    );
    assert_eq!(
        [0.0, 0.26, 1234.5].map(|n| rate(Some(n)).into_string()),
        ["0/s", "0.3/s", "1,235/s"]
    );
}
