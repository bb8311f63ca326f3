//! The load of the brokers, if the cluster's properties name a JMX port.

use std::collections::BTreeSet;
use std::sync::Arc;

use kt_health::broker_load::{self, BrokerLoad, Load, SATURATED_BELOW};
use maud::{Html, html};

use crate::cluster::Opened;
use crate::page::Failure;
use crate::parts::{self, Tone, known};
use crate::visit::Visit;

/// A heading, and how to show the metric.
type Metric = (&'static str, fn(&Load) -> Html);

const METRICS: [Metric; 8] = [
    ("Bytes in", |load| throughput(load.bytes_in_per_sec)),
    ("Bytes out", |load| throughput(load.bytes_out_per_sec)),
    ("Produce p99", |load| latency(load.produce_p99_ms)),
    ("Fetch p99", |load| latency(load.fetch_p99_ms)),
    ("Handlers idle", |load| idle(load.handler_idle)),
    ("Network idle", |load| idle(load.network_idle)),
    ("ISR shrinks", |load| parts::number(load.isr_shrinks)),
    ("Heap", heap),
];

const NOT_LIVE: &str = "Unavailable: this broker is down or fenced.";
const ABOUT: &str = "Rates are one-minute averages, without replication. Fetch latency includes the wait for new records. \
                     ISR shrinks are counted since the broker started.";

fn throughput(bytes_per_sec: Option<f64>) -> Html {
    known(bytes_per_sec.map(|bytes| kt_common::words::size(bytes.round() as i64) + "/s"))
}

fn latency(ms: Option<f64>) -> Html {
    known(ms.map(|ms| parts::digits(ms.round() as i64) + " ms"))
}

fn idle(share: Option<f64>) -> Html {
    known(share.map(|share| html! { span.alarming[share < SATURATED_BELOW] { (format!("{:.0}%", share * 100.0)) } }))
}

fn heap(load: &Load) -> Html {
    html! {
        (parts::size(load.heap_used_bytes))
        @if load.heap_max_bytes.is_some() { small { " of " (parts::size(load.heap_max_bytes)) } }
    }
}

fn is_configured(visit: &Visit) -> bool {
    broker_load::is_configured(&visit.cluster.given.connect.props)
}

async fn read(cluster: &Opened, _: &str) -> Result<Vec<BrokerLoad>, Failure> {
    let brokers = cluster.admin().await?.describe_cluster(Default::default()).await?.nodes;
    Ok(broker_load::read(&cluster.given.connect.props, &brokers, None).await)
}

/// The loads that are known so far.
pub fn known_so_far(visit: &Visit) -> Option<Arc<Result<Vec<BrokerLoad>, Failure>>> {
    if !is_configured(visit) {
        return None;
    }

    visit.cluster.broker_parts.loads.peek(visit, "", read)
}

async fn section(visit: &Visit, show: impl FnOnce(&Vec<BrokerLoad>) -> Html) -> Html {
    if !is_configured(visit) {
        return Html::default();
    }

    let loads = visit.cluster.broker_parts.loads.get(visit, "", read).await;
    parts::section("Load", html! { (parts::loaded(&loads, show)) p.hint { (ABOUT) } })
}

fn cells(loads: &[BrokerLoad], id: i32) -> Html {
    html! {
        @match loads.iter().find(|load| load.broker == id).map(|load| &load.load) {
            Some(Ok(load)) => { @for (_, show) in METRICS { td.number { (show(load)) } } }
            Some(Err(e)) => td.wrap.dim colspan=(METRICS.len()) { "Unavailable: " (e) },
            None => td.wrap.dim colspan=(METRICS.len()) { (NOT_LIVE) },
        }
    }
}

/// The brokers that are `down` have no metrics, but keep their rows.
pub async fn of_all(visit: &Visit, down: Vec<i32>) -> Html {
    let headings = html! {
        th scope="col" { "Id" }
        @for (name, _) in METRICS { th.number scope="col" { (name) } }
    };

    section(visit, |loads| {
        let ids: BTreeSet<_> = loads.iter().map(|load| load.broker).chain(down).collect();
        let rows = html! {
            @for id in ids {
                tr { th scope="row" { a.id href=(super::url(visit, id)) { (id) } } (cells(loads, id)) }
            }
        };
        parts::table_with("Load", headings, rows)
    })
    .await
}

pub async fn of_broker(visit: &Visit, id: i32) -> Html {
    section(visit, |loads| match loads.iter().find(|load| load.broker == id).map(|load| &load.load) {
        None => parts::note(NOT_LIVE),
        Some(Err(e)) => parts::note(format!("Unavailable: {e}")),
        Some(Ok(load)) => html! {
            div.load { (parts::figures(&METRICS.map(|(name, show)| (name, show(load))))) }
            @for pool in load.saturation() { (parts::notice(Tone::Bad, format!("This broker is saturated: its {pool}."))) }
        },
    }).await
}

#[test]
fn metrics_have_units_and_a_missing_one_is_not_zero() {
    let mut load = Load::default();
    load.bytes_in_per_sec = Some(2048.0);
    load.produce_p99_ms = Some(12.3);
    load.handler_idle = Some(0.04);
    load.network_idle = Some(0.5);

    let [bytes_in, bytes_out, produce, _, handlers, network, ..] = METRICS.map(|(_, show)| show(&load).into_string());
    assert_eq!([bytes_in, produce], ["2.0 KiB/s", "12 ms"]);
    assert!(bytes_out.contains("Unknown"), "{bytes_out}");
    assert!(handlers.contains(r#""alarming">4%"#), "{handlers}");
    assert!(network.contains("50%") && !network.contains("alarming"), "{network}");
}

#[test]
fn a_broker_without_metrics_has_a_reason() {
    assert!(cells(&[], 3).into_string().contains("down or fenced"));
}
