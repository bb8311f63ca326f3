//! The REST API.
//!
//! - [`routes`] is the table of all requests; the functions that it names answer from the state, or plan a change
//! - [`ask`] and [`candidate`] read requests
//! - [`server`] does what all requests have in common
//! - [`forward`] sends changes to the registry that writes

mod ask;
mod candidate;
mod compatibility;
mod forward;
mod media;
mod routes;
mod rules;
mod schemas;
mod server;
mod settings;
mod subjects;

pub use forward::Forwarder;
pub use server::Server;
