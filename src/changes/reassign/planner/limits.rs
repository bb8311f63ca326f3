//! The lower and upper limits on each broker's load after the moves. The planner's stages try to bring a `Layout`,
//! which is a candidate placement of the replicas, within them.
//!
//! The limits express what balance means for the goal. Most are a *band* around the broker's fair share: with a share
//! of 100 replicas and 10 percent, the broker may end with 90 to 110. A broker is an index here, not a broker id.

use bytesize::ByteSize;

use super::layout::Layout;
use super::problem::{BYTES, DISK, Load, Problem, REPLICAS, SINGLE_REPLICA};
use super::racks::Band;
use super::{Goal, Refusal};

/// How far from its share a broker may be.
pub const BAND_PERCENT: i64 = 10;
const UNLIMITED: Band = Band { low: 0, high: i64::MAX };

/// For each broker, a band for each of the four parts of its [`Load`]:
///
/// - `BYTES` and `REPLICAS`: the size and the number of the replicas that are being balanced.
/// - `SINGLE_REPLICA`: the partitions with only one replica, which their broker has to lead.
/// - `DISK`: the bytes of all topics.
#[derive(Clone, Debug)]
pub struct Limits {
    pub by_broker: Vec<[Band; 4]>,
}

/// How far a value is below or above a band. It is 0 within the band.
pub fn excess(value: i64, band: Band) -> i64 {
    let below = band.low - value;
    let above = value.saturating_sub(band.high);
    below.max(above).max(0)
}

/// Widens a band so that it includes a value.
fn widen(band: Band, value: i64) -> Band {
    Band {
        low: band.low.min(value).max(0),
        high: band.high.max(value),
    }
}

impl Limits {
    /// The limits for the problem's goal, with bands of `percent` around each share.
    pub fn new(problem: &Problem<'_>, percent: i64) -> Self {
        let by_broker = (0..problem.ids.len())
            .map(|broker| Self::of_broker(problem, broker, percent))
            .collect();
        Self { by_broker }
    }

    /// The limits of one broker, in the order [`BYTES`], [`REPLICAS`], [`SINGLE_REPLICA`], [`DISK`].
    fn of_broker(problem: &Problem<'_>, broker: usize, percent: i64) -> [Band; 4] {
        let initial = problem.initial_loads[broker];
        let bytes = problem.byte_shares[broker].band(percent);
        let replicas = problem.replica_shares[broker].band(percent);
        // A broker that already holds more than its capacity may keep that much.
        let capacity = problem.capacities[broker].map_or(i64::MAX, |bytes| bytes.max(initial[DISK]));
        let disk = Band { low: 0, high: capacity };

        match problem.goal {
            Goal::BalanceCount => [UNLIMITED, problem.replica_shares[broker].band(0), UNLIMITED, disk],
            Goal::BalanceSize => [bytes, UNLIMITED, UNLIMITED, disk],
            Goal::BalanceLeaders => [UNLIMITED; 4],
            Goal::Add(_) if problem.is_added(broker) => {
                // The broker must not be forced to lead more than its share of the partitions.
                let single_replica = Band {
                    low: 0,
                    high: problem.leader_share.band(percent).high,
                };
                [bytes, replicas, single_replica, disk]
            }
            // Any other broker may stay outside its band, but must not be pushed out of it or further away.
            Goal::Add(_) | Goal::Drain(_) | Goal::ReplicationFactor(_) => [
                widen(bytes, initial[BYTES]),
                widen(replicas, initial[REPLICAS]),
                UNLIMITED,
                disk,
            ],
        }
    }

    /// How far each part of a load is outside the limits of a broker.
    pub fn excess(&self, broker: usize, load: &Load) -> Load {
        std::array::from_fn(|part| excess(load[part], self.by_broker[broker][part]))
    }

    /// Whether every broker is within all its limits.
    pub fn are_met_by(&self, layout: &Layout<'_>) -> bool {
        layout
            .loads
            .iter()
            .enumerate()
            .all(|(broker, load)| self.excess(broker, load) == [0; 4])
    }

    /// Raises a broker's lower limit to `count` more replicas than it has, but not above its upper limit.
    pub fn raise_replicas(&mut self, layout: &Layout<'_>, broker: usize, count: i64) {
        let band = &mut self.by_broker[broker][REPLICAS];
        band.low = (layout.loads[broker][REPLICAS] + count).min(band.high);
    }

    /// Refuses a layout that gives a broker more bytes than its disks can hold.
    pub fn check_disks(&self, layout: &Layout<'_>) -> Result<(), Refusal> {
        for (broker, load) in layout.loads.iter().enumerate() {
            let id = layout.problem.ids[broker];
            let capacity = self.by_broker[broker][DISK].high;

            if load[DISK] > capacity {
                return Err(Refusal(format!(
                    "broker {id} would hold {}, but its disks have room for {}; add a broker or disks, or lower the retention",
                    size(load[DISK]),
                    size(capacity)
                )));
            }
        }
        Ok(())
    }

    /// A sentence for each limit that the layout misses, other than those of the disks.
    pub fn shortfalls(&self, layout: &Layout<'_>) -> Vec<String> {
        let mut sentences = Vec::new();
        for (broker, load) in layout.loads.iter().enumerate() {
            let id = layout.problem.ids[broker];

            for part in [BYTES, REPLICAS, SINGLE_REPLICA] {
                let band = self.by_broker[broker][part];
                if excess(load[part], band) > 0 {
                    sentences.push(shortfall(id, part, load[part], band));
                }
            }
        }
        sentences
    }
}

fn shortfall(id: i32, part: usize, value: i64, Band { low, high }: Band) -> String {
    match part {
        BYTES => format!(
            "broker {id} ends with {}, not {} to {}",
            size(value),
            size(low),
            size(high)
        ),
        REPLICAS => format!("broker {id} ends with {value} replicas, not {low} to {high}"),
        _ => format!("broker {id} has to lead {value} partitions, not at most {high}"),
    }
}

fn size(bytes: i64) -> ByteSize {
    ByteSize(bytes.unsigned_abs())
}
