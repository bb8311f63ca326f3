//! The two clients that a test can use. Each predicts the applications that are built on its model.

use std::fmt;
use std::sync::Arc;

use kt_changes::writes::Admission;
use kt_client::ApiError;
use kt_client::librdkafka::{self, own_defaults};
use kt_client::produce::{Destination, TopicIdentity, max_block, wait_on_metadata};
use kt_client::producer::burst::{BurstProducer, Reports};
use kt_client::props::Properties;

use crate::{Error, Result};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Library {
    /// kt's own client, with the defaults, the batching and the pipelining of Java's.
    Native,
    /// With its own defaults.
    Librdkafka,
}

impl fmt::Display for Library {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Native => "native",
            Self::Librdkafka => "librdkafka",
        })
    }
}

/// A topic that exists, as a library needs to know it.
#[derive(Clone, Debug)]
pub(crate) struct Topic {
    name: String,
    /// Only for librdkafka.
    destination: Option<Destination>,
    identity: Option<TopicIdentity>,
}

impl Library {
    pub fn version(self) -> String {
        match self {
            Self::Native => env!("CARGO_PKG_VERSION").to_owned(),
            Self::Librdkafka => own_defaults::version(),
        }
    }

    /// Whether it obeys this property, which Java's clients do not define.
    pub fn has_own_property(self, key: &str) -> bool {
        self == Self::Librdkafka && own_defaults::OWN_KEYS.contains(&key)
    }

    /// # Errors
    /// The properties are not valid for a producer.
    pub fn check_producer(self, props: &Properties) -> Result {
        let checked = match self {
            // Java's rules are written down once, where its properties are mapped to librdkafka's.
            Self::Native => librdkafka::producer(props).map(drop),
            Self::Librdkafka => own_defaults::check_producer(props),
        };

        checked.map_err(|cause| Error::Construction {
            client: "producer",
            cause,
        })
    }

    /// Waits up to `max.block.ms` until the cluster knows the topic.
    pub(crate) async fn find_topic(self, props: &Properties, name: &str) -> Result<Topic, ApiError> {
        let mut topic = Topic {
            name: name.to_owned(),
            destination: None,
            identity: None,
        };

        if self == Self::Native {
            wait_on_metadata(props, name, max_block(props)).await?;
        } else {
            let (destination, identity) = Destination::find_with_identity(props, name).await?;
            topic.destination = Some(destination);
            topic.identity = Some(identity);
        }
        Ok(topic)
    }
}

impl Topic {
    /// Whether the topic is known to have been deleted and created again since it was found.
    pub async fn was_recreated(&self) -> bool {
        match &self.identity {
            Some(identity) => identity.was_recreated().await,
            None => false,
        }
    }

    /// Returns a producer that is ready for its first record.
    pub async fn connect(
        self,
        admission: Admission,
        props: Properties,
        reports: Arc<dyn Reports>,
    ) -> Result<Arc<dyn BurstProducer>, ApiError> {
        let Some(destination) = self.destination else {
            return Ok(Arc::new(admission.start_native(&props, &self.name, reports).await?));
        };

        let create = move || admission.start_bulk(&props, &self.name, destination, reports);
        let created = tokio::task::spawn_blocking(create).await;
        Ok(Arc::new(created.map_err(|e| ApiError::kafka(e.to_string()))??))
    }
}

/// The properties of one of several clients, whose ids must differ. The user's `client.id` stays, because quotas go by it.
pub(crate) fn of_client(props: &Properties, clients: usize, index: usize) -> Properties {
    let mut numbered = props.clone();
    if clients == 1 {
        return numbered;
    }

    for key in ["client.id", "transactional.id", "group.instance.id"] {
        if let Some(id) = props.get(key)
            && (key != "client.id" || kt_java::perf_clients::ALL.contains(&id))
        {
            numbered.set(key, format!("{id}-{}", index + 1));
        }
    }
    numbered
}
