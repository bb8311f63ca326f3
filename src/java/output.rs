//! `KT_KAFKA_OUTPUT`: whose output the tools print where Kafka has changed it in a way that would break a pipeline. Like a
//! locale, it holds for the process. docs/start/upgrading.md lists what depends on it.

use std::sync::LazyLock;

pub const VARIABLE: &str = "KT_KAFKA_OUTPUT";

/// A release of Kafka whose output differs from that of the one before.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Output {
    #[default]
    Kafka4_3,
    Kafka4_4,
}

static CHOSEN: LazyLock<Result<Output, String>> =
    LazyLock::new(|| Output::parse(&std::env::var_os(VARIABLE).unwrap_or_default().to_string_lossy()));

impl Output {
    /// Whether the changes of this release apply.
    pub fn applies(self) -> bool {
        CHOSEN.as_ref().copied().unwrap_or_default() >= self
    }

    /// # Errors
    /// The variable names none of these releases.
    pub fn check_variable() -> Result<(), String> {
        CHOSEN.clone().map(drop)
    }

    fn parse(text: &str) -> Result<Self, String> {
        match Vec::from_iter(text.trim().split('.'))[..] {
            [""] => Ok(Self::default()),
            ["4", "3"] | ["4", "3", _] => Ok(Self::Kafka4_3),
            ["4", "4"] | ["4", "4", _] => Ok(Self::Kafka4_4),
            _ => Err(format!("{VARIABLE} is {text:?}; set it to 4.3 or 4.4, or unset it")),
        }
    }
}
