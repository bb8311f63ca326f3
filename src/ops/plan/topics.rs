//! Creates, grows and deletes topics.

use kt_client::admin::{
    Admin, ConfigResource, ConfigSource, CreatedTopic, DescribeConfigsOptions, NewPartitions, NewTopic, ResourceType,
};
use kt_formats::wire::ErrorCode;

use super::{Change, Each, WayBack, results};

#[derive(Clone, Debug)]
pub struct AddPartitions {
    pub topic: String,
    pub partitions: NewPartitions,
}

#[derive(Clone, Debug)]
pub struct DeleteTopic(pub String);

impl Change for NewTopic {
    /// Whether the topic exists.
    type Present = bool;
    type Done = CreatedTopic;
    type Back = DeleteTopic;

    fn subject(&self) -> String {
        format!("topic '{}'", self.name)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<bool> {
        let names: Vec<String> = changes.iter().map(|topic| topic.name.clone()).collect();
        let described = results(admin.describe_topics(&names, false).await).into_iter();
        let exists = described.map(|topic| match topic {
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => Ok(false),
            topic => topic.map(|_| true),
        });
        exists.collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<CreatedTopic> {
        results(admin.create_topics(changes, false).await)
    }

    fn add_way_back(&self, exists: &bool, back: &mut WayBack<DeleteTopic>) {
        if !exists {
            back.add(DeleteTopic(self.name.clone()));
        }
    }
}

impl Change for AddPartitions {
    /// The number of partitions.
    type Present = usize;
    type Done = ();
    type Back = Self;

    fn subject(&self) -> String {
        format!("the number of partitions of topic '{}'", self.topic)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<usize> {
        let names: Vec<String> = changes.iter().map(|change| change.topic.clone()).collect();
        let described = results(admin.describe_topics(&names, false).await).into_iter();
        described.map(|topic| Ok(topic?.partitions.len())).collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let all: Vec<_> = changes
            .iter()
            .map(|c| (c.topic.clone(), c.partitions.clone()))
            .collect();
        results(admin.create_partitions(&all, false).await)
    }

    /// Kafka cannot remove a partition.
    fn add_way_back(&self, _: &usize, back: &mut WayBack<Self>) {
        back.lost.push(self.subject());
    }
}

impl Change for DeleteTopic {
    /// What it takes to create the topic again.
    type Present = NewTopic;
    type Done = ();
    type Back = NewTopic;

    fn subject(&self) -> String {
        format!("topic '{}'", self.0)
    }

    async fn read(admin: &Admin, changes: &[Self]) -> Each<NewTopic> {
        let names: Vec<String> = changes.iter().map(|change| change.0.clone()).collect();
        let resources: Vec<_> = names
            .iter()
            .map(|n| ConfigResource::new(ResourceType::Topic, n))
            .collect();
        let (topics, configs) = tokio::join!(
            admin.describe_topics(&names, false),
            admin.describe_configs(&resources, DescribeConfigsOptions::default())
        );
        let definitions = results(topics)
            .into_iter()
            .zip(results(configs))
            .map(|(topic, configs)| {
                let topic = topic?;
                let partitions = topic.partitions.iter();
                let replicas = partitions.map(|p| (p.partition, p.replicas.iter().map(|node| node.id).collect()));
                let own = configs?
                    .into_iter()
                    .filter(|c| c.source == ConfigSource::DynamicTopicConfig);
                Ok(NewTopic {
                    assignments: replicas.collect(),
                    configs: own.filter_map(|c| Some((c.name, c.value?))).collect(),
                    name: topic.name,
                    ..NewTopic::default()
                })
            });
        definitions.collect()
    }

    async fn send(admin: &Admin, changes: &[Self]) -> Each<()> {
        let names: Vec<String> = changes.iter().map(|change| change.0.clone()).collect();
        results(admin.delete_topics(&names).await)
    }

    fn add_way_back(&self, definition: &NewTopic, back: &mut WayBack<NewTopic>) {
        back.add(definition.clone());
        back.lost
            .push(format!("the records and committed offsets of {}", self.subject()));
    }
}
