//! Arrays, whose first items can have schemas of their own.

use super::Comparison;
use super::fault::Change;
use super::object::allows_anything;
use crate::json::model::{Additional, ArrayRules, Rules};

impl Comparison<'_> {
    pub(super) fn arrays(&mut self, old: &ArrayRules, new: &ArrayRules) {
        if new.unique && !old.unique {
            self.fault("uniqueItems", "UNIQUE_ITEMS_ADDED", Change::Added);
        }
        self.additional("additionalItems", "ADDITIONAL_ITEMS", old.additional, new.additional);
        self.compare_optional("items", old.all, new.all);
        for index in 0..old.first.len().max(new.first.len()) {
            let path = format!("items/{index}");
            match (old.first.get(index), new.first.get(index)) {
                (Some(&old), Some(&new)) => self.compare_at(&path, old, new),
                (None, Some(&item)) => match old.additional {
                    Additional::Anything if allows_anything(self.reader, item) => {}
                    Additional::Anything => self.fault(&path, "ITEM_ADDED_TO_OPEN_CONTENT_MODEL", Change::AddedToOpen),
                    Additional::Schema(other) if !self.fits_at(&path, other, item) => {
                        let kind = "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
                        self.fault(&path, kind, Change::AddedNotCovered);
                    }
                    _ => {}
                },
                (Some(&item), _) => match new.additional {
                    Additional::Schema(other) if !self.fits_at(&path, item, other) => {
                        let kind = "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL";
                        self.fault(&path, kind, Change::RemovedNotCovered);
                    }
                    Additional::Nothing if !matches!(self.writer[item].rules, Rules::Nothing) => {
                        self.fault(
                            &path,
                            "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL",
                            Change::RemovedFromClosed,
                        );
                    }
                    _ => {}
                },
                (None, None) => {}
            }
        }
    }
}
