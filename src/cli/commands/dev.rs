//! `kt dev -- COMMAND`: starts a broker, runs a command against it, and returns the command's exit code.

use std::io::Write as _;

use tokio::process::Command;

use super::broker;
use super::broker_ctl::CONTROL_VARIABLE;
use crate::cluster::{BOOTSTRAP_VARIABLE, CONFIG_VARIABLE};
use crate::process::system;
use crate::{CliError, CliResult, Ui};

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    broker: broker::Args,
    /// Command to run, with its arguments. KT_BOOTSTRAP_SERVER and BOOTSTRAP_SERVERS contain the broker's address,
    /// KT_CLIENT_CONFIG the path of a properties file with which clients can connect, and KT_CONTROL the address of
    /// --control. SCHEMA_REGISTRY_URL contains that of --schema-registry, REST_PROXY_URL that of --rest-proxy,
    /// KAFKA_CONNECT_URL that of --connect, and KT_UI_URL that of --ui.
    #[arg(last = true, required = true)]
    command: Vec<String>,
}

/// Starts the broker, runs the command, ends what that has left running, and stops the broker.
///
/// # Errors
/// The broker or the command cannot be started. If the command fails, [`CliError::Exit`] with its exit code (128 + N if
/// signal N killed it).
pub async fn run(ui: &mut Ui, args: Args) -> CliResult {
    let (mut interrupt, mut terminate) = (system::interrupt()?, system::terminate()?);
    let unpacked = tokio::select! {
        unpacked = args.broker.backup.unpack(ui) => unpacked?,
        _ = interrupt.recv() => return Err(CliError::Exit(130)),
        _ = terminate.recv() => return Err(CliError::Exit(143)),
    };
    let (builder, client_config) = args.broker.prepare_with(0, unpacked.as_ref())?;
    let (cluster, services) = tokio::select! {
        started = args.broker.start(builder, &client_config) => started?,
        _ = interrupt.recv() => return Err(CliError::Exit(130)),
        _ = terminate.recv() => return Err(CliError::Exit(143)),
    };
    let servers = cluster.bootstrap_servers().to_string();
    let control = broker::serve_control(&cluster, args.broker.control()).await?;
    let mut config_file = tempfile::Builder::new()
        .prefix("kt-client-")
        .suffix(".properties")
        .tempfile()?;
    config_file.write_all(client_config.text(&cluster).as_bytes())?;
    let (program, rest) = args
        .command
        .split_first()
        .ok_or_else(|| CliError::usage("no command given after --"))?;
    let mut command = Command::new(system::find_program(program));
    command
        .args(rest)
        .env(BOOTSTRAP_VARIABLE, &servers)
        .env("BOOTSTRAP_SERVERS", &servers)
        .env(CONFIG_VARIABLE, config_file.path())
        .kill_on_drop(true);
    match control {
        Some(address) => command.env(CONTROL_VARIABLE, address.to_string()),
        // An inherited address would belong to another cluster.
        None => command.env_remove(CONTROL_VARIABLE),
    };
    let console_url = services.console_url();
    console_url
        .iter()
        .try_for_each(|url| ui.print_err(&format!("ui.url={url}")))?;
    let urls = [
        ("KT_UI_URL", console_url.as_deref()),
        ("SCHEMA_REGISTRY_URL", broker::schema_registry_url(&cluster)),
        ("REST_PROXY_URL", services.rest_proxy_url()),
        ("KAFKA_CONNECT_URL", services.connect_url()),
    ];
    command.envs(urls.into_iter().filter_map(|(name, url)| Some((name, url?))));
    if system::is_run_by_script() {
        // As the leader of a process group, a `kt` would believe that a person has started it.
        command.env("KT_PAGER", "");
    }
    let ended = system::run_job(&mut command).await;
    services.stop().await;
    cluster.stop().await;
    match ended {
        Ok(status) => match system::exit_code(status) {
            0 => Ok(()),
            code => Err(CliError::Exit(code)),
        },
        Err(e) => {
            ui.print_err(&format!("{program}: {e}"))?;
            Err(CliError::Exit(127))
        }
    }
}
