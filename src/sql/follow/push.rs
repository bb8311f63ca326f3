//! `SELECT ... EMIT CHANGES`: rows as they come about. It has no group, and stores nothing.

use std::time::Duration;

use datafusion::arrow::array::RecordBatch;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use tokio::sync::mpsc;

use super::Following;
use super::feed::Feed;
use super::jobs::on_own_thread;
use crate::error::{Error, Result};

/// How often a query looks for new partitions.
const PARTITIONS_INTERVAL: Duration = Duration::from_secs(5);

pub fn start(following: Following) -> BoxStream<'static, Result<RecordBatch>> {
    let (out, mut batches) = mpsc::channel(2);
    on_own_thread(async move || {
        tokio::select! {
            () = out.closed() => {}
            end = follow(&following, &out) => {
                if let Err(e) = end {
                    // It fails only if nobody reads on.
                    let _ = out.send(Err(e)).await;
                }
            }
        }
    });
    stream::poll_fn(move |context| batches.poll_recv(context)).boxed()
}

async fn follow(of: &Following, out: &mpsc::Sender<Result<RecordBatch>>) -> Result {
    let (mut pipeline, source) = (of.pipeline().await?, &of.source);
    let bounds = pipeline.decoding.bounds.clone();
    let extents = || {
        source
            .cluster
            .extents(&of.run, &source.layout.topic, bounds.earliest_ms(), |n| {
                bounds.has_partition(n)
            })
    };
    let (partitions, mut spans) = extents().await?;
    for span in &mut spans {
        let mut narrow = span.clone();
        bounds.narrow(&mut narrow);
        let end = span.end.unwrap_or(span.start);
        span.start = if of.starts_at_end() { end } else { narrow.start.min(end) };
    }
    let (mut feed, mut left) = (
        Feed::new(&of.run, partitions, spans, of.stops_at_end)?,
        pipeline.limit.unwrap_or(usize::MAX),
    );
    let look_again = async || {
        tokio::time::sleep(PARTITIONS_INTERVAL).await;
        extents().await
    };
    let mut newer = Box::pin(look_again());
    while left > 0 {
        let chunks = tokio::select! {
            chunks = feed.next() => chunks?,
            found = &mut newer, if !of.stops_at_end => {
                newer = Box::pin(look_again());
                match found {
                    Err(Error::Passing(why)) => of.run.warn(&why, || format!("the query keeps trying: {why}")),
                    found => found.and_then(|(partitions, spans)| feed.widen(partitions, spans))?,
                }
                continue;
            }
        };
        let Some(chunks) = chunks else { break };
        pipeline.catch_up().await?;
        for output in pipeline.step(&chunks, feed.behind())? {
            let rows = output.rows.slice(0, output.rows.num_rows().min(left));
            left -= rows.num_rows();
            // If nobody reads on, the caller ends this.
            let _ = out.send(Ok(rows)).await;
        }
    }
    Ok(())
}
