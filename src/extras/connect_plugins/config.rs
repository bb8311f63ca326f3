//! The settings of a plugin or connector, with all that the REST API shows of them (Kafka: `ConfigDef`).
//!
//! Types and the usual validators are those of [`kt_java::config_def`]. Its tables are static; these are put together
//! while running, because a connector's keys depend on its transforms.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use indexmap::{IndexMap, IndexSet};
pub use kt_java::config_def::{ConfigError, ConfigType as Type, Importance, Valid, Value as Setting};
use kt_java::number::java_double;

/// Settings as the user wrote them.
pub type Props = BTreeMap<String, String>;

/// The settings that start with `prefix`, without it.
pub fn with_prefix(props: &Props, prefix: &str) -> Props {
    let inner = |(name, value): (&String, &String)| Some((name.strip_prefix(prefix)?.to_owned(), value.clone()));
    props
        .iter()
        .filter_map(inner)
        .filter(|(name, _)| !name.is_empty())
        .collect()
}

/// How wide a form should draw a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Width {
    None,
    Short,
    Medium,
    Long,
}

/// A type, importance or width as the REST API spells it: `STRING`, `HIGH`, `NONE`.
pub fn rest_name(word: impl fmt::Debug) -> String {
    format!("{word:?}").to_uppercase()
}

/// Checks a parsed value, which may be null, of the key with this name.
type Check = dyn Fn(&str, &Setting) -> Result<(), ConfigError> + Send + Sync;

#[derive(Clone)]
pub(crate) struct Validator(Arc<Check>);

impl fmt::Debug for Validator {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Validator")
    }
}

/// The definition of a key.
#[derive(Debug, Clone)]
pub struct Key {
    pub name: String,
    pub kind: Type,
    pub required: bool,
    /// As the REST API shows it; `None` is null.
    pub default: Option<String>,
    pub importance: Importance,
    pub documentation: &'static str,
    pub group: Option<String>,
    /// -1 without a group.
    pub order_in_group: i32,
    pub width: Width,
    pub display_name: String,
    pub dependents: Vec<String>,
    /// What validation recommends.
    pub recommended: Vec<String>,
    pub(crate) validator: Option<Validator>,
    pub(crate) is_distinct: bool,
}

impl Key {
    /// A key whose default is null, in no group.
    pub fn new(name: &str, kind: Type, importance: Importance, documentation: &'static str) -> Self {
        Self {
            name: name.to_owned(),
            kind,
            required: false,
            default: None,
            importance,
            documentation,
            group: None,
            order_in_group: -1,
            width: Width::None,
            display_name: name.to_owned(),
            dependents: Vec::new(),
            recommended: Vec::new(),
            validator: None,
            is_distinct: false,
        }
    }

    #[must_use]
    pub fn required(mut self) -> Self {
        self.required = true;
        self
    }

    #[must_use]
    pub fn default(mut self, value: &str) -> Self {
        self.default = Some(value.to_owned());
        self
    }

    #[must_use]
    pub fn group(mut self, group: &str, order: i32, width: Width, display_name: &str) -> Self {
        self.group = Some(group.to_owned());
        self.order_in_group = order;
        self.width = width;
        self.display_name = display_name.to_owned();
        self
    }

    #[must_use]
    pub fn recommend(mut self, values: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.recommended = values.into_iter().map(Into::into).collect();
        self
    }

    /// Makes a list one whose repeated items validation refuses, and parsing drops (Kafka: `ValidList`).
    #[must_use]
    pub fn distinct(mut self) -> Self {
        self.is_distinct = true;
        self.check(|name, value| match value {
            Setting::List(items) if IndexSet::<_>::from_iter(items).len() < items.len() => Err(ConfigError(format!(
                "Configuration '{name}' values must not be duplicated."
            ))),
            _ => Ok(()),
        })
    }

    /// Adds one of the usual validators, which treats null as Kafka's does.
    #[must_use]
    pub fn valid(self, valid: Valid) -> Self {
        let kind = self.kind;
        self.check(move |name, value| {
            let why = match (show(value), valid) {
                (Some(text), _) => return kt_java::config_def::parse(name, kind, valid, &text).map(drop),
                (None, Valid::AtLeast(_) | Valid::Between(..) | Valid::Fraction(..)) => "Value must be non-null".into(),
                (None, Valid::OneOf(all)) => format!("String must be one of: {}", all.join(", ")),
                (None, Valid::OneOfAnyCase(all)) => {
                    format!("String must be one of (case insensitive): {}", all.join(", "))
                }
                (None, _) => return Ok(()),
            };
            Err(ConfigError::invalid(name, "null", why))
        })
    }

    /// Adds a validator, which runs if the earlier ones pass. It gets the key's name and the value, which is null
    /// if it is missing or not of the type.
    #[must_use]
    pub fn check(mut self, check: impl Fn(&str, &Setting) -> Result<(), ConfigError> + Send + Sync + 'static) -> Self {
        let earlier = self.validator.take();
        self.validator = Some(Validator(Arc::new(move |name, value| {
            earlier.as_ref().map_or(Ok(()), |earlier| earlier.0(name, value))?;
            check(name, value)
        })));
        self
    }

