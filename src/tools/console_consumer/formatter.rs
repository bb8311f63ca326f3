//! Formats records for stdout like Kafka's `DefaultMessageFormatter`.

use std::borrow::Cow;
use std::io::{self, Write};

use kt_client::props::Properties;
use kt_java::output::Older;
use kt_records::decode::windowed::Configured;
pub use kt_records::{Decoded, Received, Timestamp};

pub const DEFAULT_FORMATTER: &str = "org.apache.kafka.tools.consumer.DefaultMessageFormatter";

/// Why a record was not printed.
#[derive(Debug)]
pub enum FormatError {
    /// The data is invalid. Holds the message of Kafka's `SerializationException`.
    Data(String),
    Io(io::Error),
}

impl From<io::Error> for FormatError {
    fn from(e: io::Error) -> Self {
        Self::Io(e)
    }
}

/// A configured `DefaultMessageFormatter`.
#[derive(Debug)]
pub struct DefaultFormatter {
    timestamp: bool,
    key: bool,
    value: bool,
    partition: bool,
    /// See [`Older::PartitionAfterValue`].
    last_partition: bool,
    offset: bool,
    delivery: bool,
    epoch: bool,
    headers: bool,
    key_separator: Vec<u8>,
    line_separator: Vec<u8>,
    headers_separator: Vec<u8>,
    null_literal: Vec<u8>,
    /// What separates a key or value from the id of its schema, if that is to be printed.
    schema_id_separator: Option<Vec<u8>>,
    key_deserializer: Option<Configured>,
    value_deserializer: Option<Configured>,
    headers_deserializer: Option<Configured>,
    /// Confluent's formatters never deserialize a null, and show no header's value without a deserializer.
    pub(super) is_confluent: bool,
}

impl DefaultFormatter {
    /// Creates a formatter from its properties. As in Kafka, any value but `true` is false.
    pub fn new(props: &Properties) -> Self {
        let flag = |key: &str, default: bool| {
            props
                .get(key)
                .map_or(default, |v| v.trim().eq_ignore_ascii_case("true"))
        };
        let bytes = |key: &str, default: &str| props.get(key).unwrap_or(default).as_bytes().to_vec();
        // As in Kafka, an unknown class prints the raw bytes.
        let deserializer = |key: &str| Configured::of(props, key).ok().flatten();

        let is_partition_last = Older::PartitionAfterValue.applies();
        let prints_partition = flag("print.partition", false) && !Older::NoPartition.applies();

        Self {
            timestamp: flag("print.timestamp", false),
            key: flag("print.key", false),
            value: flag("print.value", true),
            partition: prints_partition && !is_partition_last,
            last_partition: prints_partition && is_partition_last,
            offset: flag("print.offset", false) && !is_partition_last,
            delivery: flag("print.delivery", false),
            epoch: flag("print.epoch", false),
            headers: flag("print.headers", false) && !is_partition_last,
            key_separator: bytes("key.separator", "\t"),
            line_separator: bytes("line.separator", "\n"),
            headers_separator: bytes("headers.separator", ","),
            null_literal: bytes("null.literal", "null"),
            schema_id_separator: flag("print.schema.ids", false).then(|| bytes("schema.id.separator", "\t")),
            key_deserializer: deserializer("key.deserializer"),
            value_deserializer: deserializer("value.deserializer"),
            headers_deserializer: deserializer("headers.deserializer"),
            is_confluent: false,
        }
    }

    /// Writes the selected columns of a record, joined by the key separator and followed by the line separator.
    ///
    /// # Errors
    /// Data that a deserializer rejects (the columns before it are written, as in Kafka), or a failed write.
    pub fn write(&self, r: &Received<'_>, out: &mut dyn Write) -> Result<(), FormatError> {
        let mut columns = Columns {
            formatter: self,
            first: true,
        };
        if self.timestamp {
            columns.next(out)?;
            match r.timestamp {
                Timestamp::None => out.write_all(b"NO_TIMESTAMP")?,
                Timestamp::Create(ms) => write!(out, "CreateTime:{ms}")?,
                Timestamp::LogAppend(ms) => write!(out, "LogAppendTime:{ms}")?,
            }
        }
        if self.partition {
            columns.next(out)?;
            write!(out, "Partition:{}", r.partition)?;
        }
        if self.offset {
            columns.next(out)?;
            write!(out, "Offset:{}", r.offset)?;
        }
        if self.delivery {
            columns.next(out)?;
            match r.delivery_count {
                Some(count) => write!(out, "Delivery:{count}")?,
                None => out.write_all(b"Delivery:NOT_PRESENT")?,
            }
        }
        if self.epoch {
            columns.next(out)?;
            out.write_all(b"Epoch:NOT_PRESENT")?;
        }
        if self.headers {
            columns.next(out)?;
            self.write_headers(r, out)?;
        }
        if self.key {
            columns.next(out)?;
            out.write_all(&self.text(self.key_deserializer, r.key)?)?;
            let null_id = (r.key.is_none() && self.key_deserializer.is_none()).then_some(&self.null_literal[..]);
            self.write_schema_id(r.key_decoded, null_id, out)?;
        }
        if self.value {
            columns.next(out)?;
            out.write_all(&self.text(self.value_deserializer, r.value)?)?;
            self.write_schema_id(r.value_decoded, r.value.is_none().then_some(b"null"), out)?;
        }
        if self.last_partition {
            columns.next(out)?;
            write!(out, "{}", r.partition)?;
        }
        if !columns.first {
            out.write_all(&self.line_separator)?;
        }
        Ok(())
    }

