//! Why a filter cannot be evaluated for a record, so that its result is unknown instead of yes or no.
//!
//! An unknown result carries a best guess. Commands that only show records follow that guess, and commands that write
//! records do not.

use kt_formats::printable;

use crate::jq::comparisons::Mismatch;

/// How much of a record an error quotes.
const MAX_QUOTED_CHARS: usize = 120;

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Reason {
    #[error("the regular expression is too costly; write it without look-around and back-references")]
    CostlyRegex,
    #[error("the {0} names a schema, but was not decoded; name its registry with --schema-registry")]
    Undecoded(&'static str),
    #[error("the {0} is binary; name its format or its schema")]
    Binary(&'static str),
    #[error("the {0} is not a JSON object or array; to skip such records, exclude them with another filter")]
    NotJson(&'static str),
    #[error("the path reaches a list before the field '{field}'; write [] after the list's name to search its items")]
    PathIntoList { field: String },
    #[error("the path reaches a string, which has no fields; if that is JSON, decode it with jq's fromjson")]
    PathIntoString,
    #[error("{found} cannot be compared with {wanted}")]
    TypeMismatch { found: String, wanted: String },
    #[error("{0}")]
    Jq(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unevaluated {
    pub reason: Reason,
    /// Whether the record passes by its plain bytes, or as if it lacked the field.
    pub(super) best_guess: bool,
}

/// The result of a filter: yes, no or unknown. The unknown case is boxed, so that the result for an ordinary record is
/// small.
pub type Outcome = kt_formats::check::Truth<Box<Unevaluated>>;

impl Reason {
    pub(super) fn mismatch(found: &[u8], wanted: &str) -> Self {
        Self::TypeMismatch {
            found: format!("'{}'", excerpt(&String::from_utf8_lossy(found))),
            wanted: wanted.to_owned(),
        }
    }

    pub(super) fn jq_mismatch(mismatch: &Mismatch) -> Self {
        Self::TypeMismatch {
            found: excerpt(&mismatch.left),
            wanted: excerpt(&mismatch.right),
        }
    }

    pub(super) fn jq(message: &str) -> Self {
        Self::Jq(excerpt(message))
    }

    /// Returns an unknown result whose best guess is "no".
    pub(super) fn unknown_guessing_no(self) -> Outcome {
        self.unknown_guessing(&Outcome::No)
    }

    /// Returns an unknown result in place of one that cannot be trusted, which becomes the best guess.
    pub(super) fn unknown_guessing(self, doubtful: &Outcome) -> Outcome {
        Outcome::Unknown(Box::new(Unevaluated {
            reason: self,
            best_guess: *doubtful == Outcome::Yes,
        }))
    }
}

fn excerpt(text: &str) -> String {
    printable::line(&format!("{text:.MAX_QUOTED_CHARS$}")).into_owned()
}
