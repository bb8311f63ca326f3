//! The configurations that a command sets and deletes, and Kafka's syntax for lists of them.

pub(crate) use kt_changes::configs::alter::ConfigChanges as Changes;
use kt_client::props::Properties;
use kt_frame::{CliError, CliResult};
use kt_java::hash::hash_map_order;

/// Puts the configurations to set into Kafka's order. Fails if one of their names has illegal characters.
pub(crate) fn in_kafkas_order(added: &Properties, deleted: Vec<String>) -> CliResult<Changes> {
    let added: Vec<_> = added
        .iter()
        .map(|(name, value)| (name.to_owned(), value.to_owned()))
        .collect();
    let added = hash_map_order(added, |(name, _)| name.as_str());

    if let Some((name, _)) = added.iter().find(|(name, _)| !is_config_name(name)) {
        return Err(CliError::illegal_argument(format!(
            "Invalid character found for config key: {name}"
        )));
    }
    Ok(Changes { added, deleted })
}

fn is_config_name(name: &str) -> bool {
    name.bytes().all(|b| b.is_ascii_alphanumeric() || b"$._-".contains(&b))
}

/// Splits `k1,k2` and ignores empty names.
pub(crate) fn split_names(list: &str) -> Vec<String> {
    let names: Vec<String> = list
        .split(',')
        .filter(|n| !n.is_empty())
        .map(|n| n.trim().to_string())
        .collect();

    if names.is_empty() {
        return vec![list.trim().to_string()];
    }
    names
}

/// Parses `k1=v1,k2=[v1,v2]`. Commas and equals signs in brackets belong to the value, the brackets do not.
/// Returns `None` if an item does not have exactly one `=`.
pub(crate) fn split_pairs(list: &str) -> Option<Vec<(String, String)>> {
    let mut items = split_outside(list, ',');
    while items.len() > 1 && items.last().is_some_and(|item| item.is_empty()) {
        items.pop();
    }
    if list.chars().all(|c| c == ',') && !list.is_empty() {
        items.clear();
    }
    let mut pairs = Vec::new();
    for item in items {
        let [name, value] = split_outside(item, '=')[..] else {
            return None;
        };
        let value = value.replace(['[', ']'], "");
        pairs.push((name.trim().to_string(), value.trim().to_string()));
    }
    Some(pairs)
}

/// Splits at each `sep` outside brackets, i.e. where the next bracket, if any, is a `[`.
fn split_outside(text: &str, sep: char) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut start = 0;
    for (at, _) in text.match_indices(sep) {
        let rest = &text[at + sep.len_utf8()..];
        let inside = rest.find(']').is_some_and(|close| !rest[..close].contains('['));
        if !inside {
            parts.push(&text[start..at]);
            start = at + sep.len_utf8();
        }
    }
    parts.push(&text[start..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn pairs(list: &str) -> Vec<(String, String)> {
        split_pairs(list).unwrap()
    }

    fn owned(all: &[(&str, &str)]) -> Vec<(String, String)> {
        all.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect()
    }

    #[test]
    fn brackets_keep_commas_together() {
        let got = pairs("cleanup.policy=[compact,delete],max.message.bytes=2000000, segment.ms = 600000");
        let want = [
            ("cleanup.policy", "compact,delete"),
            ("max.message.bytes", "2000000"),
            ("segment.ms", "600000"),
        ];
        assert_eq!(got, owned(&want));
        let got = pairs("interval.ms=1,match=[client_software_name=a,client_id=.*]");
        assert_eq!(
            got,
            owned(&[("interval.ms", "1"), ("match", "client_software_name=a,client_id=.*")])
        );
        assert_eq!(pairs("a=,"), owned(&[("a", "")]));
        assert!(pairs(",").is_empty());
    }

    #[test]
    fn invalid_pairs_are_rejected() {
        for bad in ["a", "", "a=b=c", "a=1,b"] {
            assert_eq!(split_pairs(bad), None, "{bad}");
        }
        assert_eq!(split_names("a,,b ,"), ["a", "b"]);
        assert_eq!(split_names(""), [""]);
    }
}
