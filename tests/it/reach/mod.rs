//! Clusters that cannot be reached directly.

mod credentials;
mod proxy;
mod tunnels;
mod wrong_address;
