//! Reads each JVM in its own task, so that a frozen one does not stall the others. The rounds share the sessions.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use kt_health::broker_load::LoadError;
use kt_jmx::Client;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use super::jvms::{Jvm, Jvms};
use super::query::{Declared, Matches, Query, Reading};

/// After the first JVM has responded, a watch waits at least this long for the others.
const GRACE: Duration = Duration::from_secs(1);

/// `None` with `--jmx-url`.
type BrokerId = Option<i32>;
type Outcome = Result<(Session, Snapshot), LoadError>;

pub struct Sessions {
    jvms: Jvms,
    query: Arc<Query>,
    is_watch: bool,
    idle: HashMap<BrokerId, Session>,
    in_flight: HashSet<BrokerId>,
    reads: JoinSet<(BrokerId, Outcome)>,
}

struct Session {
    client: Client,
    declared: Declared,
}

pub struct Snapshot {
    pub timestamp: i64,
    pub matches: Matches,
    /// Empty with `--list`.
    pub readings: Vec<Reading>,
}

pub struct Response {
    pub jvm: Jvm,
    /// `None` if the read is still in flight. A later round gets its result.
    pub result: Option<Result<Snapshot, LoadError>>,
}

impl Sessions {
    pub fn new(jvms: Jvms, query: Arc<Query>, is_watch: bool) -> Self {
        Self {
            jvms,
            query,
            is_watch,
            idle: HashMap::new(),
            in_flight: HashSet::new(),
            reads: JoinSet::new(),
        }
    }

    pub async fn round(&mut self) -> Vec<Response> {
        let jvms = self.jvms.borrow().clone();
        for jvm in &jvms {
            self.start_read(jvm);
        }

        let started = Instant::now();
        let mut next = self.reads.join_next().await;
        let deadline = Instant::now() + GRACE.max(started.elapsed());

        let mut results = HashMap::new();
        while let Some(joined) = next {
            let (broker, outcome) = joined.unwrap_or_else(|e| std::panic::resume_unwind(e.into_panic()));
            results.insert(broker, self.finish_read(broker, outcome));

            next = if self.is_watch {
                timeout_at(deadline, self.reads.join_next()).await.unwrap_or_default()
            } else {
                self.reads.join_next().await
            };
        }

        jvms.into_iter()
            .map(|jvm| Response {
                result: results.remove(&jvm.broker),
                jvm,
            })
            .collect()
    }

    pub async fn close(self) {
        join_all(self.idle.into_values().map(|session| session.client.close())).await;
    }

    fn start_read(&mut self, jvm: &Jvm) {
        let broker = jvm.broker;
        if self.in_flight.insert(broker) {
            let outcome = read(jvm.clone(), self.idle.remove(&broker), self.query.clone());
            self.reads.spawn(async move { (broker, outcome.await) });
        }
    }

    fn finish_read(&mut self, broker: BrokerId, outcome: Outcome) -> Result<Snapshot, LoadError> {
        self.in_flight.remove(&broker);

        let (session, snapshot) = outcome?;
        self.idle.insert(broker, session);
        Ok(snapshot)
    }
}

/// A failure drops the session, because the broker may come back at another address.
async fn read(jvm: Jvm, session: Option<Session>, query: Arc<Query>) -> Outcome {
    let mut session = match session {
        Some(session) => session,
        None => Session {
            client: jvm.connect().await?,
            declared: Declared::new(),
        },
    };

    let matches = query.find(&mut session.client).await?;
    let timestamp = kt_java::lang::now_ms();
    let readings = if query.only_names {
        Vec::new()
    } else {
        query
            .read(&mut session.client, &matches.mbeans, &mut session.declared)
            .await?
    };

    Ok((
        session,
        Snapshot {
            timestamp,
            matches,
            readings,
        },
    ))
}
