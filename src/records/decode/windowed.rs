//! The deserializers of Kafka Streams for the keys of windowed results. They wrap another deserializer.

use std::borrow::Cow;

use kt_client::props::Properties;
use kt_java::deserialize::Deserializer;

const PACKAGE: &str = "org.apache.kafka.streams.kstream.";
const INNER_CLASS: &str = "windowed.inner.deserializer.class";
/// The older name of [`INNER_CLASS`].
const INNER_SERDE: &str = "windowed.inner.class.serde";
const SIZE: &str = "window.size.ms";

/// The kind of window, which determines the timestamps that follow the inner key in the data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Window {
    /// The data has the window's start. The end follows from the size.
    Time { size_ms: i64 },
    /// The data has the window's end, and then its start.
    Session,
}

/// A deserializer with its settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Configured {
    inner: Deserializer,
    /// `None` for a plain deserializer, where `inner` reads all of the data.
    window: Option<Window>,
}

/// Why a deserializer cannot be created.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Unusable {
    UnknownClass(String),
    /// Says which setting is missing or invalid.
    Setting(String),
}

impl Configured {
    /// Creates the deserializer that the property `name` names, if it is set. Its own settings start with `name` and a
    /// dot, as `key.deserializer.window.size.ms` does for `key.deserializer`.
    ///
    /// # Errors
    /// See [`Unusable`].
    pub fn of(props: &Properties, name: &str) -> Result<Option<Self>, Unusable> {
        let Some(class) = props.get(name) else { return Ok(None) };
        let setting = |key: &str| props.get(&format!("{name}.{key}")).map(str::trim);

        let window = match class.strip_prefix(PACKAGE) {
            Some("TimeWindowedDeserializer") => {
                let size_ms = setting(SIZE).and_then(|ms| ms.parse().ok());
                let missing = || Unusable::Setting(format!("set {name}.{SIZE} to the size of the windows"));
                Window::Time {
                    size_ms: size_ms.ok_or_else(missing)?,
                }
            }
            Some("SessionWindowedDeserializer") => Window::Session,
            _ => {
                let inner = Deserializer::by_class(class).ok_or_else(|| Unusable::UnknownClass(class.to_owned()))?;
                return Ok(Some(Self { inner, window: None }));
            }
        };

        let serde = setting(INNER_CLASS).or_else(|| setting(INNER_SERDE)).ok_or_else(|| {
            Unusable::Setting(format!(
                "set {name}.{INNER_CLASS} to the serde of the key, such as \
                 org.apache.kafka.common.serialization.Serdes$StringSerde"
            ))
        })?;
        let inner = of_serde(serde).ok_or_else(|| Unusable::UnknownClass(serde.to_owned()))?;
        Ok(Some(Self {
            inner,
            window: Some(window),
        }))
    }

    /// The deserializer, unless it is a windowed one.
    pub fn plain(self) -> Option<Deserializer> {
        self.window.is_none().then_some(self.inner)
    }

    /// Deserializes `data` and returns it as text: `[key@start/end]` for a window.
    ///
    /// # Errors
    /// The data is invalid.
    pub fn text(self, data: &[u8]) -> Result<Cow<'_, str>, String> {
        let Some(window) = self.window else {
            return self.inner.text(data);
        };

        let (rest, start) = split_time(data)?;
        let (key, end) = match window {
            Window::Time { size_ms } => (rest, start.saturating_add(size_ms)),
            Window::Session => split_time(rest)?,
        };
        if start < 0 || end < start {
            return Err(format!(
                "The key has no valid window: it would last from {start} to {end}"
            ));
        }
        Ok(Cow::Owned(format!("[{}@{start}/{end}]", self.inner.text(key)?)))
    }
}

/// Splits the timestamp in the last 8 bytes off the data.
fn split_time(data: &[u8]) -> Result<(&[u8], i64), String> {
    let (rest, ms) = data.split_last_chunk().ok_or("The key is too short to have a window")?;
    Ok((rest, i64::from_be_bytes(*ms)))
}

/// Returns the deserializer of one of Kafka's serdes, such as `LongDeserializer` for `Serdes$LongSerde`.
fn of_serde(class: &str) -> Option<Deserializer> {
    let (package, name) = class.strip_suffix("Serde")?.split_once("Serdes$")?;
    Deserializer::by_class(&format!("{package}{name}Deserializer"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(class: &str, settings: &[(&str, &str)]) -> Result<Option<Configured>, Unusable> {
        let mut props = Properties::new();
        props.set("d", format!("{PACKAGE}{class}WindowedDeserializer"));
        for (key, value) in settings {
            props.set(format!("d.{key}"), *value);
        }
        Configured::of(&props, "d")
    }

    const LONG: &str = "org.apache.kafka.common.serialization.Serdes$LongSerde";

    #[test]
    fn windows_print_as_in_java() {
        let bytes = |numbers: &[i64]| numbers.iter().flat_map(|n| n.to_be_bytes()).collect::<Vec<u8>>();
        let time = of("Time", &[(INNER_CLASS, LONG), (SIZE, "60")]).unwrap().unwrap();
        assert_eq!(time.text(&bytes(&[7, 1000])).unwrap(), "[7@1000/1060]");
        let session = of("Session", &[(INNER_SERDE, LONG)]).unwrap().unwrap();
        assert_eq!(session.text(&bytes(&[7, 2000, 1000])).unwrap(), "[7@1000/2000]");
        assert!(session.text(&bytes(&[7])).is_err() && time.text(b"short").is_err());
    }

    #[test]
    fn missing_settings_are_named() {
        let text = |made| match made {
            Err(Unusable::Setting(text)) => text,
            other => panic!("{other:?}"),
        };
        assert!(text(of("Time", &[(INNER_CLASS, LONG)])).contains("d.window.size.ms"));
        assert!(text(of("Session", &[])).contains("d.windowed.inner.deserializer.class"));
        let unknown = of("Session", &[(INNER_CLASS, "my.Serde")]);
        assert_eq!(unknown, Err(Unusable::UnknownClass("my.Serde".to_owned())));
    }
}
