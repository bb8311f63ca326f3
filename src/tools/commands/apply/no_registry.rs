//! Stands in for `registry` in a build without the feature `schemas`.

use kt_apply::Fault;
use kt_apply::desired_state::DesiredState;
use kt_changes::plan::{Edit, Gate, Outcome};
use kt_client::props::Properties;
use kt_common::Names;
use kt_frame::{CliError, CliResult};
use serde_json::Value;

#[derive(Debug)]
pub enum Schemas {}

fn lacking<T>() -> CliResult<T> {
    Err(CliError::failed("this kt was built without the feature 'schemas'"))
}

impl Schemas {
    pub fn find(
        _: &Properties,
        _: Option<&str>,
        wanted: &DesiredState,
        prune: Option<&Names>,
    ) -> CliResult<Option<(Self, Vec<Fault>)>> {
        if wanted.subjects.is_empty() && prune.is_none() {
            Ok(None)
        } else {
            lacking()
        }
    }

    pub fn of_saved(_: &Properties, _: Option<&str>, _: &[Value]) -> CliResult<Self> {
        lacking()
    }

    pub fn remains(&self, _: &DesiredState) -> CliResult<Vec<String>> {
        match *self {}
    }

    pub fn to_save(&self) -> CliResult<Vec<Value>> {
        match *self {}
    }

    pub fn url(&self) -> &str {
        match *self {}
    }

    pub fn differences(&self) -> CliResult<Vec<String>> {
        match *self {}
    }

    pub fn edits(&self) -> Vec<Edit> {
        match *self {}
    }

    pub fn check_protection(&self) -> CliResult {
        match *self {}
    }

    pub fn apply(&self, _: Option<&Gate>) -> Vec<Outcome> {
        match *self {}
    }
}

pub fn export(_: &Properties, url: Option<&str>, _: &Names, is_optional: bool) -> CliResult<Vec<Value>> {
    if is_optional && url.is_none() {
        Ok(Vec::new())
    } else {
        lacking()
    }
}
