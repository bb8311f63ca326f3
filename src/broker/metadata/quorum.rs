//! The voters of a dynamic quorum (KIP-853; Kafka: `VoterSet`, `VoterSetHistory`). Control records in the metadata log
//! hold them, and the start of every snapshot repeats them.

use std::path::Path;
use std::{fmt, io};

use uuid::Uuid;

use super::bootstrap::KRAFT_VERSION;
use super::names::CLUSTER_METADATA;
use super::snapshot;
use crate::raft::ReplicaKey;
use kt_formats::internal_topic::control::{ControlType, read_value};
use kt_formats::internal_topic::record::control::{KRaftVersionRecord, VotersRecord, voters_record};
use kt_formats::internal_topic::uuid_text;
use kt_formats::wire::messages::BrokerId;
use kt_formats::wire::protocol::{Encodable, StrBytes};

/// A controller that votes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Voter {
    pub id: i32,
    /// The id of its metadata directory, nil if unknown, as in a static quorum.
    pub directory_id: Uuid,
    /// Where it listens for other controllers.
    pub endpoints: Vec<VoterEndpoint>,
    /// The lowest and highest level of `kraft.version` that it supports.
    pub versions: (i16, i16),
}

/// A listener of a voter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VoterEndpoint {
    /// Upper case.
    pub listener: String,
    pub host: String,
    pub port: u16,
}

impl VoterEndpoint {
    pub fn new(listener: &str, host: impl Into<String>, port: u16) -> Self {
        Self {
            listener: listener.to_uppercase(),
            host: host.into(),
            port,
        }
    }
}

impl Voter {
    /// A voter that runs this release.
    pub fn new(id: i32, directory_id: Uuid, endpoints: Vec<VoterEndpoint>) -> Self {
        let (_, lowest, highest) = KRAFT_VERSION;
        Self {
            id,
            directory_id,
            endpoints,
            versions: (lowest, highest),
        }
    }

    pub fn key(&self) -> ReplicaKey {
        ReplicaKey {
            id: self.id,
            directory_id: self.directory_id,
        }
    }

    /// The endpoint of this listener, or else the first one.
    pub fn endpoint(&self, listener: &str) -> Option<&VoterEndpoint> {
        let named = self
            .endpoints
            .iter()
            .find(|e| e.listener.eq_ignore_ascii_case(listener));
        named.or(self.endpoints.first())
    }

    pub fn supports(&self, level: i16) -> bool {
        (self.versions.0..=self.versions.1).contains(&level)
    }

    fn to_wire(&self) -> voters_record::Voter {
        let endpoint = |e: &VoterEndpoint| voters_record::Endpoint {
            name: StrBytes::copy_from(&e.listener),
            host: StrBytes::copy_from(&e.host),
            port: e.port,
        };
        voters_record::Voter {
            voter_id: BrokerId(self.id),
            voter_directory_id: self.directory_id,
            endpoints: self.endpoints.iter().map(endpoint).collect(),
            k_raft_version_feature: voters_record::KRaftVersionFeature {
                min_supported_version: self.versions.0,
                max_supported_version: self.versions.1,
            },
        }
    }
}

impl From<voters_record::Voter> for Voter {
    fn from(voter: voters_record::Voter) -> Self {
        let endpoint = |e: &voters_record::Endpoint| VoterEndpoint::new(&e.name, &*e.host, e.port);
        let versions = &voter.k_raft_version_feature;
        Self {
            id: voter.voter_id.0,
            directory_id: voter.voter_directory_id,
            endpoints: voter.endpoints.iter().map(endpoint).collect(),
            versions: (versions.min_supported_version, versions.max_supported_version),
        }
    }
}

/// Prints the key as Kafka does in messages.
impl fmt::Display for ReplicaKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let directory = match self.directory_id.is_nil() {
            true => "<undefined>".to_owned(),
            false => uuid_text(self.directory_id.as_bytes()),
        };
        write!(f, "ReplicaKey(id={}, directoryId={directory})", self.id)
    }
}

/// The quorum according to the metadata log. A static quorum has no records.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Quorum {
    /// The level of `kraft.version`.
    version: Option<i16>,
    /// Sorted by id.
    voters: Option<Vec<Voter>>,
}

/// A control record: its type and value.
pub(crate) type ControlRecord = (ControlType, Box<dyn Encodable>);

impl Quorum {
    /// A quorum whose voters can change.
    pub fn dynamic(mut voters: Vec<Voter>) -> Self {
        voters.sort_by_key(|v| v.id);
        Self {
            version: Some(1),
            voters: Some(voters),
        }
    }

    /// Updates the quorum from a control record. Other kinds and damaged values are ignored.
    pub(super) fn apply(&mut self, kind: ControlType, value: &[u8]) {
        match kind {
            ControlType::KRaftVersion => {
                if let Ok(record) = read_value::<KRaftVersionRecord>(value) {
                    self.version = Some(record.k_raft_version);
                }
            }
            ControlType::KRaftVoters => {
                if let Ok(record) = read_value::<VotersRecord>(value) {
                    let mut voters: Vec<Voter> = record.voters.into_iter().map(Voter::from).collect();
                    voters.sort_by_key(|v| v.id);
                    self.voters = Some(voters);
                }
            }
            _ => {}
        }
    }

    /// The control records that describe the quorum.
    pub(crate) fn records(&self) -> Vec<ControlRecord> {
        let mut records: Vec<ControlRecord> = Vec::new();
        if let Some(level) = self.version {
            let record = KRaftVersionRecord::default().with_k_raft_version(level);
            records.push((ControlType::KRaftVersion, Box::new(record)));
        }
        if let Some(voters) = &self.voters {
            let record = VotersRecord::default().with_voters(voters.iter().map(Voter::to_wire).collect());
            records.push((ControlType::KRaftVoters, Box::new(record)));
        }
        records
    }

    /// The level of `kraft.version`.
    pub(crate) fn version(&self) -> i16 {
        self.version.unwrap_or(0)
    }

    /// The voters of a dynamic quorum, `None` if it is static.
    pub(crate) fn voters(&self) -> Option<&[Voter]> {
        self.voters.as_deref()
    }

    /// Writes the snapshot from which a new metadata log starts (Kafka: `Formatter.writeDynamicQuorumSnapshot`).
    ///
    /// # Errors
    /// A name or host is too long, or the disk fails.
    pub fn write(&self, log_dir: &Path, now_ms: i64) -> io::Result<()> {
        let dir = log_dir.join(format!("{CLUSTER_METADATA}-0"));
        kt_formats::files::create_dir_for_owner(&dir)?;
        snapshot::write(&dir, (0, 0), self, &[], now_ms)?;
        Ok(())
    }
}
