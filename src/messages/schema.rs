//! Field tables: the type, versions, tag and default of every field of a message.

/// An inclusive range of versions, empty if `min > max`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VersionRange {
    pub min: i16,
    pub max: i16,
}

impl VersionRange {
    pub const ALL: Self = Self { min: 0, max: i16::MAX };

    pub const fn contains(self, version: i16) -> bool {
        self.min <= version && version <= self.max
    }

    pub const fn is_empty(&self) -> bool {
        self.min > self.max
    }

    pub fn intersect(&self, other: &Self) -> Self {
        Self {
            min: self.min.max(other.min),
            max: self.max.min(other.max),
        }
    }
}

/// Like `3..13`. Both versions are included.
impl std::fmt::Display for VersionRange {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}..{}", self.min, self.max)
    }
}

/// The type of a field.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Kind {
    Bool,
    Int8,
    Int16,
    UInt16,
    Int32,
    UInt32,
    Int64,
    Float64,
    Uuid,
    Text,
    Bytes,
    Struct(&'static [Field]),
    Array(&'static Kind),
}

/// The value of a field that a message lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DefaultValue {
    /// 0, false, empty, or a struct of defaults.
    Zero,
    Null,
    Int(i64),
    Bool(bool),
}

/// One field of a message or of a struct inside it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Field {
    /// The name in Rust, such as `leader_epoch`.
    pub name: &'static str,
    pub kind: Kind,
    pub versions: VersionRange,
    pub nullable: bool,
    /// Set if the field is tagged.
    pub tag: Option<u8>,
    pub default: DefaultValue,
    /// Whether versions without the field silently drop its value.
    pub ignorable: bool,
}

impl Field {
    /// Returns the name in Kafka's JSON, such as `leaderEpoch`.
    pub fn json_name(&self) -> String {
        let mut words = self.name.trim_start_matches('_').split('_');
        let mut name = String::with_capacity(self.name.len());
        name.push_str(words.next().unwrap_or_default());
        for word in words {
            let (first, rest) = word.split_at(1);
            name.extend(first.chars().map(|c| c.to_ascii_uppercase()));
            name.push_str(rest);
        }
        name
    }
}

/// The field table of a message.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Schema {
    /// Kafka's name for the message, such as `OffsetCommitValue`.
    pub name: &'static str,
    pub versions: VersionRange,
    /// The first version with compact lengths and tagged fields.
    pub flexible_since: Option<i16>,
    pub fields: &'static [Field],
}

impl Schema {
    pub const fn is_flexible(&self, version: i16) -> bool {
        matches!(self.flexible_since, Some(since) if version >= since)
    }
}

/// Returns the name that Kafka's enums have for a message or an API: `TOPIC_RECORD` for `TopicRecord`.
pub fn constant_name(name: &str) -> String {
    let mut out = String::with_capacity(name.len() + 4);
    for (i, c) in name.chars().enumerate() {
        if i > 0 && c.is_ascii_uppercase() {
            out.push('_');
        }
        out.push(c.to_ascii_uppercase());
    }
    out
}
