//! Stands in for `registry.rs` in a build without the feature `schemas`.

use kt_common::harm::Consent;
use kt_copy::{Job, SchemaTranslator, Source, Topic};
use kt_frame::{CliError, CliResult};
use kt_records::Decoder;

use super::{Args, Side};

#[derive(Debug)]
pub struct Registries {
    pub is_in_target: bool,
}

impl Registries {
    pub fn new(_: &kt_frame::Ui, args: &Args, from: &Side, to: &Side) -> CliResult<Self> {
        let has_registry = |side: &Side| {
            side.props()
                .is_some_and(|props| props.contains_key("schema.registry.url"))
        };
        let is_named =
            args.from_registry.is_some() || args.to_registry.is_some() || has_registry(from) || has_registry(to);
        match args.with(to).schemas || (is_named && !args.keep_schema_ids) {
            true => Err(CliError::failed(
                "this kt was built without the feature 'schemas'; copy with --keep-schema-ids",
            )),
            false => Ok(Self {
                is_in_target: has_registry(to),
            }),
        }
    }

    pub fn decoder(&self) -> CliResult<Option<Box<dyn Decoder>>> {
        Ok(None)
    }

    pub fn read(&self, _: &Source, _: &mut [Topic]) -> impl Future<Output = CliResult> + use<> {
        std::future::ready(Ok(()))
    }

    pub fn check_ids(&self, _: &Job) -> impl Future<Output = CliResult> + use<> {
        std::future::ready(Ok(()))
    }

    pub fn translates(&self) -> bool {
        false
    }

    pub fn translator(
        &self,
        _: &Args,
        _: Consent,
        _: &Source,
        _: &[Topic],
        _: &[String],
    ) -> CliResult<Option<Box<dyn SchemaTranslator + '_>>> {
        Ok(None)
    }
}
