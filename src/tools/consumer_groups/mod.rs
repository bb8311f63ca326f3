//! Lists, describes and deletes groups, and resets and deletes their offsets.
//!
//! A [`Service`] lists and describes one [`Kind`] of groups. The changes are operations of `kt_changes`, and this folder
//! prints them. Kafka has a tool for each kind, with its own text, and each has a folder here.

pub(crate) mod any_kind;
pub(crate) mod args;
pub(crate) mod consumer;
pub(crate) mod csv;
pub(crate) mod delete_groups;
pub(crate) mod delete_offsets;
pub(crate) mod explain;
pub(crate) mod group_scripts;
pub(crate) mod lag;
mod list;
pub(crate) mod list_all;
pub(crate) mod members;
pub(crate) mod of_topics;
mod offsets_screen;
pub(crate) mod plan;
mod request;
pub(crate) mod reset;
pub mod script;
mod service;
pub(crate) mod share;
mod skipped;
pub(crate) mod streams;
pub(crate) mod undo;
pub(crate) mod verbs;

use std::collections::HashMap;

pub(crate) use kt_changes::groups::Kind;
pub(crate) use kt_changes::groups::{Groups, Topics};
use kt_client::admin::{Admin, GroupOffsets};
use kt_client::{AdminError, ApiError};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::output::Output;

pub(crate) use self::request::{DescribeGroups, ListGroups, ResetRequest, RowFilter, View};
pub(crate) use self::service::{DEFAULT_TIMEOUT, Service};

pub(crate) const CHOOSE_A_SCENARIO: &str =
    "choose the new offsets, for example with --to-earliest, --to-latest or --to-datetime";

pub(crate) fn no_scenario() -> CliError {
    CliError::usage_with_help(
        "Option '[reset-offsets]' requires one of the following scenarios: [[to-offset], [shift-by], [to-datetime], \
         [by-duration], [to-earliest], [to-latest], [to-current], [from-file]]",
    )
}

/// The `RuntimeException` that Kafka's tools throw for a failed request.
pub fn future_failed(e: &ApiError) -> CliError {
    e.in_execution_exception().in_runtime_exception().into()
}

/// Like [`future_failed`]. Since Kafka 4.4, the tool for share groups throws the cause itself.
pub(crate) fn listing_failed(kind: Kind, e: &ApiError) -> CliError {
    if kind == Kind::Share && Output::Kafka4_4.applies() {
        return CliError::Exception(e.clone());
    }

    future_failed(e)
}

/// A `RuntimeException` with a cause, given as its `toString()`.
pub fn runtime_exception(cause: &str) -> CliError {
    CliError::exception("java.lang.RuntimeException", cause)
}

/// Kafka's `printError`.
pub fn print_error(ui: &mut Ui, message: &str) -> CliResult {
    ui.print_problem(&ui.worded(format!("\nError: {message}"), format!("Error: {message}")))
}

/// The first error among the items.
pub fn first_error<'i, K: 'i, V: 'i>(
    items: impl IntoIterator<Item = &'i (K, Result<V, AdminError>)>,
) -> Option<&'i AdminError> {
    items.into_iter().find_map(|(_, r)| r.as_ref().err())
}

/// The groups' committed offsets. Fails on the first error.
///
/// # Errors
/// The error of the first group that failed.
pub async fn committed_offsets(admin: &Admin, groups: &[String]) -> Result<HashMap<String, GroupOffsets>, AdminError> {
    let requests: Vec<_> = groups.iter().map(|g| (g.clone(), None)).collect();
    let items = admin.list_group_offsets(&requests, false).await;
    match first_error(&items) {
        Some(e) => Err(e.clone()),
        None => Ok(items.into_iter().filter_map(|(g, r)| Some((g, r.ok()?))).collect()),
    }
}

/// The value, or `-` if it is missing.
pub fn or_dash<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_string(), |v| v.to_string())
}

/// The width of a column: of its widest value as Java counts characters (UTF-16 units), but at least `min`.
pub fn widest<'a>(min: usize, values: impl IntoIterator<Item = &'a str>) -> usize {
    let java_len = |s: &str| s.encode_utf16().count();
    values.into_iter().map(java_len).fold(min, usize::max)
}
