//! Looks for a connector's work on a thread of its own, so that no request waits for another cluster.

use std::collections::BTreeSet;
use std::sync::Arc;

use kt_connect_plugins::{Props, Result};
use tokio::sync::{Notify, watch};

use crate::Shared;
use crate::connectors::Finder;
use crate::task::spawn_thread;

/// Dropping it ends the thread.
#[derive(Debug)]
pub(super) struct Scout {
    pub finder: &'static Finder,
    /// The connector's, with its variables resolved.
    pub config: Props,
    pub tasks_max: usize,
    /// What it has found each time. A partition that goes and comes back is another.
    pub at_start: Option<Arc<BTreeSet<String>>>,
    found: watch::Receiver<Option<Result<Vec<String>>>>,
}

impl Scout {
    pub fn start(
        shared: &Shared,
        name: &str,
        finder: &'static Finder,
        config: Props,
        tasks_max: usize,
        news: Arc<Notify>,
    ) -> Result<Self> {
        let (sender, found) = watch::channel(None);
        let (clients, own) = (shared.settings.clients(&config, name, 0), config.clone());
        spawn_thread(shared, async move || {
            let tell = |found| {
                sender.send_replace(Some(found));
                news.notify_one();
            };
            let tell_items = |items| tell(Ok(items));
            tokio::select! {
                e = (finder.watch)(&own, clients, &tell_items) => tell(Err(e)),
                () = sender.closed() => {}
            }
        })?;
        Ok(Self {
            finder,
            config,
            tasks_max,
            at_start: None,
            found,
        })
    }

    /// The items of each task, if it has looked since the last call.
    pub fn take_shares(&mut self) -> Option<Result<Vec<Vec<String>>>> {
        let found = Some(self.found.borrow_and_update())
            .filter(watch::Ref::has_changed)?
            .clone()?;
        Some(found.map(|items| {
            let is_old = |item: &&String| self.at_start.as_ref().is_none_or(|old| old.contains(*item));
            self.at_start = Some(Arc::new(items.iter().filter(is_old).cloned().collect()));
            (self.finder.divide)(&items, self.tasks_max.min(items.len()))
        }))
    }
}
