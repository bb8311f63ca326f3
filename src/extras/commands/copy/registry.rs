//! The part of `kt copy` that needs schema registries.

use std::cell::RefCell;
use std::rc::Rc;

use kt_changes::plan::Gate;
use kt_client::admin::Admin;
use kt_client::net::route;
use kt_client::props::Properties;
use kt_common::harm::Consent;
use kt_copy::registry::{Numbers, Origin, Route, SchemaCopier, SchemasTopic};
use kt_copy::{Job, SchemaTranslator, Source, Topic};
use kt_frame::records::registry::{self, URL};
use kt_frame::ui::{edits, progress};
use kt_frame::{CliError, CliResult};
use kt_records::Decoder;
use kt_records::decode::SchemaDecoder;
use kt_schemas::client::Client;
use kt_schemas::record::Dialect;

use super::{Args, Side};
use crate::errors::copy_failed;

#[derive(Debug)]
pub struct Registries {
    /// The properties for the source's registry, if that is known.
    source: Option<Properties>,
    /// Where schemas are read. A backup has its own.
    from: Option<Client>,
    /// Whether they are read from the source's `_schemas` topic instead, if it has one.
    reads_topic: bool,
    schemas_topic: RefCell<Option<Rc<SchemasTopic>>>,
    /// What the last check of the ids has found.
    numbers: RefCell<Numbers>,
    /// Whether both sides are known to use one registry.
    is_shared: bool,
    /// Where they are registered, and the client whose journal notes that.
    to: Option<(Client, Admin)>,
    /// Whether a target that takes schemas has no known registry.
    is_target_unknown: bool,
    keeps_ids: bool,
    /// Whether the target is a cluster whose registry is known.
    pub is_in_target: bool,
}

/// `None` if nothing names a registry.
fn properties(side: &Side, url: Option<&str>) -> Option<Properties> {
    let mut props = side.props().cloned().unwrap_or_default();
    let url = url.map(str::to_owned).or_else(|| registry::known_url(side.props()?))?;
    props.set(URL, url);
    Some(props)
}

impl Registries {
    /// Schemas go along if that is asked for, or if the sides do not share a registry.
    pub fn new(ui: &kt_frame::Ui, args: &Args, from: &Side, to: &Side) -> CliResult<Self> {
        let (source, target) = (
            properties(from, args.from_registry.as_deref()),
            properties(to, args.to_registry.as_deref()),
        );
        let is_asked_for = args.with(to).schemas;
        for (side, props, option) in [(from, &source, "from"), (to, &target, "to")] {
            if is_asked_for && side.props().is_some() && props.is_none() {
                return Err(CliError::usage(format!(
                    "'--with schemas' needs --{option}-registry, or {URL} in the context"
                )));
            }
        }
        let [from_url, to_url] = [&source, &target].map(|props| props.as_ref().and_then(|props| props.get(URL)));
        let is_same_way = source
            .as_ref()
            .zip(target.as_ref())
            .is_none_or(|(from, to)| route::is_same(from, to));
        let is_shared = from.props().is_some() && from_url == to_url && is_same_way;
        let is_target_unknown = to.props().is_some() && target.is_none();
        let goes_along = is_asked_for || !(args.keep_schema_ids || is_shared || is_target_unknown);
        let connect =
            |props: &Option<Properties>| props.as_ref().filter(|_| goes_along).map(registry::connect).transpose();
        if let Some(target) = &target
            && goes_along
            && args.changes_target()
            && !ui.has_yes()
        {
            registry::check_protection(target)?;
        }

        // A backup that follows its source would not learn the schemas that the topic gets later.
        let stores_schemas = to.is_backup() && !from.is_backup() && args.with(to).all && !args.follow && !args.verify;
        let registers_schemas = !to.is_backup() && goes_along;
        let has_source_registry = !from.is_backup() && source.is_some();

        Ok(Self {
            reads_topic: !has_source_registry && !args.keep_schema_ids && (stores_schemas || registers_schemas),
            schemas_topic: RefCell::default(),
            numbers: RefCell::default(),
            is_shared: is_shared && target.is_some(),
            from: if from.props().is_some() {
                connect(&source)?
            } else {
                None
            },
            to: match to {
                Side::Cluster(cluster) => connect(&target)?.map(|client| (client, cluster.admin.clone())),
                Side::Backup(_) => None,
            },
            is_target_unknown,
            keeps_ids: args.keep_schema_ids,
            is_in_target: !to.is_backup() && target.is_some(),
            source,
        })
    }

