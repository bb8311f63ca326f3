//! `scripts::streams_groups`

pub mod internal_topics {
    pub use crate::requests::groups::streams::internal_topics::is_inferred;
}
