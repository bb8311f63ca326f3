//! JSON Schema, drafts 4 to 2020-12.

mod address;
mod compatibility;
mod documents;
mod keywords;
mod loader;
mod model;
mod pattern;
#[cfg(test)]
mod tests;

use crate::value::{Numbers, Value, read_first};
use crate::{Dependency, Direction, InvalidSchema};
use compatibility::Comparison;
use documents::Places;
use keywords::Draft;
use loader::Loader;
use model::Subschemas;

#[derive(Debug, Clone)]
pub struct Schema {
    json: Value,
    subschemas: Subschemas,
}

impl Schema {
    pub fn parse(text: &str, dependencies: &[Dependency]) -> Result<Self, InvalidSchema> {
        let json = read_first(text)?;
        let dependencies: Vec<_> = dependencies
            .iter()
            .map(|other| Ok((other, read_first(&other.text)?)))
            .collect::<Result<_, _>>()?;
        let own = documents::id(&json).unwrap_or_default();
        let mut places = Places::default();
        let root = places.add(own, &json);
        for (dependency, json) in &dependencies {
            places.add(&dependency.name, json);
            places.add(&address::resolve(own, &dependency.name), json);
        }
        let subschemas = Loader::new(&places, Draft::of(&json)?).load(root)?;
        Ok(Self { json, subschemas })
    }

    pub fn text(&self) -> String {
        self.json.text(Numbers::Decimals)
    }

    pub fn normalized(&self) -> String {
        self.json.sorted().text(Numbers::Decimals)
    }

    /// The registry has no other formats for JSON Schema.
    pub fn formatted(&self, _format: &str) -> String {
        self.text()
    }

    pub fn faults(&self, writer: &Self, direction: Direction) -> Vec<String> {
        Comparison::new(&self.subschemas, &writer.subschemas, direction).faults()
    }
}
