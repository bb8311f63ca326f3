//! Logs connections and requests for `kt -v`. The log has names, sizes and times, but never the contents of a request.

use std::fmt;
use std::sync::OnceLock;

use kt_formats::wire::api::ApiKey;

/// The function that prints a line. It is process-wide because a process has one stderr.
static SHOW: OnceLock<fn(&str)> = OnceLock::new();

/// Turns the log on. Only the first call has an effect.
pub fn show_with(show: fn(&str)) {
    SHOW.get_or_init(|| show);
}

#[doc(hidden)]
pub fn write(line: fmt::Arguments<'_>) {
    if let Some(show) = SHOW.get() {
        show(&line.to_string());
    }
}

/// The start of an encoded request: its size, API key, version and correlation id.
pub(crate) struct RequestHead([u8; 12]);

impl RequestHead {
    pub fn of(frame: &[u8]) -> Self {
        Self(frame.first_chunk().copied().unwrap_or_default())
    }
}

impl fmt::Display for RequestHead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use bytes::Buf;

        let mut head = &self.0[4..];
        let key = head.get_i16();
        let version = head.get_i16();
        let correlation_id = head.get_i32();

        match ApiKey::try_from(key) {
            Ok(api) => write!(f, "{api:?} v{version} #{correlation_id}"),
            Err(()) => write!(f, "API {key} v{version} #{correlation_id}"),
        }
    }
}
