//! Requests that wait for other members, such as a JoinGroup during a rebalance.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::FutureExt;
use parking_lot::Mutex;
use tokio::sync::oneshot;

use super::classic::{join_error, sync_error};
use super::turn::{Reply, ReplyId};
use crate::coordinator::Commit;
use kt_formats::wire::error::ErrorCode;

/// The parked requests of a coordinator.
#[derive(Debug, Default)]
pub(super) struct Parked {
    waiting: Mutex<HashMap<ReplyId, oneshot::Sender<Reply>>>,
    last_id: AtomicU64,
}

impl Parked {
    /// Parks a request that may have to wait for other members.
    pub(super) fn park(&self) -> (ReplyId, oneshot::Receiver<Reply>) {
        let id = self.last_id.fetch_add(1, Ordering::Relaxed) + 1;
        let (sender, receiver) = oneshot::channel();
        self.waiting.lock().insert(id, sender);
        (id, receiver)
    }

    /// Drops a parked request that will not be answered.
    pub(super) fn forget(&self, id: ReplyId) {
        self.waiting.lock().remove(&id);
    }

    pub(super) fn send(&self, replies: Vec<(ReplyId, Reply)>) {
        if replies.is_empty() {
            return;
        }
        let mut waiting = self.waiting.lock();
        for (id, reply) in replies {
            if let Some(sender) = waiting.remove(&id) {
                // The client may have disconnected. Its session will then time out.
                let _ = sender.send(reply);
            }
        }
    }

    /// Sends errors instead of these replies.
    pub(super) fn refuse(&self, replies: Vec<(ReplyId, Reply)>, error: ErrorCode) {
        let refused = replies.into_iter().map(|(id, reply)| match reply {
            Reply::Join(response) => (id, Reply::Join(join_error(&response.member_id, error))),
            Reply::Sync(_) => (id, Reply::Sync(sync_error(error))),
        });
        self.send(refused.collect());
    }

    /// Sends the replies of a turn once it is committed. They are sent even if the returned future is dropped, because
    /// other members must not depend on the client whose request caused the turn.
    pub(super) fn send_after(self: &Arc<Self>, committed: Commit, replies: Vec<(ReplyId, Reply)>) -> Commit {
        let parked = self.clone();
        let mut sent = async move {
            let result = committed.await;
            match result {
                Ok(()) => parked.send(replies),
                Err(error) => parked.refuse(replies, error),
            }
            result
        }
        .boxed();
        match (&mut sent).now_or_never() {
            Some(result) => std::future::ready(result).boxed(),
            None => {
                let sent = tokio::spawn(sent);
                async move { sent.await.unwrap_or(Err(ErrorCode::COORDINATOR_NOT_AVAILABLE)) }.boxed()
            }
        }
    }
}
