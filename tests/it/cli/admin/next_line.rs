//! The line after a change sees it, whichever broker it asks.

use kt::wire::ErrorCode;
use kt_formats::wire::messages::describe_configs_request::DescribeConfigsResource;
use kt_formats::wire::messages::{
    DescribeAclsRequest, DescribeClientQuotasRequest, DescribeConfigsRequest, DescribeUserScramCredentialsRequest,
    TopicName,
};

use crate::support::broker::Broker;
use crate::support::user::User;
use crate::support::wire::{Wire, list_offsets, text};

/// Three brokers, of which one learns of changes late. Scripts are started with the address of another.
struct Cluster {
    user: User,
    late_id: usize,
    /// Raw requests, because a tool would retry, or ask another broker.
    late: Wire,
    _brokers: Broker,
}

impl Cluster {
    fn start() -> Self {
        let (mut user, brokers) = User::with_broker("--nodes 3");

        let leader = user.succeed("kt metadata-quorum describe --status | sed -n 's/LeaderId: *//p'");
        let leader: usize = leader.trim().parse().unwrap();
        let late_id = leader % 3 + 1;
        user.succeed(&format!(
            "kt install-links bin && kt broker-ctl slow {leader} {late_id} 200ms"
        ));

        let addresses: Vec<_> = brokers.bootstrap().split(',').collect();
        user.servers = addresses[leader - 1].to_owned();

        Self {
            user,
            late_id,
            late: Wire::connect(addresses[late_id - 1]),
            _brokers: brokers,
        }
    }

    fn run(&self, line: &str) {
        self.user
            .succeed(&format!("{line} --bootstrap-server $KT_BOOTSTRAP_SERVER"));
    }

    fn error_of_partition(&mut self) -> i16 {
        list_offsets(&mut self.late, &TopicName(text("t")), -1, 6).error_code
    }

    fn retention(&mut self) -> String {
        let topic = DescribeConfigsResource::default()
            .with_resource_type(2)
            .with_resource_name(text("t"))
            .with_configuration_keys(Some(vec![text("retention.ms")]));
        let request = DescribeConfigsRequest::default().with_resources(vec![topic]);

        let described = self.late.call(&request, 4).results.remove(0);
        described.configs[0].value.as_ref().unwrap().to_string()
    }

    fn resources_with_acls(&mut self) -> usize {
        let any = DescribeAclsRequest::default()
            .with_resource_type_filter(1)
            .with_resource_name_filter(None)
            .with_pattern_type_filter(1)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1);

        self.late.call(&any, 3).resources.len()
    }

    fn quotas(&mut self) -> usize {
        let described = self.late.call(&DescribeClientQuotasRequest::default(), 1);
        described.entries.unwrap_or_default().len()
    }

    fn scram_users(&mut self) -> usize {
        let described = self.late.call(&DescribeUserScramCredentialsRequest::default(), 0);
        described.results.len()
    }
}

#[test]
fn a_late_broker_has_a_topic_as_the_script_has_left_it() {
    let mut cluster = Cluster::start();
    let leader = cluster.late_id;

    cluster.run(&format!(
        "kafka-topics.sh --create --topic t --replica-assignment {leader}"
    ));
    assert_eq!(cluster.error_of_partition(), 0);

    cluster.run("kafka-configs.sh --alter --topic t --add-config retention.ms=9000000");
    assert_eq!(cluster.retention(), "9000000");

    cluster.run("kafka-topics.sh --delete --topic t");
    assert_eq!(
        cluster.error_of_partition(),
        ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.code()
    );
}

#[test]
fn a_late_broker_has_acls_quotas_and_users() {
    let mut cluster = Cluster::start();

    for (action, expected) in [("--add", 1), ("--remove --force", 0)] {
        cluster.run(&format!(
            "kafka-acls.sh {action} --topic t --allow-principal User:a --operation Read"
        ));
        assert_eq!(cluster.resources_with_acls(), expected);
    }

    for (change, expected) in [
        ("--add-config producer_byte_rate=9", 1),
        ("--delete-config producer_byte_rate", 0),
    ] {
        cluster.run(&format!("kafka-configs.sh --alter --user a {change}"));
        assert_eq!(cluster.quotas(), expected);
    }

    for (change, expected) in [
        ("--add-config 'SCRAM-SHA-256=[password=p]'", 1),
        ("--delete-config SCRAM-SHA-256", 0),
    ] {
        cluster.run(&format!("kafka-configs.sh --alter --user a {change}"));
        assert_eq!(cluster.scram_users(), expected);
    }
}

#[test]
fn changes_succeed_beside_a_dead_broker() {
    let (user, _brokers) = User::with_broker("--nodes 3");
    user.succeed("kt broker-ctl kill 3");

    user.succeed("kt topics create t && kt topics alter t retention.ms=1d && kt topics delete t");
}
