//! The test of producers (Kafka: `ProducerPerformance`).

use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt;
use kt_changes::writes::Admission;
use kt_client::producer::arrivals::{Arrivals, Shortfall};
use kt_client::producer::statistics::Statistics;
use kt_client::props::Properties;
use kt_client::samples::Samples;
use kt_client::{ApiError, record_size};
use kt_formats::boxed;

use crate::library::{self, Library};
use crate::limits::Limit;
use crate::load::{self, Finished, Generator, Load, Running, TICK};
pub use crate::meter::MAX_ERRORS_KEPT;
use crate::meter::{Gauge, Meter, Sample};
use crate::metrics::{self, Metrics, Sent};
use crate::payloads::{Payload, Pool};
use crate::recorder::{Recorder, float};
use crate::records::{KeyChoice, Shape};
use crate::result::{EarlyEnd, TestResult};
use crate::schedule::{Schedule, Stage};
use crate::stages::StageTallies;
use crate::stamp::Clock;
use crate::stats::{STEADY_STATE, progress_line, total_line};
use crate::tally::Tally;
use crate::{Host, Result, Stop, display};

const TOOL: &str = "producer";

/// The number of records if only a duration is given.
pub const UNLIMITED: u64 = i64::MAX.unsigned_abs();

/// What Kafka's tool can be asked for.
#[derive(Debug)]
pub struct Plan {
    pub topic: String,
    pub records: u64,
    /// Records per second. Negative for no limit.
    pub throughput: f64,
    pub warmup: u64,
    pub reporting_interval_ms: i64,
    pub payload: Payload,
    pub props: Properties,
    /// How long a transaction lasts, if records are sent in transactions.
    pub transaction_ms: Option<i64>,
    pub print_metrics: bool,
}

/// The rest of a test.
#[derive(Clone, Debug)]
pub struct Options {
    pub library: Library,
    /// They share the records and the rate.
    pub clients: usize,
    pub duration: Option<Duration>,
    /// How long records are sent before the duration and the plan's records begin.
    pub warmup: Duration,
    /// If there are any, they replace the plan's throughput.
    pub stages: Vec<Stage>,
    pub keys: KeyChoice,
    pub headers: Vec<(String, Vec<u8>)>,
    /// With this, the records are exactly those that Kafka's tool writes.
    pub seed: Option<i64>,
    /// Whether latencies count from when a record was due, instead of from when it was sent.
    pub counts_from_due: bool,
}

/// A test that can be run any number of times.
#[derive(Debug)]
pub struct ProducerTest {
    admission: Admission,
    topic: String,
    props: Properties,
    options: Options,
    load: Load,
    shape: Shape,
    warmup: u64,
    reporting_interval: Duration,
    wants_metrics: bool,
}

#[derive(Debug)]
pub struct Outcome {
    /// After a warm-up, this covers the steady state.
    pub result: TestResult,
    /// Kafka's last line, and one more after a warm-up.
    pub lines: Vec<String>,
    /// Those of the first records that have failed.
    pub errors: Vec<ApiError>,
    /// Of each client, if they were asked for.
    pub metrics: Vec<Metrics>,
    /// The records that were sent with `acks=0`, and have not arrived.
    pub shortfall: Option<Shortfall>,
}

/// The measurements of one run.
#[derive(Debug)]
struct Measurements {
    counts_from_due: bool,
    /// Kafka's tool leaves its own kinds of keys out of the megabytes.
    counts_keys: bool,
    /// A warm-up has either a number of records, or an end by the meter's clock.
    warmup_left: u64,
    warmup_end_us: u64,
    all: Recorder,
    /// During a warm-up, the earliest time at which the steady state can begin.
    steady_start: Option<Instant>,
    /// Begins when the last record of the warm-up is acknowledged.
    steady: Option<Recorder>,
    stages: StageTallies,
    /// Since the last progress line.
    recent: Tally,
    recent_start: Instant,
    is_steady_state_announced: bool,
    /// As Java's producer calculates them.
    record_sizes: Samples,
}

impl Measurements {
    fn latency_us(&self, sample: &Sample) -> u64 {
        if self.counts_from_due {
            sample.since_due_us
        } else {
            sample.since_sent_us
        }
    }

