//! The clients of a session. Nothing connects before a statement needs it.

use std::sync::{Arc, OnceLock};

use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::props::Properties;
use kt_records::path::Part;
use kt_records::{Decoder, LeaderTimeouts, Partitions, Span, Times, scan};
use kt_schemas::client::Client;
use tokio::sync::OnceCell;

use crate::error::{Error, Result};
use crate::run::Run;

/// Which topics exist for a session, and what its mask does to them.
pub trait Access: std::fmt::Debug + Send + Sync {
    fn may_read(&self, topic: &str) -> bool;

    /// Whether the mask rewrites the keys or values of a topic. Those that have a schema then arrive as JSON.
    fn is_masked(&self, _topic: &str, _part: Part) -> bool {
        false
    }

    /// Whether the mask replaces the field at `path` with `[masked]`.
    fn hides(&self, _topic: &str, _part: Part, _path: &[&str]) -> bool {
        false
    }
}

#[derive(Debug)]
pub struct Cluster {
    /// Those of a consumer, with `bootstrap.servers`.
    pub props: Properties,
    /// Gets each record first.
    pub mask: Option<Arc<dyn Decoder>>,
    /// Without it, all topics may be read.
    pub access: OnceLock<Arc<dyn Access>>,
    registry: Option<Arc<Client>>,
    admin: OnceCell<Admin>,
}

impl Cluster {
    pub fn new(mut props: Properties, mask: Option<Arc<dyn Decoder>>) -> Result<Arc<Self>> {
        props.set_default("isolation.level", "read_committed");
        props.set("allow.auto.create.topics", "false");
        let registry = props
            .contains_key("schema.registry.url")
            .then(|| Client::from_properties(&props));
        Ok(Arc::new(Self {
            registry: registry.transpose()?.map(Arc::new),
            props,
            mask,
            access: OnceLock::new(),
            admin: OnceCell::new(),
        }))
    }

    pub async fn admin(&self) -> Result<&Admin> {
        let connect = async || Admin::connect(&ConnectConfig::of_client(&self.props)).await;
        Ok(self.admin.get_or_try_init(connect).await?)
    }

    pub fn starts_at_end(&self) -> bool {
        self.props
            .get("auto.offset.reset")
            .is_some_and(|reset| reset.trim() == "latest")
    }

    pub fn has_registry(&self) -> bool {
        self.registry.is_some()
    }

    /// Its calls block.
    pub fn registry(&self) -> Result<&Arc<Client>> {
        let none = || Error::Other("no schema registry is known; name one with --schema-registry".to_owned());
        self.registry.as_ref().ok_or_else(none)
    }

    fn may_read(&self, topic: &str) -> bool {
        self.access.get().is_none_or(|access| access.may_read(topic))
    }

    pub async fn topics(&self) -> Result<Vec<String>> {
        let mut names = Vec::from_iter(
            self.admin()
                .await?
                .list_topics(true)
                .await?
                .into_iter()
                .map(|topic| topic.name),
        );
        names.retain(|name| self.may_read(name));
        names.sort();
        Ok(names)
    }

    /// The partitions of a topic that `is_wanted`, with the offsets that they have from `from_ms` on.
    pub async fn extents(
        &self,
        run: &Run,
        topic: &str,
        from_ms: Option<i64>,
        is_wanted: impl Fn(i32) -> bool,
    ) -> Result<(Partitions, Vec<Span>)> {
        let (partitions, spans, gaps) = self.answering(topic, from_ms, is_wanted).await?;
        gaps.iter().try_for_each(|gap| run.missing(gap))?;
        Ok((partitions, spans))
    }

    /// Like [`Cluster::extents`], but goes on without the partitions that do not answer.
    pub async fn answering(
        &self,
        topic: &str,
        from_ms: Option<i64>,
        is_wanted: impl Fn(i32) -> bool,
    ) -> Result<(Partitions, Vec<Span>, Vec<kt_records::Gap>)> {
        if !self.may_read(topic) {
            return Err(Error::Other(format!(
                "there is no topic {topic} that you are allowed to read"
            )));
        }
        let mut partitions =
            Partitions::with(self.admin().await?, &self.props, topic, LeaderTimeouts::default()).await?;
        partitions.retain(is_wanted);
        let (spans, gaps) = scan::extents(
            &mut partitions,
            Times {
                from: from_ms,
                until: None,
            },
        )
        .await?;
        Ok((partitions, spans, gaps))
    }
}

/// Runs work that blocks, such as decoding, which may ask the registry.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> Result<T> {
    tokio::task::spawn_blocking(work).await?
}
