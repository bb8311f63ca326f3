//! Stands in for `schemas.rs` in a build without the feature `schemas`.

use std::sync::Arc;

use kt_client::ApiError;
use kt_client::props::Properties;

use crate::failure::{Failure, INVALID_SCHEMA, Result};
use crate::format::{Part, Registered, RequestedSchema};

#[derive(Debug, Clone)]
pub struct Schemas;

/// Nothing creates one.
#[derive(Debug)]
pub struct Writer {
    pub registered: Registered,
}

fn lacking<T>() -> Result<T> {
    Err(Failure::new(
        INVALID_SCHEMA,
        "This kt was built without the feature 'schemas'.",
    ))
}

impl Schemas {
    pub fn new(_: &Properties) -> std::result::Result<Self, ApiError> {
        Ok(Self)
    }

    pub fn check(&self) -> Result<()> {
        lacking()
    }

    pub async fn writer(&self, _: RequestedSchema) -> Result<Arc<Writer>> {
        lacking()
    }

    pub fn json(&self, _: &str, _: Part, _: &kt_formats::record::Record<'_>) -> Result<String> {
        lacking()
    }
}

impl Writer {
    pub fn encode(&self, _: &str) -> Result<Vec<u8>> {
        lacking()
    }
}
