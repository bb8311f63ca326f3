//! `scripts::consumer_groups`

pub mod print {
    pub use crate::tools::groups::consumer::print::new_offsets;
}
