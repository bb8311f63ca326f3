//! DescribeCluster, API key 60. Generated, see `generator`.

pub use describe_cluster_request::DescribeClusterRequest;

pub mod describe_cluster_request {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        DescribeClusterRequest {
            include_cluster_authorized_operations with_include_cluster_authorized_operations: bool;
            endpoint_type with_endpoint_type: i8 = 1, 1+;
            include_fenced_brokers with_include_fenced_brokers: bool, 2+;
        }
    }
}

pub use describe_cluster_response::DescribeClusterResponse;

pub mod describe_cluster_response {
    use crate::prelude::*;

    messages! { 0-2, flexible 0;
        DescribeClusterResponse {
            throttle_time_ms with_throttle_time_ms: i32;
            error_code with_error_code: i16;
            error_message with_error_message: Option<StrBytes>;
            endpoint_type with_endpoint_type: i8 = 1, 1+;
            cluster_id with_cluster_id: StrBytes;
            controller_id with_controller_id: BrokerId = (-1);
            brokers with_brokers: Vec<DescribeClusterBroker>;
            cluster_authorized_operations with_cluster_authorized_operations: i32 = (-2147483648);
        }
        DescribeClusterBroker {
            broker_id with_broker_id: BrokerId;
            host with_host: StrBytes;
            port with_port: i32;
            rack with_rack: Option<StrBytes>;
            is_fenced with_is_fenced: bool, 2+;
        }
    }
}
