//! `KT_KAFKA_OUTPUT`: whose output the tools print where Kafka has changed it in a way that would break a pipeline. Like a
//! locale, it holds for the process. The default is the newest release. `Output` names what 4.4 has changed, and
//! `Older` what releases before 4.3 do. docs/reference/differences.md lists the former.

mod older;
mod release;

use std::sync::LazyLock;

pub use self::older::Older;
pub use self::release::{Release, UnknownRelease};

pub const VARIABLE: &str = "KT_KAFKA_OUTPUT";

/// A release of Kafka whose output differs from that of the one before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Output {
    Kafka4_3,
    #[default]
    Kafka4_4,
}

static CHOSEN: LazyLock<Result<Option<Release>, UnknownRelease>> = LazyLock::new(|| {
    let value = std::env::var_os(VARIABLE).unwrap_or_default();

    match value.to_string_lossy().trim() {
        "" => Ok(None),
        text => text.parse().map(Some),
    }
});

/// The release that the variable names.
pub fn chosen() -> Option<Release> {
    CHOSEN.as_ref().ok().copied().flatten()
}

impl Output {
    /// Whether the changes of this release apply.
    pub fn applies(self) -> bool {
        match self {
            Self::Kafka4_3 => true,
            Self::Kafka4_4 => chosen().is_none_or(|release| release.line() >= (4, 4)),
        }
    }

    /// # Errors
    /// The variable names no release whose output is known.
    pub fn check_variable() -> Result<(), String> {
        match &*CHOSEN {
            Ok(_) => Ok(()),
            Err(e) => Err(format!("{VARIABLE}: {e}")),
        }
    }
}
