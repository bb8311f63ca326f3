//! Long lists. The server filters, sorts and pages them, so a browser never gets more than a page of rows.

use std::cmp::Ordering;

use maud::{Html, html};

use super::{amount, empty, table_with};
use crate::visit::Visit;

const ROWS: usize = 100;

/// Its heading, with a `#` before that of numbers, and how it sorts, if it does.
pub type Column<T> = (&'static str, Option<fn(&T, &T) -> Ordering>);

/// The field that filters while one types. It keeps the rest of the address.
pub fn filter(visit: &Visit, label: &str, more: Html) -> Html {
    let kept = visit
        .params
        .iter()
        .filter(|(name, _)| !["q", "page", "internal", "done"].contains(&name.as_str()));
    html! {
        form.filter role="search" aria-label=(label) data-filter {
            input type="search" name="q" value=[visit.params.exact("q")] aria-label=(label) placeholder=(label)
                aria-keyshortcuts="/" autocomplete="off" spellcheck="false";
            (more)
            @for (name, value) in kept { input type="hidden" name=(name) value=(value); }
        }
    }
}

/// Whether a text has all words of the filter, in any case.
pub fn matcher(visit: &Visit) -> impl Fn(&str) -> bool + use<> {
    let words = Vec::from_iter(
        visit
            .params
            .get("q")
            .unwrap_or_default()
            .split_whitespace()
            .map(str::to_lowercase),
    );
    move |text| {
        let text = text.to_lowercase();
        words.iter().all(|word| text.contains(word))
    }
}

/// The items of the page that the address asks for, and the links to the others.
pub fn paged<'a, T>(visit: &Visit, name: &str, all: &'a [T]) -> (&'a [T], Html) {
    let last = all.len().div_ceil(ROWS).max(1);
    let page = visit
        .params
        .number("page")
        .ok()
        .flatten()
        .unwrap_or(1_usize)
        .clamp(1, last);
    let (start, end) = ((page - 1) * ROWS, (page * ROWS).min(all.len()));
    let links = html! {
        @if last > 1 {
            nav.pages aria-label={ "Pages of " (name) } {
                span { (amount(start + 1)) " to " (amount(end)) " of " (amount(all.len())) }
                @if page > 1 { a.button href=(visit.url_with("page", page - 1)) rel="prev" { "Previous" } }
                @if page < last { a.button href=(visit.url_with("page", page + 1)) rel="next" { "Next" } }
            }
        }
    };
    (&all[start..end], links)
}

/// `items` have passed the filter, and are in the order for a visit that asks for none. `nothing` stands for an empty list.
pub fn table<T>(
    visit: &Visit,
    (name, nothing): (&str, Html),
    columns: &[Column<T>],
    mut items: Vec<T>,
    row: impl Fn(&T) -> Html,
) -> Html {
    if items.is_empty() {
        let unmatched = |words| empty("Nothing matches", format!("No name has “{words}”."));
        return html! { div { (visit.params.get("q").map_or(nothing, unmatched)) } };
    }
    let sort = visit.params.get("sort").unwrap_or_default();
    let (key, is_descending) = (sort.trim_start_matches('-'), sort.starts_with('-'));
    let mut headings = Vec::new();
    for (heading, compare) in columns {
        let (text, is_number) = (heading.trim_start_matches('#'), heading.starts_with('#'));
        let own = text.to_lowercase().replace(' ', "_");
        let chosen = compare.filter(|_| own == key);
        if let Some(compare) = chosen {
            items.sort_by(|a, b| if is_descending { compare(b, a) } else { compare(a, b) });
        }
        let descends_next = if chosen.is_some() { !is_descending } else { is_number };
        let next = visit
            .params
            .clone()
            .with("page", 1)
            .with("sort", format!("{}{own}", if descends_next { "-" } else { "" }));
        headings.push(html! {
            th.number[is_number] scope="col" aria-sort=[chosen.map(|_| if is_descending { "descending" } else { "ascending" })] {
                @if compare.is_some() { a href=(next.query()) { (text) } } @else { (super::heading_text(text)) }
            }
        });
    }
    let (shown, links) = paged(visit, name, &items);
    let rows = html! { @for item in shown { tr { (row(item)) } } };
    html! { div { (table_with(name, html! { @for heading in &headings { (heading) } }, rows)) (links) } }
}
