//! `kt_broker`, and the old names of its items.

pub use kt_broker::MaintenanceResult as Maintained;
pub use kt_broker::*;

pub mod acl {
    pub use kt_broker::acl::*;

    pub mod binding {
        pub use kt_broker::acl::binding::acl_resource as resource_type;
        pub use kt_broker::acl::binding::*;
    }
}

pub mod api {
    pub use kt_broker::api::*;

    pub mod shared {
        pub use kt_broker::api::shared::fenced_error as fenced_since;
        pub use kt_broker::api::shared::*;
    }
}

pub mod config {
    pub use kt_broker::config::*;

    pub mod describe {
        pub use kt_broker::config::describe::format_value as shown;
        pub use kt_broker::config::describe::*;
    }

    pub mod listeners {
        pub use kt_broker::config::SecurityProtocol;
        pub use kt_broker::config::listeners::*;
    }
}

pub mod group {
    pub use kt_broker::group::*;

    pub mod consumer {
        pub use kt_broker::group::consumer::HeartbeatReply as HeartbeatAnswer;
        pub use kt_broker::group::consumer::TopicsVersion as TopicsMark;
        pub use kt_broker::group::consumer::*;
    }

    pub mod coordinator {
        pub use kt_broker::coordinator::Clock;
        pub use kt_broker::coordinator::Entry;
        pub use kt_broker::coordinator::KeyValue;
        pub use kt_broker::coordinator::partition_for;
        pub use kt_broker::group::coordinator::*;
    }

    pub mod share {
        pub use kt_broker::group::share::ShareHeartbeatReply as ShareHeartbeatAnswer;
        pub use kt_broker::group::share::*;

        pub mod records {
            pub use kt_broker::group::share::records::NamedTopicPartitions as NamedPartitions;
            pub use kt_broker::group::share::records::*;
        }
    }

    pub mod streams {
        pub use kt_broker::group::streams::StreamsHeartbeatReply as StreamsHeartbeatAnswer;
        pub use kt_broker::group::streams::*;

        pub mod tasks {
            pub use kt_broker::group::streams::tasks::iter_tasks as each;
            pub use kt_broker::group::streams::tasks::*;
        }

        pub mod topology {
            pub use kt_broker::group::streams::topology::ConfiguredTopology as Configured;
            pub use kt_broker::group::streams::topology::*;
        }
    }
}

pub mod metadata {
    pub use kt_broker::metadata::RequestError as ApiError;
    pub use kt_broker::metadata::*;

    pub mod controller {
        pub use kt_broker::metadata::RequestError as ApiError;
    }

    pub mod image {
        pub use kt_broker::metadata::image::config_resource as resource_type;
        pub use kt_broker::metadata::image::*;
    }

    pub mod reassign {
        pub use kt_broker::controller::reassign::Target;
    }

    pub mod topics {
        pub use kt_broker::metadata::topics::PartitionIncrease as Growth;
        pub use kt_broker::metadata::topics::*;
    }
}

pub mod replica {
    pub use kt_broker::replica::*;

    pub mod manager {
        pub use kt_broker::replica::manager::CloseResult as Closed;
        pub use kt_broker::replica::manager::*;
    }
}

pub mod share {
    pub use kt_broker::share::*;

    pub mod partition {
        pub use kt_broker::share::partition::AcquireRequest as Acquire;
        pub use kt_broker::share::partition::*;
    }

    pub mod session {
        pub use kt_broker::share::session::OpenedSession as Opened;
        pub use kt_broker::share::session::*;
    }
}

pub mod token {
    pub use kt_broker::token::expire_tokens as sweep;
    pub use kt_broker::token::*;
}

pub mod txn {
    pub use kt_broker::txn::*;

    pub mod shard {
        pub use kt_broker::txn::shard::DecidedTransaction as Ending;
        pub use kt_broker::txn::shard::*;
    }
}
