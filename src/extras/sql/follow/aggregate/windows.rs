//! When the windows of an aggregate are shown, and when they are forgotten.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use indexmap::IndexSet;

use crate::follow::Following;
use crate::follow::feed::Feed;
use crate::follow::state::Clocks;
use crate::run::Run;
use crate::syntax::query::Window;
use crate::topic::windows::Windowing;

pub struct Windows {
    /// Which key is the end of the window.
    pub(super) column: usize,
    pub(super) windowing: Windowing,
    /// The groups, by the ends of their windows.
    pub(super) open: BTreeSet<(i64, Arc<str>)>,
    is_final: bool,
    /// The time that the partitions with unread records have reached. It never goes back.
    reached: Option<i64>,
    run: Arc<Run>,
}

impl Windows {
    pub(super) fn new(of: &Following, window: Window, column: usize) -> Self {
        Self {
            column,
            windowing: Windowing::new(window),
            open: BTreeSet::new(),
            is_final: of.is_final,
            reached: None,
            run: of.run.clone(),
        }
    }

    pub fn clocks(&self) -> Clocks {
        Clocks {
            watermark: self.windowing.forgotten,
            reached: self.reached,
            times: self.windowing.times.clone(),
        }
    }

    pub fn restore(&mut self, clocks: Clocks) {
        self.reached = clocks.reached.max(clocks.watermark);
        (self.windowing.forgotten, self.windowing.times) = (clocks.watermark, clocks.times);
    }

    fn slowest(&self, partitions: impl Iterator<Item = i32>) -> Option<Option<i64>> {
        partitions
            .map(|partition| self.windowing.times.get(&partition).copied())
            .min()
    }

    /// With `EMIT FINAL`, turns the groups that have changed into those that are `due`. A quiet partition holds no window
    /// back. If it brings a record for one later, that is shown again.
    pub(super) fn close(&mut self, feed: &Feed, due: &mut IndexSet<Arc<str>>, end_of: impl Fn(&str) -> Option<i64>) {
        let before = self.reached;
        self.reached = before.max(
            self.slowest(feed.behind())
                .unwrap_or_else(|| self.windowing.times.values().copied().max()),
        );
        if !self.is_final {
            return;
        }
        due.retain(|name| end_of(name).is_some_and(|end| self.windowing.is_closed(end, before)));
        if !due.is_empty() {
            self.run.warn("again", || "a window gets a second row, because a quiet partition had more records for it; a longer GRACE PERIOD waits for them".to_owned());
        }
        let unshown = self
            .open
            .iter()
            .rev()
            .take_while(|(end, _)| !self.windowing.is_closed(*end, before));
        let (closed, open): (Vec<_>, Vec<_>) =
            unshown.partition(|(end, _)| self.windowing.is_closed(*end, self.reached));
        due.extend(closed.into_iter().rev().map(|(_, name)| name.clone()));
        self.run.open_windows.store(open.len() as u64, Ordering::Relaxed);
    }

    /// Returns the groups that no partition can change any more. If it `needs_room`, quiet partitions do not count.
    pub(super) fn forget(&mut self, feed: &Feed, needs_room: bool) -> Vec<Arc<str>> {
        let by_all = if needs_room {
            self.reached
        } else {
            self.slowest(feed.positions().into_keys()).flatten()
        };
        self.windowing.forgotten = self.windowing.forgotten.max(by_all);
        let passed = self
            .open
            .iter()
            .take_while(|(end, _)| self.windowing.is_closed(*end, self.windowing.forgotten));
        passed.map(|(_, name)| name.clone()).collect()
    }
}
