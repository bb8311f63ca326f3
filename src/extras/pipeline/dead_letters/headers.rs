//! What the headers of a dead letter say.

use kt_records::Received;

/// How often a record has been sent back.
pub const ATTEMPTS: &str = "kt-resend-attempts";
/// The dead letter that it was.
pub const SOURCE: &str = "kt-resend-source";

/// The names that one framework uses, after its prefix. Of several, the first that a letter has counts.
#[derive(Debug)]
struct Convention {
    writer: &'static str,
    prefix: &'static str,
    /// Topic, partition and offset.
    origin: [&'static str; 3],
    classes: &'static [&'static str],
    messages: &'static [&'static str],
    /// Whether numbers are in big-endian bytes.
    is_binary: bool,
}

const PLAIN: Convention = Convention {
    writer: "",
    prefix: "",
    origin: ["topic", "partition", "offset"],
    classes: &["exception.class.name", "exception"],
    messages: &["exception.message", "message"],
    is_binary: false,
};
const SPRING: Convention = Convention {
    writer: "Spring Kafka",
    prefix: "kafka_dlt-",
    origin: ["original-topic", "original-partition", "original-offset"],
    classes: &["exception-cause-fqcn", "exception-fqcn", "key-exception-fqcn"],
    messages: &["exception-message", "key-exception-message"],
    is_binary: true,
};
/// Unlike the others, it puts the headers of the newest failure first.
const SMALLRYE_PREFIX: &str = "dead-letter-";

static CONVENTIONS: [Convention; 7] = [
    Convention {
        writer: "Kafka Connect",
        prefix: "__connect.errors.",
        ..PLAIN
    },
    Convention {
        writer: "Kafka Streams",
        prefix: "__streams.errors.",
        ..PLAIN
    },
    Convention {
        writer: "a share group",
        prefix: "__dlq.errors.",
        ..PLAIN
    },
    Convention {
        writer: "SmallRye",
        prefix: SMALLRYE_PREFIX,
        classes: &["cause-class-name", "exception-class-name"],
        messages: &["reason", "cause"],
        ..PLAIN
    },
    SPRING,
    // After its retry topics.
    Convention {
        prefix: "kafka_",
        ..SPRING
    },
    Convention {
        writer: "Spring Cloud Stream",
        prefix: "x-",
        ..SPRING
    },
];

/// How the headers begin that tell of a failure.
const OF_FAILURES: [&str; 16] = [
    "__connect.errors.",
    "__streams.errors.",
    "__dlq.errors.",
    "dead-letter-",
    "deserialization-failure-",
    "kafka_dlt-",
    "kafka_original-",
    "kafka_exception-",
    "kafka_key-exception-",
    "retry_topic-",
    "springDeserializerException",
    "x-exception-",
    "x-original-topic",
    "x-original-partition",
    "x-original-offset",
    "x-original-timestamp",
];

/// The names of an application's own headers. They come before those of the frameworks.
#[derive(Clone, Debug, Default)]
pub struct Custom {
    pub topic: Option<String>,
    pub partition: Option<String>,
    pub cause: Option<String>,
    /// A `*` at the end matches anything.
    pub dropped: Vec<String>,
}

#[derive(Debug, Default)]
pub struct Told {
    pub writer: Option<&'static str>,
    pub topic: Option<String>,
    pub partition: Option<i32>,
    pub offset: Option<i64>,
    pub class: Option<String>,
    pub message: Option<String>,
    pub attempts: u32,
}

impl Custom {
    /// A record that has failed twice has the headers twice, and the newer ones count.
    pub(super) fn read(&self, r: &Received<'_>) -> Told {
        let place = |prefix: &str, name: &str| {
            let is_wanted = |(header, _): &(&str, _)| header.strip_prefix(prefix) == Some(name);
            if prefix == SMALLRYE_PREFIX {
                r.headers.iter().position(is_wanted)
            } else {
                r.headers.iter().rposition(is_wanted)
            }
        };
        let bytes = |prefix: &str, name: &str| r.headers[place(prefix, name)?].1.filter(|bytes| !bytes.is_empty());
        let text =
            |prefix: &str, name: &str| bytes(prefix, name).map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        let latest = |of: &Convention| {
            place(of.prefix, of.origin[0]).or_else(|| {
                of.messages
                    .iter()
                    .chain(of.classes)
                    .find_map(|name| place(of.prefix, name))
            })
        };
        let mut told = Told::default();
        if let Some(of) = CONVENTIONS
            .iter()
            .filter(|of| latest(of).is_some())
            .max_by_key(|of| latest(of))
        {
            let numbered = |name| number(bytes(of.prefix, name)?, of.is_binary);
            told = Told {
                writer: Some(of.writer),
                topic: text(of.prefix, of.origin[0]),
                partition: numbered(of.origin[1]).and_then(|number| number.try_into().ok()),
                offset: numbered(of.origin[2]),
                class: of.classes.iter().find_map(|name| text(of.prefix, name)),
                message: of.messages.iter().find_map(|name| text(of.prefix, name)),
                attempts: 0,
            };
        }
        if let Some(topic) = self
            .topic
            .as_ref()
            .and_then(|name| text("", name))
            .filter(|topic| told.topic.as_ref() != Some(topic))
        {
            (told.topic, told.partition, told.offset) = (Some(topic), None, None);
        }
        if let Some(partition) = self.partition.as_ref().and_then(|name| bytes("", name)) {
            told.partition = number(partition, true).and_then(|number| number.try_into().ok());
        }
        if let Some(cause) = self.cause.as_ref().and_then(|name| text("", name)) {
            (told.class, told.message) = (None, Some(cause));
        }
        told.attempts = text("", ATTEMPTS).and_then(|text| text.parse().ok()).unwrap_or(0);
        told
    }

    /// Whether a header goes back with its record.
    pub(super) fn keeps(&self, name: &str) -> bool {
        let mut own = [&self.topic, &self.partition, &self.cause]
            .into_iter()
            .flatten()
            .chain(&self.dropped);
        let is_own = own.any(|own| {
            own.strip_suffix('*')
                .map_or(name == own, |start| name.starts_with(start))
        });
        !is_own && name != ATTEMPTS && name != SOURCE && !OF_FAILURES.iter().any(|start| name.starts_with(start))
    }
}

/// A binary number that is not huge begins with a zero byte, and digits never do.
fn number(bytes: &[u8], may_be_binary: bool) -> Option<i64> {
    match (bytes, bytes.len()) {
        ([0, ..], 4 | 8) if may_be_binary => Some(bytes.iter().fold(0, |number, byte| number << 8 | i64::from(*byte))),
        _ => std::str::from_utf8(bytes)
            .ok()?
            .trim()
            .parse()
            .ok()
            .filter(|number| *number >= 0),
    }
}
