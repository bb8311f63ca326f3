//! Clusters that cannot be reached directly.

mod credentials;
mod other_cluster;
mod protection;
#[cfg(feature = "extra-tests")]
mod proxy;
mod tunnel_failures;
mod tunnels;
mod wrong_address;
