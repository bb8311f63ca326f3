//! Settings as keys and values, from Java's `.properties` files (see [`kt_formats::properties`]) and command lines.

use std::collections::HashSet;
use std::path::Path;

use indexmap::IndexMap;
pub use kt_formats::properties::Encoding;
use kt_formats::properties::{self, PropertiesError};
use kt_formats::text;

use super::error::ApiError;
use crate::net::reach::Observer;

/// Keys and values in the order they were first set.
#[derive(Clone, Debug, Default)]
pub struct Properties {
    map: IndexMap<String, String>,
    /// The keys whose values have come from config providers. They are not resolved again, because a `${` in a secret
    /// is not a variable.
    provided: HashSet<String>,
    /// Where the clients with these properties report their progress and problems in reaching the cluster.
    observer: Option<Observer>,
    /// The name of the context, kt's saved connection to a cluster, that these properties come from.
    context: Option<String>,
    /// The environment variables that describe another cluster.
    foreign_variables: Vec<&'static str>,
}

impl PartialEq for Properties {
    fn eq(&self, other: &Self) -> bool {
        self.map == other.map
    }
}

impl Eq for Properties {}

const ILLEGAL_ARGUMENT: &str = "java.lang.IllegalArgumentException";

impl Properties {
    pub fn new() -> Self {
        Self::default()
    }

    /// Parses the bytes of a file as Java does, in Latin-1. If a key is repeated, the last line wins.
    ///
    /// # Errors
    /// A malformed `\uXXXX` escape: Java's `IllegalArgumentException: Malformed \uxxxx encoding.`
    pub fn parse(bytes: &[u8]) -> Result<Self, ApiError> {
        let malformed = |_: PropertiesError| ApiError::with_class(ILLEGAL_ARGUMENT, "Malformed \\uxxxx encoding.");
        let entries = properties::read(bytes, Encoding::Latin1).map_err(malformed)?;
        Ok(entries.into_iter().collect())
    }

    /// Reads a file as Java does, in Latin-1.
    ///
    /// # Errors
    /// Java's exception for an I/O error, such as `NoSuchFileException` with the path as its text, or an error from
    /// [`Self::parse`].
    pub fn load(path: impl AsRef<Path>) -> Result<Self, ApiError> {
        Self::load_as(path, Encoding::Latin1)
    }

    /// Reads a file in an encoding.
    ///
    /// # Errors
    /// As [`Self::load`]. Unless the encoding is Java's, an error in the file says where it is, and what to do.
    pub fn load_as(path: impl AsRef<Path>, encoding: Encoding) -> Result<Self, ApiError> {
        let path = path.as_ref();
        let bytes = read_file(path)?;
        if encoding == Encoding::Latin1 {
            return Self::parse(&bytes);
        }
        let invalid = |e| ApiError::with_class(ILLEGAL_ARGUMENT, format!("{}: {e}", path.display()));
        let entries = properties::read_as_saved(&bytes).map_err(invalid)?;
        Ok(entries.into_iter().collect())
    }

    /// Makes the clients with these properties, or with copies of them, report to `observer`.
    #[must_use]
    pub fn observed_by(self, observer: &Observer) -> Self {
        Self {
            observer: Some(observer.clone()),
            ..self
        }
    }

    /// Records which of kt's contexts these properties come from. Clones keep the name.
    #[doc(hidden)]
    pub fn set_context(&mut self, name: Option<String>) {
        self.context = name;
    }

    #[doc(hidden)]
    pub fn context(&self) -> Option<&str> {
        self.context.as_deref()
    }

    /// Keeps [`Self::get_or_variable`] from reading a variable that describes another cluster.
    #[doc(hidden)]
    pub fn ignore_variable(&mut self, name: &'static str) {
        self.foreign_variables.push(name);
    }

    /// A property, or else an environment variable. `None` if the value is empty.
    #[doc(hidden)]
    pub fn get_or_variable(&self, key: &str, variable: &str) -> Option<String> {
        let value = match self.get(key) {
            Some(value) => value.to_owned(),
            None if self.foreign_variables.contains(&variable) => return None,
            None => std::env::var(variable).ok()?,
        };

        Some(value).filter(|value| !value.trim().is_empty())
    }

