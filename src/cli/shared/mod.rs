//! What several scripts have in common.

pub mod feature_levels;
pub mod group_tools;
pub(crate) mod json_layouts;
pub mod plan_file;
pub mod verifiable_events;
