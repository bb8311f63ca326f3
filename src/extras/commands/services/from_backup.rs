//! `kt broker --from-backup`: unpacks a backup into a temporary data directory.
//!
//! A cluster of its own does that, on a port that nobody knows, so that no client finds the real one half filled.

use std::sync::Arc;

use bytes::Bytes;
use kt_broker::{Cluster, Node};
use kt_client::admin::Admin;
use kt_client::{Bootstrap, ConnectConfig};
use kt_copy::backup::Place;
use kt_copy::restore::{Logs, Restore};
use kt_formats::TopicPartition;
use kt_formats::files::ScratchDir;
use kt_formats::log::{LogError, PartitionLog};
use kt_formats::record::BatchHeader;
use kt_frame::server::backup::{KeyArgs, Unpacked};
use kt_frame::server::options::start_cluster;
use kt_frame::ui::progress::{self, Work};
use kt_frame::{CliResult, Ui};
use kt_java::lang::now_ms;

use crate::backup;
use crate::errors::copy_failed;

/// # Errors
/// The backup cannot be read, or there is no room for it.
pub async fn unpack(ui: &mut Ui, place: &str, keys: &KeyArgs) -> CliResult<Unpacked> {
    let restore = Restore::new(backup::open(Place::of(place), keys).await?);
    let unpacked = Unpacked {
        dir: ScratchDir::new("broker")?,
        #[cfg(feature = "schemas")]
        has_schemas: restore.has_schemas(),
        #[cfg(not(feature = "schemas"))]
        has_schemas: false,
    };
    let cluster = start_cluster(unpacked.configure(Cluster::builder())).await?;
    let connect = ConnectConfig {
        bootstrap: Bootstrap::Servers(cluster.bootstrap_servers().to_owned()),
        ..ConnectConfig::default()
    };
    let bar = ui.progress(Work::Items("records", Some(restore.offsets())));
    let gaps = restore
        .fill(&Admin::connect(&connect).await?, &NodeLogs(cluster.node()), &bar)
        .await
        .map_err(copy_failed)?;
    gaps.iter().for_each(|gap| progress::tell(&format!("warning: {gap}")));
    #[cfg(feature = "schemas")]
    if unpacked.has_schemas {
        import_schemas(&restore, connect).await?;
    }
    cluster.stop().await;
    Ok(unpacked)
}

#[cfg(feature = "schemas")]
async fn import_schemas(restore: &Restore, connect: ConnectConfig) -> CliResult {
    use kt_schemas::registry::{Registry, RegistryOptions};

    use kt_frame::records::registry::{self, URL};

    let started = Registry::start(RegistryOptions {
        connect,
        port: 0,
        ..RegistryOptions::default()
    })
    .await;
    let server = started.map_err(|e| kt_frame::CliError::failed(format!("schema registry: {e}")))?;
    let client = registry::connect(&[(URL, server.url())].into_iter().collect())?;

    restore.import_schemas(&client).map_err(copy_failed)
}

struct NodeLogs(Arc<Node>);

impl NodeLogs {
    fn write(
        &self,
        name: &TopicPartition,
        write: impl FnOnce(&mut PartitionLog) -> Result<(), LogError>,
    ) -> Result<(), String> {
        let failed = |why: &str| format!("cannot unpack partition {name}: {why}; TMPDIR chooses another disk");
        let partition = self.0.replicas().leader(name).map_err(|code| failed(code.name()))?;
        let mut log = partition.log().map_err(|code| failed(code.name()))?;
        write(&mut log).map_err(|e| failed(&e.to_string()))?;
        let end = log.log_end_offset();
        log.set_high_watermark(end);
        Ok(())
    }
}

impl Logs for NodeLogs {
    fn begin(&self, partition: &TopicPartition, offset: i64) -> Result<(), String> {
        if offset == 0 {
            return Ok(());
        }
        self.write(partition, |log| log.truncate_fully_and_start_at(offset, now_ms()))
    }

    fn append(&self, partition: &TopicPartition, batch: Bytes) -> Result<(), String> {
        let mut batch = Vec::from(batch);
        // That of a new topic's leader. No checksum covers it.
        if let Some(header) = batch.first_chunk_mut() {
            *header = BatchHeader {
                partition_leader_epoch: 0,
                ..BatchHeader::parse(header)
            }
            .write();
        }
        self.write(partition, |log| {
            log.append_as_follower(&batch.into(), now_ms()).map(drop)
        })
    }
}