    /// The value, and what is wrong with its type and then with itself.
    fn read(&self, props: &Props, drops_repeats: bool) -> (Setting, Vec<ConfigError>) {
        let name = &self.name;
        let parsed = match props.get(name).or(self.default.as_ref()) {
            Some(text) => kt_java::config_def::parse(name, self.kind, Valid::Any, text),
            None if self.required => Err(ConfigError(format!(
                "Missing required configuration \"{name}\" which has no default value."
            ))),
            None => Ok(Setting::Null),
        };
        let (mut value, mut errors) =
            parsed.map_or_else(|error| (Setting::Null, vec![error]), |value| (value, Vec::new()));
        if drops_repeats && let Setting::List(items) = &mut value {
            *items = IndexSet::<_>::from_iter(items.drain(..)).into_iter().collect();
        }
        errors.extend(self.validator.as_ref().and_then(|check| check.0(name, &value).err()));
        (value, errors)
    }
}

/// A value as the REST API shows it (Kafka: `ConfigDef.convertToString`).
pub fn show(value: &Setting) -> Option<String> {
    Some(match value {
        Setting::Null => return None,
        Setting::Boolean(flag) => flag.to_string(),
        Setting::Number(number) => number.to_string(),
        Setting::Double(number) => java_double(*number),
        Setting::Text(text) => text.clone(),
        Setting::List(items) => items.join(","),
    })
}

/// What validation says about a key (Kafka: `ConfigValue`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Validated {
    pub name: String,
    /// As the REST API shows it: a password is `[hidden]`.
    pub value: Option<String>,
    pub errors: Vec<String>,
}

/// Keys in the order of their definition.
#[derive(Debug, Clone, Default)]
pub struct ConfigDef {
    pub keys: Vec<Key>,
}

impl ConfigDef {
    pub fn new(keys: impl IntoIterator<Item = Key>) -> Self {
        Self {
            keys: keys.into_iter().collect(),
        }
    }

    pub fn get(&self, name: &str) -> Option<&Key> {
        self.keys.iter().find(|key| key.name == name)
    }

    /// The groups, in the order of their first keys.
    pub fn groups(&self) -> Vec<&str> {
        let all: IndexSet<_> = self.keys.iter().filter_map(|key| key.group.as_deref()).collect();
        all.into_iter().collect()
    }

    /// Adds the keys of `child` with a prefix, to the group `group`, numbered from `first` (Kafka: `embed`).
    pub fn embed(&mut self, prefix: &str, group: &str, first: i32, child: &Self) {
        let groups = child.groups();
        let mut keys: Vec<_> = child.keys.iter().collect();
        keys.sort_by_key(|key| {
            let group = groups.iter().position(|group| Some(*group) == key.group.as_deref());
            (
                group,
                key.order_in_group,
                !key.required,
                key.importance as u8,
                &key.name,
            )
        });
        for (key, order) in keys.into_iter().zip(first..) {
            let inner_name = key.name.clone();
            // Kafka's validators see the name without the prefix.
            let validator =
                (key.validator.clone()).map(|inner| Validator(Arc::new(move |_, value| inner.0(&inner_name, value))));
            self.keys.push(Key {
                name: format!("{prefix}{}", key.name),
                group: Some(
                    key.group
                        .as_ref()
                        .map_or_else(|| group.to_owned(), |inner| format!("{group}: {inner}")),
                ),
                order_in_group: order,
                dependents: key.dependents.iter().map(|name| format!("{prefix}{name}")).collect(),
                validator,
                is_distinct: false,
                ..key.clone()
            });
        }
    }

    /// The values of all keys.
    ///
    /// # Errors
    /// The first key that is missing or invalid.
    pub fn parse(&self, props: &Props) -> Result<Config, ConfigError> {
        let read = |key: &Key| {
            let (value, errors) = key.read(props, key.is_distinct);
            errors.into_iter().next().map_or(Ok((key.name.clone(), value)), Err)
        };
        self.keys.iter().map(read).collect::<Result<_, _>>().map(Config)
    }

    /// A verdict for each key, in the order of [`Self::keys`].
    pub fn validate(&self, props: &Props) -> Vec<Validated> {
        let verdict = |key: &Key| {
            let (value, errors) = key.read(props, false);
            Validated {
                name: key.name.clone(),
                value: show(&value).map(|text| {
                    if key.kind == Type::Password {
                        "[hidden]".into()
                    } else {
                        text
                    }
                }),
                errors: errors.into_iter().map(|error| error.0).collect(),
            }
        };
        self.keys.iter().map(verdict).collect()
    }
}

/// Parsed settings. A key that is not defined, or of another type, reads as null.
#[derive(Clone)]
pub struct Config(IndexMap<String, Setting>);

/// Without the values, which may be secret.
impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl Config {
    pub fn get(&self, name: &str) -> &Setting {
        self.0.get(name).unwrap_or(&Setting::Null)
    }

    /// A string, class or password.
    pub fn text(&self, name: &str) -> Option<&str> {
        match self.get(name) {
            Setting::Text(text) => Some(text),
            _ => None,
        }
    }

    /// A short, int or long.
    pub fn number(&self, name: &str) -> Option<i64> {
        match self.get(name) {
            Setting::Number(number) => Some(*number),
            _ => None,
        }
    }

    /// Null is false.
    pub fn flag(&self, name: &str) -> bool {
        *self.get(name) == Setting::Boolean(true)
    }

    /// Null is empty.
    pub fn list(&self, name: &str) -> &[String] {
        match self.get(name) {
            Setting::List(items) => items,
            _ => &[],
        }
    }
}
