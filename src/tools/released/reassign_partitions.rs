//! `scripts::reassign_partitions`

pub mod opt {
    pub use crate::args::opts::DRY_RUN;
    pub use crate::shared::moving::WAIT;
}

pub mod generate {
    pub use crate::tools::reassign_partitions::placement::{Broker, place_replicas};
}

pub mod plan {
    pub use kt_ops::plan::throttles::{Move, moves, topic_throttles};

    pub use crate::scripts::reassign_partitions::requests::parse_brokers;
    pub use crate::tools::reassign_partitions::plan::{ANY, Plan, ReplicaKey, format, joined, parse_topics, replica};
}
