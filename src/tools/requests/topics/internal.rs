//! Keeps internal topics from being deleted or repartitioned by accident. Either loses the offsets of all groups, the
//! state of transactions, or all schemas.

use kt_formats::topic_name::{SCHEMAS, is_internal};
use kt_frame::{CliError, CliResult, Ui};

use super::selection::{Selection, Term, Topics};

const REMOTE_LOG_METADATA: &str = "__remote_log_metadata";

/// Drops the internal topics that only a pattern has selected. Kafka's own pattern keeps them, as in its script.
pub(super) fn skip_unnamed(ui: &mut Ui, selection: &Selection, names: &mut Vec<String>) -> CliResult {
    let (Topics::Terms(terms) | Topics::Alternatives(terms)) = &selection.topics else {
        return Ok(());
    };

    let skipped = names.extract_if(.., |name| {
        holds_cluster_state(name) && !terms.contains(&Term::Name(name.clone()))
    });
    let skipped: Vec<_> = skipped.collect();
    if skipped.is_empty() {
        return Ok(());
    }

    ui.print_err(&format!(
        "skipping {}: a pattern does not select internal topics",
        skipped.join(", ")
    ))?;
    if names.is_empty() && !selection.allows_missing {
        return Err(CliError::failed("no other topic matches, so nothing was changed"));
    }
    Ok(())
}

fn holds_cluster_state(name: &str) -> bool {
    is_internal(name) || [SCHEMAS, REMOTE_LOG_METADATA].contains(&name)
}

/// With `--zookeeper`, Kafka 2's script took the topics in order, and failed at the first internal one. Returns that
/// topic, and leaves those before it in `names`.
pub(super) fn stop_as_with_zookeeper(ui: &Ui, names: &mut Vec<String>) -> Option<String> {
    if !ui.has_removed_option("zookeeper") {
        return None;
    }

    let first = names.iter().position(|name| is_internal(name))?;
    names.drain(first..).next()
}
