//! The files that a schema in a file refers to.

use std::collections::BTreeMap;

use super::address::{has_scheme, resolve};
use super::documents::{self, Places};
use super::keywords::Draft;
use crate::value::{Value, read_first};

/// The other files that a schema refers to: for each name in its references, a path. `name` is the schema's own path, and
/// all paths are relative to the same directory.
///
/// An address beside the schema's `$id` counts as a file beside the schema.
pub fn referenced_files(name: &str, text: &str) -> BTreeMap<String, String> {
    let mut files = BTreeMap::new();
    let Ok(json) = read_first(text) else { return files };
    let mut places = Places::default();
    let root = places.add("", &json, Draft::Seven);
    let own = documents::id(&json).and_then(|id| id.rfind('/').map(|end| &id[..=end]));
    documents::each_object(&json, &mut |object| {
        let reference = object.get("$ref").and_then(Value::as_str).unwrap_or_default();
        let file = reference.split('#').next().unwrap_or_default();
        if file.is_empty() || places.find(&root.scope, file).is_some() {
            return;
        }
        let path = own.and_then(|own| file.strip_prefix(own)).unwrap_or(file);
        if !has_scheme(path) && !path.starts_with('/') {
            files.insert(file.to_owned(), resolve(name, path));
        }
    });
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_relative_addresses_are_files() {
        let text = r##"{"$id": "https://farm.test/x/hen.json", "$defs": {"own": {"$id": "own.json"}}, "allOf": [
            {"$ref": "#/$defs/own"}, {"$ref": "own.json"}, {"$ref": "egg.json#/a"}, {"$ref": "../pond/duck.json"},
            {"$ref": "https://farm.test/x/nest.json"}, {"$ref": "https://other.test/fox.json"}, {"$ref": "/fox"}]}"##;
        assert_eq!(
            Vec::from_iter(referenced_files("barn/hen.json", text).into_values()),
            ["pond/duck.json", "barn/egg.json", "barn/nest.json"]
        );
    }
}
