//! Lets `?` turn the errors of SQL into those of the command line. The frame cannot, because it knows no extra.

use kt_frame::CliError;

impl From<crate::Error> for CliError {
    fn from(e: crate::Error) -> Self {
        Self::failed(e.to_string())
    }
}
