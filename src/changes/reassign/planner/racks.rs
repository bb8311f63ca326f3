//! The planner's rule for rack awareness, and each broker's fair share of a load (bytes or replicas) under that rule.
//!
//! A partition is *spread* if its replicas are divided over the racks as evenly as possible: each rack has
//! `min_per_rack` of them or one more, as far as it has brokers. With three racks and a replication factor of 4,
//! `min_per_rack` is 1. Every rack has one replica, and one rack has a second.
//!
//! The rule makes the shares unequal. Take 60 partitions with 3 replicas, and racks of 3, 2 and 1 brokers. Each rack
//! must hold 60 replicas, so a broker's share is 20 in the first rack, 30 in the second, and 60 in the third.
//!
//! A broker is an index here, not a broker id.

use std::cmp::Ordering;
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

/// An inclusive range of allowed values.
#[derive(Clone, Copy, Debug)]
pub struct Band {
    pub low: i64,
    pub high: i64,
}

impl Share {
    /// The range from `percent` below the share to `percent` above it, rounded outwards.
    pub fn band(self, percent: i64) -> Band {
        let percent = i128::from(percent);
        let divisor = self.brokers.max(1) * 100;
        let low = (self.total * (100 - percent)).div_euclid(divisor);
        let high = (self.total * (100 + percent) + divisor - 1).div_euclid(divisor);

        Band {
            low: i64::try_from(low).unwrap_or(0),
            high: i64::try_from(high).unwrap_or(i64::MAX),
        }
    }

    /// Compares the two fractions exactly, by cross-multiplying them.
    fn compare(self, other: Self) -> Ordering {
        (self.total * other.brokers).cmp(&(other.total * self.brokers))
    }
}

impl Racks {
    /// `names` has the rack name of each broker. The brokers without a name form one rack.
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

    /// The most replicas that every rack can get from a partition with this replication factor. A rack with fewer
    /// brokers than that gets a replica on each of its brokers.
    pub fn min_per_rack(&self, factor: usize) -> usize {
        (0..=factor)
            .rfind(|per_rack| self.replicas_to_fill(*per_rack) <= factor)
            .unwrap_or(0)
    }

    /// How many replicas it takes to give each rack `per_rack` of them, or one for each of its brokers if that is less.
    pub fn replicas_to_fill(&self, per_rack: usize) -> usize {
        self.sizes.iter().map(|size| per_rack.min(*size)).sum()
    }

    /// How many of the replicas are in the rack of a broker.
    pub fn count_in_rack(&self, replicas: &[usize], broker: usize) -> usize {
        let rack = self.of_broker[broker];
        replicas.iter().filter(|other| self.of_broker[**other] == rack).count()
    }

    /// Whether these replicas are spread over the racks as evenly as possible.
    pub fn is_spread(&self, replicas: &[usize]) -> bool {
        let min_per_rack = self.min_per_rack(replicas.len());

        // A replica's rank is the number of replicas before it in the same rack, so a rack with n replicas has the
        // ranks 0 to n - 1. Replicas in the racks A, B, A, C have the ranks 0, 0, 1, 0.
        let ranks = (0..replicas.len()).map(|index| self.count_in_rack(&replicas[..index], replicas[index]));

        // The rank `min_per_rack` is the one extra replica that a rack may have. The lower ranks make up its minimum.
        let is_no_rack_overfull = ranks.clone().all(|rank| rank <= min_per_rack);
        let replicas_within_minimum = ranks.filter(|rank| *rank < min_per_rack).count();
        let has_every_rack_its_minimum = replicas_within_minimum == self.replicas_to_fill(min_per_rack);
        is_no_rack_overfull && has_every_rack_its_minimum
    }

    /// Whether a spread partition stays spread if its replica on `from` moves to `to`, which must not have one yet.
    pub fn may_move(&self, replicas: &[usize], min_per_rack: usize, from: usize, to: usize) -> bool {
        if self.of_broker[from] == self.of_broker[to] {
            return true;
        }

        // Only a replica above the minimum can leave its rack, and only for a rack that has no such replica.
        self.count_in_rack(replicas, from) > min_per_rack && self.count_in_rack(replicas, to) <= min_per_rack
    }

    /// What each broker would hold in the most even spread placement, if partitions could be cut finely.
    ///
    /// `weights` maps each replication factor to the total of the partitions that have it: their bytes for a share of
    /// the bytes, or their number for a share of the replicas.
    pub fn shares(&self, weights: &BTreeMap<usize, i128>) -> Vec<Share> {
        // The brokers of small racks may be forced to hold more, so the fullest racks are always the smallest ones.
        let mut by_size: Vec<usize> = (0..self.sizes.len()).collect();
        by_size.sort_by_key(|rack| self.sizes[*rack]);

        // `forced[count]` is the load that the `count` smallest racks must hold together.
        let forced: Vec<i128> = (0..=by_size.len())
            .map(|count| self.forced_load(&by_size[..count], &by_size[count..], weights))
            .collect();

        // Each iteration gives one share to the group of racks `by_size[start..end]`. It chooses the `end` at which the
        // group's forced load per broker is highest, because no other rack can relieve that group.
        //
        // In the module's example, `forced` is [0, 60, 120, 180]. The smallest one, two and three racks would hold
        // 60/1, 120/3 and 180/6 per broker. So the first group is the smallest rack alone, with a share of 60.
        let mut share_of_rack = vec![Share { total: 0, brokers: 1 }; by_size.len()];
        let mut start = 0;
        while start < by_size.len() {
            let share_up_to = |end: usize| Share {
                total: forced[end] - forced[start],
                brokers: by_size[start..end].iter().map(|rack| self.sizes[*rack] as i128).sum(),
            };
            let groups = (start + 1..=by_size.len()).map(|end| (end, share_up_to(end)));
            let Some((end, share)) = groups.max_by(|(_, a), (_, b)| a.compare(*b)) else {
                break;
            };

            for rack in &by_size[start..end] {
                share_of_rack[*rack] = share;
            }
            start = end;
        }

        self.of_broker.iter().map(|rack| share_of_rack[*rack]).collect()
    }

    /// The least load that `racks` hold together in any spread placement. `other_racks` are all the remaining racks.
    fn forced_load(&self, racks: &[usize], other_racks: &[usize], weights: &BTreeMap<usize, i128>) -> i128 {
        let replicas_in = |racks: &[usize], per_rack: usize| -> usize {
            racks.iter().map(|rack| per_rack.min(self.sizes[*rack])).sum()
        };

        let mut load = 0;
        for (&factor, weight) in weights {
            // These racks must have their minimum, and must take the replicas that do not fit in the others.
            let min_per_rack = self.min_per_rack(factor);
            let minimum = replicas_in(racks, min_per_rack);
            let overflow = factor.saturating_sub(replicas_in(other_racks, min_per_rack + 1));

            load += weight * minimum.max(overflow) as i128;
        }
        load
    }
}
