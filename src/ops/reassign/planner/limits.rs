//! The lower and upper limits on each broker's load after the moves. They express the goal's idea of balance: most are
//! a band around the broker's fair share.

use bytesize::ByteSize;

use super::layout::Layout;
use super::problem::{BYTES, DISK, Load, Problem, REPLICAS, SOLE};
use super::{Goal, Refusal};

/// How far from its share a broker may be.
pub const BAND_PERCENT: i64 = 10;
const UNLIMITED: (i64, i64) = (0, i64::MAX);

/// The inclusive lower and upper limit, for each broker and each part of a [`Load`]. The four parts are the bytes and
/// the number of the replicas that are being balanced (`BYTES`, `REPLICAS`), the partitions with a single replica,
/// which their broker has to lead (`SOLE`), and the bytes of all topics (`DISK`).
#[derive(Clone, Debug)]
pub struct Limits(pub Vec<[(i64, i64); 4]>);

/// How far a value is outside of its limits.
pub fn excess(value: i64, (low, high): (i64, i64)) -> i64 {
    (low - value).max(value.saturating_sub(high)).max(0)
}

/// Widens limits so that they include a value.
fn widen((low, high): (i64, i64), value: i64) -> (i64, i64) {
    (low.min(value).max(0), high.max(value))
}

impl Limits {
    /// The limits for the problem's goal, with bands of `percent` around each share.
    pub fn new(problem: &Problem<'_>, percent: i64) -> Self {
        let brokers = 0..problem.ids.len();
        Self(
            brokers
                .map(|broker| Self::of_broker(problem, broker, percent))
                .collect(),
        )
    }

    /// The limits of one broker, in the order [`BYTES`], [`REPLICAS`], [`SOLE`], [`DISK`].
    fn of_broker(problem: &Problem<'_>, broker: usize, percent: i64) -> [(i64, i64); 4] {
        let now = problem.before[broker];
        let bytes = problem.byte_shares[broker].band(percent);
        let replicas = problem.replica_shares[broker].band(percent);
        // A broker that already holds more than its capacity may keep that much.
        let capacity = problem.capacities[broker].map_or(i64::MAX, |bytes| bytes.max(now[DISK]));
        let disk = (0, capacity);

        match problem.goal {
            Goal::BalanceCount => [UNLIMITED, problem.replica_shares[broker].band(0), UNLIMITED, disk],
            Goal::BalanceSize => [bytes, UNLIMITED, UNLIMITED, disk],
            Goal::BalanceLeaders => [UNLIMITED; 4],
            _ if problem.is_added(broker) => {
                let (_, max_leaders) = problem.leader_share.band(percent);
                [bytes, replicas, (0, max_leaders), disk]
            }
            // Any other broker may stay outside its band, but must not be pushed out of it or further away.
            _ => [
                widen(bytes, now[BYTES]),
                widen(replicas, now[REPLICAS]),
                UNLIMITED,
                disk,
            ],
        }
    }

    pub fn excess(&self, broker: usize, load: &Load) -> Load {
        std::array::from_fn(|part| excess(load[part], self.0[broker][part]))
    }

    /// Whether every broker is within all its limits.
    pub fn hold(&self, layout: &Layout<'_>) -> bool {
        layout
            .loads
            .iter()
            .enumerate()
            .all(|(broker, load)| self.excess(broker, load) == [0; 4])
    }

    /// Raises a broker's lower limit to `count` more replicas than it has, but not above its upper limit.
    pub fn raise_replicas(&mut self, layout: &Layout<'_>, broker: usize, count: i64) {
        let (low, high) = &mut self.0[broker][REPLICAS];
        *low = (layout.loads[broker][REPLICAS] + count).min(*high);
    }

    pub fn check_disks(&self, layout: &Layout<'_>) -> Result<(), Refusal> {
        let mut brokers = layout.loads.iter().zip(&self.0).zip(&layout.problem.ids);
        match brokers.find(|((load, limits), _)| load[DISK] > limits[DISK].1) {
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
        let mut sentences = Vec::new();
        for ((load, limits), id) in layout.loads.iter().zip(&self.0).zip(&layout.problem.ids) {
            for part in [BYTES, REPLICAS, SOLE]
                .into_iter()
                .filter(|part| excess(load[*part], limits[*part]) > 0)
            {
                let value = load[part];
                let (low, high) = limits[part];
                sentences.push(match part {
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
        sentences
    }
}

fn size(bytes: i64) -> ByteSize {
    ByteSize(bytes.unsigned_abs())
}
