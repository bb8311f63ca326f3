//! The blueprint of records that resemble one sample.

use chrono::{DateTime, NaiveDate};
use kt_schemas::blueprint::{Blueprint, Branch, Field, Form, FormId, Numbers, Presence, Text, Time, fixed};
use kt_schemas::value::Value;

use crate::numbers;

/// Of a list, so many items are looked at.
const MAX_ITEMS: usize = 5;

pub fn blueprint(sample: &Value) -> Blueprint {
    let mut all = Blueprint::default();
    all.root = add(sample, &mut all);
    all
}

fn add(sample: &Value, all: &mut Blueprint) -> FormId {
    let form = match sample {
        Value::Null => Form::Null,
        Value::Bool(_) => Form::boolean(),
        Value::Number(number) => Form::Number(Numbers {
            step: numbers::step_of(&number.to_string()),
            example: fixed(number),
            ..Numbers::ANY
        }),
        Value::String(text) => of_text(text),
        Value::Array(items) if items.is_empty() => Form::Listed(vec!["[]".to_owned()]),
        Value::Array(items) => {
            let branches = items
                .iter()
                .take(MAX_ITEMS)
                .map(|item| Branch {
                    name: None,
                    form: add(item, all),
                })
                .collect();
            Form::list(all.add(Form::Choice(branches)))
        }
        Value::Object(fields) => Form::Object(
            fields
                .iter()
                .map(|(name, value)| Field {
                    name: name.to_owned(),
                    form: add(value, all),
                    presence: Presence::Required,
                })
                .collect(),
        ),
    };
    all.add(form)
}

fn of_text(text: &str) -> Form {
    if DateTime::parse_from_rfc3339(text).is_ok() {
        Form::Time(Time::IsoTimestamp)
    } else if text.parse::<NaiveDate>().is_ok() {
        Form::Time(Time::IsoDate)
    } else if text.len() == 36 && uuid::Uuid::try_parse(text).is_ok() {
        Form::formatted("uuid")
    } else if text.parse::<std::net::Ipv4Addr>().is_ok() {
        Form::formatted("ipv4")
    } else if text.starts_with("https://") || text.starts_with("http://") {
        Form::formatted("uri")
    } else if !text.contains(' ') && text.split_once('@').is_some_and(|(_, domain)| domain.contains('.')) {
        Form::formatted("email")
    } else {
        Form::Text(Text {
            example: Some(text.to_owned()),
            ..Text::default()
        })
    }
}
