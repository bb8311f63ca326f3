//! Splits moves into phases, so that no broker has much to do at once and a stop loses little work.
//!
//! A *phase* is a set of moves that run together. The next phase starts when they have all finished. Each broker has
//! two *sides*, what it sends and what it receives, and a phase limits the partitions and the bytes of each side.

use std::cmp::Reverse;
use std::collections::HashMap;

use super::mover::Pace;
use super::planner::Move;

/// The most bytes that a broker sends or receives in a phase, unless a single partition is larger.
const MAX_BYTES: i64 = 10 << 30;
/// The most partitions in a phase.
const MAX_PARTITIONS: usize = 1000;

/// One direction of a broker's replication traffic.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Side {
    Sends(i32),
    Receives(i32),
}

/// The bytes that each side of a move handles. The preferred leader is assumed to be the sender.
fn sides(planned: &Move) -> impl Iterator<Item = (Side, i64)> {
    let received = planned.gaining().map(|id| (Side::Receives(id), planned.size_bytes));
    let copies_data = planned.gaining().next().is_some();
    let sent = match planned.from.first() {
        Some(leader) if copies_data => Some((Side::Sends(*leader), planned.bytes_to_copy())),
        _ => None,
    };

    received.chain(sent)
}

/// The total bytes that each broker sends and receives for these moves.
pub fn traffic(moves: &[Move]) -> HashMap<Side, i64> {
    let mut totals = HashMap::new();
    for (side, bytes) in moves.iter().flat_map(sides) {
        *totals.entry(side).or_default() += bytes;
    }
    totals
}

/// Assigns the moves to phases, the largest first. Partitions of a similar size thus move together, and a phase does
/// not wait for a single large one.
pub fn split(mut moves: Vec<Move>, pace: &Pace) -> Vec<Vec<Move>> {
    moves.sort_by_key(|planned| Reverse(planned.bytes_to_copy()));

    let mut phases: Vec<Vec<Move>> = Vec::new();
    // The key is a side and the index of a phase.
    let mut usage: HashMap<(Side, usize), Usage> = HashMap::new();

    // The search for a phase starts at these indexes: the first phase in which each side had room, and the first phase
    // that is *open*, which means that it has fewer than `MAX_PARTITIONS` moves. They only advance, so that full phases
    // are not scanned again.
    let mut first_with_room: HashMap<Side, usize> = HashMap::new();
    let mut first_open = 0;

    for planned in moves {
        let has_room = |side: Side, bytes: i64, phase: usize| {
            usage
                .get(&(side, phase))
                .is_none_or(|used| used.partitions < pace.phase_size && used.bytes + bytes <= MAX_BYTES)
        };
        let is_open = |phase: usize| phases.get(phase).is_none_or(|moves| moves.len() < MAX_PARTITIONS);

        // Skip the phases that are full, as a whole or for one of the sides.
        while !is_open(first_open) {
            first_open += 1;
        }
        let mut phase = first_open;
        for (side, bytes) in sides(&planned) {
            let first = first_with_room.entry(side).or_default();
            while !has_room(side, bytes, *first) {
                *first += 1;
            }
            phase = phase.max(*first);
        }

        // Each side has room in this phase or an earlier one, but the move needs room for all sides in the same phase.
        while !(is_open(phase) && sides(&planned).all(|(side, bytes)| has_room(side, bytes, phase))) {
            phase += 1;
        }

        for (side, bytes) in sides(&planned) {
            let used = usage.entry((side, phase)).or_default();
            used.partitions += 1;
            used.bytes += bytes;
        }
        phases.resize_with(phases.len().max(phase + 1), Vec::new);
        phases[phase].push(planned);
    }
    phases
}

/// What one side handles in one phase.
#[derive(Default)]
struct Usage {
    partitions: usize,
    bytes: i64,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phase_is_bounded_by_partitions_and_by_bytes() {
        // Takes the target broker and the size of each move, and returns the number of moves in each phase.
        let sizes = |targets: &[(i32, i64)]| -> Vec<usize> {
            let pace = Pace {
                phase_size: 3,
                throttle: None,
            };
            let mut moves = Vec::new();
            for (partition, &(to, size_bytes)) in (0..).zip(targets) {
                moves.push(Move {
                    topic: "t".to_owned(),
                    partition,
                    from: vec![to + 10],
                    to: vec![to],
                    size_bytes,
                });
            }
            split(moves, &pace).iter().map(Vec::len).collect()
        };

        assert_eq!(sizes(&[(1, 5); 7]), [3, 3, 1]);
        assert_eq!(sizes(&[[(1, 5); 4], [(2, 5); 4]].concat()), [6, 2]);
        assert_eq!(
            sizes(&[(1, MAX_BYTES + 1), (1, MAX_BYTES / 2), (1, MAX_BYTES / 2), (1, 1)]),
            [1, 2, 1]
        );
    }
}
