//! Applies the levels of `/admin/loggers` to the events of a worker's threads. Other servers in the process keep theirs.

use std::sync::Arc;

use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Dispatch, Event, Metadata, Subscriber};

use crate::rest::Loggers;

/// The logger of Kafka's that each module stands for. The first that fits counts.
#[rustfmt::skip] // a table
const NAMES: &[(&str, &str)] = &[
    ("kt_connect::task::pipeline", "org.apache.kafka.connect.runtime.errors.LogReporter"),
    ("kt_connect::task::source", "org.apache.kafka.connect.runtime.WorkerSourceTask"),
    ("kt_connect::task::sink", "org.apache.kafka.connect.runtime.WorkerSinkTask"),
    ("kt_connect::task", "org.apache.kafka.connect.runtime.WorkerTask"),
    ("kt_connect::herder", "org.apache.kafka.connect.runtime.distributed.DistributedHerder"),
    ("kt_connect::storage", "org.apache.kafka.connect.storage"),
    ("kt_connect::connectors", "org.apache.kafka.connect.file"),
    ("kt_connect", "org.apache.kafka.connect.runtime.Worker"),
    ("kt_copy", "org.apache.kafka.connect.mirror"),
    ("kt_http", "org.apache.kafka.connect.runtime.rest.RestServer"),
    ("kt_", "org.apache.kafka.clients"),
];

/// Passes events on to the program's subscriber, which also chooses them until a level is set.
struct Filter {
    loggers: Arc<Loggers>,
    inner: Dispatch,
}

pub(crate) fn filtered(loggers: Arc<Loggers>) -> Dispatch {
    let inner = tracing::dispatcher::get_default(Dispatch::clone);
    Dispatch::new(Filter { loggers, inner })
}

impl Filter {
    fn allows(&self, what: &Metadata<'_>) -> Option<bool> {
        let (_, name) = NAMES.iter().find(|(module, _)| what.target().starts_with(module))?;
        Some(*what.level() <= self.loggers.chosen(name).filter(|_| what.is_event())?)
    }
}

impl Subscriber for Filter {
    /// Asked again whenever a level is set.
    fn register_callsite(&self, what: &'static Metadata<'static>) -> Interest {
        match self.allows(what) {
            Some(_) => Interest::sometimes(),
            None => self.inner.register_callsite(what),
        }
    }

    fn enabled(&self, what: &Metadata<'_>) -> bool {
        self.allows(what).unwrap_or_else(|| self.inner.enabled(what))
    }

    fn event(&self, event: &Event<'_>) {
        self.inner.event(event);
    }

    fn new_span(&self, span: &Attributes<'_>) -> Id {
        self.inner.new_span(span)
    }

    fn record(&self, span: &Id, values: &Record<'_>) {
        self.inner.record(span, values);
    }

    fn record_follows_from(&self, span: &Id, follows: &Id) {
        self.inner.record_follows_from(span, follows);
    }

    fn enter(&self, span: &Id) {
        self.inner.enter(span);
    }

    fn exit(&self, span: &Id) {
        self.inner.exit(span);
    }

    fn clone_span(&self, span: &Id) -> Id {
        self.inner.clone_span(span)
    }

    fn try_close(&self, span: Id) -> bool {
        self.inner.try_close(span)
    }
}
