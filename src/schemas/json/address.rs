//! Relative addresses.

/// Longer addresses are not resolved. A schema may have very many references, and each would copy the address.
const MAX_LENGTH: usize = 2000;

/// Resolves a reference relative to the address `base`.
pub fn resolve(base: &str, reference: &str) -> String {
    if base.len() > MAX_LENGTH || has_scheme(reference) {
        return reference.to_owned();
    }
    let base = base.split('#').next().unwrap_or_default();
    if base.is_empty() {
        return reference.to_owned();
    }
    if reference.is_empty() || reference.starts_with('#') {
        return format!("{base}{reference}");
    }
    let (server, path) = base.split_at(server(base));
    if reference.starts_with('/') {
        return format!("{server}{reference}");
    }
    let mut steps: Vec<&str> = path.split('/').filter(|step| *step != ".").collect();
    steps.pop();
    if steps.is_empty() && !server.is_empty() {
        steps.push("");
    }
    for step in reference.split('/') {
        match step {
            "." => {}
            ".." if steps.last().is_some_and(|step| !matches!(*step, "" | "..")) => drop(steps.pop()),
            _ => steps.push(step),
        }
    }
    format!("{server}{}", steps.join("/"))
}

pub fn has_scheme(address: &str) -> bool {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || "+-.".contains(letter);
    address
        .split_once(':')
        .is_some_and(|(scheme, _)| !scheme.is_empty() && scheme.chars().all(is_letter))
}

/// The length of the part before the path, such as `http://farm.test`.
fn server(address: &str) -> usize {
    let Some(host) = address.find("://").map(|at| at + 3) else {
        return 0;
    };
    address[host..].find('/').map_or(address.len(), |at| host + at)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_resolved() {
        for (base, reference, address) in [
            ("", "a.json#/b", "a.json#/b"),
            ("a.json", "#/b", "a.json#/b"),
            ("a.json", "b.json", "b.json"),
            ("x/a.json", "b.json", "x/b.json"),
            ("./a.json", "../../b.json", "../../b.json"),
            ("http://farm.test", "b.json", "http://farm.test/b.json"),
            ("http://farm.test/x/a.json#", "b.json", "http://farm.test/x/b.json"),
            ("http://farm.test/x/a.json", "../b.json", "http://farm.test/b.json"),
            ("http://farm.test/x/a.json", "/b.json", "http://farm.test/b.json"),
            ("http://farm.test/x/a.json", "urn:b", "urn:b"),
        ] {
            assert_eq!(resolve(base, reference), address, "{base} {reference}");
        }
    }
}
