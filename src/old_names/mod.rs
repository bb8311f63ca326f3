//! The packages as `kt::` shows them: each with all of its items, and with the names that some of them had in the first
//! release. A module here hides the package's module of the same name, and re-exports everything in it.
//!
//! This keeps old names out of the packages. tests/it/promises has the programs that use them.

pub mod broker;
#[cfg(feature = "cli")]
pub mod cli;
pub mod client;
pub mod internal_topic;

pub mod log {
    pub use kt_formats::log::*;
    pub use kt_formats::log::{AppendOptions as AppendTerms, CleanedSegments as Cleaned};

    pub mod inspect {
        pub use kt_formats::log::inspect::TxnIndexEntry as AbortedTxn;
        pub use kt_formats::log::inspect::*;
    }
}

pub mod wire {
    pub use kt_formats::wire::*;

    pub mod api {
        pub use kt_formats::wire::api::*;
        use kt_formats::wire::protocol::Request;

        pub fn api_key(code: i16) -> Option<ApiKey> {
            ApiKey::try_from(code).ok()
        }

        pub fn supported_range(key: ApiKey) -> VersionRange {
            key.versions()
        }

        pub fn client_range<R: Request>() -> VersionRange {
            R::VERSIONS
        }

        pub fn request_header_version(key: ApiKey, version: i16) -> i16 {
            key.request_header_version(version)
        }

        pub fn response_header_version(key: ApiKey, version: i16) -> i16 {
            key.response_header_version(version)
        }

        /// Every version has a layout of its own.
        pub fn layout_version(_key: i16, version: i16) -> i16 {
            version
        }
    }
}
