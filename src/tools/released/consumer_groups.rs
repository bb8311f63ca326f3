//! `scripts::consumer_groups`

pub mod print {
    pub use crate::requests::groups::consumer::print::new_offsets;
}