    /// Returns how many of these records belong to the warm-up.
    fn take_warmup(&mut self, sample: &Sample) -> u64 {
        if sample.sent_us < self.warmup_end_us {
            return sample.records;
        }

        let records = self.warmup_left.min(sample.records);
        self.warmup_left -= records;
        records
    }

    fn progress_lines(&mut self, interval: Duration) -> Vec<String> {
        let elapsed = self.recent_start.elapsed();
        if elapsed < interval || self.recent.records == 0 {
            return Vec::new();
        }

        let mut lines = Vec::new();
        if self.steady.is_some() && !std::mem::replace(&mut self.is_steady_state_announced, true) {
            lines.push(STEADY_STATE.to_owned());
        }

        lines.push(progress_line(&std::mem::take(&mut self.recent), elapsed));
        self.recent_start += elapsed;
        lines
    }
}

impl Gauge for Measurements {
    fn acknowledged(&mut self, sample: Sample) {
        let latency_us = self.latency_us(&sample);
        let size = sample.value_bytes + if self.counts_keys { sample.key_bytes } else { 0 };
        self.all
            .add_at(sample.now, sample.records, sample.records * size, Some(latency_us));
        self.stages.add(&sample, latency_us);

        let java_size = float(record_size::of_value((sample.key_bytes + sample.value_bytes) as usize) as u64);
        self.record_sizes.merge(&Samples {
            count: sample.records,
            sum: java_size * float(sample.records),
            max: java_size,
        });

        let warmup_records = self.take_warmup(&sample);
        if warmup_records > 0 {
            self.steady_start = self.steady_start.map(|start| start.max(sample.now));
        }

        let records = sample.records - warmup_records;
        if records == 0 {
            self.recent.add(warmup_records, warmup_records * size, latency_us);
            return;
        }

        if let Some(start) = self.steady_start.take() {
            self.steady = Some(Recorder::starting_at(TOOL, start));
            self.recent = Tally::default();
            self.recent_start = start;
        }

        self.recent.add(records, records * size, latency_us);
        if let Some(steady) = &mut self.steady {
            steady.add_at(sample.now, records, records * size, Some(latency_us));
        }
    }

    fn withdrawn(&mut self, sample: Sample) {
        let waited_us = self.latency_us(&sample);

        for recorder in std::iter::once(&mut self.all).chain(&mut self.steady) {
            recorder.add_abandoned(sample.records, waited_us);
        }
    }
}

impl ProducerTest {
    /// # Errors
    /// The properties are not valid for a producer.
    pub fn new(admission: Admission, plan: Plan, options: Options) -> Result<Self> {
        options.library.check_producer(&plan.props)?;

        let load = Load {
            schedule: if !options.stages.is_empty() {
                Schedule::with_warmup(options.warmup, &options.stages)
            } else if plan.throughput >= 0.0 {
                Schedule::steady(plan.throughput)
            } else {
                Schedule::Unlimited
            },
            warmup: options.warmup,
            records: plan.records,
            duration: options.duration,
            transaction: plan.transaction_ms.map(millis),
            stall_limit: Load::stall_limit(&plan.props, options.duration),
            observer: plan.props.observer(),
        };
        let distinct_values = match options.seed {
            Some(_) => 0,
            None if options.warmup.is_zero() => plan.records,
            None => UNLIMITED,
        };
        let shape = Shape {
            pool: Pool::new(plan.payload, distinct_values),
            keys: options.keys.clone(),
            seed: options.seed,
            headers: options.headers.clone(),
            test_id: 0,
            stamp: None,
        };

        Ok(Self {
            admission,
            topic: plan.topic,
            props: plan.props,
            options,
            load,
            shape,
            warmup: plan.warmup,
            reporting_interval: millis(plan.reporting_interval_ms),
            wants_metrics: plan.print_metrics,
        })
    }

