//! Clusters that cannot be reached directly.

mod proxy;
mod tunnels;
