//! What several scripts have in common.

pub mod feature_levels;
pub(crate) mod json_layouts;
pub mod json_value;
pub(crate) mod load_columns;
pub mod moving;
pub(crate) mod nouns;
pub mod plan_file;
pub mod topic_filter;
pub mod verifiable_events;

pub use crate::released::group_tools;
