//! The offsets of sources (Kafka: `OffsetBackingStore`, `ConnectorOffsetBackingStore`).

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;
use std::sync::Arc;

use kt_client::ApiError;
use kt_connect_plugins::Props;
use kt_records::storage::Topic;
use serde_json::{Value as Json, json};
use tokio::sync::Mutex;

use super::fingerprints::{self, Stage};
use super::log::{self, Entry, Log};
use super::offsets_file;
use crate::connectors::{Fingerprint, Offset};
use crate::output::{self, Output};
use crate::settings::{Clients, Settings};

type Result<T = ()> = std::result::Result<T, ApiError>;

/// Deleted keys stay, because they hide those of the worker's topic.
pub(super) type Entries = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

enum Place {
    File(PathBuf),
    Topic(Box<Log>),
}

/// The offsets of all connectors in one file or topic.
pub(crate) struct Store(Mutex<(Place, Entries)>);

impl Store {
    pub fn in_file(path: PathBuf) -> Result<Self> {
        let entries = offsets_file::load(&path)?;
        Ok(Self(Mutex::new((Place::File(path), entries))))
    }

    pub fn in_topic(log: Log) -> Self {
        Self(Mutex::new((Place::Topic(Box::new(log)), Entries::new())))
    }

    /// Reads on in the topic first, because tasks with transactions write to it themselves.
    async fn read(&self, connector: &str) -> Result<Entries> {
        let (place, entries) = &mut *self.0.lock().await;
        if let Place::Topic(log) = place {
            log.catch_up(|key, value| drop(entries.insert(key.to_vec(), value.map(<[u8]>::to_vec))))
                .await?;
        }
        let prefix = [b"[", bytes(&json!(connector)).as_slice(), b","].concat();
        let own = entries
            .range(prefix.clone()..)
            .take_while(|(key, _)| key.starts_with(&prefix));
        Ok(own.map(|(key, value)| (key.clone(), value.clone())).collect())
    }

    async fn write(&self, changes: &[Entry]) -> Result {
        match &mut *self.0.lock().await {
            (Place::Topic(log), _) => log.write(changes).await,
            (Place::File(path), entries) => {
                let mut changed = entries.clone();
                changed.extend(changes.iter().cloned());
                offsets_file::save(path, &changed)?;
                *entries = changed;
                Ok(())
            }
        }
    }
}

/// JSON as Jackson writes it, because Kafka's worker looks a key up by its bytes.
fn bytes(value: &Json) -> Vec<u8> {
    let mut text = String::new();
    for c in value.to_string().chars() {
        match *c.encode_utf16(&mut [0; 2]) {
            [high, low] => drop(write!(text, "\\u{high:04X}\\u{low:04X}")),
            _ => text.push(c),
        }
    }
    text.into_bytes()
}

/// The offsets of one connector. If it has a topic of its own, that counts first, and the worker's gets a copy.
pub(crate) struct Offsets {
    connector: String,
    workers: Arc<Store>,
    own: Option<Store>,
    /// Whether a commit has failed between its writes.
    is_torn: bool,
    /// The topic that counts.
    pub topic: Option<Topic>,
}

impl Offsets {
    pub async fn open(
        name: &str,
        config: &Props,
        clients: &Clients,
        settings: &Settings,
        workers: &Arc<Store>,
    ) -> Result<Self> {
        let mut topic = settings.cluster().map(|cluster| cluster.offsets.clone());
        let mut own = None;
        if let Some(topic) = &mut topic {
            let named = config.get("offsets.storage.topic").map(|name| name.trim());
            let is_elsewhere = clients.producer.get("bootstrap.servers") != Some(&settings.props["bootstrap.servers"]);
            // A transaction cannot span two clusters.
            if named.is_some_and(|name| name != topic.name)
                || is_elsewhere && (named.is_some() || settings.is_exactly_once)
            {
                topic.name = named.unwrap_or(&topic.name).to_owned();
                let admin = output::connect(&clients.admin).await?;
                let log = Log::open(topic, &admin, clients.consumer.clone(), clients.producer.clone()).await?;
                own = Some(Store::in_topic(log));
            }
        }
        Ok(Self {
            connector: name.to_owned(),
            workers: workers.clone(),
            own,
            is_torn: false,
            topic,
        })
    }

    pub async fn read(&self) -> Result<Vec<Offset>> {
        let mut entries = self.workers.read(&self.connector).await?;
        if let Some(own) = &self.own {
            entries.extend(own.read(&self.connector).await?);
        }
        let offset = |(key, value): (Vec<u8>, Option<Vec<u8>>)| {
            let unreadable =
                |e| ApiError::kafka(format!("the offset {} is not JSON: {e}", String::from_utf8_lossy(&key)));
            let (_, partition): (Json, Json) = serde_json::from_slice(&key).map_err(unreadable)?;
            let offset = serde_json::from_slice(&value.unwrap_or_default()).map_err(unreadable)?;
            Ok(Offset { partition, offset })
        };
        entries
            .into_iter()
            .filter(|(_, value)| value.is_some())
            .map(offset)
            .collect()
    }

