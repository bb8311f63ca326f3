//! What the producers and coordinators of a schedule share: the time, the network, and the brokers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::sync::oneshot;

use super::coordinator::coordinator;
use crate::metadata::MetadataImage;
use crate::replica::ReplicaManager;
use crate::sim::Run;
use crate::sim::network::Network;
use crate::sim::partitions::{Simulation, TIMEOUT_MS};
use crate::sim::tasks::Task;
use crate::tasks::clock::Clock;
use crate::tasks::shutdown::Shutdown;
use crate::txn::TransactionCoordinator;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;

/// A running broker.
#[derive(Clone)]
pub(super) struct Host {
    pub run: Run,
    pub replicas: Arc<ReplicaManager>,
    pub coordinator: Arc<TransactionCoordinator>,
    /// The metadata that the broker knows.
    pub image: Arc<MetadataImage>,
    shutdown: Shutdown,
}

struct Shared {
    rng: StdRng,
    network: Network,
    /// The latest metadata.
    image: Arc<MetadataImage>,
    hosts: BTreeMap<i32, Host>,
    is_healed: bool,
    spawned: Vec<Task>,
    alarms: Vec<(i64, oneshot::Sender<()>)>,
}

pub(super) struct World {
    clock: Clock,
    /// The cluster's `transaction.version`.
    pub transaction_version: i16,
    last_producer_id: AtomicI64,
    shared: Mutex<Shared>,
}

impl World {
    pub(super) fn new(cluster: &Simulation, seed: u64) -> Arc<Self> {
        let mut rng = StdRng::seed_from_u64(seed);
        Arc::new(Self {
            clock: cluster.timeline.clock().clone(),
            transaction_version: if rng.random_bool(0.7) { 2 } else { 1 },
            last_producer_id: AtomicI64::new(0),
            shared: Mutex::new(Shared {
                rng,
                network: cluster.network.clone(),
                image: cluster.control.image(),
                hosts: BTreeMap::new(),
                is_healed: false,
                spawned: Vec::new(),
                alarms: Vec::new(),
            }),
        })
    }

    /// Learns what has become of the brokers, and starts and stops their coordinators.
    pub(super) fn observe(self: &Arc<Self>, cluster: &Simulation) {
        let mut changed = Vec::new();
        let mut shared = self.shared.lock();
        shared.network = cluster.network.clone();
        shared.image = cluster.control.image();
        shared.is_healed = cluster.is_healed;
        for (id, broker) in &cluster.brokers {
            let is_same = |host: &Host| broker.is_up() && host.run == broker.run;
            if shared.hosts.get(id).is_some_and(|host| !is_same(host))
                && let Some(dead) = shared.hosts.remove(id)
            {
                dead.shutdown.begin();
            }
            let Some(replicas) = &broker.replicas else { continue };
            match shared.hosts.get_mut(id) {
                Some(host) if Arc::ptr_eq(&host.image, &broker.image) => {}
                Some(host) => {
                    host.image = broker.image.clone();
                    changed.push(host.coordinator.clone());
                }
                None => {
                    let host = Host {
                        run: broker.run,
                        replicas: replicas.clone(),
                        coordinator: coordinator(self, broker.run, replicas),
                        image: broker.image.clone(),
                        shutdown: Shutdown::default(),
                    };
                    let timers = host.coordinator.clone().run(host.shutdown.signal());
                    shared.spawned.push(timers.boxed());
                    shared.hosts.insert(*id, host);
                }
            }
        }
        drop(shared);
        changed
            .iter()
            .for_each(|coordinator| coordinator.on_leadership_changed());
    }

    pub(super) fn now_ms(&self) -> i64 {
        self.clock.now_ms()
    }

    pub(super) fn next_producer_id(&self) -> i64 {
        self.last_producer_id.fetch_add(1, Ordering::Relaxed) + 1
    }

    pub(super) fn random(&self, range: std::ops::Range<i64>) -> i64 {
        self.shared.lock().rng.random_range(range)
    }

    pub(super) fn is_healed(&self) -> bool {
        self.shared.lock().is_healed
    }

    pub(super) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.shared.lock().spawned.push(task.boxed());
    }

    /// The tasks spawned since the last call.
    pub(super) fn spawned(&self) -> Vec<Task> {
        std::mem::take(&mut self.shared.lock().spawned)
    }

    /// The alarms set since the last call, each with the time until it is due.
    pub(super) fn alarms(&self) -> Vec<(i64, oneshot::Sender<()>)> {
        std::mem::take(&mut self.shared.lock().alarms)
    }

    pub(super) fn sleep(&self, wait_ms: i64) -> BoxFuture<'static, ()> {
        let (alarm, done) = oneshot::channel();
        self.shared.lock().alarms.push((wait_ms, alarm));
        done.map(drop).boxed()
    }

    /// A running broker.
    fn host(&self, id: i32) -> Option<Host> {
        self.shared.lock().hosts.get(&id).cloned()
    }

    pub(super) fn is_running(&self, run: Run) -> bool {
        self.host(run.id).is_some_and(|host| host.run == run)
    }

    /// The leader of a partition according to the latest metadata.
    pub(super) fn leader(&self, tp: &TopicPartition) -> i32 {
        let image = self.shared.lock().image.clone();
        image.partition(&tp.topic, tp.partition).map_or(-1, |p| p.leader)
    }

    /// Waits while a message travels. Returns whether it arrives.
    async fn travel(&self, from: i32, to: i32) -> bool {
        let travel_ms = {
            let mut shared = self.shared.lock();
            let Shared { rng, network, .. } = &mut *shared;
            network.travel_ms(from, to, rng)
        };
        match travel_ms {
            Some(travel_ms) => self.sleep(travel_ms).await,
            None => return false,
        }
        true
    }

    /// Asks a broker. The request, the answer, or the broker may get lost.
    ///
    /// # Errors
    /// The broker's answer; or REQUEST_TIMED_OUT, after which the broker may still serve the request.
    pub(super) async fn call<T, S>(
        self: &Arc<Self>,
        (from, to): (i32, i32),
        serve: impl FnOnce(Host) -> S + Send + 'static,
    ) -> Result<T, ErrorCode>
    where
        T: Send + 'static,
        S: Future<Output = Result<T, ErrorCode>> + Send + 'static,
    {
        let (answer, answered) = oneshot::channel();
        let world = self.clone();
        self.spawn(async move {
            if world.travel(from, to).await
                && let Some(host) = world.host(to)
            {
                let run = host.run;
                let result = serve(host).await;
                if world.is_running(run) && world.travel(to, from).await {
                    // The caller may have given up.
                    let _ = answer.send(result);
                }
            }
        });
        tokio::select! {
            biased;
            Ok(result) = answered => result,
            () = self.sleep(TIMEOUT_MS * 2) => Err(ErrorCode::REQUEST_TIMED_OUT),
        }
    }
}