    /// Lets filters see the fields of records that have a schema.
    pub fn decoder(&self) -> CliResult<Option<Box<dyn Decoder>>> {
        let Some(props) = &self.source else { return Ok(None) };
        Ok(Some(Box::new(SchemaDecoder::automatic(
            registry::connect(props)?,
            Dialect::Exact,
        ))))
    }

    fn origin(&self) -> Option<Origin<'_>> {
        match &self.from {
            Some(registry) => Some(Origin::Registry(registry)),
            None => self.schemas_topic.borrow().clone().map(Origin::Topic),
        }
    }

    /// Call this after the ends of the topics were read, so that the schemas of all their records are found.
    pub async fn read(&self, source: &Source, topics: &mut [Topic]) -> CliResult {
        if self.reads_topic {
            let schemas_topic = SchemasTopic::read(source).await.map_err(copy_failed)?;
            self.schemas_topic.replace(schemas_topic.map(Rc::new));
        }
        if let Some(origin) = self.origin() {
            for topic in topics.iter_mut() {
                kt_copy::registry::read(&origin, source, topic).map_err(copy_failed)?;
            }
        }

        let has_schemas = |topic: &Topic| topic.schemas.as_ref().is_some_and(|all| !all.is_empty());
        if self.is_target_unknown && !self.keeps_ids && (self.source.is_some() || topics.iter().any(has_schemas)) {
            progress::tell("schema ids stay as they are; --to-registry would translate them");
        }
        Ok(())
    }

    /// Refuses schema ids that would lose their meaning.
    pub async fn check_ids(&self, job: &Job) -> CliResult {
        if self.keeps_ids || self.is_shared {
            return Ok(());
        }

        job.check_schema_ids(self.origin().is_some())
            .await
            .map_err(copy_failed)?;

        if let Some((target, _)) = &self.to {
            let numbers = job.check_doubtful_ids(self.origin().as_ref(), target).await;
            self.numbers.replace(numbers.map_err(copy_failed)?);
        }
        Ok(())
    }

    /// Whether records get the ids of the target's registry.
    pub fn translates(&self) -> bool {
        self.to.is_some() && !self.keeps_ids
    }

    /// Registers the schemas that are known so far. Returns what takes care of the others, unless records keep their ids.
    pub fn translator(
        &self,
        args: &Args,
        consent: Consent,
        source: &Source,
        topics: &[Topic],
        names: &[String],
    ) -> CliResult<Option<Box<dyn SchemaTranslator + '_>>> {
        let route = Route {
            from: self.origin(),
            consent,
            to: self.to.as_ref().map(|(client, _)| client),
            gate: self.to.as_ref().and_then(|(_, admin)| admin.attachment::<Gate>()),
            is_dry_run: !args.changes_target(),
            keeps_unknown_ids: args.keep_unknown_ids,
            numbers: self.numbers.take(),
            tell: progress::tell,
            announce: if args.verify {
                |_| {}
            } else {
                |edit| progress::tell(&edits::line(edit))
            },
        };
        let copier = SchemaCopier::new(route, source, topics, names).map_err(copy_failed)?;
        let is_stored = self.origin().is_some() && self.to.is_none();
        Ok((self.translates() || is_stored).then(|| Box::new(copier) as _))
    }
}
