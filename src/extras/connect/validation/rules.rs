//! Validators of single values.

use kt_connect_plugins::catalog::VERSION;
use kt_connect_plugins::config::{ConfigError, Setting};
use kt_java::regex::JavaRegex;

type Checked = Result<(), ConfigError>;

fn has_duplicates(items: &[String]) -> bool {
    !kt_java::hash::duplicates(items.iter()).is_empty()
}

pub(super) fn connector_name(key: &str, value: &Setting) -> Checked {
    let Setting::Text(name) = value else { return Ok(()) };
    let controls = Vec::from_iter(
        name.chars()
            .filter(|c| c.is_control())
            .map(|c| u32::from(c).to_string()),
    );
    let why = match controls.join(", ").as_str() {
        _ if name.is_empty() => "String may not be empty".to_owned(),
        "" => return Ok(()),
        all => format!("String may not contain control sequences but had the following ASCII chars: {all}"),
    };
    Err(ConfigError::invalid(key, name, why))
}

pub(super) fn aliases(key: &str, value: &Setting) -> Checked {
    match value {
        Setting::Null => Err(ConfigError::invalid(key, "null", "entry must be non null")),
        Setting::List(all) if has_duplicates(all) => Err(ConfigError::invalid(
            key,
            format!("[{}]", all.join(", ")),
            "Duplicate alias provided.",
        )),
        _ => Ok(()),
    }
}

pub(crate) fn list(key: &str, value: &Setting) -> Checked {
    let what = match value {
        Setting::List(all) if all.iter().any(String::is_empty) => "empty",
        Setting::List(_) => return Ok(()),
        _ => "null",
    };
    Err(ConfigError(format!("Configuration '{key}' values must not be {what}.")))
}

pub(super) fn regex(key: &str, value: &Setting) -> Checked {
    let Setting::Text(text) = value else {
        return Err(ConfigError::invalid(key, "null", "Invalid regex: it is null"));
    };
    JavaRegex::new(text)
        .map(drop)
        .map_err(|why| ConfigError::invalid(key, text, format!("Invalid regex: {why}")))
}

pub(super) fn unsigned(key: &str, value: &Setting) -> Checked {
    match value {
        Setting::Number(number @ ..0) => Err(ConfigError::invalid(key, number, "Value must be at least 0")),
        _ => Ok(()),
    }
}

/// Why a plugin's version, or range of versions in Maven's notation, cannot be had.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum BadVersion {
    Malformed(String),
    Missing(String),
}

/// `copies` is how often Kafka has the class: once for each of its roles.
pub(crate) fn version(class: &str, copies: usize, wanted: Option<&str>) -> Result<(), BadVersion> {
    let Some(wanted) = wanted.map(str::trim).filter(|text| !["", "latest"].contains(text)) else {
        return Ok(());
    };
    let ranges = if wanted.starts_with(['[', '(']) {
        wanted.to_owned()
    } else {
        format!("[{wanted},{wanted}]")
    };
    if !ranges.ends_with([']', ')']) {
        return Err(BadVersion::Malformed(format!("Unbounded range: {wanted}")));
    }
    let numbers = |text: &str| -> Vec<Option<u32>> {
        let mut parts = Vec::from_iter(text.trim().split('.').map(|part| part.parse().ok()));
        parts.resize(parts.len().max(4), Some(0));
        parts
    };
    let own = numbers(VERSION);
    let has_it = |range: &str| {
        let range = range.trim_start_matches([',', ' ']);
        let inner = range.trim_matches(['[', '(', ']', ')']);
        let (low, high) = inner.split_once(',').unwrap_or((inner, inner));
        let is_above = low.is_empty() || numbers(low) < own || numbers(low) == own && range.starts_with('[');
        is_above && (high.is_empty() || own < numbers(high) || numbers(high) == own && range.ends_with(']'))
    };
    if ranges.split_inclusive([']', ')']).any(has_it) {
        return Ok(());
    }
    let available = vec![VERSION; copies].join(", ");
    Err(BadVersion::Missing(format!(
        "Plugin {class} not found that matches the version range {ranges}, available versions: [{available}]"
    )))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_ranges_as_in_maven() {
        let fits = |wanted| version("A", 1, Some(wanted)).is_ok();
        assert!(
            ["4.3.1", "latest", "[4.0,)", "(,4.3.1]", "[1,2),[4.3.1]"]
                .into_iter()
                .all(fits)
        );
        assert!(!["4.3", "(4.3.1,)", "[4,4.3.1)", "[4", "x"].into_iter().any(fits));
    }
}
