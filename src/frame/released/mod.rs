//! Rust paths that releases have published, and that `kt` itself no longer uses. They only forward.

pub(crate) mod rules;
pub(crate) mod session;
