//! `scripts::reassign_partitions`

pub mod opt {
    pub use crate::shared::moving::WAIT;
    pub use kt_frame::args::opts::DRY_RUN;
}

pub mod generate {
    pub use crate::requests::reassign_partitions::placement::{Broker, place_replicas};
}

pub mod plan {
    pub use kt_ops::plan::throttles::{Move, moves, topic_throttles};

    pub use crate::requests::reassign_partitions::plan::{
        ANY, Plan, ReplicaKey, format, joined, parse_topics, replica,
    };
    pub use crate::scripts::reassign_partitions::requests::parse_brokers;
}
