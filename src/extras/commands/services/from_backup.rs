//! `kt broker --from-backup`: unpacks a backup into a temporary data directory.
//!
//! A cluster of its own does that, on a port that nobody knows, so that no client finds the real one half filled.

use std::sync::Arc;

use bytes::Bytes;
use kt_broker::{Cluster, ClusterBuilder, Node};
use kt_client::admin::Admin;
use kt_client::{Bootstrap, ConnectConfig};
use kt_copy::backup::Place;
use kt_copy::restore::{Logs, Restore};
use kt_formats::TopicPartition;
use kt_formats::files::ScratchDir;
use kt_formats::log::{LogError, PartitionLog};
use kt_formats::record::BatchHeader;
use kt_java::lang::now_ms;

use crate::commands::backup::KeyArgs;
use crate::ui::progress::{self, Work};
use crate::{CliResult, Ui};

#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// Serve a backup of 'kt copy' with its original offsets, groups and schemas: a directory, or a bucket such as
    /// s3://BUCKET/PATH. It is unpacked into a temporary directory, and never changed.
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["data_dir", "nodes", "config"])]
    from_backup: Option<String>,
    #[command(flatten)]
    keys: KeyArgs,
}

/// Deleted when it is dropped.
#[derive(Debug)]
pub struct Unpacked {
    dir: ScratchDir,
    #[cfg(feature = "schemas")]
    pub has_schemas: bool,
}

impl Unpacked {
    /// Compaction would remove records that the backup has.
    pub fn configure(&self, builder: ClusterBuilder) -> ClusterBuilder {
        builder.data_dir(self.dir.path()).config("log.cleaner.enable", "false")
    }
}

impl BackupArgs {
    pub fn is_given(&self) -> bool {
        self.from_backup.is_some()
    }

    /// # Errors
    /// The backup cannot be read, or there is no room for it.
    pub async fn unpack(&self, ui: &mut Ui) -> CliResult<Option<Unpacked>> {
        let Some(place) = &self.from_backup else {
            return Ok(None);
        };
        let restore = Restore::new(self.keys.open(Place::of(place)).await?);
        let unpacked = Unpacked {
            dir: ScratchDir::new("broker")?,
            #[cfg(feature = "schemas")]
            has_schemas: restore.has_schemas(),
        };
        let cluster = super::start_cluster(unpacked.configure(Cluster::builder())).await?;
        let connect = ConnectConfig {
            bootstrap: Bootstrap::Servers(cluster.bootstrap_servers().to_owned()),
            ..ConnectConfig::default()
        };
        let bar = ui.progress(Work::Items("records", Some(restore.offsets())));
        let gaps = restore
            .fill(&Admin::connect(&connect).await?, &NodeLogs(cluster.node()), &bar)
            .await?;
        gaps.iter().for_each(|gap| progress::tell(&format!("warning: {gap}")));
        #[cfg(feature = "schemas")]
        if unpacked.has_schemas {
            import_schemas(&restore, connect).await?;
        }
        cluster.stop().await;
        Ok(Some(unpacked))
    }
}

#[cfg(feature = "schemas")]
async fn import_schemas(restore: &Restore, connect: ConnectConfig) -> CliResult {
    use kt_schemas::registry::{Registry, RegistryOptions};

    use crate::commands::schema::registry::{self, URL};

    let started = Registry::start(RegistryOptions {
        connect,
        port: 0,
        ..RegistryOptions::default()
    })
    .await;
    let server = started.map_err(|e| crate::CliError::failed(format!("schema registry: {e}")))?;
    Ok(restore.import_schemas(&registry::connect(&[(URL, server.url())].into_iter().collect())?)?)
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