    /// Also finishes a commit that has stored its offset, but not confirmed the fingerprint.
    pub async fn recover(&self) -> Result<Vec<(Offset, Option<Fingerprint>)>> {
        let all = self.workers.read(fingerprints::OWNER).await?;
        let mut found = Vec::new();
        for offset in self.read().await? {
            let mut file = fingerprints::find(&all, &self.connector, &offset, Stage::Confirmed);
            if file.is_none() {
                file = fingerprints::find(&all, &self.connector, &offset, Stage::Announced);
                self.write_fingerprint(&offset, Stage::Confirmed, file).await?;
            }
            found.push((offset, file));
        }
        Ok(found)
    }

    async fn write_fingerprint(&self, offset: &Offset, stage: Stage, file: Option<Fingerprint>) -> Result {
        let Some(file) = file else { return Ok(()) };
        self.workers
            .write(&[fingerprints::entry(&self.connector, offset, stage, file)])
            .await
    }

    fn entries(&self, offsets: &[Offset]) -> Vec<Entry> {
        let entry = |Offset { partition, offset }: &Offset| {
            (
                bytes(&json!([self.connector, partition])),
                (!offset.is_null()).then(|| bytes(offset)),
            )
        };
        offsets.iter().map(entry).collect()
    }

    fn entries_with_fingerprint(&self, offset: &Offset, file: Option<Fingerprint>) -> Vec<Entry> {
        let mut entries = self.entries(std::slice::from_ref(offset));
        entries.extend(file.map(|file| fingerprints::entry(&self.connector, offset, Stage::Confirmed, file)));
        entries
    }

    pub async fn write(&self, offsets: &[Offset]) -> Result {
        let entries = self.entries(offsets);
        // The copy comes first: once a deletion is compacted away, an old offset there would count again.
        self.workers.write(&entries).await?;
        match &self.own {
            Some(own) => own.write(&entries).await,
            None => Ok(()),
        }
    }

    pub async fn commit(&mut self, offset: &Offset, file: Option<Fingerprint>) -> Result {
        if self.topic.is_none() {
            // A file is replaced as a whole.
            return self.workers.write(&self.entries_with_fingerprint(offset, file)).await;
        }
        if std::mem::replace(&mut self.is_torn, true) {
            self.recover().await?;
        }
        self.write_fingerprint(offset, Stage::Announced, file).await?;
        self.write(std::slice::from_ref(offset)).await?;
        self.write_fingerprint(offset, Stage::Confirmed, file).await?;
        self.is_torn = false;
        Ok(())
    }

    /// Commits the open transaction of `output` together with an offset.
    pub async fn commit_with(&self, output: &mut Output, offset: &Offset, file: Option<Fingerprint>) -> Result {
        let mut commit = async |entries: Vec<Entry>| -> Result {
            if let Some(topic) = &self.topic {
                log::push(output, &topic.name.as_str().into(), &entries).await?;
            }
            output.commit().await?;
            Ok(())
        };
        let for_workers = self.entries_with_fingerprint(offset, file);
        if self.own.is_none() {
            return commit(for_workers).await;
        }
        self.write_fingerprint(offset, Stage::Announced, file).await?;
        commit(self.entries(std::slice::from_ref(offset))).await?;
        self.workers.write(&for_workers).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_spelled_as_kafkas() {
        let key = bytes(&json!(["a", {"filename": "ä😀"}]));
        assert_eq!(String::from_utf8(key).unwrap(), r#"["a",{"filename":"ä\uD83D\uDE00"}]"#);
    }

    #[tokio::test]
    async fn an_offset_keeps_its_fingerprint_wherever_commits_are_cut_short() {
        let dir = tempfile::tempdir().unwrap();
        let offsets = Offsets {
            connector: "c".to_owned(),
            workers: Arc::new(Store::in_file(dir.path().join("offsets")).unwrap()),
            own: None,
            is_torn: false,
            topic: None,
        };
        let mut stored = Vec::new();
        for (position, writes) in (1..).zip([1, 2, 1, 3, 1, 2, 2, 1, 1, 3]) {
            let offset = Offset {
                partition: json!({}),
                offset: json!({"position": position}),
            };
            let file = Some(Fingerprint::of(b"line", position));
            offsets
                .write_fingerprint(&offset, Stage::Announced, file)
                .await
                .unwrap();
            if writes > 1 {
                offsets.write(std::slice::from_ref(&offset)).await.unwrap();
                stored = vec![(offset.clone(), file)];
            }
            if writes > 2 {
                offsets
                    .write_fingerprint(&offset, Stage::Confirmed, file)
                    .await
                    .unwrap();
            }
            assert_eq!(offsets.recover().await.unwrap(), stored);
        }
    }
}
