//! The paths that releases had for what is now in `diagnostics`. kt itself uses none of them.

pub use crate::diagnostics::{dependencies as needs, incomplete_listings as gaps};

pub mod waits {
    pub use crate::diagnostics::pending_calls::Awaited;
    pub use crate::diagnostics::wording::{brief, broker, list, obstacle};
}
