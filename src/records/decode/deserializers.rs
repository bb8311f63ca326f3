//! Applies the deserializer classes that a user names as for Kafka's console consumer, such as
//! `key.deserializer=org.apache.kafka.common.serialization.LongDeserializer`. They turn numbers, UUIDs and the windowed
//! keys of Kafka Streams into text. `Configured` is one such deserializer with its settings.

use std::borrow::Cow;

use kt_client::props::Properties;
use kt_java::deserialize::Deserializer;

use super::Primitive;
use super::windowed::{Configured, Unusable};
use crate::{Decoder, Received, json};

/// Decodes with Kafka's deserializers. Unlike Kafka's formatter, it leaves nulls alone.
#[derive(Debug)]
pub struct Deserializers {
    key: Option<Configured>,
    value: Option<Configured>,
    headers: Option<Configured>,
}

impl Deserializers {
    /// Removes the deserializers from a formatter's properties, and returns them. Returns `None` if there are none. The
    /// deserializers for strings and bytes stay in the properties: they could only lose bytes, so only Kafka's own
    /// output format applies them.
    ///
    /// # Errors
    /// A class is unknown or lacks a setting.
    pub fn take_from(props: &mut Properties) -> Result<Option<Self>, Unusable> {
        let key = take_deserializer(props, "key.deserializer")?;
        let value = take_deserializer(props, "value.deserializer")?;
        let headers = take_deserializer(props, "headers.deserializer")?;

        if key.is_none() && value.is_none() && headers.is_none() {
            return Ok(None);
        }
        Ok(Some(Self { key, value, headers }))
    }
}

/// Removes and returns the deserializer that the property `name` sets, unless it is one for strings or bytes.
fn take_deserializer(props: &mut Properties, name: &str) -> Result<Option<Configured>, Unusable> {
    use Deserializer::{ByteArray, ByteBuffer, String};

    let found = Configured::of(props, name)?;
    let found = found.filter(|found| !matches!(found.plain(), Some(String | ByteArray | ByteBuffer)));
    if found.is_some() {
        props.remove(name);
    }
    Ok(found)
}

/// Returns `None` for null data, and without a deserializer. `what` and `record` name the data in an error.
fn deserialize<'a>(
    deserializer: Option<Configured>,
    data: Option<&'a [u8]>,
    what: &str,
    record: &Received<'_>,
) -> Result<Option<Cow<'a, str>>, String> {
    let (Some(deserializer), Some(data)) = (deserializer, data) else {
        return Ok(None);
    };

    deserializer.text(data).map(Some).map_err(|why| {
        format!(
            "{what} at offset {} of {}-{}: {why}",
            record.offset, record.topic, record.partition
        )
    })
}

impl Decoder for Deserializers {
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
        let key = deserialize(self.key, record.key, "the key", record)?;
        let value = deserialize(self.value, record.value, "the value", record)?;
        let headers = record
            .headers
            .iter()
            .map(|(_, value)| deserialize(self.headers, *value, "a header", record))
            .collect::<Result<Vec<_>, _>>()?;

        let mut decoded = record.clone();
        if let Some(text) = &key {
            decoded.key = Some(text.as_bytes());
            decoded.key_decoded.is_json = is_json(self.key, text);
        }
        if let Some(text) = &value {
            decoded.value = Some(text.as_bytes());
            decoded.value_decoded.is_json = is_json(self.value, text);
        }
        for ((_, value), text) in decoded.headers.iter_mut().zip(&headers) {
            if let Some(text) = text {
                *value = Some(text.as_bytes());
            }
        }

        then(&decoded);
        Ok(())
    }

    /// Adds the format of each deserialized part to an exported record.
    fn write_labels(&self, raw: &Received<'_>, _: &Received<'_>, out: &mut Vec<u8>) {
        for (part, deserializer, data) in [("key", self.key, raw.key), ("value", self.value, raw.value)] {
            if let Some(format) = data.and(deserializer).and_then(format_of) {
                json::put_label(out, part, "format", format);
            }
        }

        if !raw.headers.is_empty() && self.headers.and_then(format_of).is_some() {
            json::put_display_label(out, "headers");
        }
    }
}

/// Returns the format that an export records for a deserializer's text, such as `"value_format":"long"`, so that an
/// import can encode the text again. `None` if the text equals the data: Kafka serializes a UUID as a string.
fn format_of(deserializer: Configured) -> Option<&'static str> {
    Some(match deserializer.plain() {
        Some(Deserializer::Uuid) => return None,
        Some(Deserializer::Short) => Primitive::Short.name(),
        Some(Deserializer::Integer) => Primitive::Int.name(),
        Some(Deserializer::Long) => Primitive::Long.name(),
        // An import cannot encode any other text again. That includes windowed keys, for which `plain` is `None`.
        _ => json::DISPLAY_FORMAT,
    })
}

/// Whether the text is a JSON number or boolean.
fn is_json(deserializer: Option<Configured>, text: &str) -> bool {
    use Deserializer::{Boolean, Double, Float, Integer, Long, Short};
    match deserializer.and_then(Configured::plain) {
        Some(Boolean | Short | Integer | Long) => true,
        // `NaN` and `Infinity` are not JSON.
        Some(Float | Double) => text.ends_with(|c: char| c.is_ascii_digit()),
        _ => false,
    }
}
