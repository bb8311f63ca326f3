//! The connections that carry batches. A broker handles one request of a connection at a time, so with two it reads one while it
//! appends another. The order stays, because each partition has only one batch under way.

use std::collections::HashMap;
use std::sync::Arc;

use super::Producer;
use crate::admin::Admin;

/// A smaller request is not worth a second connection.
const LARGE_BYTES: usize = 256 << 10;

#[derive(Debug)]
pub(super) struct Lanes {
    clients: [Admin; 2],
    /// Each request in flight holds a reference, so these count them.
    by_leader: HashMap<i32, [Arc<Admin>; 2]>,
}

impl Producer {
    /// Each is opened once a large request would have to wait for another.
    pub fn allow_second_connections(&mut self) {
        self.lanes = Some(Lanes {
            clients: [self.admin.clone(), self.admin.with_own_connections()],
            by_leader: HashMap::new(),
        });
    }
}

impl Lanes {
    pub fn choose(&mut self, leader: i32, bytes: usize) -> Arc<Admin> {
        let [first, second] = self
            .by_leader
            .entry(leader)
            .or_insert_with(|| self.clients.clone().map(Arc::new));
        match bytes >= LARGE_BYTES && Arc::strong_count(second) < Arc::strong_count(first) {
            true => second.clone(),
            false => first.clone(),
        }
    }
}
