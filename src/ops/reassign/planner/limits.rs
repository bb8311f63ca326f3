//! The least and the most that each broker may hold afterwards.

use bytesize::ByteSize;

use super::layout::Layout;
use super::problem::{BYTES, DISK, Load, Problem, REPLICAS, SOLE};
use super::{Goal, Refusal};

/// How far from its share a broker may be.
pub const BAND_PERCENT: i64 = 10;
const FREE: (i64, i64) = (0, i64::MAX);

/// For each broker and each part of a [`Load`].
#[derive(Clone, Debug)]
pub struct Limits(pub Vec<[(i64, i64); 4]>);

/// How far a value is outside of its limits.
pub fn excess(value: i64, (low, high): (i64, i64)) -> i64 {
    (low - value).max(value.saturating_sub(high)).max(0)
}

impl Limits {
    pub fn new(problem: &Problem<'_>, percent: i64) -> Self {
        let of_broker = |broker: usize| {
            let now = problem.before[broker];
            let bytes = problem.byte_shares[broker].band(percent);
            let replicas = problem.replica_shares[broker].band(percent);
            // Nobody is pushed out of a band, or further away from it.
            let or_as_now = |(low, high): (i64, i64), now: i64| (low.min(now).max(0), high.max(now));
            let disk = (
                0,
                problem.capacities[broker].map_or(i64::MAX, |bytes| bytes.max(now[DISK])),
            );
            match problem.goal {
                Goal::BalanceCount => [FREE, problem.replica_shares[broker].band(0), FREE, disk],
                Goal::BalanceSize => [bytes, FREE, FREE, disk],
                Goal::BalanceLeaders => [FREE; 4],
                _ if problem.is_added(broker) => [bytes, replicas, (0, problem.leader_share.band(percent).1), disk],
                _ => [
                    or_as_now(bytes, now[BYTES]),
                    or_as_now(replicas, now[REPLICAS]),
                    FREE,
                    disk,
                ],
            }
        };
        Self((0..problem.ids.len()).map(of_broker).collect())
    }

    pub fn excess(&self, broker: usize, load: &Load) -> Load {
        std::array::from_fn(|part| excess(load[part], self.0[broker][part]))
    }

    pub fn hold(&self, layout: &Layout<'_>) -> bool {
        layout
            .loads
            .iter()
            .enumerate()
            .all(|(broker, load)| self.excess(broker, load) == [0; 4])
    }

    /// Asks for so many more replicas than a broker has.
    pub fn raise_replicas(&mut self, layout: &Layout<'_>, broker: usize, count: i64) {
        let (low, high) = &mut self.0[broker][REPLICAS];
        *low = (layout.loads[broker][REPLICAS] + count).min(*high);
    }

    pub fn check_disks(&self, layout: &Layout<'_>) -> Result<(), Refusal> {
        let mut all = layout.loads.iter().zip(&self.0).zip(&layout.problem.ids);
        match all.find(|((load, limits), _)| load[DISK] > limits[DISK].1) {
            None => Ok(()),
            Some(((load, limits), id)) => Err(Refusal(format!(
                "broker {id} would hold {}, but its disks have room for {}; add a broker or disks, or lower the retention",
                size(load[DISK]),
                size(limits[DISK].1)
            ))),
        }
    }

    /// A sentence for each limit that does not hold.
    pub fn shortfalls(&self, layout: &Layout<'_>) -> Vec<String> {
        let mut all = Vec::new();
        for ((load, limits), id) in layout.loads.iter().zip(&self.0).zip(&layout.problem.ids) {
            for part in [BYTES, REPLICAS, SOLE]
                .into_iter()
                .filter(|part| excess(load[*part], limits[*part]) > 0)
            {
                let (value, (low, high)) = (load[part], limits[part]);
                all.push(match part {
                    BYTES => format!(
                        "broker {id} ends with {}, not {} to {}",
                        size(value),
                        size(low),
                        size(high)
                    ),
                    REPLICAS => format!("broker {id} ends with {value} replicas, not {low} to {high}"),
                    _ => format!("broker {id} has to lead {value} partitions, not at most {high}"),
                });
            }
        }
        all
    }
}

fn size(bytes: i64) -> ByteSize {
    ByteSize(bytes.unsigned_abs())
}
