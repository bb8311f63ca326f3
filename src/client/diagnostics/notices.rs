//! Tells the user at once about a broker that refuses a connection, a missing token, or an unresolved variable.
//!
//! The error of a call comes too late for that: a producer retries for minutes, and a consumer may never need the broker.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::OnceLock;

use parking_lot::Mutex;

use crate::config::Address;
use crate::error::ApiError;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Notice {
    /// The TLS handshake or the login has failed.
    Refused { address: String, cause: String },
    /// The issuer of tokens has failed after it had worked.
    NoToken { cause: String },
    /// A variable of a config provider, such as `${env:PASSWORD}`, stays as it is.
    Unresolved { key: String, variable: String },
    /// A service that watches an address has found another cluster there.
    OtherCluster { change: String },
}

impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused { address, cause } => {
                write!(f, "Connection to {address} failed authentication due to: {cause}")
            }
            Self::OtherCluster { change } => write!(f, "{change}; watching the new one"),
            Self::NoToken { cause } => write!(f, "{cause}; still trying"),
            Self::Unresolved { key, variable } => write!(
                f,
                "{variable} in {key} was not resolved, so that text itself is used; check that it is set, and that \
                 config.providers names its provider"
            ),
        }
    }
}

/// The function that prints a notice. It is process-wide because a process has one stderr.
static SHOW: OnceLock<fn(&Notice)> = OnceLock::new();
static SHOWN: Mutex<BTreeSet<Notice>> = Mutex::new(BTreeSet::new());

/// Limits the memory of a server whose causes all differ.
const MAX_REMEMBERED: usize = 1000;

/// Only the first call has an effect.
pub fn show_with(show: fn(&Notice)) {
    SHOW.get_or_init(|| show);
}

/// Shows a notice, unless the user has seen it.
pub(crate) fn tell(notice: &Notice) {
    let Some(show) = SHOW.get() else { return };

    let mut shown = SHOWN.lock();
    if shown.len() == MAX_REMEMBERED {
        shown.clear();
    }
    if shown.insert(notice.clone()) {
        show(notice);
    }
}

/// Does nothing unless the error is a failed authentication.
pub(crate) fn tell_refusal(address: &Address, refusal: &ApiError) {
    if !refusal.is_authentication() {
        return;
    }

    let cause = match refusal.cause() {
        Some(_) => format!("{}: {}", refusal.text(), cause_at(address, refusal)),
        None => refusal.text().to_owned(),
    };
    let address = address.to_string();
    tell(&Notice::Refused { address, cause });
}

/// The cause of a failed TLS handshake, without the address with which it begins.
pub(crate) fn cause_at<'a>(address: &Address, error: &'a ApiError) -> &'a str {
    let text = error.cause().unwrap_or(error).text();

    text.strip_prefix(&format!("{address}: ")).unwrap_or(text)
}
