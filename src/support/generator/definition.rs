//! Kafka's message definitions: JSON with comments.

use serde_json::Value;

/// An inclusive range of versions. `max` is `None` for all later ones.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Versions {
    pub min: i16,
    pub max: Option<i16>,
}

impl Versions {
    /// Parses `3`, `0-4` or `1+`. Returns `None` for `none`.
    fn parse(text: &str) -> Option<Self> {
        let number = |text: &str| text.parse().expect("a version");
        if text == "none" {
            return None;
        }
        Some(match (text.strip_suffix('+'), text.split_once('-')) {
            (Some(min), _) => Self {
                min: number(min),
                max: None,
            },
            (_, Some((min, max))) => Self {
                min: number(min),
                max: Some(number(max)),
            },
            _ => Self {
                min: number(text),
                max: Some(number(text)),
            },
        })
    }

    fn of(json: &Value) -> Option<Self> {
        json.as_str().and_then(Self::parse)
    }

    /// Whether this has all versions from `min` to `max`.
    pub fn include(self, min: i16, max: i16) -> bool {
        self.min <= min && self.max.is_none_or(|own| own >= max)
    }

    pub fn overlap(self, min: i16, max: i16) -> bool {
        let (min, max) = self.within(min, max);
        min <= max
    }

    /// Returns the first and last of these versions that are at least `min` and at most `max`.
    pub fn within(self, min: i16, max: i16) -> (i16, i16) {
        (self.min.max(min), self.max.map_or(max, |own| own.min(max)))
    }
}

#[derive(Debug)]
pub struct Message {
    pub name: String,
    /// The key of an API, or the type of a record.
    pub key: Option<i16>,
    pub min: i16,
    pub max: i16,
    pub flexible_since: Option<i16>,
    /// The message itself, then the structs in it.
    pub structs: Vec<Struct>,
}

#[derive(Debug)]
pub struct Struct {
    pub name: String,
    /// The versions that have the struct.
    pub min: i16,
    pub max: i16,
    pub fields: Vec<Field>,
}

#[derive(Debug)]
pub struct Field {
    pub name: String,
    /// Such as `int32` or `[]FetchTopic`.
    pub kind: String,
    /// What IDs and names refer to, such as `topicName`.
    pub entity: Option<String>,
    pub versions: Versions,
    pub nullable: bool,
    pub tag: Option<u64>,
    pub default: Option<String>,
    pub ignorable: bool,
    pub never_flexible: bool,
}

impl Message {
    /// Returns `None` for messages that have no valid versions.
    pub fn parse(text: &str) -> Option<Self> {
        let json: Value = serde_json::from_str(&without_comments(text)).expect("a message definition");
        let versions = Versions::of(&json["validVersions"])?;
        // Brokers offer an unstable version only if they are told to.
        let max = versions.max.unwrap_or(versions.min) - i16::from(json["latestVersionUnstable"] == true);
        let range = (versions.min, max);
        let mut structs = Vec::new();
        add_struct(text_of(&json["name"]), &json["fields"], range, &mut structs);
        for common in json["commonStructs"].as_array().into_iter().flatten() {
            let own = Versions::of(&common["versions"]).map_or(range, |own| own.within(range.0, range.1));
            add_struct(text_of(&common["name"]), &common["fields"], own, &mut structs);
        }
        Some(Self {
            name: text_of(&json["name"]).to_owned(),
            key: json["apiKey"].as_i64().map(|key| i16::try_from(key).expect("a key")),
            min: versions.min,
            max,
            flexible_since: Versions::of(&json["flexibleVersions"]).map(|versions| versions.min),
            structs,
        })
    }
}

/// Adds a struct and those in its fields. Fields that no version has any more are left out.
fn add_struct(name: &str, fields: &Value, (min, max): (i16, i16), structs: &mut Vec<Struct>) {
    let all = fields.as_array().expect("a list of fields").iter();
    let fields: Vec<(&Value, Field)> = all
        .map(|json| (json, Field::parse(json)))
        .filter(|(_, field)| field.versions.overlap(min, max))
        .collect();
    let nested: Vec<_> = fields
        .iter()
        .filter(|(json, _)| json["fields"].is_array())
        .map(|(json, field)| {
            (
                &json["fields"],
                field.item().to_owned(),
                field.versions.within(min, max),
            )
        })
        .collect();
    structs.push(Struct {
        name: name.to_owned(),
        min,
        max,
        fields: fields.into_iter().map(|(_, field)| field).collect(),
    });
    for (fields, name, versions) in nested {
        add_struct(&name, fields, versions, structs);
    }
}

impl Field {
    fn parse(json: &Value) -> Self {
        let tagged = Versions::of(&json["taggedVersions"]);
        let versions = Versions::of(&json["versions"])
            .or(tagged)
            .expect("a field has versions");
        assert!(
            tagged.is_none_or(|tagged| tagged == versions),
            "only sometimes tagged: {json}"
        );
        Self {
            name: text_of(&json["name"]).to_owned(),
            kind: text_of(&json["type"]).to_owned(),
            entity: json["entityType"].as_str().map(str::to_owned),
            versions,
            nullable: Versions::of(&json["nullableVersions"]).is_some(),
            tag: tagged.and(json["tag"].as_u64()),
            default: match &json["default"] {
                Value::Null => None,
                Value::String(text) => Some(text.clone()),
                other => Some(other.to_string()),
            },
            ignorable: json["ignorable"] == true,
            never_flexible: json["flexibleVersions"] == "none",
        }
    }

    /// Returns the type of an array's items, or of any other field.
    pub fn item(&self) -> &str {
        self.kind.trim_start_matches("[]")
    }
}

fn text_of(json: &Value) -> &str {
    json.as_str().expect("text")
}

/// Removes `//` and what follows it on a line, unless it is in a string.
fn without_comments(text: &str) -> String {
    let code = |line: &str| {
        let mut in_string = false;
        let comment = line.char_indices().position(|(at, c)| {
            in_string ^= c == '"';
            !in_string && line[at..].starts_with("//")
        });
        line.chars().take(comment.unwrap_or(usize::MAX)).collect::<String>()
    };
    text.lines().map(code).collect::<Vec<_>>().join("\n")
}
