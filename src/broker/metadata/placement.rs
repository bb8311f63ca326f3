//! Chooses brokers for replicas: as many racks as possible, then brokers in turn (Kafka: `StripedReplicaPlacer`).

use std::collections::BTreeMap;
use std::ops::Range;

use rand::RngExt;
use rand::seq::SliceRandom;

use super::MetadataImage;

/// A broker that replicas can be on.
#[derive(Debug, Clone, Copy)]
pub struct UsableBroker<'a> {
    pub id: i32,
    /// Brokers without a rack count as one rack.
    pub rack: Option<&'a str>,
    /// It leads nothing, and comes last in its rack.
    pub is_fenced: bool,
}

#[derive(Debug, Default)]
struct Rack {
    live: Vec<i32>,
    fenced: Vec<i32>,
}

/// Places the replicas of one topic.
#[derive(Debug)]
pub struct Placer {
    /// The racks with a broker in service. The first broker of the first rack is the next leader.
    racks: Vec<Rack>,
    fenced_racks: Vec<Rack>,
    factor: usize,
}

impl Placer {
    /// Prepares to place `factor` replicas of each partition.
    ///
    /// # Errors
    /// The message of Kafka's `InvalidReplicationFactorException`, if there are too few brokers.
    pub fn new<'a>(brokers: impl IntoIterator<Item = UsableBroker<'a>>, factor: usize) -> Result<Self, String> {
        let mut brokers: Vec<_> = brokers.into_iter().collect();
        if brokers.iter().all(|broker| broker.is_fenced) {
            return Err("All brokers are currently fenced, or have all their log directories cordoned.".to_owned());
        }
        if factor > brokers.len() {
            return Err(format!(
                "The target replication factor of {factor} cannot be reached because only {} broker(s) are registered \
                 or some brokers have all their log directories cordoned.",
                brokers.len()
            ));
        }
        brokers.sort_unstable_by_key(|broker| broker.id);
        let mut racks: BTreeMap<Option<&str>, Rack> = BTreeMap::new();
        for broker in brokers {
            let rack = racks.entry(broker.rack).or_default();
            match broker.is_fenced {
                true => rack.fenced.push(broker.id),
                false => rack.live.push(broker.id),
            }
        }
        let (fenced_racks, racks) = racks.into_values().partition(|rack| rack.live.is_empty());
        Ok(Self {
            racks,
            fenced_racks,
            factor,
        })
    }

    /// Like [`Placer::new`], with the brokers of a cluster that accept partitions.
    pub(super) fn of(image: &MetadataImage, factor: usize) -> Result<Self, String> {
        let usable = image.brokers.values().filter(|broker| broker.accepts_partitions());
        let usable = usable.map(|broker| UsableBroker {
            id: broker.id,
            rack: broker.rack.as_deref(),
            is_fenced: broker.fenced,
        });
        Self::new(usable, factor)
    }

    /// Returns the replicas of the partitions with these numbers. They depend on nothing else, which keeps runs of the
    /// embedded cluster reproducible.
    pub fn in_turn(mut self, partitions: Range<usize>) -> Vec<Vec<i32>> {
        (0..partitions.start).for_each(|_| self.advance(1));
        partitions.map(|_| self.next(1)).collect()
    }

    /// Returns the replicas of this many partitions. Like Kafka, starts at a random rack and broker, and shuffles both
    /// after as many partitions as there are brokers, so that replicas do not always pair up.
    pub fn at_random(mut self, partitions: usize, random: &mut impl RngExt) -> Vec<Vec<i32>> {
        self.racks
            .iter_mut()
            .for_each(|rack| start_anywhere(&mut rack.live, random));
        start_anywhere(&mut self.racks, random);
        let brokers: usize = self.racks.iter().map(|rack| rack.live.len()).sum();
        let mut placed = Vec::with_capacity(partitions);
        for partition in 1..=partitions {
            placed.push(self.next(self.factor));
            if partition % brokers == 0 {
                self.racks.shuffle(random);
                self.racks.iter_mut().for_each(|rack| rack.live.shuffle(random));
            }
        }
        placed
    }

    /// Takes the first broker of each rack, then the second ones, and so on. Then calls [`Placer::advance`].
    fn next(&mut self, racks: usize) -> Vec<i32> {
        let all = || self.racks.iter().chain(&self.fenced_racks);
        let layer = |depth: usize| {
            let live = all().filter_map(move |rack| rack.live.get(depth));
            live.chain(all().filter_map(move |rack| rack.fenced.get(depth.checked_sub(rack.live.len())?)))
        };
        let replicas = (0..self.factor).flat_map(layer).take(self.factor).copied().collect();
        self.advance(racks);
        replicas
    }

    /// Makes the next partition start one rack later, and one broker later in each of the first `racks` racks, however
    /// many replicas they had: that is what makes the leaders take turns.
    fn advance(&mut self, racks: usize) {
        self.racks
            .iter_mut()
            .take(racks)
            .for_each(|rack| rack.live.rotate_left(1));
        self.racks.rotate_left(1);
    }
}

