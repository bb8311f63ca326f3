//! Fields with their labels. They show what the visit has in them.

use maud::{Html, html};

use crate::visit::Visit;

fn field(name: &str, label: &str, hint: &str, control: Html) -> Html {
    html! {
        div.field {
            label for=(name) { (label) }
            (control)
            @if !hint.is_empty() { small id={ (name) "-hint" } { (hint) } }
        }
    }
}

fn hint_id(name: &str, hint: &str) -> Option<String> {
    (!hint.is_empty()).then(|| format!("{name}-hint"))
}

pub fn text(visit: &Visit, name: &str, label: &str, hint: &str) -> Html {
    let control = html! {
        input id=(name) name=(name) value=[visit.params.exact(name)] aria-describedby=[hint_id(name, hint)]
            autocomplete="off" spellcheck="false";
    };
    field(name, label, hint, control)
}

/// With an example inside, where there is no room for a hint.
pub fn short(visit: &Visit, name: &str, label: &str, example: &str) -> Html {
    let control = html! {
        input id=(name) name=(name) value=[visit.params.exact(name)] placeholder=(example) autocomplete="off" spellcheck="false";
    };
    field(name, label, "", control)
}

pub fn area(name: &str, label: &str, hint: &str, text: Option<&str>) -> Html {
    // Browsers drop a line break at the start.
    let control = html! {
        textarea id=(name) name=(name) rows="5" aria-describedby=[hint_id(name, hint)] spellcheck="false" {
            "\n" (text.unwrap_or_default())
        }
    };
    field(name, label, hint, control)
}

/// Each choice is a value and its text.
pub fn select(visit: &Visit, name: &str, label: &str, choices: &[(&str, &str)]) -> Html {
    let control = html! {
        select id=(name) name=(name) {
            @for (value, text) in choices { option value=(value) selected[visit.params.get(name) == Some(value)] { (text) } }
        }
    };
    field(name, label, "", control)
}

pub fn check(visit: &Visit, name: &str, label: &str) -> Html {
    html! { label.check { input type="checkbox" name=(name) value="on" checked[visit.params.get(name).is_some()]; (label) } }
}

/// Passes fields of the visit on.
pub fn hidden(visit: &Visit, names: &[&str]) -> Html {
    let kept = visit.params.iter().filter(|(name, _)| names.contains(&name.as_str()));
    html! { @for (name, value) in kept { input type="hidden" name=(name) value=(value); } }
}

/// A button that posts these fields to a page, if the console takes this change from this visitor.
pub fn button(visit: &Visit, page: &str, fields: &[(&str, &dyn std::fmt::Display)], class: &str, text: Html) -> Html {
    html! {
        @if visit.offers_changes() && visit.may_open(&visit.url(page, fields)) {
            form method="post" action=(visit.url(page, &[])) {
                @for (name, value) in fields { input type="hidden" name=(name) value=(value.to_string()); }
                button class=(class) { (text) }
            }
        }
    }
}

/// A link to a form, if the console takes this change from this visitor.
pub fn link(visit: &Visit, url: String, class: &str, text: &str) -> Html {
    html! { @if visit.offers_changes() && visit.may_open(&url) { a class={ "button " (class) } href=(url) { (text) } } }
}
