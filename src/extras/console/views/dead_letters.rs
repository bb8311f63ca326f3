//! The dead letters of a topic, by origin and cause.

use kt_common::command::Command;
use kt_pipeline::dead_letters::{Choice, Custom, DEFAULT_MAX_ATTEMPTS, Fate, Group, Survey};
use maud::{Html, html};

use super::analysis;
use crate::page::{Failure, Page};
use crate::parts::{self, Tone, form, known};
use crate::team::mask::{Field, HIDDEN};
use crate::team::quotes::is_error_name;
use crate::team::rights::Right;
use crate::visit::Visit;

/// The fields that choose letters, each with its option.
const CHOOSING: [(&str, &str); 5] = [
    ("cause", "cause"),
    ("origin", "origin"),
    ("from", "from-time"),
    ("topic_header", "topic-header"),
    ("cause_header", "cause-header"),
];

pub fn command(visit: &Visit, words: &str) -> Result<Command, Failure> {
    let command = Command::new(words).word(visit.params.required("topic")?);
    Ok(visit.here(CHOOSING.iter().fold(command, |command, (field, option)| {
        command.options(option, visit.params.get(field))
    })))
}

pub async fn survey(visit: &Visit) -> Result<Survey, Failure> {
    let (mut source, text) = (analysis::source(visit).await?, |field| {
        visit.params.get(field).map(str::to_owned)
    });
    if visit
        .rights
        .masks(&source.topic)
        .iter()
        .any(|field| matches!(field, Field::Header(_)))
    {
        return Err(Failure::forbidden(
            "This page needs the topic's headers, and some of them are masked for your roles.",
        ));
    }

    let is_masked = !visit.rights.masks(&source.topic).is_empty();
    let reads_causes = text("cause").is_some() || visit.params.get("topic_header").is_some_and(is_error_name);
    if is_masked && reads_causes {
        return Err(Failure::forbidden(
            "Causes can quote fields that are masked for your roles, so you cannot select records by cause.",
        ));
    }

    // The same client sends them back.
    source.admin = source.admin.with_timeout(crate::change::TIME_LIMIT);
    let headers = Custom {
        topic: text("topic_header"),
        cause: text("cause_header"),
        ..Custom::default()
    };
    let choice = Choice {
        cause: text("cause"),
        origin: text("origin"),
        headers,
        max_attempts: DEFAULT_MAX_ATTEMPTS,
        ..Choice::default()
    };
    let mut survey = analysis::in_turn(visit, Survey::take(source, choice, &|_, _| {})).await?;

    if is_masked {
        for group in &mut survey.groups {
            group.message = group.message.take().map(|_| HIDDEN.to_owned());
            // Some writers append the message to the exception's class.
            group.class.take_if(|class| class.contains([':', ' ']));
        }
    }
    Ok(survey)
}

pub fn table(visit: &Visit, topic: &str, survey: &Survey) -> Html {
    let tone = |fate: Fate| match fate {
        Fate::Resent => Tone::Good,
        Fate::Waiting | Fate::Unconfirmed => Tone::Warn,
        _ => Tone::Plain,
    };
    let rows = html! {
        @for group in &survey.groups {
            tr {
                th.wrap.long scope="row" {
                    a href=(visit.url("record", &[("topic", &topic), ("partition", &group.partition), ("offset", &group.offset)])) {
                        (group.message.as_deref().unwrap_or("No cause is given"))
                    }
                    @if let Some(class) = &group.class { div.dim { code { (class) } } }
                }
                td { (known(group.origin.as_ref())) }
                td.number { (parts::amount(group.count)) }
                td { (parts::badge(tone(group.fate), group.fate.name())) }
                td.time { div { (parts::time(group.first_ms)) } div { (parts::time(group.last_ms)) } }
            }
        }
    };
    let mut notes = [survey.pass.gaps.clone(), survey.notes(), survey.obstacles()].concat();
    notes.extend(
        survey
            .ledger_error
            .as_ref()
            .map(|e| format!("The replay history cannot be read: {e}")),
    );
    html! {
        div.notices { @for note in notes { (parts::notice(Tone::Warn, note)) } }
        (parts::table("Dead letters", &["Cause", "Origin", "#Records", "State", "First and last (UTC)"], rows))
    }
}

pub async fn page(visit: &Visit) -> Result<Page, Failure> {
    let (topic, found) = (visit.params.required("topic")?, survey(visit).await);
    let found = match found {
        // The form can mend the others.
        Err(failure) if visit.wants_json() || failure.status != axum::http::StatusCode::BAD_REQUEST => {
            return Err(failure);
        }
        found => found,
    };
    let is_plain = |survey: &Survey| {
        survey.pass.gaps.is_empty()
            && survey
                .groups
                .iter()
                .all(|group| group.origin.is_none() && group.message.is_none())
    };
    let body = html! {
        (super::topic::tabs(visit, topic, "topic/dead-letters"))
        form.search {
            (form::hidden(visit, &["topic"]))
            (form::short(visit, "cause", "Cause", "any"))
            (form::short(visit, "origin", "Origin", "any"))
            (form::short(visit, "from", "From time", "e.g. 2h ago"))
            (form::short(visit, "topic_header", "Header with the origin", "a known one"))
            (form::short(visit, "cause_header", "Header with the cause", "a known one"))
            button data-busy="Reading" { "List" }
        }
        @match &found {
            Err(failure) => (parts::notice(Tone::Bad, &failure.text)),
            Ok(survey) if is_plain(survey) => (parts::empty("No matching dead-letter records", "No selected record has a header with an origin or a cause.")),
            Ok(survey) => (table(visit, topic, survey)),
        }
    };
    let page = Page::new(topic, body)
        .below("Topics", visit.url("topics", &[]))
        .command(command(visit, "dead-letters list")?);
    let survey = match found {
        Ok(survey) => survey,
        Err(failure) => {
            return Ok(Page {
                status: failure.status,
                ..page
            });
        }
    };
    let chosen = visit
        .params
        .keeping(|name, _| name == "topic" || CHOOSING.iter().any(|(field, _)| *field == name));
    let fields = Vec::from_iter(
        chosen
            .iter()
            .map(|(name, value)| (name.as_str(), value as &dyn std::fmt::Display)),
    );
    let is_offered = survey
        .due()
        .keys()
        .any(|origin| visit.rights.allow(Right::Write, origin));
    let actions = html! { @if is_offered { (form::button(visit, "topic/resend", &fields, "primary", html! { "Replay these" })) } };
    Ok(page
        .actions(actions)
        .json(visit, || survey.groups.iter().map(Group::row).collect()))
}
