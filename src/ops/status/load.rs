//! What the brokers' load adds to a status.

use kt_client::ApiError;
use kt_formats::printable;

use super::Status;
use super::report::Problem;
use crate::broker_load::BrokerLoad;

/// The part of [`Status::unknown`] for a JMX port that cannot be read, which is no problem of the cluster.
pub(super) const PART: &str = "load";

/// Records the brokers whose load is not known, so that the status lists them as unchecked.
pub fn add_unknown(status: &mut Status, loads: &[BrokerLoad]) {
    for entry in loads {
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
}

/// A problem for each saturated thread pool of a broker.
pub fn problems(entry: &BrokerLoad) -> Vec<Problem> {
    let pools = entry.load.iter().flat_map(|load| load.saturation());

    let problems = pools.map(|pool| Problem {
        what: format!("broker {} is saturated: its {pool}", entry.broker),
        next: format!(
            "compare the brokers with kt brokers list; then move partitions away, or raise {}",
            pool.config
        ),
    });
    problems.collect()
}
