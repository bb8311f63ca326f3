//! The scenarios in which requests fail.

use std::time::Duration;

use humantime::format_duration;
use kt_formats::wire::api::ApiKey;

use super::{Fault, Script, Step};

/// Input that comes in this many parts, this far apart, makes a producer send several requests.
const QUEUED_PARTS: usize = 8;
const QUEUE_INTERVAL: Duration = Duration::from_millis(80);

/// Longer than the default retries of clients that count them. Those of KafkaJS take about 9 seconds.
const OUTAGE: Duration = Duration::from_secs(12);

fn failure(error: &str, options: &str) -> Fault {
    Fault {
        api: ApiKey::Produce,
        command: format!("fail Produce {error} {options}").trim_end().to_owned(),
        event: format!("rejected a Produce request with {error}"),
    }
}

impl Script<'_, '_> {
    /// Fails one request. Then lets requests queue up, and fails the first of them: without idempotence, the later ones
    /// overtake their retries.
    pub(super) async fn fail_sends(&mut self) -> Step {
        self.strike(failure("NOT_ENOUGH_REPLICAS", "times=1")).await?;

        self.run.control("hold request Produce times=1").await?;
        self.run.control("fail Produce NOT_ENOUGH_REPLICAS times=2").await?;

        let stage = self.take_stage();
        for part in stage.chunks(stage.len().div_ceil(QUEUED_PARTS).max(1)) {
            self.run.feed(part).await?;
            self.run.wait_for(QUEUE_INTERVAL, |_| false).await?;
        }

        self.run
            .note("let further requests queue up, and rejected up to two of them");
        Ok(())
    }

    /// No client retries this error, so it reaches the application.
    pub(super) async fn reject_send(&mut self) -> Step {
        let topic = self
            .baseline
            .result_topics(self.run.experiment)
            .nth(self.approach.rejected_topic);
        let options = match topic {
            Some(topic) => format!("topic={topic} times=1"),
            None => "times=1".to_owned(),
        };

        self.strike(failure("INVALID_RECORD", &options)).await
    }

    pub(super) async fn interrupt_sends(&mut self) -> Step {
        self.strike(failure("NOT_ENOUGH_REPLICAS", "")).await?;

        // To exit is a right way to give up, and further restarts would show nothing new.
        let has_exited = self.run.wait_for(OUTAGE, |run| run.exits > 0).await?;
        self.run.control("heal Produce").await?;

        self.run.note_with_positions(&if has_exited {
            "rejected all Produce requests until then".to_owned()
        } else {
            format!("rejected all Produce requests for {}", format_duration(OUTAGE))
        });
        Ok(())
    }

    pub(super) async fn lose_response(&mut self) -> Step {
        let api = self.working_api();

        self.strike(Fault {
            api,
            command: format!("drop {api:?} times=1"),
            event: format!("executed one {api:?} request, and lost its response"),
        })
        .await
    }
}
