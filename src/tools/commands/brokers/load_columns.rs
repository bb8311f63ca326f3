//! The columns that `kt brokers` gains with a JMX port.

use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_common::words::size;
use kt_formats::boxed;
use kt_formats::printable;
use kt_frame::cluster::connect_deadline;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_health::broker_load::{self, Load};
use serde_json::{Value, json};

pub static LOAD: Shape = Shape {
    action: "with kt.jmx.port, in addition",
    columns: &[
        table::number("bytes_in_per_sec", "bytes from producers, averaged over a minute"),
        table::number("bytes_out_per_sec", "bytes to consumers, averaged over a minute"),
        table::number("produce_p99_ms", "99th percentile of the time of Produce requests"),
        table::number(
            "fetch_p99_ms",
            "the same for consumers' Fetch requests, including their wait for records",
        ),
        table::number("handler_idle", "idle share of the request handler threads, from 0 to 1"),
        table::number("network_idle", "idle share of the network threads"),
        table::number("isr_shrinks", "ISR shrinks since the broker started"),
        table::number("isr_shrinks_per_sec", "their rate, averaged over a minute"),
        table::number("heap_used_bytes", "used heap of the JVM"),
        table::number("heap_max_bytes", "its maximum"),
    ],
};

type Cell = fn(&Load) -> Option<String>;

/// The same with units, for tables.
const READABLE: [(&str, Cell); 8] = [
    ("in", |load| load.bytes_in_per_sec.map(rate)),
    ("out", |load| load.bytes_out_per_sec.map(rate)),
    ("produce_p99", |load| load.produce_p99_ms.map(millis)),
    ("fetch_p99", |load| load.fetch_p99_ms.map(millis)),
    ("handler_idle", |load| load.handler_idle.map(percent)),
    ("network_idle", |load| load.network_idle.map(percent)),
    ("isr_shrinks", |load| Some(load.isr_shrinks?.to_string())),
    ("heap", heap),
];

/// Adds the load to a sheet with a row for each of these brokers. Does nothing without a JMX port.
#[boxed]
pub async fn add(ui: &mut Ui, admin: &Admin, props: &Properties, ids: &[i32], sheet: &mut Sheet) -> CliResult {
    if !broker_load::is_configured(props) {
        return Ok(());
    }

    let mut nodes = admin.describe_cluster(Default::default()).await?.nodes;
    nodes.retain(|node| ids.contains(&node.id));
    let timeout = connect_deadline::given(&ui.common)?;
    let loads = broker_load::read(props, &nodes, timeout).await;

    for entry in &loads {
        if let Err(e) = &entry.load {
            let warning = format!("warning: the load of broker {} is not known: {e}", entry.broker);
            ui.print_err(&printable::line(&warning))?;
        }
    }

    let load_of = |row: &Value| loads.iter().find(|entry| row["id"] == entry.broker)?.load.as_ref().ok();
    if matches!(ui.format(), Format::Table | Format::Kafka) {
        for (name, cell) in READABLE {
            sheet.add_column(table::text(name, "").below_if_narrow(), |row| {
                json!(load_of(row).and_then(cell))
            });
        }
    } else {
        for column in LOAD.columns {
            sheet.add_column(*column, |row| json!(load_of(row))[column.name].clone());
        }
    }
    Ok(())
}

fn rate(bytes_per_sec: f64) -> String {
    format!("{}/s", size(bytes_per_sec.round() as i64))
}

fn millis(ms: f64) -> String {
    format!("{ms:.0} ms")
}

fn percent(share: f64) -> String {
    format!("{:.0}%", share * 100.0)
}

fn heap(load: &Load) -> Option<String> {
    let used = size(load.heap_used_bytes?);

    Some(match load.heap_max_bytes {
        Some(max) => format!("{used} of {}", size(max)),
        None => used,
    })
}
