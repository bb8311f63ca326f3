//! Defines when a partition is spread evenly over the racks, and computes each broker's fair share of a load under that
//! rule.
//!
//! With three racks and a replication factor of 4, the *level* is 1: every rack has one replica, and one rack has a
//! second. A broker in a small rack may therefore have to hold more than a broker in a large one.

use std::collections::BTreeMap;

/// The racks of the brokers. Both are numbered from 0.
#[derive(Debug)]
pub struct Racks {
    /// The rack of each broker.
    of_broker: Vec<usize>,
    /// The number of brokers in each rack.
    sizes: Vec<usize>,
}

/// A broker's fair share of a load, as the exact fraction `total / brokers`.
#[derive(Clone, Copy, Debug)]
pub struct Share {
    pub total: i128,
    pub brokers: i128,
}

impl Share {
    /// The range from `percent` below the share to `percent` above it, rounded outwards.
    pub fn band(self, percent: i64) -> (i64, i64) {
        let percent = i128::from(percent);
        let whole = self.brokers.max(1) * 100;
        let low = (self.total * (100 - percent)).div_euclid(whole);
        let high = (self.total * (100 + percent) + whole - 1).div_euclid(whole);
        (i64::try_from(low).unwrap_or(0), i64::try_from(high).unwrap_or(i64::MAX))
    }
}

impl Racks {
    pub fn new<'a>(names: impl IntoIterator<Item = Option<&'a str>>) -> Self {
        let mut numbers = BTreeMap::new();
        let number = |name| {
            let next = numbers.len();
            *numbers.entry(name).or_insert(next)
        };
        let of_broker: Vec<usize> = names.into_iter().map(number).collect();

        let mut sizes = vec![0; numbers.len()];
        for rack in &of_broker {
            sizes[*rack] += 1;
        }
        Self { of_broker, sizes }
    }

    /// The level for a replication factor. A partition is spread if each rack has this many of its replicas or one
    /// more, or has a replica on every one of its brokers.
    pub fn level(&self, factor: usize) -> usize {
        (0..=factor)
            .rfind(|level| self.replicas_to_fill(*level) <= factor)
            .unwrap_or(0)
    }

    /// The replicas that it takes to bring all racks to a level.
    pub fn replicas_to_fill(&self, level: usize) -> usize {
        self.sizes.iter().map(|size| level.min(*size)).sum()
    }

    /// How many of the replicas are in the rack of a broker.
    pub fn count_in_rack(&self, replicas: &[usize], broker: usize) -> usize {
        let rack = self.of_broker[broker];
        replicas.iter().filter(|other| self.of_broker[**other] == rack).count()
    }

    /// Whether these replicas are spread over the racks as evenly as possible.
    pub fn is_spread(&self, replicas: &[usize]) -> bool {
        let level = self.level(replicas.len());
        // For each replica, how many of the replicas before it are in the same rack.
        let ranks = (0..replicas.len()).map(|index| self.count_in_rack(&replicas[..index], replicas[index]));

        let is_no_rack_overfull = ranks.clone().all(|rank| rank <= level);
        let is_level_filled = ranks.filter(|rank| *rank < level).count() == self.replicas_to_fill(level);
        is_no_rack_overfull && is_level_filled
    }

    /// Whether a spread partition stays spread if its replica on `from` moves to `to`, which must not have one yet.
    pub fn may_move(&self, replicas: &[usize], level: usize, from: usize, to: usize) -> bool {
        self.of_broker[from] == self.of_broker[to]
            || (self.count_in_rack(replicas, from) > level && self.count_in_rack(replicas, to) <= level)
    }

    /// What each broker would hold in the most even spread placement, if partitions could be cut finely. `weights` has
    /// the sum of the partitions' weights for each replication factor.
    pub fn shares(&self, weights: &BTreeMap<usize, i128>) -> Vec<Share> {
        // The brokers of small racks may be forced to hold more, so the fullest racks are always the smallest ones.
        let mut by_size: Vec<usize> = (0..self.sizes.len()).collect();
        by_size.sort_by_key(|rack| self.sizes[*rack]);

        // `forced[count]` is the load that the `count` smallest racks must hold together.
        let forced: Vec<i128> = (0..=by_size.len())
            .map(|count| self.forced_load(&by_size[..count], &by_size[count..], weights))
            .collect();

        // Each iteration settles the next smallest racks: as many as gives the highest forced load per broker.
        let mut of_rack = vec![Share { total: 0, brokers: 1 }; by_size.len()];
        let mut settled = 0;
        while settled < by_size.len() {
            let share_up_to = |end: usize| Share {
                total: forced[end] - forced[settled],
                brokers: by_size[settled..end].iter().map(|rack| self.sizes[*rack] as i128).sum(),
            };
            let candidates = (settled + 1..=by_size.len()).map(|end| (end, share_up_to(end)));
            let fullest = candidates.max_by(|(_, a), (_, b)| (a.total * b.brokers).cmp(&(b.total * a.brokers)));
            let Some((end, share)) = fullest else { break };

            for rack in &by_size[settled..end] {
                of_rack[*rack] = share;
            }
            settled = end;
        }

        self.of_broker.iter().map(|rack| of_rack[*rack]).collect()
    }

    /// The least load that `racks` hold together in any spread placement. `other_racks` are all the remaining racks.
    fn forced_load(&self, racks: &[usize], other_racks: &[usize], weights: &BTreeMap<usize, i128>) -> i128 {
        let room = |racks: &[usize], level: usize| racks.iter().map(|rack| level.min(self.sizes[*rack])).sum::<usize>();

        let mut load = 0;
        for (&factor, weight) in weights {
            // These racks must be filled to the level, and must take the replicas that do not fit in the others.
            let level = self.level(factor);
            let overflow = factor.saturating_sub(room(other_racks, level + 1));
            load += weight * room(racks, level).max(overflow) as i128;
        }
        load
    }
}
