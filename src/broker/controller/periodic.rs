//! The active controller's periodic work: fencing silent brokers, and balancing leaders.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::Controller;
use crate::config::key;
use crate::metadata::RequestError;
use crate::node::Node;
use kt_formats::wire::ErrorCode;

/// How long to try to connect to a broker that is silent.
const PROBE_TIMEOUT: Duration = Duration::from_millis(100);

/// Runs the controller's periodic tasks while this node leads the quorum, until it stops.
pub(crate) async fn run(node: Arc<Node>) {
    let mut shutdown = node.shutdown_signal();
    let interval = |name| Duration::from_secs(u64::try_from(node.config().i64(name)).unwrap_or(0));
    let mut next_balance = Instant::now() + interval(key!("leader.imbalance.check.interval.seconds"));
    loop {
        let timeout_ms = u64::try_from(node.config().i64(key!("broker.session.timeout.ms"))).unwrap_or(0);
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis((timeout_ms / 8).max(10))) => {}
            () = shutdown.begun() => return,
        }
        if !node.quorum().is_ready() {
            continue;
        }
        match node.controller().maintain(&node, &mut next_balance).await {
            Ok(()) => {}
            Err(e) if e.code == ErrorCode::NOT_CONTROLLER => {}
            Err(e) => node.log(&format!(
                "the controller cannot fence brokers or balance leaders: {}",
                e.text()
            )),
        }
    }
}

impl Controller {
    /// Does what is due: fences silent brokers and balances leaders.
    async fn maintain(&self, node: &Node, next_balance: &mut Instant) -> Result<(), RequestError> {
        let mut gone = Vec::new();
        for id in self.suspects() {
            if let Some(peer) = node.broker_peer(id)
                && node.link().is_gone(&peer, PROBE_TIMEOUT).await
            {
                gone.push(id);
            }
        }
        self.fence_silent_brokers(&gone).await?;
        let config = self.config();
        if Instant::now() >= *next_balance {
            let interval = u64::try_from(config.i64(key!("leader.imbalance.check.interval.seconds"))).unwrap_or(0);
            *next_balance = Instant::now() + Duration::from_secs(interval.max(1));
            if config.bool(key!("auto.leader.rebalance.enable")) {
                self.balance_leaders().await?;
            }
        }
        Ok(())
    }
}
