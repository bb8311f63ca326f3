//! The lines of `kt proxy --log`.

use chrono::{DateTime, Local};
use kt_frame::ui::table::{self, Shape};
use kt_frame::{CliResult, Ui};
use kt_proxy::{Entry, Event};
use serde_json::{Map, Value, json};

/// How many entries of a list a line of text shows.
const SHOWN_ENTRIES: usize = 3;

pub static ENTRIES: Shape = Shape {
    action: "--log",
    columns: &[
        table::number("time_ms", "when it passed, in ms since 1970"),
        table::number("connection", "number of the client's connection"),
        table::number("broker", "id of the broker, null on the port for bootstrapping"),
        table::text("client_id", "the client's client.id"),
        table::text("event", "request, answer, refusal (by the proxy) or dropped"),
        table::text("api", "name of the API"),
        table::number("version", "its version"),
        table::number("correlation_id", "the same for a request and its response"),
        table::number("latency_us", "time since the request, in microseconds"),
        table::list("errors", "names of the errors in the body"),
        table::object("body", "the fields under Kafka's names, null if they cannot be decoded"),
    ],
};

pub fn print(ui: &mut Ui, entry: Entry) -> CliResult {
    let Entry {
        time,
        connection,
        broker,
        client_id,
        event,
        api,
        version,
        correlation_id,
        latency,
        errors,
        body,
    } = entry;
    let time = DateTime::<Local>::from(time);
    let (event, arrow) = match event {
        Event::Request => ("request", "->"),
        Event::Answer => ("answer", "<-"),
        Event::Refusal => ("refusal", "<!"),
        Event::Dropped => ("dropped", "x-"),
    };
    if ui.wants_data() {
        let values = [
            json!(time.timestamp_millis()),
            json!(connection),
            json!(broker),
            json!(client_id),
            json!(event),
            json!(format!("{api:?}")),
            json!(version),
            json!(correlation_id),
            json!(latency.map(|time| time.as_micros())),
            json!(errors),
            body,
        ];
        let names = ENTRIES.columns.iter().map(|column| column.name.to_owned());
        return Ok(writeln!(
            ui.out(),
            "{}",
            Value::Object(Map::from_iter(names.zip(values)))
        )?);
    }
    let broker = broker.map_or("bootstrap".to_owned(), |id| format!("broker {id}"));
    let mut words = vec![format!(
        "{} {}/{connection} {arrow} {broker} #{correlation_id} {api:?} v{version}",
        time.format("%T%.3f"),
        client_id.escape_debug()
    )];
    words.extend(latency.map(|time| format!("{:.1} ms", time.as_secs_f64() * 1000.0)));
    words.extend(errors.into_iter().map(str::to_owned));
    Ok(writeln!(ui.out(), "{} {}", words.join(" "), brief(&body))?)
}

/// Leaves out what says nothing, and the ends of long lists.
fn brief(value: &Value) -> String {
    match value {
        Value::Object(fields) => {
            let says_something = |(name, value): &(&String, &Value)| match value {
                Value::Null => false,
                Value::Array(items) => !items.is_empty(),
                Value::String(text) => !text.is_empty(),
                value => **value != 0 || !matches!(name.as_str(), "errorCode" | "throttleTimeMs"),
            };
            let fields = fields
                .iter()
                .filter(says_something)
                .map(|(name, value)| format!("{name}={}", brief(value)));
            format!("{{{}}}", Vec::from_iter(fields).join(" "))
        }
        Value::Array(items) => {
            let more = (items.len() > SHOWN_ENTRIES).then(|| format!("and {} more", items.len() - SHOWN_ENTRIES));
            format!(
                "[{}]",
                Vec::from_iter(items.iter().take(SHOWN_ENTRIES).map(brief).chain(more)).join(" ")
            )
        }
        Value::String(text) => text.escape_debug().to_string(),
        other => other.to_string(),
    }
}
