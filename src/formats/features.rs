//! Kafka's features and their levels: `metadata.version`, and the features that it enables by default (Kafka:
//! `MetadataVersion`, `Feature`).

use std::fmt;

/// The feature that determines the format of metadata records.
pub const METADATA_VERSION: &str = "metadata.version";
/// The feature that makes the controller quorum dynamic (KIP-853).
pub const KRAFT_VERSION: &str = "kraft.version";
/// The feature that enables consumer groups (KIP-848).
pub const GROUP_VERSION: &str = "group.version";
/// The feature that enables eligible leader replicas (KIP-966).
pub const ELR_VERSION: &str = "eligible.leader.replicas.version";
/// The feature that enables share groups (KIP-932).
pub const SHARE_VERSION: &str = "share.version";
/// The feature that enables streams groups (KIP-1071).
pub const STREAMS_VERSION: &str = "streams.version";

/// A level of `metadata.version`. Displays its name, such as `4.3-IV0`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct MetadataVersion(i16);

/// The names of all levels, from [`MetadataVersion::OLDEST`] on.
const NAMES: [&str; 28] = [
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0", "3.7-IV1",
    "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2", "4.0-IV3", "4.1-IV0",
    "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2", "4.5-IV0",
];

impl MetadataVersion {
    pub const OLDEST: Self = Self(7);
    /// The first one with SCRAM credentials in the metadata.
    pub const WITH_SCRAM: Self = Self(11);
    /// The first one whose ACLs can name a range of addresses.
    #[doc(hidden)]
    pub const WITH_CIDR_ACLS: Self = Self(32);
    #[doc(hidden)]
    pub const WITH_CONTROLLER_UNREGISTRATION: Self = Self(33);
    /// The newest one whose record formats are final, and the default of new clusters.
    pub const NEWEST_STABLE: Self = Self(33);
    /// The newest one that Kafka knows.
    pub const NEWEST: Self = Self(34);

    /// # Errors
    /// Kafka's message for an unknown level.
    pub fn from_level(level: i16) -> Result<Self, String> {
        if (Self::OLDEST.0..=Self::NEWEST.0).contains(&level) {
            return Ok(Self(level));
        }
        Err(format!(
            "No MetadataVersion with feature level {level}. Valid feature levels are from {} to {}.",
            Self::OLDEST.0,
            Self::NEWEST.0
        ))
    }

    /// Parses the name of a level, or a release such as `4.2` or `4.2.1`, which stands for its newest stable level.
    ///
    /// # Errors
    /// Kafka's message for an unknown version. Versions that are not stable yet are unknown unless `allow_unstable`.
    pub fn parse(text: &str, allow_unstable: bool) -> Result<Self, String> {
        // Only the first two numbers count.
        let mut parts = text.trim_end_matches('.').splitn(3, '.');
        let key = match (parts.next(), parts.next(), parts.next()) {
            (Some(major), Some(minor), Some(_)) => format!("{major}.{minor}"),
            _ => text.to_owned(),
        };
        let newest = if allow_unstable {
            Self::NEWEST
        } else {
            Self::NEWEST_STABLE
        };
        let named = Self::all().find(|v| v.name() == key);
        let of_release = || Self::all().rfind(|v| v.is_stable() && v.release() == key);
        let found = named.or_else(of_release).filter(|v| *v <= newest);
        found.ok_or_else(|| {
            let known: Vec<&str> = Self::all().filter(|v| *v <= newest).map(Self::name).collect();
            format!(
                "Unknown metadata.version '{text}'. Supported metadata.version are: {}",
                known.join(", ")
            )
        })
    }

    fn all() -> impl DoubleEndedIterator<Item = Self> {
        (Self::OLDEST.0..=Self::NEWEST.0).map(Self)
    }

    pub fn level(self) -> i16 {
        self.0
    }

    pub fn name(self) -> &'static str {
        NAMES[usize::from((self.0 - Self::OLDEST.0).unsigned_abs())]
    }

    /// The first two numbers of the release that introduced it.
    fn release(self) -> &'static str {
        let name = self.name();
        name.split_once('-').map_or(name, |(release, _)| release)
    }

    pub fn is_stable(self) -> bool {
        self <= Self::NEWEST_STABLE
    }
}

impl fmt::Display for MetadataVersion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A feature besides `metadata.version`. Its levels start at 0, which means off.
#[derive(Debug)]
pub struct Feature {
    pub name: &'static str,
    levels: &'static [Level],
}

