//! The commands and scripts of the extras. A new one is registered here, and its name in `kt_tools::MISSING_EXTRAS`.

use kt_frame::parts::Part;

use crate::{scripts, services};

/// What a `kt` has, unless it is built with only the feature `core`.
pub static PART: Part = Part {
    build: Some(BUILD),
    nouns: &[&crate::backup::NOUN, &crate::dead_letters::NOUN],
    commands: &[
        &crate::analyze::COMMAND,
        &crate::chaos::COMMAND,
        &crate::connect::COMMAND,
        &crate::copy::COMMAND,
        #[cfg(feature = "schemas")]
        &crate::datagen::COMMAND,
        &crate::expect::COMMAND,
        &crate::monitor::COMMAND,
        &crate::proxy::COMMAND,
        &crate::rest_proxy::COMMAND,
        &crate::sql::COMMAND,
        &crate::console::COMMAND,
    ],
    scripts: &[
        &scripts::connect_worker::DISTRIBUTED,
        &scripts::mirror_maker::TOOL,
        &scripts::connect_internal_topics::TOOL,
        &scripts::connect_plugin_path::TOOL,
        &scripts::connect_worker::STANDALONE,
    ],
    services: services::SERVICES,
    unpack_backup: Some(|ui, place, keys| Box::pin(services::from_backup::unpack(ui, place, keys))),
    #[cfg(feature = "schemas")]
    generate_values: Some(crate::datagen::perf_values::generate),
    // The planner of SQL recurses deeply.
    #[cfg(feature = "sql")]
    stack_bytes: Some(kt_sql::STACK_BYTES),
    ..Part::EMPTY
};

const BUILD: &str = if cfg!(feature = "sql") {
    "sql"
} else if cfg!(feature = "schemas") {
    "default"
} else {
    "cli"
};
