//! Paths and glob patterns of the shell (Kafka: `CommandUtils`, `GlobComponent`, `GlobVisitor`).

use fancy_regex::Regex;

use super::tree::Entry;
use crate::Result;

/// An entry and its names from the root.
#[derive(Debug, Clone)]
pub struct Found<'a> {
    pub path: Vec<String>,
    pub entry: Entry<'a>,
}

impl Found<'_> {
    pub fn name(&self) -> &str {
        self.path.last().map_or("/", String::as_str)
    }

    pub fn absolute_path(&self) -> String {
        format!("/{}", self.path.join("/"))
    }
}

/// The names in a path, after applying `.` and `..`.
pub fn split(directory: &str, path: &str) -> Vec<String> {
    let full = match path.starts_with('/') {
        true => path.to_owned(),
        false => format!("{directory}/{path}"),
    };
    let mut names: Vec<String> = Vec::new();
    for name in full.split('/') {
        match name {
            "" | "." => {}
            ".." => drop(names.pop()),
            name => names.push(name.to_owned()),
        }
    }
    names
}

/// Returns the entries that a pattern matches, in order. Empty if there are none. `listed_child` returns a child that its
/// parent lists.
///
/// # Errors
/// Those of `listed_child`.
pub fn find<'a>(
    root: Entry<'a>,
    pattern: &[String],
    listed_child: impl Fn(Entry<'a>, &str) -> Result<Option<Entry<'a>>>,
) -> Result<Vec<Found<'a>>> {
    let mut found = vec![Found {
        path: Vec::new(),
        entry: root,
    }];
    for component in pattern {
        let component = Component::new(component);
        let mut next = Vec::new();
        for parent in found {
            match &component {
                Component::Name(name) => next.extend(parent.entry.child(name).map(|entry| parent.with(name, entry))),
                Component::Pattern(regex) => {
                    for name in parent.entry.names() {
                        if regex.is_match(&name).unwrap_or(false) {
                            next.extend(listed_child(parent.entry, &name)?.map(|entry| parent.with(&name, entry)));
                        }
                    }
                }
            }
        }
        found = next;
    }
    Ok(found)
}

impl<'a> Found<'a> {
    pub fn children(&self) -> impl Iterator<Item = Found<'a>> {
        let names = self.entry.names().into_iter();
        names.filter_map(|name| self.entry.child(&name).map(|entry| self.with(&name, entry)))
    }

    fn with(&self, name: &str, entry: Entry<'a>) -> Self {
        let mut path = self.path.clone();
        path.push(name.to_owned());
        Self { path, entry }
    }
}

enum Component {
    Name(String),
    Pattern(Box<Regex>),
}

impl Component {
    /// A component with `?`, `*` or `{a,b}` is a pattern. An invalid one is a name.
    fn new(text: &str) -> Self {
        let regex = to_regex(text).and_then(|regex| Regex::new(&regex).ok());
        regex.map_or_else(|| Self::Name(text.to_owned()), |regex| Self::Pattern(Box::new(regex)))
    }
}

fn to_regex(glob: &str) -> Option<String> {
    let mut regex = String::from("^");
    let (mut has_wildcards, mut in_group) = (false, false);
    let mut chars = glob.chars();
    while let Some(c) = chars.next() {
        let part = match c {
            '?' => ".",
            '*' => ".*",
            // Groups cannot be nested.
            '{' if in_group => return None,
            '{' => "(?:(?:",
            ',' if in_group => ")|(?:",
            '}' if in_group => "))",
            _ => {
                let literal = if c == '\\' { chars.next().unwrap_or(c) } else { c };
                regex.push_str(&fancy_regex::escape(literal.encode_utf8(&mut [0; 4])));
                continue;
            }
        };
        has_wildcards = true;
        in_group = (in_group || c == '{') && c != '}';
        regex.push_str(part);
    }
    regex.push('$');
    (has_wildcards && !in_group).then_some(regex)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_in_kafka() {
        for (glob, name, matches) in [
            ("*", "a", true),
            ("a?c", "abc", true),
            ("a?c", "ac", false),
            ("a.*", "abc", false),
            ("a.*", "a.c", true),
            ("{a,b*}", "bcd", true),
            ("x{a,b}y", "xby", true),
            ("x{a,b}y", "xcy", false),
            ("a\\*{b,c}", "a*b", true),
            ("a\\*{b,c}", "axb", false),
            // Invalid patterns and those without wildcards are names.
            ("{a", "{a", true),
            ("{a{b}}", "ab", false),
            ("a,b", "a,b", true),
            ("a\\b", "a\\b", true),
        ] {
            let found = match Component::new(glob) {
                Component::Name(text) => text == name,
                Component::Pattern(regex) => regex.is_match(name).unwrap(),
            };
            assert_eq!(found, matches, "{glob} and {name}");
        }
    }

    #[test]
    fn dots_in_paths_are_applied() {
        assert_eq!(split("/image/topics", "../acls/./byId//"), ["image", "acls", "byId"]);
        assert_eq!(split("/image", "/../../local"), ["local"]);
        assert!(split("/", ".").is_empty());
    }
}
