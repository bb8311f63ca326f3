//! What `kafka-consumer-groups.sh`, `kafka-share-groups.sh` and `kafka-streams-groups.sh` have in common: options, the
//! connection, and the way in which they print an exception.

pub(crate) mod options;
pub(crate) mod requests;

use std::time::Duration;

use kt_client::net::metadata::Named;
use kt_client::{ApiError, ConnectConfig};
use kt_frame::args::opts;
use kt_frame::cluster::{Session, Target, log_client_error};
use kt_frame::ui::error::without_exceptions;
use kt_frame::{CliError, CliResult, Parsed, Ui};

use self::options::{Action, opt};
use super::reset::Resetter;
use super::{DEFAULT_TIMEOUT, Kind, Service, delete_groups, delete_offsets, print_error, streams};

/// Connects, and runs an action. Its exceptions are printed as Kafka's tool for this kind of groups does.
pub(crate) async fn run(ui: &mut Ui, session: &Session, options: &Parsed, kind: Kind, action: Action) -> CliResult {
    let mut connect = None;
    let end = async {
        let target = open(ui, session, options)?;
        connect = Some(target.connect.clone());

        let service = service(ui, session, &target, options, kind).await?;
        act(ui, session, &service, options, action).await
    };

    match end.await {
        Err(CliError::Exception(e)) if kind == Kind::Streams && is_argument_error(&e) => {
            Err(CliError::usage_with_help(e.text()))
        }
        Err(CliError::Exception(e) | CliError::Request(e)) => {
            print_failure(ui, kind, connect.as_ref(), &e)?;
            Err(CliError::Reported {
                script_exit: u8::from(kind == Kind::Streams),
            })
        }
        other => other,
    }
}

async fn act(ui: &mut Ui, session: &Session, service: &Service, options: &Parsed, action: Action) -> CliResult {
    match action {
        Action::List => service.list(ui, &requests::list(options, service.kind)?).await,
        Action::Describe if options.has(options::TOPOLOGY) => {
            streams::topology::run(ui, service, &requests::groups(options)).await
        }
        Action::Describe => {
            let request = requests::describe(ui, options)?;
            service.describe(ui, &request).await
        }
        Action::Delete => {
            let request = requests::delete(ui, session, options, service.kind)?;
            delete_groups::run(ui, service, request).await
        }
        Action::DeleteOffsets => {
            let request = requests::delete_offsets(ui, options, service.kind)?;
            delete_offsets::run(ui, service, request).await
        }
        Action::Reset => {
            // Kafka's tool for share groups reads a single value, so jopt-simple refuses a second one.
            if service.kind == Kind::Share {
                options.value(opt::GROUP)?;
            }
            if ui.dialect().has_safeguards() {
                options::require_scenario(options)?;
            }

            let request = requests::reset(ui, options, service.kind)?;
            Resetter::new(ui, service.clone(), request).await?.run(ui).await
        }
    }
}

pub(crate) fn open(ui: &mut Ui, session: &Session, options: &Parsed) -> CliResult<Target> {
    for option in [opts::COMMAND_CONFIG, opts::BOOTSTRAP_SERVER] {
        options.value(option)?;
    }

    let deletes = options.has(opt::DELETE) || options.has(opt::DELETE_OFFSETS);
    let resets = options.has(opt::RESET_OFFSETS) && options.has(opt::EXECUTE);
    let access = session.begin_action(ui, deletes || resets, options.has(opt::DRY_RUN));

    let topics = options
        .values(options::TOPIC)
        .filter_map(|topic| topic.split(':').next());
    let session = &session.reading_once(Named::topics(topics).with_groups(options.values(opt::GROUP)));

    Target::open(ui, session, options, access).map_err(|e| match e {
        CliError::Request(e) => e.in_runtime_exception().into(),
        other => other,
    })
}

/// Creates the client. Then it reads the options with values, which Kafka does for every action.
pub(crate) async fn service(
    ui: &mut Ui,
    session: &Session,
    target: &Target,
    options: &Parsed,
    kind: Kind,
) -> CliResult<Service> {
    let admin = target.admin(ui).await?;

    requests::to_offset(options)?;
    options.value(opt::BY_DURATION)?;
    options.parsed::<i64>(opt::SHIFT_BY)?;
    let timeout = match options.parsed::<i64>(opt::TIMEOUT)? {
        Some(ms) => Duration::from_millis(u64::try_from(ms).unwrap_or(0)),
        None => DEFAULT_TIMEOUT,
    };

    Ok(Service::new(session, &admin, kind, timeout))
}

fn is_argument_error(e: &ApiError) -> bool {
    let class = e.exception_class();

    class == "java.lang.IllegalArgumentException" || class.starts_with("joptsimple.")
}

/// Prints the exception that ended a command.
pub(crate) fn print_failure(ui: &mut Ui, kind: Kind, connect: Option<&ConnectConfig>, e: &ApiError) -> CliResult {
    ui.report(without_exceptions(e.text()), |ui| {
        if let Some(connect) = connect {
            log_client_error(ui, connect, e)?;
        }
        print_error(
            ui,
            &format!("Executing {} group command failed due to {}", kind.name(), e.text()),
        )?;
        ui.print_err(&e.to_string())
    })?;

    ui.advise(e);
    Ok(())
}