    fn write_schema_id(&self, decoded: Decoded<'_>, null_id: Option<&[u8]>, out: &mut dyn Write) -> io::Result<()> {
        match (&self.schema_id_separator, decoded.schema, null_id) {
            (Some(separator), None, Some(null)) if self.is_confluent => out.write_all(&[separator, null].concat()),
            (Some(separator), Some(id), _) => {
                out.write_all(separator)?;
                write!(out, "{id}")
            }
            _ => Ok(()),
        }
    }

    fn write_headers(&self, r: &Received<'_>, out: &mut dyn Write) -> Result<(), FormatError> {
        if r.headers.is_empty() {
            out.write_all(b"NO_HEADERS")?;
        }
        for (i, (key, value)) in r.headers.iter().enumerate() {
            if i > 0 {
                out.write_all(&self.headers_separator)?;
            }
            write!(out, "{key}:")?;

            let value = value.filter(|_| !self.is_confluent || self.headers_deserializer.is_some());
            out.write_all(&self.text(self.headers_deserializer, value)?)?;
        }
        Ok(())
    }

    /// Deserializes a field to text. As in Kafka, null is replaced with its literal first.
    fn text<'a>(
        &'a self,
        deserializer: Option<Configured>,
        data: Option<&'a [u8]>,
    ) -> Result<Cow<'a, [u8]>, FormatError> {
        let deserializer = deserializer.filter(|_| data.is_some() || !self.is_confluent);
        let data = data.unwrap_or(&self.null_literal);
        match deserializer {
            None => Ok(Cow::Borrowed(data)),
            Some(d) => match d.text(data).map_err(FormatError::Data)? {
                Cow::Borrowed(s) => Ok(Cow::Borrowed(s.as_bytes())),
                Cow::Owned(s) => Ok(Cow::Owned(s.into_bytes())),
            },
        }
    }
}

struct Columns<'a> {
    formatter: &'a DefaultFormatter,
    first: bool,
}

impl Columns<'_> {
    fn next(&mut self, out: &mut dyn Write) -> io::Result<()> {
        if std::mem::take(&mut self.first) {
            Ok(())
        } else {
            out.write_all(&self.formatter.key_separator)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn print(props: &[(&str, &str)], r: &Received<'_>) -> String {
        let mut out = Vec::new();
        DefaultFormatter::new(&props.iter().copied().collect())
            .write(r, &mut out)
            .unwrap();
        String::from_utf8(out).unwrap()
    }

    #[test]
    fn columns_are_in_kafkas_order() {
        let r = Received {
            topic: "t",
            partition: 3,
            offset: 42,
            timestamp: Timestamp::Create(5),
            key: Some(b"k"),
            value: None,
            headers: vec![("a", Some(b"1")), ("b", None)],
            ..Received::default()
        };
        let all = [
            "timestamp",
            "partition",
            "offset",
            "delivery",
            "epoch",
            "headers",
            "key",
        ]
        .map(|c| (format!("print.{c}"), "true"));
        let all: Vec<(&str, &str)> = all.iter().map(|(k, v)| (k.as_str(), *v)).collect();
        assert_eq!(
            print(&all, &r),
            "CreateTime:5\tPartition:3\tOffset:42\tDelivery:NOT_PRESENT\tEpoch:NOT_PRESENT\ta:1,b:null\tk\tnull\n"
        );
        let shared = Received {
            delivery_count: Some(2),
            ..r.clone()
        };
        assert_eq!(print(&[("print.delivery", "true")], &shared), "Delivery:2\tnull\n");
        assert_eq!(print(&[("print.value", "false")], &r), "");
        assert_eq!(print(&[("print.value", "no"), ("print.key", "true")], &r), "k\n");
    }

    #[test]
    fn schema_ids_follow_what_they_describe() {
        let decoded = |schema| Decoded {
            schema: Some(schema),
            is_json: true,
        };
        let r = Received {
            key: Some(b"1"),
            value: Some(b"{}"),
            key_decoded: decoded(&7),
            value_decoded: decoded(&8),
            ..Received::default()
        };
        let ids = ("print.schema.ids", "true");
        assert_eq!(print(&[ids, ("print.key", "true")], &r), "1\t7\t{}\t8\n");
        assert_eq!(print(&[ids, ("schema.id.separator", "#")], &r), "{}#8\n");
        assert_eq!(print(&[], &r), "{}\n");
    }

    #[test]
    fn the_null_literal_is_deserialized() {
        let class = "org.apache.kafka.common.serialization.LongDeserializer";
        let f = DefaultFormatter::new(&[("value.deserializer", class)].into_iter().collect());
        let e = f.write(&Received::default(), &mut Vec::new()).unwrap_err();
        assert!(matches!(e, FormatError::Data(text) if text == "Size of data received by LongDeserializer is not 8"));
    }

    #[test]
    fn an_unknown_deserializer_prints_the_raw_bytes() {
        let f = DefaultFormatter::new(&[("value.deserializer", "no.such.Deser")].into_iter().collect());
        let mut out = Vec::new();
        f.write(
            &Received {
                value: Some(b"\xff"),
                ..Received::default()
            },
            &mut out,
        )
        .unwrap();
        assert_eq!(out, b"\xff\n");
    }
}
