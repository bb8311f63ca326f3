//! What `kt broker` can do with the extras: start servers beside its cluster, and serve a backup.

mod connect;
mod console;
#[cfg(feature = "schemas")]
mod demo;
pub(crate) mod from_backup;
mod metrics;
mod rest_proxy;

use kt_client::ApiError;
use kt_frame::CliError;
use kt_frame::server::services::{Kind, Service};

pub(crate) static SERVICES: &[Service] = &[
    connect::SERVICE,
    console::SERVICE,
    #[cfg(feature = "schemas")]
    demo::SERVICE,
    metrics::SERVICE,
    rest_proxy::SERVICE,
];

fn failed_start(kind: Kind, error: &ApiError) -> CliError {
    CliError::failed(format!("{}: {}", kind.option(), error.text()))
}
