//! What a new cluster starts with: feature levels and SCRAM users, as `kafka-storage format` has written them (Kafka:
//! `BootstrapMetadata`). They are in `bootstrap.checkpoint`, or since Kafka 4.4 in the snapshot at offset 0.

use std::io;
use std::path::Path;

use super::MetadataImage;
use super::configs::prepare_elr;
use super::names::CLUSTER_METADATA;
use super::quorum::Quorum;
use super::record::MetadataRecord;
use kt_formats::features::{ELR_VERSION, KRAFT_VERSION as KRAFT_VERSION_NAME, METADATA_VERSION};
use kt_formats::log::checkpoint::{replace_file, replace_private_file};
use kt_formats::wire::release::Release;

/// The features of Kafka: name, lowest and highest supported level, initial level.
pub const FEATURES: &[(&str, i16, i16, i16)] = &[
    (METADATA_VERSION, 7, 33, 33),
    ("eligible.leader.replicas.version", 0, 1, 1),
    ("group.version", 0, 1, 1),
    ("share.version", 0, 2, 2),
    ("streams.version", 0, 1, 1),
    ("transaction.version", 0, 2, 2),
];

/// Supported like the others, but without a feature record.
pub const KRAFT_VERSION: (&str, i16, i16) = (KRAFT_VERSION_NAME, 0, 1);

/// What `kafka-storage format` writes for the metadata log to start with.
const CHECKPOINT: &str = "bootstrap.checkpoint";
const FIRST_SNAPSHOT: &str = "00000000000000000000-0000000000.checkpoint";

/// The records of a cluster that was not formatted explicitly.
pub(super) fn defaults(release: Release) -> Vec<MetadataRecord> {
    let record = |(name, _, _, level): &(&str, i16, i16, i16)| MetadataRecord::FeatureLevel {
        name: (*name).to_owned(),
        level: release.feature_level(name).unwrap_or(*level),
    };
    FEATURES.iter().map(record).collect()
}

/// Reads the records for a new metadata log. If the directory was not formatted explicitly, writes those of `release`.
///
/// # Errors
/// The file is damaged, has no level of `metadata.version`, or cannot be written.
pub(crate) fn load_or_create(log_dir: &Path, release: Release, now_ms: i64) -> io::Result<Vec<MetadataRecord>> {
    let snapshot = log_dir.join(format!("{CLUSTER_METADATA}-0")).join(FIRST_SNAPSHOT);
    if snapshot.try_exists()? {
        let records = super::snapshot::read(&snapshot)?.records;
        if level(&records, METADATA_VERSION) > 0 {
            return Ok(records);
        }
    }
    let path = log_dir.join(CHECKPOINT);
    if !path.try_exists()? {
        let records = defaults(release);
        write(log_dir, &records, now_ms)?;
        return Ok(records);
    }
    let records = super::snapshot::read(&path)?.records;
    if level(&records, METADATA_VERSION) == 0 {
        let text = format!("{} has no level of {METADATA_VERSION}", path.display());
        return Err(io::Error::new(io::ErrorKind::InvalidData, text));
    }
    Ok(records)
}

/// Writes the records for a new metadata log.
///
/// # Errors
/// A value does not fit its field, or the disk fails.
pub fn write(log_dir: &Path, records: &[MetadataRecord], now_ms: i64) -> io::Result<()> {
    let bytes = super::snapshot::bytes(0, &Quorum::default(), records, now_ms)?;
    if records
        .iter()
        .any(|record| matches!(record, MetadataRecord::UserScramCredential(_)))
    {
        return replace_private_file(&log_dir.join(CHECKPOINT), &bytes);
    }
    replace_file(&log_dir.join(CHECKPOINT), &bytes, true)
}

fn level(records: &[MetadataRecord], feature: &str) -> i16 {
    let of = |record: &MetadataRecord| match record {
        MetadataRecord::FeatureLevel { name, level } if name == feature => Some(*level),
        _ => None,
    };
    records.iter().rev().find_map(of).unwrap_or(0)
}

/// The first transaction of a new metadata log (Kafka: `ActivationRecordsGenerator`). `min_isr` is the controller's own
/// `min.insync.replicas`.
pub(crate) fn records(bootstrap: Vec<MetadataRecord>, min_isr: i64) -> Vec<MetadataRecord> {
    let has_elr = level(&bootstrap, ELR_VERSION) > 0;
    let mut records = vec![MetadataRecord::BeginTransaction {
        name: "Bootstrap records".to_owned(),
    }];
    records.extend(bootstrap);
    if has_elr {
        records.extend(prepare_elr(&MetadataImage::default(), min_isr));
    }
    records.push(MetadataRecord::EndTransaction);
    records
}

#[cfg(test)]
mod tests {
    use super::*;
    use kt_formats::features::{self, MetadataVersion};

    #[test]
    fn new_clusters_have_kafkas_default_levels() {
        for (name, _, max, level) in FEATURES {
            let newest = MetadataVersion::NEWEST_STABLE;
            let default = features::Feature::by_name(name).map_or(newest.level(), |f| f.default_level(newest));
            assert_eq!((*max, *level), (default, default), "{name}");
        }
    }

    #[test]
    fn a_formatted_directory_determines_the_first_records() {
        let dir = tempfile::tempdir().unwrap();
        let feature = |name: &str, level| MetadataRecord::FeatureLevel {
            name: name.into(),
            level,
        };
        let given = vec![feature(METADATA_VERSION, 21), feature("group.version", 1)];
        write(dir.path(), &given, 5).unwrap();
        assert_eq!(load_or_create(dir.path(), Release::newest(), 6).unwrap(), given);
        assert_eq!(
            records(given, 1).len(),
            4,
            "no default for min.insync.replicas without ELR"
        );
        write(dir.path(), &[feature("group.version", 1)], 5).unwrap();
        let error = load_or_create(dir.path(), Release::newest(), 6)
            .unwrap_err()
            .to_string();
        assert!(error.contains("metadata.version"), "{error}");
    }
}
