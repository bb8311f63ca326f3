//! `kt broker --from-backup`: its options. Reading a backup is an extra.

use std::path::PathBuf;

use futures_util::future::LocalBoxFuture;
use kt_broker::ClusterBuilder;
use kt_formats::files::ScratchDir;

use crate::{CliResult, Ui, parts};

/// Unpacks the backup at a place into a temporary data directory.
pub type UnpackBackup = for<'a> fn(&'a mut Ui, &'a str, &'a KeyArgs) -> LocalBoxFuture<'a, CliResult<Unpacked>>;

#[derive(Debug, clap::Args)]
pub struct BackupArgs {
    /// Serve a backup of 'kt copy' with its original offsets, groups and schemas: a directory, or a bucket such as
    /// s3://BUCKET/PATH. It is unpacked into a temporary directory, and never changed.
    #[arg(long, value_name = "PLACE", conflicts_with_all = ["data_dir", "nodes", "config"])]
    from_backup: Option<String>,
    #[command(flatten)]
    keys: KeyArgs,
}

#[derive(Debug, Default, clap::Args)]
pub struct KeyArgs {
    /// A file with the secret key of an encrypted backup, as age-keygen writes it. May be repeated.
    #[arg(long, value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    pub identity: Vec<PathBuf>,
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

        let unpack = parts::require("--from-backup", |part| part.unpack_backup)?;
        unpack(ui, place, &self.keys).await.map(Some)
    }
}

/// Deleted when it is dropped.
#[derive(Debug)]
pub struct Unpacked {
    pub dir: ScratchDir,
    pub has_schemas: bool,
}

impl Unpacked {
    /// Compaction would remove records that the backup has.
    pub fn configure(&self, builder: ClusterBuilder) -> ClusterBuilder {
        builder.data_dir(self.dir.path()).config("log.cleaner.enable", "false")
    }
}
