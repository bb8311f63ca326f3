//! Notices a `--mask` or a `--filter` whose path is mistyped, and which would therefore expose what it should hide.
//!
//! `hits` says for each mask whether it has found its field in any record.

use kt_common::harm::{Harm, HarmId};
use kt_records::Filter;

use crate::error::Result;
use crate::options::Options;
use crate::transfer::mask::Mask;
use crate::transfer::source::FetchedBatches;

/// For the first records that a copy gets.
pub(crate) fn require_hits(options: &Options, hits: &[bool]) -> Result {
    require_filtered_fields(options)?;

    for (mask, has_hit) in options.masks.iter().zip(hits) {
        if !has_hit {
            options.permit(Harm::new(
                HarmId::UNMATCHED_GUARD,
                format!("--mask {mask} would hide nothing: no record has this field"),
                "correct the path",
            ))?;
        }
    }
    Ok(())
}

pub(crate) fn require_filtered_fields(options: &Options) -> Result {
    match Filter::unmatched_field(&options.selection.filters) {
        Some(harm) => options.permit(harm),
        None => Ok(()),
    }
}

/// Notes, for each mask without a hit, a field that it may have been meant for.
pub(crate) fn look_for_similar_fields(
    masks: &[Mask],
    hits: &[bool],
    fetched: &FetchedBatches,
    similar_fields: &mut [Option<String>],
) -> Result {
    for ((mask, has_hit), similar) in masks.iter().zip(hits).zip(similar_fields) {
        if *has_hit {
            continue;
        }

        fetched.visit(|record| {
            let bytes = if mask.is_key { record.key } else { record.value };
            if similar.is_none() {
                *similar = bytes.and_then(|bytes| mask.similar_field(bytes));
            }
        })?;
    }
    Ok(())
}

/// For every run, because a field may have been renamed.
pub(crate) fn refuse_near_misses(options: &Options, hits: &[bool], similar_fields: &[Option<String>]) -> Result {
    for ((mask, has_hit), similar) in options.masks.iter().zip(hits).zip(similar_fields) {
        if let Some(field) = similar
            && !has_hit
        {
            options.permit(Harm::new(
                HarmId::UNMATCHED_GUARD,
                format!("--mask {mask} would hide nothing: no record has this field"),
                format!("did you mean the field '{field}'?"),
            ))?;
        }
    }
    Ok(())
}