    /// Runs the test, and prints Kafka's progress lines to `progress`.
    ///
    /// # Errors
    /// The coordinator rejects a transaction, or the lines cannot be printed.
    #[boxed(?Send)]
    pub async fn run<'a>(
        &'a self,
        progress: &'a mut dyn Write,
        stop: Stop,
        host: &'a Arc<dyn Host>,
    ) -> Result<Outcome> {
        let meter = Arc::new(Meter::new(self.measurements(Instant::now(), Clock::start())));
        let counted = meter.clone();
        host.report_progress(Box::new(move || {
            format!(
                "the cluster has acknowledged {} records",
                counted.lock().outcomes.acknowledged
            )
        }));

        if self.warmup > 0 {
            let text = "records. Steady state results will print after the complete test summary.";
            writeln!(progress, "Warmup first {} {text}", self.warmup)?;
        }

        let (topic, generators) = match self.connect(&meter).await {
            Ok(connected) => connected,
            Err(e) if self.load.transaction.is_some() => return Err(e.into()),
            Err(e) => return Ok(self.refused(&meter, e)),
        };
        generators
            .iter()
            .for_each(|generator| host.watch_backlog(generator.producer.backlog()));

        let arrivals = Arrivals::start(&self.props, &self.topic).await;

        // This is the first poll of `stop`. Until now, a signal has simply ended the command.
        let mut is_interrupted = stop.clone().now_or_never().is_some();

        let started = Instant::now();
        meter.lock().gauge = self.measurements(started, meter.clock);
        let mut running = self.load.clone().start(generators, meter.clock, started, host)?;
        is_interrupted |= self.follow(&mut running, &meter, progress, stop, &**host).await?;

        let finished = running.finish(self.wants_metrics).await?;
        let sent = meter.lock().outcomes.acknowledged;
        let shortfall = match arrivals {
            Some(arrivals) => arrivals.wait_for(sent).await,
            None => None,
        };

        let mut outcome = self.conclude(&meter, &finished);
        outcome.shortfall = shortfall;
        load::close(finished.generators).await;

        if topic.was_recreated().await {
            host.tell(kt_client::wording::RECREATED_WHILE_WRITING);
        }
        if is_interrupted {
            outcome.result.details.early_end = Some(EarlyEnd::Interrupted);
        }
        Ok(outcome)
    }

    fn has_warmup(&self) -> bool {
        self.warmup > 0 || !self.load.warmup.is_zero()
    }

    fn measurements(&self, started: Instant, clock: Clock) -> Measurements {
        let warmup_end = started + self.load.warmup;

        Measurements {
            counts_from_due: self.options.counts_from_due,
            counts_keys: self.options.keys.kafkas_range().is_none(),
            warmup_left: self.warmup,
            warmup_end_us: clock.micros_at(warmup_end),
            steady_start: self.has_warmup().then_some(warmup_end),
            all: Recorder::starting_at(TOOL, started),
            steady: None,
            stages: StageTallies::new(&self.options.stages, clock, warmup_end),
            recent: Tally::default(),
            recent_start: started,
            is_steady_state_announced: false,
            record_sizes: Samples::default(),
        }
    }

    async fn connect(&self, meter: &Arc<Meter<Measurements>>) -> Result<(library::Topic, Vec<Generator>), ApiError> {
        let topic = self.options.library.find_topic(&self.props, &self.topic).await?;

        let count = self.options.clients;
        let clients = (0..count).map(|index| library::of_client(&self.props, count, index));

        let generators = Generator::connect_all(&self.admission, &topic, clients, &self.shape, meter.clone()).await?;
        Ok((topic, generators))
    }

    /// Shows the progress until all records have their outcomes. Returns whether the test was interrupted.
    async fn follow(
        &self,
        running: &mut Running,
        meter: &Meter<Measurements>,
        progress: &mut dyn Write,
        mut stop: Stop,
        host: &dyn Host,
    ) -> Result<bool> {
        let mut is_interrupted = false;

        loop {
            let acknowledged = meter.lock().outcomes.acknowledged;
            tokio::select! {
                biased;
                () = &mut stop, if !is_interrupted => {
                    is_interrupted = true;
                    running.cut_short();
                }
                is_running = running.tick(TICK.min(self.reporting_interval), acknowledged) => {
                    if !is_running {
                        return Ok(is_interrupted);
                    }
                }
            }

            // The lock is not held while printing, because a slow reader would delay the acknowledgements.
            let lines = meter.lock().gauge.progress_lines(self.reporting_interval);
            for line in lines {
                writeln!(progress, "{line}")?;
                progress.flush()?;
            }

            let window = meter.lock().gauge.all.last_window(Instant::now()).cloned();
            if let Some(window) = window {
                host.show(format!(
                    "{} sent, {}",
                    display::records(acknowledged),
                    display::live(&window)
                ));
            }
        }
    }

    /// As in Kafka, every record fails if the producer cannot get at the topic.
    fn refused(&self, meter: &Meter<Measurements>, error: ApiError) -> Outcome {
        let mut readings = meter.lock();
        readings.outcomes.failed = if self.load.records == UNLIMITED {
            0
        } else {
            self.load.records
        };
        readings.outcomes.first_errors = vec![error];
        drop(readings);

        let nothing = Finished {
            generators: Vec::new(),
            ended: Instant::now(),
            strain: Default::default(),
            has_given_up: true,
            statistics: Vec::new(),
        };
        self.conclude(meter, &nothing)
    }

    fn conclude(&self, meter: &Meter<Measurements>, finished: &Finished) -> Outcome {
        let mut readings = meter.lock();
        let outcomes = std::mem::take(&mut readings.outcomes);
        let measurements = std::mem::replace(&mut readings.gauge, self.measurements(finished.ended, meter.clock));
        drop(readings);

        let mut measured = measurements.all;
        measured.stop_at(finished.ended);
        let mut lines = vec![total_line(measured.total(), measured.elapsed(), false)];

        let sent = Sent {
            topic: &self.topic,
            records: outcomes.acknowledged,
            failed: outcomes.failed,
            record_bytes: measurements.record_sizes,
        };
        let metrics = self.metrics(&finished.statistics, &sent, measured.elapsed());

        if self.has_warmup() {
            measured = measurements
                .steady
                .unwrap_or_else(|| Recorder::starting_at(TOOL, finished.ended));
            measured.stop_at(finished.ended);
            lines.push(total_line(measured.total(), measured.elapsed(), true));
        }

        let mut summary = measured.finish(self.options.clients as u64, outcomes.failed);
        summary.latency_from = Some(
            if self.options.counts_from_due {
                "intended"
            } else {
                "send"
            }
            .to_owned(),
        );

        let mut result = TestResult::new(summary);
        let details = &mut result.details;
        let warmup = self.load.warmup;
        let duration = self.load.duration.unwrap_or(Duration::from_secs(1));
        details.target_rate = self.load.schedule.rate_between(warmup, warmup.saturating_add(duration));
        details.steps = measurements.stages.into_steps(meter.clock.micros_at(finished.ended));
        details.attempted = Some(outcomes.acknowledged + outcomes.failed);
        details.cpu_ms = finished.strain.cpu_time.map(|time| time.as_millis() as u64);
        details
            .limits
            .extend(Limit::missed_rate(details.target_rate, &result.summary));
        details.limits.extend(finished.strain.limits());
        if outcomes.withdrawn > 0 {
            let records = outcomes.withdrawn;
            details.limits.push(Limit::Unsent { records });
        }

        Outcome {
            result,
            lines,
            errors: outcomes.first_errors,
            metrics,
            shortfall: None,
        }
    }

    fn metrics(&self, statistics: &[Statistics], sent: &Sent<'_>, elapsed: Duration) -> Vec<Metrics> {
        let mut tables = Vec::new();
        if !self.wants_metrics {
            return tables;
        }

        for (index, statistics) in statistics.iter().enumerate() {
            let props = library::of_client(&self.props, self.options.clients, index);
            let mut table = Metrics::new(props.get("client.id").unwrap_or_default(), elapsed);
            metrics::producer(&mut table, statistics, &self.topic);
            tables.push(table);
        }

        // Records are counted for all clients together, under the id that theirs derive from.
        if tables.len() != 1 {
            tables.push(Metrics::new(self.props.get("client.id").unwrap_or_default(), elapsed));
        }
        if let Some(last) = tables.last_mut() {
            metrics::records(last, sent);
        }
        tables
    }
}

fn millis(ms: i64) -> Duration {
    Duration::from_millis(ms.unsigned_abs())
}
