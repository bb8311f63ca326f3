//! The numbers and names that are reserved, or open to extensions.

use std::collections::HashSet;
use std::ops::RangeInclusive;

use super::{Checked, Fault, refuse};
use crate::protobuf::tree::Range;

/// Ranges that do not overlap, in their order.
#[derive(Debug)]
pub struct Ranges<'a> {
    numbers: Vec<(i32, i32)>,
    names: HashSet<&'a str>,
}

impl<'a> Ranges<'a> {
    /// `owner` is the message or enum that has them. `max` is what that word stands for.
    pub fn new(
        owner: &str,
        ranges: impl Iterator<Item = &'a Range>,
        allowed: RangeInclusive<i32>,
        max: i32,
    ) -> Checked<Self> {
        let (mut numbers, mut names) = (Vec::new(), HashSet::new());
        for range in ranges {
            match range {
                Range::Name(name) => refuse(
                    !names.insert(name.as_str()),
                    owner,
                    &format!("{name} is reserved twice"),
                )?,
                range => numbers.extend(bounds(range, max)),
            }
        }
        for (start, end) in &numbers {
            refuse(
                end < start,
                owner,
                &format!("the range {start} to {end} ends before it begins"),
            )?;
            let why = format!(
                "the range {start} to {end} is not within {} to {}",
                allowed.start(),
                allowed.end()
            );
            refuse(!allowed.contains(start) || !allowed.contains(end), owner, &why)?;
        }
        numbers.sort_unstable();
        match numbers.windows(2).find(|pair| pair[1].0 <= pair[0].1) {
            Some(pair) => Err(Fault::new(owner, format!("two ranges overlap at {}", pair[1].0))),
            None => Ok(Self { numbers, names }),
        }
    }

    pub fn has(&self, number: i32) -> bool {
        let place = self.numbers.partition_point(|(_, end)| *end < number);
        self.numbers.get(place).is_some_and(|(start, _)| *start <= number)
    }

    /// A number that both have.
    pub fn shared_with(&self, other: &Self) -> Option<i32> {
        let mut starts = self.numbers.iter().chain(&other.numbers).map(|(start, _)| *start);
        starts.find(|start| self.has(*start) && other.has(*start))
    }

    /// Refuses a field or a value that is reserved here.
    pub fn check_free(&self, full_name: &str, name: &str, number: i32) -> Checked {
        refuse(self.has(number), full_name, &format!("the number {number} is reserved"))?;
        refuse(self.names.contains(name), full_name, "the name is reserved")
    }
}

/// The first and the last number of a range.
pub fn bounds(range: &Range, max: i32) -> Option<(i32, i32)> {
    match range {
        Range::One(number) => Some((*number, *number)),
        Range::Span(start, end) => Some((*start, end.unwrap_or(max))),
        Range::Name(_) => None,
    }
}
