//! Converts the errors of the extras' engines. `From` cannot, because neither they nor the frame know the other's types.

use kt_frame::CliError;

/// For an error whose message says it all.
pub(crate) fn failed(error: impl std::error::Error) -> CliError {
    CliError::failed(error.to_string())
}

pub(crate) fn copy_failed(error: kt_copy::Error) -> CliError {
    match error {
        kt_copy::Error::Kafka(cause) => cause.into(),
        other => failed(other),
    }
}
