//! `allOf`, `anyOf` and `oneOf`.

use super::Comparison;
use super::fault::Change;
use crate::json::model::{Combination, SubschemaId};

type Combined<'a> = (Combination, &'a [SubschemaId]);

impl Comparison<'_> {
    /// Whether a plain schema may become a combination: one of the alternatives must fit.
    pub(super) fn can_become_combined(&mut self, (how, parts): Combined, old: SubschemaId) -> bool {
        (how != Combination::All || parts.len() == 1) && parts.iter().any(|&part| self.fits(old, part))
    }

    /// Whether a combination may become a plain schema: one of its parts must fit.
    pub(super) fn can_become_plain(&mut self, (how, parts): Combined, new: SubschemaId) -> bool {
        (how == Combination::All || parts.len() == 1) && parts.iter().any(|&part| self.fits(part, new))
    }

    pub(super) fn combined(&mut self, (old, old_parts): Combined, (new, new_parts): Combined) {
        let may_change = match new {
            Combination::Any => true,
            Combination::One => old_parts.len() == 1,
            Combination::All => old_parts.len() == 1 && new_parts.len() == 1,
        };
        if old != new && !may_change {
            return self.fault("", "COMBINED_TYPE_CHANGED", Change::Type);
        }
        if new == Combination::All && new_parts.len() > old_parts.len() {
            self.fault("", "PRODUCT_TYPE_EXTENDED", Change::More);
        } else if old != Combination::All && new_parts.len() < old_parts.len() {
            self.fault("", "SUM_TYPE_NARROWED", Change::Fewer);
        }
        if self.count_pairs(old_parts, new_parts) < old_parts.len().min(new_parts.len()) {
            self.fault("", "COMBINED_TYPE_SUBSCHEMAS_CHANGED", Change::Type);
        }
    }

    /// How many of the old schemas can be paired with a new one that fits, each with a different one.
    fn count_pairs(&mut self, olds: &[SubschemaId], news: &[SubschemaId]) -> usize {
        let mut fitting: Vec<Vec<usize>> = Vec::with_capacity(olds.len());
        for &old in olds {
            if self.is_exhausted() {
                return 0;
            }
            fitting.push((0..news.len()).filter(|&new| self.fits(old, news[new])).collect());
        }
        let mut partners = vec![None; news.len()];
        (0..olds.len())
            .filter(|&old| find_partner(old, &fitting, &mut partners))
            .count()
    }
}

/// Finds a partner for one more old schema. Others may have to change partners for it.
fn find_partner(first: usize, fitting: &[Vec<usize>], partners: &mut [Option<usize>]) -> bool {
    // The old schema that tried each new one, so that partners can be changed once a free one is found.
    let mut tried_by = vec![None; partners.len()];
    let mut waiting = vec![first];
    while let Some(old) = waiting.pop() {
        for &new in &fitting[old] {
            if tried_by[new].is_some() {
                continue;
            }
            tried_by[new] = Some(old);
            if let Some(other) = partners[new] {
                waiting.push(other);
                continue;
            }
            let mut free = Some(new);
            while let Some(new) = free {
                let old = tried_by[new];
                free = partners.iter().position(|partner| partner.is_some() && *partner == old);
                partners[new] = old;
            }
            return true;
        }
    }
    false
}