    /// The observer to which the clients with these properties report.
    pub fn observer(&self) -> Observer {
        self.observer.clone().unwrap_or_default()
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.map.get(key).map(String::as_str)
    }

    pub fn contains_key(&self, key: &str) -> bool {
        self.map.contains_key(key)
    }

    /// Whether a consumer with these settings joins its group as before KIP-848.
    pub fn has_classic_protocol(&self) -> bool {
        self.get("group.protocol")
            .is_none_or(|protocol| !protocol.trim().eq_ignore_ascii_case("consumer"))
    }

    pub fn set(&mut self, key: impl Into<String>, value: impl Into<String>) {
        let key = key.into();
        self.provided.remove(&key);
        self.map.insert(key, value.into());
    }

    /// Sets a value that a config provider has returned.
    pub(crate) fn set_provided(&mut self, key: &str, value: String) {
        self.map.insert(key.to_owned(), value);
        self.provided.insert(key.to_owned());
    }

    /// Whether the value has come from a config provider.
    #[doc(hidden)]
    pub fn is_provided(&self, key: &str) -> bool {
        self.provided.contains(key)
    }

    /// Trims every value as Java's `String.trim` does, which leaves a no-break space.
    pub(crate) fn trim_values(&mut self) {
        for value in self.map.values_mut() {
            *value = value.trim_matches(|c| c <= ' ').to_owned();
        }
    }

    /// Sets a key unless it already exists.
    pub fn set_default(&mut self, key: impl Into<String>, value: impl Into<String>) {
        self.map.entry(key.into()).or_insert_with(|| value.into());
    }

    pub fn remove(&mut self, key: &str) -> Option<String> {
        self.provided.remove(key);
        self.map.shift_remove(key)
    }

    /// Copies every entry of `other`, replacing existing values.
    pub fn override_with(&mut self, other: &Properties) {
        for (key, value) in other.iter() {
            self.set(key, value);
        }
        self.provided.extend(other.provided.iter().cloned());
        self.observer = other.observer.clone().or(self.observer.take());
        self.context = other.context.clone().or(self.context.take());
    }

    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.map.iter().map(|(k, v)| (k.as_str(), v.as_str()))
    }

    pub fn len(&self) -> usize {
        self.map.len()
    }

    pub fn is_empty(&self) -> bool {
        self.map.is_empty()
    }
}

impl<K: Into<String>, V: Into<String>> FromIterator<(K, V)> for Properties {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(iter: I) -> Self {
        Self {
            map: iter.into_iter().map(|(k, v)| (k.into(), v.into())).collect(),
            ..Self::default()
        }
    }
}

fn read_file(path: &Path) -> Result<Vec<u8>, ApiError> {
    // Java treats an empty path as the working directory.
    let to_read = if path.as_os_str().is_empty() {
        Path::new(".")
    } else {
        path
    };
    text::read_bytes(to_read, text::MAX_SETTINGS_BYTES).map_err(|e| match e.kind() {
        // A directory is detected separately, because Windows only reports it as "access denied".
        _ if to_read.is_dir() => ApiError::with_class("java.io.IOException", "Is a directory"),
        std::io::ErrorKind::NotFound => {
            ApiError::with_class("java.nio.file.NoSuchFileException", path.display().to_string())
        }
        std::io::ErrorKind::PermissionDenied => {
            ApiError::with_class("java.nio.file.AccessDeniedException", path.display().to_string())
        }
        _ => ApiError::with_class("java.io.IOException", format!("{}: {e}", path.display())),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_read_as_in_java() {
        let props = Properties::parse(b"a=1\nb=\xe9\na=3").unwrap();
        assert_eq!(props.iter().collect::<Vec<_>>(), [("a", "3"), ("b", "é")]);
        assert_eq!(
            Properties::parse(b"a=\\u12").unwrap_err().text(),
            "Malformed \\uxxxx encoding."
        );
    }

    #[test]
    fn other_encodings_name_the_line_of_an_error() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "a=1\r\nssl.truststore.location=C:\\users\\me.jks\r\n").unwrap();
        let e = Properties::load_as(&file, Encoding::Detected).unwrap_err();
        let place = format!("{}: line 2: ", file.path().display());
        assert!(e.text().starts_with(&place), "{e}");
    }
}
