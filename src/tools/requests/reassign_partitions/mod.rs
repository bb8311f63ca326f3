//! Moves partitions to other brokers, and replicas to other log directories (Kafka: `ReassignPartitionsCommand`).

pub(crate) mod cancel;
pub(crate) mod execute;
pub(crate) mod generate;
pub(crate) mod list;
mod log_dirs;
pub(crate) mod placement;
pub(crate) mod plan;
pub(crate) mod plan_moves;
pub(crate) mod throttle;
pub(crate) mod verify;

use kt_client::admin::Admin;
use kt_frame::cluster::Target;
use kt_frame::{CliError, CliResult, Ui};

/// Creates the client, with the id that Kafka's tool has.
pub(crate) async fn connect(ui: &mut Ui, target: &mut Target) -> CliResult<Admin> {
    target
        .connect
        .props
        .set_default("client.id", "reassign-partitions-tool");

    target.admin(ui).await
}

/// Kafka prints only the message of this exception.
pub(crate) const TERSE_EXCEPTION: &str = "org.apache.kafka.tools.TerseException";

fn terse(message: impl Into<String>) -> CliError {
    CliError::exception(TERSE_EXCEPTION, message)
}

pub(crate) fn command_failed(message: impl Into<String>) -> CliError {
    CliError::exception("org.apache.kafka.tools.AdminCommandFailedException", message)
}

fn operation_failed(message: impl Into<String>) -> CliError {
    CliError::exception("org.apache.kafka.tools.AdminOperationException", message)
}
