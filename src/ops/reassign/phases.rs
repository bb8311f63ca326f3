//! Splits moves into phases, so that no broker has much to do at once and a stop loses little work.

use std::cmp::Reverse;
use std::collections::HashMap;

use super::mover::Pace;
use super::planner::Move;

/// What a broker sends or receives in a phase, unless a single partition is larger.
const MAX_BYTES: i64 = 10 << 30;
const MAX_PARTITIONS: usize = 1000;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Side {
    Sends(i32),
    Receives(i32),
}

/// The bytes that each side of a move handles. The preferred leader stands for the one that sends.
fn sides(m: &Move) -> impl Iterator<Item = (Side, i64)> {
    let sender = m.from.first().filter(|_| m.gaining().next().is_some());
    let sent = sender.map(|id| (Side::Sends(*id), m.bytes_to_copy()));
    m.gaining().map(|id| (Side::Receives(id), m.size_bytes)).chain(sent)
}

pub fn traffic(moves: &[Move]) -> HashMap<Side, i64> {
    let mut all = HashMap::new();
    moves
        .iter()
        .flat_map(sides)
        .for_each(|(side, bytes)| *all.entry(side).or_default() += bytes);
    all
}

/// Partitions of a similar size move together, so that a phase does not wait for one of them.
pub fn split(mut moves: Vec<Move>, pace: &Pace) -> Vec<Vec<Move>> {
    moves.sort_by_key(|m| Reverse(m.bytes_to_copy()));
    let mut phases: Vec<Vec<Move>> = Vec::new();
    // The partitions and bytes of each side in each phase, and the first phase in which a side may have room.
    let mut used: HashMap<(Side, usize), (usize, i64)> = HashMap::new();
    let mut first: HashMap<Option<Side>, usize> = HashMap::new();
    for m in moves {
        let has_room = |side: Side, bytes: i64, phase: usize| {
            used.get(&(side, phase))
                .is_none_or(|(count, sum)| *count < pace.phase_size && sum + bytes <= MAX_BYTES)
        };
        let is_open = |phase: usize| phases.get(phase).is_none_or(|moves| moves.len() < MAX_PARTITIONS);
        let mut phase = 0;
        for side in sides(&m).map(Some).chain([None]) {
            let first = first.entry(side.map(|(side, _)| side)).or_default();
            while !side.map_or_else(|| is_open(*first), |(side, bytes)| has_room(side, bytes, *first)) {
                *first += 1;
            }
            phase = phase.max(*first);
        }
        while !(is_open(phase) && sides(&m).all(|(side, bytes)| has_room(side, bytes, phase))) {
            phase += 1;
        }
        for (side, bytes) in sides(&m) {
            let (count, sum) = used.entry((side, phase)).or_default();
            (*count, *sum) = (*count + 1, *sum + bytes);
        }
        phases.resize_with(phases.len().max(phase + 1), Vec::new);
        phases[phase].push(m);
    }
    phases
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_phase_is_bounded_by_partitions_and_by_bytes() {
        let one = |(partition, (to, size_bytes))| Move {
            topic: "t".to_owned(),
            partition,
            from: vec![to + 10],
            to: vec![to],
            size_bytes,
        };
        let sizes = |moves: &[(i32, i64)]| {
            let pace = Pace {
                phase_size: 3,
                throttle: None,
            };
            let phases = split((0..).zip(moves.iter().copied()).map(one).collect(), &pace);
            Vec::from_iter(phases.iter().map(Vec::len))
        };
        assert_eq!(sizes(&[(1, 5); 7]), [3, 3, 1]);
        assert_eq!(sizes(&[[(1, 5); 4], [(2, 5); 4]].concat()), [6, 2]);
        assert_eq!(
            sizes(&[(1, MAX_BYTES + 1), (1, MAX_BYTES / 2), (1, MAX_BYTES / 2), (1, 1)]),
            [1, 2, 1]
        );
    }
}
