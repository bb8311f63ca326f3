//! Racks: which placements are spread over them, and what share of a load that leaves to each broker.

use std::collections::BTreeMap;

/// Brokers are numbered from 0.
#[derive(Debug)]
pub struct Racks {
    of_broker: Vec<usize>,
    sizes: Vec<usize>,
}

/// A fraction.
#[derive(Clone, Copy, Debug)]
pub struct Share {
    pub total: i128,
    pub brokers: i128,
}

impl Share {
    /// The share less and plus so many percent, rounded outwards.
    pub fn band(self, percent: i64) -> (i64, i64) {
        let (percent, whole) = (i128::from(percent), self.brokers.max(1) * 100);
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
        of_broker.iter().for_each(|rack| sizes[*rack] += 1);
        Self { of_broker, sizes }
    }

    /// A partition is spread if each rack has this many of its replicas or one more, or else is full.
    pub fn level(&self, factor: usize) -> usize {
        (0..=factor).rfind(|level| self.fewest(*level) <= factor).unwrap_or(0)
    }

    /// The replicas that it takes to bring all racks to a level.
    pub fn fewest(&self, level: usize) -> usize {
        self.sizes.iter().map(|size| level.min(*size)).sum()
    }

    /// How many of the replicas are in the rack of a broker.
    pub fn beside(&self, replicas: &[usize], broker: usize) -> usize {
        let rack = self.of_broker[broker];
        replicas.iter().filter(|other| self.of_broker[**other] == rack).count()
    }

    pub fn is_spread(&self, replicas: &[usize]) -> bool {
        let level = self.level(replicas.len());
        let place = |n: usize| self.beside(&replicas[..n], replicas[n]);
        let below_level = (0..replicas.len()).filter(|n| place(*n) < level).count();
        (0..replicas.len()).all(|n| place(n) <= level) && below_level == self.fewest(level)
    }

    /// Whether replicas that are spread stay so if one moves to a broker that has none.
    pub fn may_move(&self, replicas: &[usize], level: usize, from: usize, to: usize) -> bool {
        self.of_broker[from] == self.of_broker[to]
            || (self.beside(replicas, from) > level && self.beside(replicas, to) <= level)
    }

    /// What each broker would hold in the most even spread placement, if partitions could be cut finely. `weights` has
    /// the sum of the partitions' weights for each replication factor.
    pub fn shares(&self, weights: &BTreeMap<usize, i128>) -> Vec<Share> {
        // The brokers of small racks may be forced to hold more, so the fullest racks are always the smallest ones.
        let mut by_size = Vec::from_iter(0..self.sizes.len());
        by_size.sort_by_key(|rack| self.sizes[*rack]);
        let levels = Vec::from_iter(
            weights
                .iter()
                .map(|(factor, weight)| (*factor, self.level(*factor), weight)),
        );
        let least_load = |count: usize| -> i128 {
            let room = |racks: &[usize], level: usize| racks.iter().map(|r| level.min(self.sizes[*r])).sum::<usize>();
            let (inside, outside) = by_size.split_at(count);
            let replicas =
                |factor: usize, level| room(inside, level).max(factor.saturating_sub(room(outside, level + 1)));
            levels
                .iter()
                .map(|(factor, level, weight)| *weight * replicas(*factor, *level) as i128)
                .sum()
        };
        let loads = Vec::from_iter((0..=by_size.len()).map(least_load));
        let mut of_rack = vec![Share { total: 0, brokers: 1 }; by_size.len()];
        let mut done = 0;
        while done < by_size.len() {
            let share = |end: usize| Share {
                total: loads[end] - loads[done],
                brokers: by_size[done..end].iter().map(|rack| self.sizes[*rack] as i128).sum(),
            };
            let candidates = (done + 1..=by_size.len()).map(|end| (end, share(end)));
            let fullest = candidates.max_by(|(_, a), (_, b)| (a.total * b.brokers).cmp(&(b.total * a.brokers)));
            let Some((end, share)) = fullest else { break };
            by_size[done..end].iter().for_each(|rack| of_rack[*rack] = share);
            done = end;
        }
        self.of_broker.iter().map(|rack| of_rack[*rack]).collect()
    }
}
