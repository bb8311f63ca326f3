//! Stands in for the formats in a `kt` that was built without the feature `schemas`.

use kt_changes::writes::WriteGate;
use kt_common::harm::Harm;
use kt_records::Decoder;
use kt_records::decode::Primitive;
use kt_records::path::Part;

use super::{Decoding, Error, Result, Setup, Unspecified};
use crate::json_record::{JsonRecord, Label};
use crate::producer::{Fields, Record};

fn refuse_formats(setup: Setup<'_>) -> Result {
    if setup.confluent.is_some() || setup.formats.has_any() {
        return Err(Error::WithoutSchemas);
    }

    Ok(())
}

pub fn decoder(setup: Setup<'_>, _: Unspecified) -> Result<Decoding<Option<Box<dyn Decoder>>>> {
    refuse_formats(setup)?;

    Ok(Decoding {
        decoder: None,
        warnings: Vec::new(),
    })
}

pub fn look_for_subjects(_: Setup<'_>, _: &mut WriteGate) {}

#[derive(Debug)]
pub struct Writer;

impl Writer {
    pub fn new(setup: Setup<'_>, _topic: &str) -> Result<Self> {
        refuse_formats(setup).map(|()| Self)
    }

    pub fn for_import(setup: Setup<'_>, topic: &str) -> Result<Self> {
        Self::new(setup, topic)
    }

    pub fn take_new_warnings(&self) -> Vec<String> {
        Vec::new()
    }

    pub fn harms(&self) -> Vec<Harm> {
        Vec::new()
    }

    pub fn has_raw_ids(&self) -> bool {
        false
    }

    pub(crate) fn set_source_topic(&self, _: String) {}

    pub(crate) fn is_json(&self, _: Part, _: Option<&Label>) -> bool {
        false
    }

    pub(crate) fn warn_once(&self, _: &str) {}

    pub(crate) fn primitive(&self, _: Part) -> Option<Primitive> {
        None
    }

    pub fn value_fields(&self) -> Option<Fields> {
        None
    }

    pub(crate) fn is_passthrough(&self) -> bool {
        true
    }

    pub(crate) fn keeps_text(&self) -> bool {
        true
    }

    pub(crate) fn adds_headers(&self) -> bool {
        false
    }

    pub(crate) fn write_whole(&self, whole: &mut JsonRecord) -> Result<(), String> {
        if whole.key_label.is_some() || whole.value_label.is_some() {
            return Err(Error::WithoutSchemas.to_string());
        }

        Ok(())
    }

    pub fn warnings(&self) -> &[String] {
        &[]
    }

    pub(crate) fn append(&self, _: Part, text: &str, out: &mut Vec<u8>) -> Result<(), String> {
        out.extend_from_slice(text.as_bytes());
        Ok(())
    }

    pub fn takes_json(&self) -> (bool, bool) {
        (false, false)
    }

    pub fn write(&self, _: &mut Record) -> Result<(), String> {
        Ok(())
    }
}
