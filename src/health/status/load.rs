//! Adds the brokers' load, as read over JMX, to a status.

use kt_client::ApiError;
use kt_formats::printable;

use super::Status;
use crate::broker_load::BrokerLoad;

/// The label under which [`Status::unknown`] lists a broker whose load is not known. Such an entry counts as unchecked
/// and not as a problem, because a healthy cluster may have a JMX port that kt cannot read.
pub(super) const PART: &str = "load";

/// Adds the loads as evidence, and lists the brokers whose load is not known as unchecked.
pub(super) fn add(status: &mut Status, loads: Vec<BrokerLoad>) {
    for entry in &loads {
        let reason = match &entry.load {
            Err(e) => e.to_string(),
            Ok(load) if load.handler_idle.is_none() || load.network_idle.is_none() => {
                "its idle time is not available, as in the first minute after a start".to_owned()
            }
            Ok(_) => continue,
        };

        let message = format!("broker {}: {}", entry.broker, printable::line(&reason));
        status.unknown.push((PART, ApiError::kafka(message)));
    }

    status.evidence.loads = loads;
}
