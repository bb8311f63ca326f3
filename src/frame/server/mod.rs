//! What the commands and scripts that run a server share: its settings, its log, its start and its end.
//!
//! [`options`] describe a test cluster, and a [`sandbox`] is one that runs, with its [`services`] and its [`environment`].

pub mod advice;
pub mod backup;
mod certificates;
pub mod client_config;
pub mod environment;
mod kafka_log;
pub mod log;
pub mod options;
pub mod sandbox;
pub mod security;
pub mod services;
mod settings;
mod started;
mod stop;

use kt_broker::{Cluster, ClusterBuilder};

pub use self::kafka_log::log_start;
pub use self::log::LogArgs;
pub(crate) use self::settings::secret_of_override;
pub use self::settings::{parse_overrides, read_properties};
pub use self::started::STARTED;
pub use self::started::Started;
pub use self::stop::StopCondition;
use crate::args::argv;
use crate::process::{runtime, system};
use crate::{CliError, CliResult, Ui};

/// Runs a cluster as `kafka-server-start.sh` does, until SIGINT or SIGTERM. Blocks on a runtime of its own.
pub fn serve_as_kafka(ui: &mut Ui, builder: ClusterBuilder) -> CliResult {
    argv::hide_secrets(|option, value| secret_of_override(value).filter(|_| option == "override"));
    system::raise_open_files_limit();
    LogArgs::default().install()?;

    runtime::block_on_all(async {
        let mut stop_condition = StopCondition::new(false)?;
        let Some(cluster) = start_unless_stopped(builder, &mut stop_condition).await? else {
            return Ok(());
        };
        log_ignored_configs(&cluster);

        Started::of(&cluster).print(ui)?;
        if !ui.wants_data() {
            log_start(ui, &cluster)?;
        }
        // All lines go out at once, because whoever waits for the first may close the pipe after it.
        ui.flush()?;

        tokio::select! {
            () = stop_condition.wait() => {}
            _ = kafka_log::log_new_address(ui, &cluster) => stop_condition.wait().await,
        }

        cluster.stop().await;
        Ok(())
    })?
}

/// Returns `None` if the process is to stop first. A start can take long, because a broker waits for its controllers.
pub async fn start_unless_stopped(
    builder: ClusterBuilder,
    stop_condition: &mut StopCondition,
) -> CliResult<Option<Cluster>> {
    tokio::select! {
        started = builder.start() => started.map(Some).map_err(|e| CliError::failed(e.to_string())),
        () = stop_condition.wait_during_start() => Ok(None),
    }
}

/// Warns of the settings that have no effect.
pub(crate) fn log_ignored_configs(cluster: &Cluster) {
    for (kind, names) in cluster.ignored_configs() {
        tracing::warn!("{kind}: {}", names.join(", "));
    }
}

/// The URL of the cluster's schema registry, if it has one.
#[cfg_attr(not(feature = "schemas"), allow(unused_variables))]
pub fn schema_registry_url(cluster: &Cluster) -> Option<&str> {
    #[cfg(feature = "schemas")]
    return cluster.schema_registry_url();
    #[cfg(not(feature = "schemas"))]
    None
}
