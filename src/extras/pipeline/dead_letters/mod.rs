//! Lists dead letters by their causes, and sends them back to where they came from.
//!
//! A [`Survey`] is the list, and the plan of a resend. The `ledger` in the cluster knows what has been sent.

mod evidence;
mod headers;
mod ledger;
mod parcel;
mod resend;
mod sorter;
mod survey;

pub use headers::Custom;
pub use ledger::TOPIC as LEDGER;
pub use resend::{Replay, Sent};
pub use sorter::{Choice, DEFAULT_MAX_ATTEMPTS, Fate};
pub use survey::{Group, Survey};
