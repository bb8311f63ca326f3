//! Conditions on a record's key, value or headers.

use fancy_regex::{Regex, RegexBuilder};
use kt_java::regex::MAX_REGEX_STEPS;

use super::record::Received;

/// A condition that a record must meet.
#[derive(Debug)]
pub struct Filter {
    text: String,
    field: Field,
    test: Test,
    negated: bool,
}

#[derive(Debug)]
enum Field {
    Key,
    Value,
    Header(String),
}

#[derive(Debug)]
enum Test {
    Equals(String),
    Matches(Regex),
}

impl Filter {
    /// Parses a condition such as `key=a`, `value!=b`, `header.NAME~regex` or `value!~regex`.
    pub fn parse(text: &str) -> Result<Self, String> {
        let at = text
            .find(['=', '~'])
            .ok_or(format!("filter '{text}': expected =, !=, ~ or !~"))?;
        let (head, pattern) = (&text[..at], &text[at + 1..]);
        let (name, negated) = match head.strip_suffix('!') {
            Some(n) => (n.trim(), true),
            None => (head.trim(), false),
        };
        let field = match name {
            "key" => Field::Key,
            "value" => Field::Value,
            _ => match name.strip_prefix("header.").filter(|h| !h.is_empty()) {
                Some(h) => Field::Header(h.to_string()),
                None => {
                    return Err(format!(
                        "filter '{text}': expected key, value or header.NAME, not '{name}'"
                    ));
                }
            },
        };
        let test = if text.as_bytes()[at] == b'=' {
            Test::Equals(pattern.to_string())
        } else {
            let regex = RegexBuilder::new(pattern).backtrack_limit(MAX_REGEX_STEPS).build();
            Test::Matches(regex.map_err(|e| format!("filter '{text}': {e}"))?)
        };
        Ok(Self {
            text: text.to_owned(),
            field,
            test,
            negated,
        })
    }

    /// Whether a record passes. A null or missing field equals and matches nothing. If several headers have the name,
    /// one match is enough.
    ///
    /// # Errors
    /// The regular expression gave up.
    pub fn test(&self, r: &Received<'_>) -> Result<bool, String> {
        let one = |bytes: Option<&[u8]>| match (&self.test, bytes) {
            (_, None) => Ok(false),
            (Test::Equals(text), Some(bytes)) => Ok(bytes == text.as_bytes()),
            (Test::Matches(regex), Some(bytes)) => regex.is_match(String::from_utf8_lossy(bytes).as_ref()),
        };
        let found = match &self.field {
            Field::Key => one(r.key),
            Field::Value => one(r.value),
            Field::Header(name) => {
                let named = r.headers.iter().filter(|(k, _)| k == name);
                let mut results = named.map(|(_, value)| one(*value));
                results.find(|found| !matches!(found, Ok(false))).unwrap_or(Ok(false))
            }
        };
        found.map(|found| found != self.negated).map_err(|_| {
            format!(
                "filter '{}': the regular expression is too costly for the record at offset {}; write it without \
                 look-around and back-references",
                self.text, r.offset
            )
        })
    }

    /// Whether a record passes all of these.
    ///
    /// # Errors
    /// A regular expression gave up.
    pub fn test_all(filters: &[Self], r: &Received<'_>) -> Result<bool, String> {
        let mut results = filters.iter().map(|filter| filter.test(r));
        results.find(|passes| *passes != Ok(true)).unwrap_or(Ok(true))
    }

    #[deprecated = "use `test`, which tells a regular expression that gives up from one that does not match"]
    pub fn passes(&self, r: &Received<'_>) -> bool {
        self.test(r).unwrap_or(self.negated)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_work_on_all_fields() {
        let r = Received {
            key: Some(b"k"),
            value: Some(b"error: 1"),
            headers: vec![("h", Some(b"x=y"))],
            ..Received::default()
        };
        for (text, passes) in [
            ("key=k", true),
            ("key!=k", false),
            ("value~^err", true),
            ("value !~ ^err", true),
            ("value!~^err", false),
            ("header.h=x=y", true),
            ("header.other=x", false),
            ("header.other!=x", true),
        ] {
            assert_eq!(Filter::parse(text).unwrap().test(&r), Ok(passes), "{text}");
        }
    }

    #[test]
    fn a_regular_expression_matches_or_gives_up_aloud() {
        let test = |text, value: &str| {
            let value = Some(value.as_bytes());
            Filter::parse(text).unwrap().test(&Received {
                value,
                ..Received::default()
            })
        };
        assert_eq!(
            test("value~(?<!no )error", &("x".repeat(1_000_000) + " error")),
            Ok(true)
        );
        for text in [r"value~(a|a)*\1b", r"value!~(a|a)*\1b"] {
            assert!(
                test(text, &"a".repeat(64)).unwrap_err().contains("too costly"),
                "{text}"
            );
        }
    }

    #[test]
    fn errors_explain_invalid_filters() {
        assert!(Filter::parse("key").unwrap_err().contains("expected =, !=, ~ or !~"));
        assert!(Filter::parse("topic=a").unwrap_err().contains("not 'topic'"));
        assert!(Filter::parse("key~[").is_err());
    }
}
