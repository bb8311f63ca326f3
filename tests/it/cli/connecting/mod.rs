//! How commands choose a cluster, and what they say if they cannot use it.

mod contexts;
mod unreachable;
mod without_permissions;
