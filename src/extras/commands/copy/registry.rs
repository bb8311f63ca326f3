//! The part of `kt copy` that needs schema registries.

use kt_client::admin::Admin;
use kt_client::net::route;
use kt_client::props::Properties;
use kt_copy::registry::{Route, SchemaCopier};
use kt_copy::{SchemaTranslator, Source, Topic};
use kt_frame::records::registry::{self, URL};
use kt_frame::ui::{edits, progress};
use kt_frame::{CliError, CliResult};
use kt_ops::plan::Gate;
use kt_ops::records::Decoder;
use kt_ops::records::decode::SchemaDecoder;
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
    pub fn new(args: &Args, from: &Side, to: &Side) -> CliResult<Self> {
        let (source, target) = (
            properties(from, args.from_registry.as_deref()),
            properties(to, args.to_registry.as_deref()),
        );
        let is_asked_for = args.with().schemas;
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
            && !args.server.has_yes()
        {
            registry::check_protection(target)?;
        }

        Ok(Self {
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

    pub fn read(&self, topics: &mut [Topic]) -> CliResult {
        let has_schemas = |topic: &Topic| topic.schemas.as_ref().is_some_and(|all| !all.is_empty());
        if let Some(from) = &self.from {
            topics
                .iter_mut()
                .try_for_each(|topic| kt_copy::registry::read(from, topic))
                .map_err(copy_failed)?;
        }
        if self.is_target_unknown && !self.keeps_ids && (self.source.is_some() || topics.iter().any(has_schemas)) {
            progress::tell("schema ids stay as they are; --to-registry would translate them");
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
        source: &Source,
        topics: &[Topic],
        names: &[String],
    ) -> CliResult<Option<Box<dyn SchemaTranslator + '_>>> {
        let route = Route {
            from: self.from.as_ref(),
            to: self.to.as_ref().map(|(client, _)| client),
            gate: self.to.as_ref().and_then(|(_, admin)| admin.attachment::<Gate>()),
            is_dry_run: !args.changes_target(),
            keeps_unknown_ids: args.keep_unknown_ids,
            tell: progress::tell,
            announce: if args.verify {
                |_| {}
            } else {
                |edit| progress::tell(&edits::line(edit))
            },
        };
        let copier = SchemaCopier::new(route, source, topics, names).map_err(copy_failed)?;
        let is_stored = self.from.is_some() && self.to.is_none();
        Ok((self.translates() || is_stored).then(|| Box::new(copier) as _))
    }
}
