//! Brokers, topics and partitions.

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use kt_client::admin::{
    ConfigResource, DescribeClusterOptions, DescribeConfigsOptions, IsolationLevel, OffsetSpec, ResourceType,
};
use kt_formats::TopicPartition;
use kt_formats::wire::messages::metadata_response::MetadataResponsePartition;
use serde_json::{Map, Value, json};

use super::{Call, media};
use crate::failure::Result;
use crate::topics::Topic;

pub async fn brokers(call: Call<'_>) -> Result<Response> {
    let cluster = call
        .proxy
        .admin
        .describe_cluster(DescribeClusterOptions::default())
        .await?;
    let mut ids: Vec<i32> = cluster.nodes.iter().map(|node| node.id).collect();
    ids.sort_unstable();
    call.json(&json!({ "brokers": ids }))
}

/// Clients of v3 ask for the id of the cluster before they produce.
pub async fn clusters(call: Call<'_>) -> Result<Response> {
    let id = call.proxy.admin.cluster().await?.cluster_id.clone().unwrap_or_default();
    let url = format!("{}/v3/clusters", call.base_url());
    let cluster = json!({
        "kind": "KafkaCluster",
        "metadata": { "self": format!("{url}/{id}"), "resource_name": format!("crn:///kafka={id}") },
        "cluster_id": id,
    });
    let list = json!({ "kind": "KafkaClusterList", "metadata": { "self": url, "next": null }, "data": [cluster] });
    Ok(([(CONTENT_TYPE, media::JSON)], list.to_string()).into_response())
}

pub async fn topics(call: Call<'_>) -> Result<Response> {
    let topics = call.proxy.admin.list_topics(false).await?;
    call.json(&topics.iter().map(|topic| &topic.name).collect::<Vec<_>>())
}

pub async fn topic(call: Call<'_>, name: &str) -> Result<Response> {
    let topic = Topic::find(&call.proxy.admin, name).await?;
    let (resource, mut configs) = ([ConfigResource::new(ResourceType::Topic, name)], Map::new());
    for (_, entries) in call
        .proxy
        .admin
        .describe_configs(&resource, DescribeConfigsOptions::default())
        .await
    {
        configs.extend(entries?.into_iter().map(|entry| (entry.name, entry.value.into())));
    }
    let partitions: Value = topic.partitions.iter().map(describe).collect();
    call.json(&json!({ "name": name, "configs": configs, "partitions": partitions }))
}

pub async fn partitions(call: Call<'_>, topic: &str) -> Result<Response> {
    let topic = Topic::find(&call.proxy.admin, topic).await?;
    call.json(&topic.partitions.iter().map(describe).collect::<Value>())
}

pub async fn partition(call: Call<'_>, topic: &str, number: i32) -> Result<Response> {
    call.json(&describe(
        Topic::find(&call.proxy.admin, topic).await?.partition(number)?,
    ))
}

pub async fn offsets(call: Call<'_>, topic: &str, number: i32) -> Result<Response> {
    Topic::find(&call.proxy.admin, topic).await?.partition(number)?;
    let mut answer = Map::new();
    for (name, spec) in [
        ("beginning_offset", OffsetSpec::Earliest),
        ("end_offset", OffsetSpec::Latest),
    ] {
        let asked = [(TopicPartition::new(topic, number), spec)];
        for (_, found) in call
            .proxy
            .admin
            .list_offsets(&asked, IsolationLevel::ReadUncommitted)
            .await
        {
            answer.insert(name.to_owned(), found?.offset.into());
        }
    }
    call.json(&answer)
}

fn describe(partition: &MetadataResponsePartition) -> Value {
    let replicas = partition.replica_nodes.iter().map(|broker| {
        let (leader, in_sync) = (*broker == partition.leader_id, partition.isr_nodes.contains(broker));
        json!({ "broker": broker.0, "leader": leader, "in_sync": in_sync })
    });
    json!({
        "partition": partition.partition_index,
        "leader": partition.leader_id.0,
        "replicas": replicas.collect::<Value>(),
    })
}
