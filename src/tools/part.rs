//! The commands and scripts of the tools. A new one is registered here, or in the list of its noun.

use kt_frame::definition::{Command, Noun};
use kt_frame::parts::Part;
use kt_frame::{Tool, dispatch};

use crate::{commands, scripts};

/// What every `kt` has.
pub static PART: Part = Part {
    nouns: NOUNS,
    commands: COMMANDS,
    scripts: SCRIPTS,
    unlisted_scripts: &[scripts::jvm_scripts::SCRIPTS, scripts::zookeeper::SCRIPTS],
    ..Part::EMPTY
};

#[rustfmt::skip] // one per line
static NOUNS: &[&Noun] = &[
    &commands::acls::NOUN,
    &commands::brokers::NOUN,
    &commands::cluster::NOUN,
    &commands::configs::NOUN,
    &commands::consumer_groups::NOUN,
    &commands::groups::NOUN,
    &commands::perf_test::NOUN,
    &commands::quotas::NOUN,
    &commands::reassign_partitions::NOUN,
    &commands::topics::NOUN,
    &commands::users::NOUN,
];

/// The commands that have no verbs.
#[rustfmt::skip] // one per line
static COMMANDS: &[&Command] = &[
    &commands::apply::COMMAND,
    &dispatch::batch::COMMAND,
    &commands::broker::COMMAND,
    &commands::broker_ctl::COMMAND,
    &dispatch::completions::COMMAND,
    &commands::console_consumer::COMMAND,
    &commands::console_producer::COMMAND,
    &commands::consume::COMMAND,
    &commands::container::COMMAND,
    &commands::context::COMMAND,
    &commands::delete_records::COMMAND,
    &commands::dev::COMMAND,
    &commands::dump_log::COMMAND,
    &commands::export::COMMAND,
    &dispatch::generate::COMMAND,
    &commands::install_links::COMMAND,
    &commands::lag::COMMAND,
    &commands::log::COMMAND,
    &commands::produce::COMMAND,
    &commands::ready::COMMAND,
    #[cfg(feature = "schemas")]
    &commands::schema::COMMAND,
    #[cfg(feature = "schemas")]
    &commands::schema_registry::COMMAND,
    &commands::schema_console::AVRO_CONSUMER,
    &commands::schema_console::AVRO_PRODUCER,
    &commands::schema_console::JSON_SCHEMA_CONSUMER,
    &commands::schema_console::JSON_SCHEMA_PRODUCER,
    &commands::schema_console::PROTOBUF_CONSUMER,
    &commands::schema_console::PROTOBUF_PRODUCER,
    &commands::status::COMMAND,
    &commands::tour::COMMAND,
    &commands::undo::COMMAND,
];

/// Sorted by name.
#[rustfmt::skip] // one per line
static SCRIPTS: &[&Tool] = &[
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