fn start_anywhere<T>(items: &mut [T], random: &mut impl RngExt) {
    let start = random.random_range(0..items.len());
    items.rotate_left(start);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::MetadataRecord;
    use crate::metadata::record::{BrokerRegistrationChange, RegisterBroker};
    use uuid::Uuid;

    /// Brokers with their racks. A `-` in front means that the broker is fenced.
    fn image(brokers: &[(i32, &str)]) -> MetadataImage {
        let mut image = MetadataImage::default();
        for (broker_id, rack) in brokers {
            image.apply(&MetadataRecord::RegisterBroker(RegisterBroker {
                broker_id: *broker_id,
                rack: Some(rack.trim_start_matches('-').to_owned()).filter(|rack| !rack.is_empty()),
                fenced: rack.starts_with('-'),
                ..RegisterBroker::default()
            }));
        }
        image
    }

    fn placed(brokers: &[(i32, &str)], partitions: usize, factor: usize) -> Vec<Vec<i32>> {
        Placer::of(&image(brokers), factor).unwrap().in_turn(0..partitions)
    }

    #[test]
    fn brokers_without_racks_take_turns() {
        let brokers = [(1, ""), (2, ""), (3, "")];
        assert_eq!(placed(&brokers, 4, 2), [[1, 2], [2, 3], [3, 1], [1, 2]]);
        assert_eq!(Placer::of(&image(&brokers), 2).unwrap().in_turn(4..5), [[2, 3]]);
    }

    #[test]
    fn replicas_are_in_different_racks_and_all_brokers_lead() {
        let brokers = [(1, "a"), (2, "a"), (3, "b"), (4, "b"), (5, "c"), (6, "c")];
        let all = placed(&brokers, 6, 3);
        let rack = |id: &i32| (id - 1) / 2;
        for replicas in &all {
            let mut racks: Vec<i32> = replicas.iter().map(rack).collect();
            racks.sort_unstable();
            assert_eq!(racks, [0, 1, 2], "{replicas:?}");
        }
        let mut leaders: Vec<i32> = all.iter().map(|replicas| replicas[0]).collect();
        leaders.sort_unstable();
        assert_eq!(leaders, [1, 2, 3, 4, 5, 6]);
        assert_eq!(
            placed(&brokers[..3], 1, 3),
            [[1, 3, 2]],
            "a rack is used twice if it must be"
        );
    }

    #[test]
    fn fenced_brokers_come_last_but_a_rack_matters_more() {
        assert_eq!(placed(&[(1, "-"), (2, ""), (3, "")], 2, 3), [[2, 3, 1], [3, 2, 1]]);
        assert_eq!(placed(&[(1, "-a"), (2, "b"), (3, "b")], 1, 2), [[2, 1]]);
        assert_eq!(placed(&[(1, "-a"), (2, "b"), (3, "c")], 2, 2), [[2, 3], [3, 2]]);
    }

    #[test]
    fn brokers_get_no_partitions_if_all_their_directories_are_cordoned() {
        let mut image = image(&[(1, ""), (2, ""), (3, "")]);
        let dirs = [Uuid::from_u128(1), Uuid::from_u128(2)];
        for (broker_id, cordoned) in [(2, &dirs[..1]), (3, &dirs[..])] {
            image.apply(&MetadataRecord::BrokerRegistrationChange(BrokerRegistrationChange {
                broker_id,
                log_dirs: dirs.to_vec(),
                cordoned_log_dirs: Some(cordoned.to_vec()),
                ..BrokerRegistrationChange::default()
            }));
        }
        assert_eq!(Placer::of(&image, 2).unwrap().in_turn(0..2), [[1, 2], [2, 1]]);
        assert!(Placer::of(&image, 3).unwrap_err().contains("only 2 broker(s)"));
    }
}
