//! Records over time, from the offsets that brokers tell for some times. No record is read.

use axum::http::StatusCode;
use axum::response::Response;
use kt_client::admin::{Admin, IsolationLevel, OffsetInfo, OffsetSpec};
use kt_common::time::short_duration;
use kt_formats::TopicPartition;
use maud::{Html, html};

use super::query::Query;
use crate::page::Failure;
use crate::visit::Visit;
use crate::{layout, parts};

/// Each bar costs a look-up in each partition.
const MAX_LOOKUPS: usize = 6000;
const SECOND: i64 = 1000;
const HOUR: i64 = 3600 * SECOND;
const WIDTHS: [i64; 16] = [
    1,
    10,
    100,
    SECOND,
    2 * SECOND,
    5 * SECOND,
    15 * SECOND,
    30 * SECOND,
    HOUR / 60,
    HOUR / 30,
    HOUR / 12,
    HOUR / 4,
    HOUR,
    3 * HOUR,
    12 * HOUR,
    24 * HOUR,
];
/// The end of the year 9999.
const LAST_MS: i64 = 253_402_300_799_000;

/// In the order of the partitions.
async fn ask(admin: &Admin, partitions: &[TopicPartition], spec: OffsetSpec) -> Result<Vec<OffsetInfo>, Failure> {
    let mut answers = admin
        .list_offsets(
            &Vec::from_iter(partitions.iter().map(|partition| (partition.clone(), spec))),
            IsolationLevel::ReadUncommitted,
        )
        .await;
    answers.sort_by_key(|(partition, _)| partition.partition);
    Ok(answers.into_iter().map(|(_, found)| found).collect::<Result<_, _>>()?)
}

/// A piece of a page. It is empty if there are no records.
pub async fn fragment(visit: &Visit) -> Result<Response, Failure> {
    let (query, admin) = (Query::of(visit)?, visit.cluster.admin().await?);
    let mut partitions = kt_changes::topics::description::partitions(&admin, &query.topic).await?;
    partitions.retain(|own| query.partition.is_none_or(|only| only == own.partition));
    let times = |all: Vec<OffsetInfo>| all.into_iter().map(|found| found.timestamp).filter(|ms| *ms >= 0);
    let oldest = times(ask(&admin, &partitions, OffsetSpec::Timestamp(0)).await?).min();
    // Kafka tells this from 3.0 on.
    let newest = ask(&admin, &partitions, OffsetSpec::MaxTimestamp)
        .await
        .ok()
        .and_then(|all| times(all).max());
    let until = query
        .times
        .until
        .unwrap_or_else(|| newest.unwrap_or_else(kt_java::lang::now_ms).saturating_add(1))
        .min(LAST_MS);
    let Some(from) = oldest
        .map(|oldest| query.times.from.unwrap_or(oldest).max(0))
        .filter(|from| *from < until)
    else {
        return Ok(layout::html(StatusCode::OK, html! {}));
    };
    let least = (until - from) / (MAX_LOOKUPS / partitions.len()).clamp(6, 90) as i64 + 1;
    let width = WIDTHS
        .into_iter()
        .find(|width| *width >= least)
        .unwrap_or((least / (24 * HOUR) + 1) * 24 * HOUR);
    let edges = Vec::from_iter((from / width..=(until - 1) / width + 1).map(|n| (n * width).clamp(from, until)));
    let ends = ask(&admin, &partitions, OffsetSpec::Latest).await?;
    let mut before = Vec::new();
    for some in edges.chunks(8) {
        for found in futures_util::future::try_join_all(
            some.iter()
                .map(|ms| ask(&admin, &partitions, OffsetSpec::Timestamp(*ms))),
        )
        .await?
        {
            before.push(
                found
                    .iter()
                    .zip(&ends)
                    .map(|(own, end)| {
                        if own.offset < 0 {
                            end.offset
                        } else {
                            own.offset.min(end.offset)
                        }
                    })
                    .sum::<i64>(),
            );
        }
    }
    let counts = Vec::from_iter(before.windows(2).map(|two| (two[1] - two[0]).max(0)));
    Ok(layout::html(StatusCode::OK, picture(&edges, &counts, width)))
}

fn picture(edges: &[i64], counts: &[i64], width: i64) -> Html {
    let (top, total) = (
        counts.iter().copied().fold(1, i64::max),
        parts::digits(counts.iter().sum()),
    );
    let about = format!(
        "{total} offsets before filters, up to {} in {}",
        parts::digits(top),
        short_duration(width)
    );
    html! {
        figure.chart.histogram {
            svg viewBox={ "0 0 " (counts.len() * 10) " 100" } preserveAspectRatio="none" role="img" aria-label=(about) {
                @for (n, (count, times)) in counts.iter().zip(edges.windows(2)).enumerate() {
                    @let height = if *count > 0 { (*count as f64 * 100.0 / top as f64).max(3.0) } else { 0.0 };
                    g data-from=(times[0]) data-until=(times[1]) data-count=(count) {
                        title { (parts::digits(*count)) " from " (parts::time(Some(times[0]))) }
                        rect.lane x=(n * 10) width="10" height="100" {}
                        rect x=(n * 10 + 1) y=(format!("{:.1}", 100.0 - height)) width="8" height=(format!("{height:.1}")) {}
                    }
                }
            }
            figcaption.axis {
                span { (parts::time(edges.first().copied())) }
                span { (about) ". Drag to choose a time." }
                span { (parts::time(edges.last().copied())) }
            }
        }
    }
}
