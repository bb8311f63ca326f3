//! The table of Kafka's scripts.

use super::jvm_scripts;
use crate::{Tool, scripts};

/// All scripts that `kt` can run, sorted by name.
#[rustfmt::skip] // one per line
pub static TOOLS: &[&Tool] = &[
    &scripts::connect_worker::DISTRIBUTED,
    &scripts::mirror_maker::TOOL,
    &scripts::connect_internal_topics::TOOL,
    &scripts::connect_plugin_path::TOOL,
    &scripts::connect_worker::STANDALONE,
    &scripts::acls::TOOL,
    &scripts::schema_console::AVRO_CONSUMER,
    &scripts::schema_console::AVRO_PRODUCER,
    &scripts::broker_api_versions::TOOL,
    &scripts::client_metrics::TOOL,
    &scripts::cluster::TOOL,
    &scripts::configs::TOOL,
    &scripts::console_consumer::TOOL,
    &scripts::console_producer::TOOL,
    &scripts::console_share_consumer::TOOL,
    &scripts::consumer_groups::TOOL,
    &scripts::delegation_tokens::TOOL,
    &scripts::delete_records::TOOL,
    &scripts::dump_log::TOOL,
    &scripts::features::TOOL,
    &scripts::get_offsets::TOOL,
    &scripts::groups::TOOL,
    &scripts::jmx::TOOL,
    &scripts::schema_console::JSON_SCHEMA_CONSUMER,
    &scripts::schema_console::JSON_SCHEMA_PRODUCER,
    &scripts::leader_election::TOOL,
    &scripts::log_dirs::TOOL,
    &scripts::perf_test::consumer::TOOL,
    &scripts::perf_test::e2e_latency::TOOL,
    &scripts::metadata_quorum::TOOL,
    &scripts::metadata_shell::TOOL,
    &scripts::perf_test::producer::TOOL,
    &scripts::schema_console::PROTOBUF_CONSUMER,
    &scripts::schema_console::PROTOBUF_PRODUCER,
    &scripts::reassign_partitions::TOOL,
    &scripts::replica_verification::TOOL,
    &scripts::server_start::TOOL,
    &scripts::server_stop::TOOL,
    &scripts::perf_test::share_consumer::TOOL,
    &scripts::storage::TOOL,
    &scripts::share_groups::TOOL,
    &scripts::streams_application_reset::TOOL,
    &scripts::streams_groups::TOOL,
    &scripts::topics::TOOL,
    &scripts::transactions::TOOL,
    &scripts::verifiable_consumer::TOOL,
    &scripts::verifiable_producer::TOOL,
    &scripts::verifiable_share_consumer::TOOL,
];

/// All scripts, including those that `kt` cannot run.
pub fn all_scripts() -> impl Iterator<Item = &'static Tool> {
    TOOLS
        .iter()
        .chain(jvm_scripts::SCRIPTS)
        .chain(scripts::zookeeper::SCRIPTS)
        .copied()
}

pub fn find_script(name: &str) -> Option<&'static Tool> {
    all_scripts().find(|t| t.script == name)
}
