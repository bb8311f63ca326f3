//! The client of `perf-test share-consumer`.

use std::ops::ControlFlow;

use chrono::Local;
use kt_client::props::Properties;
use kt_client::share::{AcknowledgeType, ShareConsumer, ShareSettings};
use kt_client::{ApiError, ConnectConfig};
use kt_formats::boxed;

use super::reading::{Client, INVALID_INTERVAL, Interval, Progress, Read};
use super::recorder::{float, megabytes};
use super::stats::java_fixed;
use crate::{Error, Result};

/// A share consumer. It has not joined its group if no records are wanted.
#[derive(Debug)]
pub struct Reader(Option<ShareConsumer>);

impl Reader {
    /// # Errors
    /// A setting is invalid, or the group cannot be joined.
    #[boxed]
    pub async fn join(props: Properties, topics: [String; 1], is_wanted: bool) -> Result<Self> {
        if !is_wanted {
            return Ok(Self(None));
        }
        let connect = ConnectConfig {
            props,
            ..ConnectConfig::default()
        };
        let settings = ShareSettings {
            fetch_ahead: true,
            ..ShareSettings::new(&connect)?
        };
        let consumer = ShareConsumer::join(&connect, settings, &topics).await;
        Ok(Self(Some(consumer?)))
    }
}

impl Client for Reader {
    type Closed = ();

    async fn poll(&mut self, progress: &mut Progress) -> Result {
        let Some(consumer) = &mut self.0 else { return Ok(()) };
        progress.start_clock(std::time::Instant::now());

        let batch = consumer.next().await?;
        if progress.test().interval.is_none() {
            // Java notices it only at the first record.
            return Err(Error::Kafka(ApiError::with_class(
                "java.lang.IllegalArgumentException",
                INVALID_INTERVAL,
            )));
        }
        let (mut read, mut first) = (progress.read(), None);
        let visited = batch.visit(|record, _| {
            read.count(record);
            first.get_or_insert(read);
            ControlFlow::Continue(())
        });
        visited.map_err(ApiError::from)?;
        // Java prints at the first record after the interval, before it counts the rest of the poll.
        if let Some((first, interval)) = first.zip(progress.finished_interval()) {
            progress.print_interval(line(progress, &interval, first), first);
        }
        progress.set_read(read);
        consumer.acknowledge(&batch, AcknowledgeType::Accept);
        Ok(())
    }

    async fn close(self) -> Result {
        if let Some(consumer) = self.0 {
            consumer.close().await;
        }
        Ok(())
    }
}

/// The line of `--show-detailed-stats`.
fn line(progress: &Progress, interval: &Interval, read: Read) -> String {
    let (format, part) = (&progress.test().format, read.since(interval.before));
    let ms = u64::try_from(interval.started.elapsed().as_millis()).unwrap_or(u64::MAX);
    let rate = |x: f64| java_fixed(x * 1000.0 / float(ms.max(1)), 4);
    format!(
        "{}, {}, {}, {}, {}, {}, {ms} for share consumer {}",
        format.format(&interval.start),
        format.format(&Local::now()),
        java_fixed(megabytes(read.bytes), 4),
        rate(megabytes(part.bytes)),
        rate(float(part.records)),
        read.records,
        progress.index + 1
    )
}
