//! Media types: `application/vnd.kafka[.FORMAT][.VERSION]+json`.

use crate::format::Format;

pub const V2: &str = "application/vnd.kafka.v2+json";
pub const JSON: &str = "application/json";

/// What a type says about keys and values. `None` if it is no type of the API.
fn embedded(name: &str) -> Option<Option<Format>> {
    if name == JSON {
        return Some(None);
    }
    let middle = name.strip_prefix("application/vnd.kafka")?.strip_suffix("+json")?;
    // Version 1 had the same bodies for what is left of it.
    let format = middle
        .strip_suffix(".v2")
        .or(middle.strip_suffix(".v1"))
        .unwrap_or(middle);
    match format {
        "" => Some(None),
        _ => Format::of_v2(format.strip_prefix('.')?).map(Some),
    }
}

fn name_of(entry: &str) -> String {
    entry.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

/// The format of a body with this `Content-Type`, which is binary unless it says otherwise. `None` for a foreign type.
pub fn format_of(content_type: Option<&str>) -> Option<Format> {
    match content_type.map(name_of).as_deref() {
        None | Some("application/octet-stream") => Some(Format::Binary),
        Some(name) => embedded(name).map(|format| format.unwrap_or(Format::Binary)),
    }
}

/// The type of an answer with records of this format, or without any. `None` if the client accepts no such type.
pub fn answer_type(accept: Option<&str>, records: Option<Format>) -> Option<String> {
    let own = || {
        records.map_or(V2.to_owned(), |format| {
            format!("application/vnd.kafka.{}.v2+json", format.name())
        })
    };
    let Some(accept) = accept.filter(|text| !text.trim().is_empty()) else {
        return Some(own());
    };
    let weighted = accept.split(',').filter_map(|entry| {
        let weight = entry
            .split(';')
            .find_map(|part| part.trim().strip_prefix("q=")?.parse::<f32>().ok());
        let weight = weight.unwrap_or(1.0);
        let name = name_of(entry);
        let chosen = match embedded(&name) {
            None if matches!(name.as_str(), "*/*" | "application/*" | "*/json") => own(),
            None => return None,
            Some(None) => name,
            Some(asked) if records.is_none() || asked == records => own(),
            Some(_) => return None,
        };
        (weight > 0.0).then_some((weight, chosen))
    });
    let best = weighted.reduce(|best, next| if next.0 > best.0 { next } else { best });
    best.map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_type_of_a_body_names_its_format() {
        for (name, format) in [
            ("application/vnd.kafka.JSON.v2+json; charset=utf-8", Some(Format::Json)),
            ("application/vnd.kafka.jsonschema.v2+json", Some(Format::JsonSchema)),
            ("application/vnd.kafka.v2+json", Some(Format::Binary)),
            ("application/json", Some(Format::Binary)),
            ("application/vnd.kafka.v3+json", None),
            ("application/x-www-form-urlencoded", None),
        ] {
            assert_eq!(format_of(Some(name)), format, "{name}");
        }
    }

    #[test]
    fn an_answer_has_the_best_type_that_fits_its_records() {
        let avro = "application/vnd.kafka.avro.v2+json";
        for (accept, records, expected) in [
            ("*/*", Some(Format::Avro), Some(avro)),
            (avro, Some(Format::Json), None),
            (avro, None, Some(V2)),
            (
                "application/vnd.kafka.v2+json; q=0.5, application/json",
                None,
                Some(JSON),
            ),
            ("text/html, application/json;q=0", None, None),
        ] {
            assert_eq!(answer_type(Some(accept), records).as_deref(), expected, "{accept}");
        }
    }
}
