//! The format of `manifest.json`.

use std::collections::BTreeMap;
use std::io::{ErrorKind, Write};
use std::ops::Range;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::error::{Error, Result, about};
use crate::inventory::Topic;

const NAME: &str = "manifest.json";
const VERSION: u64 = 1;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The id of the cluster that it comes from.
    pub origin: String,
    /// The ranges, filters and masks that it was made with.
    pub settings: String,
    /// By their names in the backup.
    pub topics: BTreeMap<String, Stored>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Stored {
    /// With its name in the cluster, and the offsets that have been read.
    pub source: Topic,
    pub partitions: Vec<Partition>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Partition {
    /// The end that the last run set out for.
    pub goal: i64,
    pub segments: Vec<Segment>,
    /// The offsets that the source had deleted when their turn came.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub lost: Vec<Range<i64>>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Segment {
    pub base_offset: i64,
    pub bytes: u64,
    pub crc32c: u32,
}

impl Segment {
    pub fn path(&self, dir: &Path, topic: &str, partition: i32) -> PathBuf {
        kt_formats::log::offset_file(&dir.join(format!("{topic}-{partition}")), self.base_offset, "log")
    }
}

/// Independent of white space and of the order of keys.
fn checksum(content: &Value) -> u32 {
    let mut content = content.clone();
    content.sort_all_objects();
    crc32c::crc32c(content.to_string().as_bytes())
}

impl Manifest {
    /// `None` if the directory has none.
    pub fn read(dir: &Path) -> Result<Option<Self>> {
        let path = dir.join(NAME);
        let bytes = match std::fs::read(&path) {
            Err(e) if e.kind() == ErrorKind::NotFound => return Ok(None),
            bytes => bytes.map_err(about(&path))?,
        };
        let damaged = |why: &dyn std::fmt::Display| Error::Damaged {
            path: path.clone(),
            why: why.to_string(),
            advice: "use another copy of it",
        };
        let json = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
        let file: Value = serde_json::from_slice(json).map_err(|e| damaged(&e))?;
        match file["version"].as_u64() {
            Some(VERSION) => {}
            Some(other) => return Err(about(&path)(format!("it has version {other}, which needs a newer kt"))),
            None => return Err(damaged(&"it has no version")),
        }
        if file["crc32c"] != checksum(&file["backup"]) {
            return Err(damaged(&"its checksum does not match"));
        }
        let manifest = Self::deserialize(&file["backup"]).map_err(|e| damaged(&e))?;
        for (name, stored) in &manifest.topics {
            // Names become paths.
            kt_formats::topic_name::validate(name).map_err(|e| damaged(&e))?;
            if stored.partitions.len() != stored.source.partitions.len() {
                return Err(damaged(&format!("the partitions of {name} do not add up")));
            }
        }
        Ok(Some(manifest))
    }

    pub fn write(&self, dir: &Path) -> Result {
        let path = dir.join(NAME);
        let content = serde_json::to_value(self).map_err(about(&path))?;
        let file = json!({"version": VERSION, "crc32c": checksum(&content), "backup": content});
        let replace = || {
            let draft = dir.join(".manifest.new");
            let mut new = std::fs::File::create(&draft)?;
            new.write_all(format!("{file:#}\n").as_bytes())?;
            new.sync_all()?;
            std::fs::rename(&draft, &path)?;
            kt_formats::files::sync_dir(dir)
        };
        replace().map_err(about(&path))
    }
}
