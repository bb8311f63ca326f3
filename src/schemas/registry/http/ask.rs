//! A request: the parts of its path, its parameters and its body.

use bytes::Bytes;
use percent_encoding::percent_decode_str;
use serde_json::{Map, Value};

use crate::registry::state::{Refusal, VersionFilter, VersionName, names};

/// A request, matched to its route.
#[derive(Debug, Default)]
pub struct ApiRequest {
    /// The context that the path begins with, as a prefix.
    pub context: String,
    /// The variable segments of the path.
    pub captured: Vec<String>,
    query: Vec<(String, String)>,
    body: Bytes,
}

/// The registry's answer to a request that matches no route.
pub fn not_found() -> Refusal {
    Refusal::new(404, "HTTP 404 Not Found")
}

impl ApiRequest {
    pub fn new(context: String, captured: Vec<String>, query: Option<&str>) -> Self {
        let pairs = query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty());
        let decoded = |text: &str| decoded(&text.replace('+', " "));
        let pair = |pair: &str| match pair.split_once('=') {
            Some((name, value)) => (decoded(name), decoded(value)),
            None => (decoded(pair), String::new()),
        };
        Self {
            context,
            captured,
            query: pairs.map(pair).collect(),
            body: Bytes::new(),
        }
    }

    pub fn with_body(mut self, body: Bytes) -> Self {
        self.body = body;
        self
    }

    /// The first variable segment as a subject, with its context.
    pub fn subject(&self) -> String {
        names::within(&self.context, self.captured.first().map_or("", String::as_str))
    }

    /// The second variable segment as a version.
    ///
    /// # Errors
    /// It is not a version.
    pub fn version(&self) -> Result<VersionName, Refusal> {
        self.captured.get(1).map_or("", String::as_str).parse()
    }

    /// The first variable segment as an id.
    ///
    /// # Errors
    /// It is not a number.
    pub fn id(&self) -> Result<i32, Refusal> {
        let id = self.captured.first().and_then(|id| id.parse().ok());
        id.ok_or_else(not_found)
    }

    /// A parameter, empty if it is missing.
    pub fn text(&self, name: &str) -> &str {
        self.parameter(name).unwrap_or_default()
    }

    /// The first value of a parameter.
    pub fn parameter(&self, name: &str) -> Option<&str> {
        let found = self.query.iter().find(|(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    /// All values of a parameter.
    pub fn parameters<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a str> {
        let found = self.query.iter().filter(move |(known, _)| known == name);
        found.map(|(_, value)| value.as_str())
    }

    /// Whether a parameter is `true`. Everything else is false.
    pub fn flag(&self, name: &str) -> bool {
        self.text(name).eq_ignore_ascii_case("true")
    }

    /// Which versions the request wants to see.
    pub fn version_filter(&self) -> VersionFilter {
        match (self.flag("deletedOnly"), self.flag("deleted")) {
            (true, _) => VersionFilter::Deleted,
            (false, true) => VersionFilter::All,
            (false, false) => VersionFilter::Live,
        }
    }

    /// The part of a list that `offset` and `limit` describe.
    ///
    /// # Errors
    /// They are not numbers.
    pub fn page<T>(&self, all: Vec<T>) -> Result<Vec<T>, Refusal> {
        let number = |name| match self.parameter(name) {
            None => Ok(None),
            // Negative numbers are ignored.
            Some(text) => text
                .parse::<i32>()
                .map(|n| usize::try_from(n).ok())
                .map_err(|_| not_found()),
        };
        let (offset, limit) = (number("offset")?, number("limit")?);
        let rest = all.into_iter().skip(offset.unwrap_or(0));
        Ok(rest
            .take(limit.filter(|limit| *limit > 0).unwrap_or(usize::MAX))
            .collect())
    }

    /// Reads the body.
    ///
    /// # Errors
    /// It is missing, or not a JSON object.
    pub fn body(&self) -> Result<Fields, Refusal> {
        let malformed = |text: String| Refusal::new(400, text);
        if self.body.trim_ascii().is_empty() {
            return Err(Refusal::new(422, "The request needs a body"));
        }
        match serde_json::from_slice(&self.body) {
            Ok(Value::Object(fields)) => Ok(Fields(fields)),
            Ok(Value::Null) => Err(Refusal::new(422, "The request needs a body")),
            Ok(_) => Err(malformed("The body must be a JSON object".to_owned())),
            Err(e) => Err(malformed(e.to_string())),
        }
    }
}

/// Decodes `%20` and the like. Invalid UTF-8 is replaced.
pub fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

/// The fields of a JSON object. Unknown ones are ignored, and numbers and strings are interchangeable, as in Java.
#[derive(Debug, Default)]
pub struct Fields(Map<String, Value>);

impl Fields {
    /// # Errors
    /// The value is not an object.
    pub fn of(value: &Value) -> Result<Self, Refusal> {
        match value {
            Value::Object(fields) => Ok(Self(fields.clone())),
            _ => Err(wrong_type("an element", "an object")),
        }
    }

    /// The fields with their names.
    pub fn iter(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.0.iter()
    }

    /// Whether the field is there, even if it is null.
    pub fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub fn get(&self, name: &str) -> Option<&Value> {
        self.0.get(name).filter(|value| !value.is_null())
    }

    /// # Errors
    /// The field is an object or a list.
    pub fn text(&self, name: &str) -> Result<Option<String>, Refusal> {
        self.get(name).map(|value| text(name, value)).transpose()
    }

    /// # Errors
    /// The field is not a 32-bit number.
    pub fn number(&self, name: &str) -> Result<Option<i32>, Refusal> {
        let number = |value: &Value| match value {
            #[allow(clippy::cast_possible_truncation)] // As in Java, the fraction is dropped.
            Value::Number(number) => number.as_i64().or_else(|| number.as_f64().map(|n| n as i64)),
            Value::String(text) => text.trim().parse().ok(),
            _ => None,
        };
        let value = self.get(name).filter(|value| *value != "");
        let read = |value| number(value).and_then(|n| i32::try_from(n).ok());
        value
            .map(|value| read(value).ok_or_else(|| wrong_type(name, "a number")))
            .transpose()
    }

    /// # Errors
    /// The field is neither true nor false.
    pub fn flag(&self, name: &str) -> Result<Option<bool>, Refusal> {
        let flag = |value: &Value| match value {
            Value::Bool(flag) => Some(*flag),
            Value::Number(number) => number.as_i64().map(|n| n != 0),
            Value::String(text) => text.trim().to_ascii_lowercase().parse().ok(),
            _ => None,
        };
        let value = self.get(name).filter(|value| *value != "");
        value
            .map(|value| flag(value).ok_or_else(|| wrong_type(name, "true or false")))
            .transpose()
    }

    /// # Errors
    /// The field is not an object.
    pub fn object(&self, name: &str) -> Result<Option<Fields>, Refusal> {
        let object = |value| Self::of(value).map_err(|_| wrong_type(name, "an object"));
        self.get(name).map(object).transpose()
    }

    /// The elements of a list. A missing one is empty.
    ///
    /// # Errors
    /// The field is not a list.
    pub fn list(&self, name: &str) -> Result<&[Value], Refusal> {
        match self.get(name) {
            None => Ok(&[]),
            Some(Value::Array(all)) => Ok(all),
            Some(_) => Err(wrong_type(name, "a list")),
        }
    }
}

/// # Errors
/// The value is null, an object or a list.
pub fn text(name: &str, value: &Value) -> Result<String, Refusal> {
    match value {
        Value::String(text) => Ok(text.clone()),
        Value::Number(_) | Value::Bool(_) => Ok(value.to_string()),
        _ => Err(wrong_type(name, "a text")),
    }
}

fn wrong_type(name: &str, expected: &str) -> Refusal {
    Refusal::new(400, format!("{name} must be {expected}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(json: &str) -> Fields {
        ApiRequest::default().with_body(json.to_owned().into()).body().unwrap()
    }

    #[test]
    fn parameters_are_lenient_where_java_is() {
        let request = ApiRequest::new(
            String::new(),
            vec![],
            Some("deleted=TRUE&a+b=%C3%A9&offset=1&limit=-1&x"),
        );
        assert_eq!(request.version_filter(), VersionFilter::All);
        assert_eq!(request.text("a b"), "é");
        assert_eq!(request.page(vec![1, 2, 3]), Ok(vec![2, 3]));
        let request = ApiRequest::new(String::new(), vec!["9999999999".into()], Some("deleted=yes&offset=x"));
        assert_eq!(request.version_filter(), VersionFilter::Live);
        assert_eq!(request.page(vec![1]), Err(not_found()));
        assert_eq!(request.id(), Err(not_found()));
    }

    #[test]
    fn texts_and_numbers_are_interchangeable() {
        let fields = fields(r#"{"a":7,"b":"8","c":null,"d":{},"e":"true"}"#);
        assert_eq!(fields.text("a"), Ok(Some("7".into())));
        assert_eq!(fields.number("b"), Ok(Some(8)));
        assert_eq!(fields.text("c"), Ok(None));
        assert!(fields.has("c") && !fields.has("z"));
        assert_eq!(fields.text("d").unwrap_err().code, 400);
        assert_eq!(fields.flag("e"), Ok(Some(true)));
    }

    #[test]
    fn a_body_is_an_object() {
        let code = |body: &str| {
            ApiRequest::default()
                .with_body(body.to_owned().into())
                .body()
                .unwrap_err()
                .code
        };
        assert_eq!(code(""), 422);
        assert_eq!(code("null"), 422);
        assert_eq!(code("[]"), 400);
        assert_eq!(code("{\"mode\""), 400);
        assert_eq!(code("{\"a\":1}}"), 400);
        assert_eq!(code(&"[".repeat(1_000_000)), 400);
    }
}
