//! `kt status`: what is wrong with a cluster, and what to do next. The first command in an incident.

mod report;
mod screen;

use std::time::Duration;

use crate::args::time::parse_duration;
use crate::connect::{Access, ServerArgs, patience};
use crate::ui::{Format, OutputArgs, live};
use crate::{CliError, CliResult, Ui};
use kt_ops::status::{self, Status};
pub use report::STATUS;

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    server: ServerArgs,
    /// Ask again at this interval. On a terminal, this is a live screen; q ends it.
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
    let limit = patience::given(&ui.common)?;
    let ask = async || {
        Ok(Status {
            servers: target.bootstrap_servers().to_owned(),
            chosen_by: target.source().to_string(),
            ..status::status(&admin, limit).await?
        })
    };
    if let Some(interval) = args
        .watch
        .filter(|_| ui.out_is_terminal() && ui.format() == Format::Table)
    {
        let screen = screen::Screen::new(ui.out_has_colour());
        return live::watch(ui, screen, interval, ask).await;
    }
    loop {
        let status = ui.waiting("asking the brokers", ask()).await?;
        let problems = report::problems(&status);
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
