//! Tests of settings that concern a single broker of several.

use kt_formats::wire::messages::alter_configs_request::{AlterConfigsResource, AlterableConfig};
use kt_formats::wire::messages::{
    AlterConfigsRequest, IncrementalAlterConfigsRequest, incremental_alter_configs_request as incremental,
};

use super::client::text;
use super::testing::{TIMEOUT, client};
use super::tests::three_nodes;
use crate::metadata::image::config_resource::{BROKER, BROKER_LOGGER, TOPIC};
use crate::node::Node;

/// Sets one key of each resource on `node`. Returns the error messages.
async fn set(node: &Node, resources: &[(i8, &str, &str, &str)]) -> Vec<String> {
    let resource = |(kind, name, key, value): &(i8, &str, &str, &str)| {
        let config = incremental::AlterableConfig::default()
            .with_name(text(key))
            .with_value(Some(text(value)));
        incremental::AlterConfigsResource::default()
            .with_resource_type(*kind)
            .with_resource_name(text(name))
            .with_configs(vec![config])
    };
    let request = IncrementalAlterConfigsRequest::default().with_resources(resources.iter().map(resource).collect());
    let peer = node.broker_peer(node.id()).unwrap();
    let response = client().call(&peer, &request, TIMEOUT).await.unwrap();
    assert_eq!(response.responses.len(), resources.len());
    let messages = response.responses.into_iter().filter_map(|r| r.error_message);
    messages.map(|message| message.to_string()).collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_broker_checks_its_own_settings_and_changes_its_own_loggers() {
    let cluster = three_nodes().await;
    let active = cluster.active_controller();
    let broker = cluster.nodes().find(|node| node.id() != active.id()).unwrap();
    let (id, config) = (broker.id().to_string(), broker.config());
    let own_dir = config.log_dirs()[0].as_str();
    let resources = [
        (BROKER_LOGGER, id.as_str(), "kafka", "DEBUG"),
        (BROKER, &id, "cordoned.log.dirs", own_dir),
        (TOPIC, "t", "retention.ms", "1000"),
    ];
    assert_eq!(set(&broker, &resources).await, [""; 0]);
    assert_eq!(broker.loggers().lock()["kafka"], "DEBUG");
    let image = active.image();
    assert_eq!(image.config(BROKER, &id).unwrap()["cordoned.log.dirs"], own_dir);
    assert_eq!(image.config(TOPIC, "t").unwrap()["retention.ms"], "1000");

    let refused = set(&broker, &[(BROKER, &id, "cordoned.log.dirs", "/nowhere")]).await;
    assert!(refused[0].ends_with("Missing entries : /nowhere"), "{refused:?}");
    let misled = set(&active, &[(BROKER, &id, "cordoned.log.dirs", own_dir)]).await;
    let why = format!("Unexpected broker id, expected {}, but received {id}", active.id());
    assert_eq!(misled, [why]);

    let replacement = AlterableConfig::default()
        .with_name(text("cordoned.log.dirs"))
        .with_value(Some(text(own_dir)));
    let resource = AlterConfigsResource::default()
        .with_resource_type(BROKER)
        .with_resource_name(text(&id))
        .with_configs(vec![replacement]);
    let request = AlterConfigsRequest::default().with_resources(vec![resource]);
    let peer = broker.broker_peer(broker.id()).unwrap();
    let response = client().call(&peer, &request, TIMEOUT).await.unwrap();
    assert_eq!(response.responses[0].error_message, None);
    cluster.stop().await;
}
