//! The brokers that a command line names.

use std::collections::BTreeSet;

/// The group of the arguments that name a broker.
pub(super) const IDS: &str = "ids";

#[derive(clap::Args)]
pub(super) struct BrokerArgs {
    /// The ids of brokers.
    #[arg(value_name = "BROKER", value_parser = parse_id, value_delimiter = ',', group = IDS)]
    brokers: Vec<i32>,
    /// The id of a broker. Repeatable.
    #[arg(long, value_name = "BROKER", value_parser = parse_id, value_delimiter = ',', group = IDS)]
    broker: Vec<i32>,
}

impl BrokerArgs {
    pub fn into_ids(self) -> BTreeSet<i32> {
        self.brokers.into_iter().chain(self.broker).collect()
    }
}

#[derive(Debug, thiserror::Error)]
#[error("it is not a broker id")]
struct InvalidId;

fn parse_id(text: &str) -> Result<i32, InvalidId> {
    text.trim().parse().map_err(|_| InvalidId)
}