#[derive(Debug)]
struct Level {
    /// New clusters get this level from this `metadata.version` on.
    default_since: MetadataVersion,
    requires: Option<MetadataVersion>,
}

const fn since(metadata_version: i16) -> Level {
    Level {
        default_since: MetadataVersion(metadata_version),
        requires: None,
    }
}

const OFF: Level = since(7);

/// All features besides `metadata.version`, in Kafka's order.
pub const FEATURES: &[Feature] = &[
    Feature {
        name: KRAFT_VERSION,
        levels: &[OFF, since(21)],
    },
    Feature {
        name: "transaction.version",
        levels: &[OFF, since(24), since(24)],
    },
    Feature {
        name: GROUP_VERSION,
        levels: &[OFF, since(22)],
    },
    Feature {
        name: ELR_VERSION,
        levels: &[
            OFF,
            Level {
                requires: Some(MetadataVersion(23)),
                ..since(26)
            },
        ],
    },
    Feature {
        name: SHARE_VERSION,
        levels: &[OFF, since(28), since(31)],
    },
    Feature {
        name: STREAMS_VERSION,
        levels: &[OFF, since(29)],
    },
];

impl Feature {
    pub fn by_name(name: &str) -> Option<&'static Self> {
        FEATURES.iter().find(|f| f.name == name)
    }

    /// The level of a new cluster with this `metadata.version`.
    pub fn default_level(&self, version: MetadataVersion) -> i16 {
        let on = self.levels.iter().skip(1).filter(|l| l.default_since <= version);
        i16::try_from(on.count()).unwrap_or(i16::MAX)
    }

    /// The lowest `metadata.version` that a level works with, or `None` if it works with all.
    ///
    /// # Errors
    /// Kafka's message for an unknown level.
    pub fn requirement(&self, level: i16) -> Result<Option<MetadataVersion>, String> {
        let known = usize::try_from(level).ok().and_then(|at| self.levels.get(at));
        known
            .map(|l| l.requires)
            .ok_or_else(|| format!("No feature:{} with feature level {level}", self.name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_parsed_as_in_kafka() {
        let level = |text| MetadataVersion::parse(text, false).map(MetadataVersion::level).ok();
        for (text, want) in [
            ("3.3", Some(7)),
            ("4.0", Some(25)),
            ("4.2.1", Some(29)),
            ("4.2.1.9", Some(29)),
            ("4.2-IV0", Some(28)),
            ("4.2-IV0.5", Some(28)),
            ("4.2.", None),
            ("4.4", Some(33)),
            ("4.5", None),
            ("4.5-IV0", None),
            ("3.2", None),
            ("", None),
        ] {
            assert_eq!(level(text), want, "{text}");
        }
        let unstable = MetadataVersion::parse("4.5-IV0", true).unwrap();
        assert_eq!((unstable, unstable.is_stable()), (MetadataVersion::NEWEST, false));
        assert!(
            MetadataVersion::parse("4.5", true)
                .unwrap_err()
                .ends_with("4.4-IV2, 4.5-IV0")
        );
        assert!(
            MetadataVersion::parse("4.5", false)
                .unwrap_err()
                .ends_with("4.4-IV1, 4.4-IV2")
        );
    }

    #[test]
    fn the_metadata_version_determines_the_other_levels() {
        let levels = |version: &str| -> Vec<i16> {
            let version = MetadataVersion::parse(version, true).unwrap();
            FEATURES.iter().map(|f| f.default_level(version)).collect()
        };
        assert_eq!(levels("3.3-IV3"), [0, 0, 0, 0, 0, 0]);
        assert_eq!(levels("4.0"), [1, 2, 1, 0, 0, 0]);
        assert_eq!(levels("4.3"), [1, 2, 1, 1, 1, 1]);
        assert_eq!(levels("4.4"), [1, 2, 1, 1, 2, 1]);
        let elr = Feature::by_name(ELR_VERSION).unwrap();
        assert_eq!(elr.requirement(1).unwrap().unwrap().name(), "4.0-IV1");
        assert_eq!(elr.requirement(0), Ok(None));
        for level in [-1, 2] {
            let why = format!("No feature:{} with feature level {level}", elr.name);
            assert_eq!(elr.requirement(level), Err(why));
        }
    }
}
