//! A topic that a service creates when it needs it.

use kt_client::ApiError;
use kt_client::admin::{Admin, ConfigResource, DescribeConfigsOptions, NewTopic, ResourceType};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;

use super::describe_new;

type Result<T> = std::result::Result<T, ApiError>;

/// A topic, and how to create it if it is missing. -1 as a number leaves the choice to the broker.
#[derive(Clone, Debug)]
pub struct Topic {
    pub name: String,
    pub partitions: i32,
    pub replication_factor: i16,
    /// The name of the service's setting for the replication factor. An error advises the user to lower it.
    pub factor_key: String,
    pub configs: Vec<(String, String)>,
}

impl Topic {
    /// Creates the topic if it is missing. Returns whether this call has created it.
    #[boxed]
    pub async fn ensure(&self, admin: &Admin) -> Result<bool> {
        let only_validates = false;
        self.create_if_missing(admin, only_validates).await
    }

    /// Fails where [`Topic::ensure`] would, and changes nothing. Returns whether the topic is missing.
    #[boxed]
    pub async fn dry_run(&self, admin: &Admin) -> Result<bool> {
        let only_validates = true;
        self.create_if_missing(admin, only_validates).await
    }

    /// Fails unless the topic is compacted, because retention would delete the service's state. `content` names that
    /// state in the error. As in Kafka, the check passes if the configs cannot be read.
    #[boxed]
    pub async fn check_compaction(&self, admin: &Admin, content: &str) -> Result<()> {
        let name = &self.name;
        let resource = [ConfigResource::new(ResourceType::Topic, name)];
        let (_, configs) = admin
            .describe_configs(&resource, DescribeConfigsOptions::default())
            .await
            .remove(0);
        let policy = configs.iter().flatten().find(|entry| entry.name == "cleanup.policy");
        match policy.and_then(|entry| entry.value.as_deref()) {
            None | Some("compact") => Ok(()),
            Some(policy) => Err(ApiError::config(format!(
                "topic {name} has cleanup.policy={policy}, so it would lose {content}; set it to compact"
            ))),
        }
    }

    async fn create_if_missing(&self, admin: &Admin, only_validates: bool) -> Result<bool> {
        let name = &self.name;
        let (_, described) = admin
            .once()
            .describe_topics(std::slice::from_ref(name), false)
            .await
            .remove(0);
        match described {
            Ok(_) => return Ok(false),
            // A missing topic gives a retriable error. After any other such error, the attempt to create it decides.
            Err(e) if e.is_retriable() => {}
            Err(e) => return Err(e.about(format_args!("topic {name}"))),
        }

        let topic = NewTopic {
            name: name.clone(),
            partitions: Some(self.partitions),
            replication_factor: Some(self.replication_factor),
            configs: self.configs.clone(),
            ..NewTopic::default()
        };
        let (_, created) = admin.create_topics(&[topic], only_validates).await.remove(0);
        match created {
            Ok(_) => Ok(true),
            Err(e) if e.code == ErrorCode::TOPIC_ALREADY_EXISTS => Ok(false),
            Err(e) if e.code == ErrorCode::INVALID_REPLICATION_FACTOR => {
                let why = e.full_text();
                let key = &self.factor_key;
                Err(ApiError::config(format!(
                    "cannot create topic {name}: {why}; lower {key}"
                )))
            }
            Err(e) => Err(e.about(format_args!("cannot create topic {name}"))),
        }
    }

    /// Returns the topic's actual number of partitions. For a new topic, waits until the brokers know it.
    #[boxed]
    pub async fn count_partitions(&self, admin: &Admin) -> Result<usize> {
        let described = describe_new(admin, std::slice::from_ref(&self.name)).await;
        let described = described.map_err(|e| e.about(format_args!("topic {}", self.name)))?;
        Ok(described[0].partitions.len())
    }
}
