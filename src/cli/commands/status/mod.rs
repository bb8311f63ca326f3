//! `kt status`: what is wrong with a cluster, and what to do next. The first command in an incident.

mod report;

use std::time::Duration;

use crate::args::time::parse_duration;
use crate::connect::{Access, ServerArgs, patience};
use crate::ui::Format;
use crate::ui::OutputArgs;
use crate::{CliError, CliResult, Ui};
use kt_ops::status;
pub use report::STATUS;

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    server: ServerArgs,
    /// Print the status again at this interval, until interrupted.
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = "2s", value_parser = parse_duration)]
    watch: Option<Duration>,
    #[command(flatten)]
    output: OutputArgs,
}

/// Prints the status.
///
/// # Errors
/// Something is wrong with the cluster, or it cannot be reached.
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    args.output.apply(ui)?;
    if ui.format() == Format::Csv {
        return Err(CliError::usage("kt status does not support csv; use -o json"));
    }
    let target = args.server.choose(ui)?.open(ui, Access::Read)?;
    let admin = target.admin(ui).await?;
    loop {
        let asked = status::status(&admin, patience::given(&ui.common)?);
        let status = status::Status {
            servers: target.bootstrap_servers().to_owned(),
            chosen_by: target.source().to_string(),
            ..ui.waiting("asking the brokers", asked).await?
        };
        let problems = report::problems(&status);
        if args.watch.is_some() && ui.out_is_terminal() {
            // Move to the top left and clear the screen.
            ui.write_styled("\x1b[H\x1b[2J")?;
        }
        report::print(ui, &status, &problems)?;
        let Some(interval) = args.watch else {
            return match problems.is_empty() {
                true => Ok(()),
                false => Err(CliError::reported()),
            };
        };
        ui.flush()?;
        tokio::time::sleep(interval).await;
    }
}
