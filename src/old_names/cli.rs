//! The modules of the command line in which items have old names.

pub mod argv {
    pub use kt_cli::args::argv::client_secret_at as of_clients;
    pub use kt_cli::args::argv::*;
}

pub mod connect {
    pub use kt_cli::connect::*;
    pub use kt_cli::connect::{ConnectionOptions as Given, log_client_error as log_authentication};
}

pub mod context {
    pub use kt_cli::commands::context::*;
    pub use kt_cli::connect::contexts_file::{Context, Contexts};
}

pub mod deserialize {
    pub use kt_java::deserialize::*;
    pub use kt_java::number::{java_double, java_float};
}

pub mod java_hash {
    pub use kt_java::hash::hash_map_order_with_capacity as hash_map_order_from;
    pub use kt_java::hash::*;
}

pub mod java_regex {
    pub use kt_cli::shared::topic_filter::TopicFilter;
    pub use kt_formats::topic_name::is_internal;
    pub use kt_java::regex::*;
}

pub mod multicall {
    pub use kt_cli::dispatch::multicall::*;
    pub use kt_cli::dispatch::tool::KAFKA_VERSION;
}

pub mod perf_test {
    pub use kt_cli::scripts::perf_test::*;

    pub mod consumer_beyond {
        pub use kt_cli::scripts::perf_test::consumer_extensions::{
            CLIENTS_OPT, DURATION_OPT, ExtensionOptions as Beyond,
        };
    }

    pub mod producer_beyond {
        pub use kt_cli::scripts::perf_test::producer_extensions::{
            CLIENTS_OPT, DURATION_OPT, ExtensionOptions as Beyond, KEYS_OPT, LATENCY_OPT, run, take,
        };
    }
}

pub mod reassign_partitions {
    pub use kt_cli::scripts::reassign_partitions::*;

    pub mod plan {
        pub use kt_cli::scripts::reassign_partitions::plan::*;
        pub use kt_java::hash::duplicates;
    }
}

pub mod ui {
    pub use kt_cli::ui::Invocation as Manner;
    pub use kt_cli::ui::*;
}

pub mod verifiable_events {
    pub use kt_cli::process::shutdown::ShutdownSignal as Stop;
    pub use kt_cli::shared::verifiable_events::*;
}
