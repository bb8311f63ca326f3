//! What the tools for consumer groups, share groups and streams groups have in common: options, the connection, and how
//! offsets are reset and deleted (Kafka: `OffsetsUtils`).

pub mod csv;
pub(crate) mod delete_groups;
pub mod deletion;
pub mod groups;
pub mod lag;
pub(crate) mod list;
pub mod options;
pub mod partitions;
pub(crate) mod plan;
pub mod reset;
pub mod scenario;
pub mod undo;
pub mod wait;

use std::collections::HashMap;
use std::sync::OnceLock;
use std::time::Duration;

use indexmap::IndexSet;
use kt_ops::identity::Identity;

use crate::args::opts::{self, OptError};
use crate::cluster::{Choice, ConnectionOptions, Target, log_client_error};
use crate::ui::error::without_exceptions;
use crate::{CliError, CliResult, Opt, Parsed, Ui};
use groups::Kind;
use kt_client::admin::{Admin, GroupOffsets};
use kt_client::{AdminError, ApiError};
use kt_java::output::Output;
use options::opt;

/// A tool's connection and options (Kafka: `ConsumerGroupService`, `ShareGroupService`, `StreamsGroupService`).
#[derive(Debug)]
pub struct Service<'a> {
    pub admin: Admin,
    pub options: &'a Parsed,
    kind: Kind,
    target: Target,
    /// The plan of `--from-file`, which is read once for all groups.
    plan: OnceLock<plan::Offsets>,
    /// The time of `--to-datetime` or `--by-duration`, which is the same for all groups.
    time_ms: OnceLock<i64>,
    /// The topics before any of their offsets was looked up for a reset. Scripts do without.
    identity: Option<Identity>,
}

impl<'a> Service<'a> {
    /// Creates the client and reads the options with values, in Kafka's order.
    ///
    /// # Errors
    /// An option does not parse, or the properties are invalid.
    pub async fn connect(ui: &mut Ui, p: &'a Parsed, kind: Kind) -> CliResult<Self> {
        for option in [opts::COMMAND_CONFIG, opts::BOOTSTRAP_SERVER] {
            p.value(option)?;
        }
        let deletes = p.has(opt::DELETE) || p.has(opt::DELETE_OFFSETS);
        let access = ui.access(
            deletes || (p.has(opt::RESET_OFFSETS) && p.has(opt::EXECUTE)),
            p.has(opt::DRY_RUN),
        );
        let target = Target::open(ui, p, access).map_err(|e| match e {
            CliError::Request(e) => e.in_runtime_exception().into(),
            other => other,
        })?;
        let admin = target.admin(ui).await?;
        longs(p, opt::TO_OFFSET)?;
        p.value(opt::BY_DURATION)?;
        p.parsed::<i64>(opt::SHIFT_BY)?;
        let timeout_ms = p.parsed::<i64>(opt::TIMEOUT)?.unwrap_or(30_000);
        let timeout = Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(0));
        let resets = p.has(opt::RESET_OFFSETS) && p.has(opt::EXECUTE) && ui.rules().guards_changes;
        let identity = match resets {
            true => Some(Identity::read_all(&admin.with_timeout(timeout)).await?),
            false => None,
        };
        Ok(Self {
            identity,
            admin: admin.with_timeout(timeout),
            options: p,
            kind,
            target,
            plan: OnceLock::new(),
            time_ms: OnceLock::new(),
        })
    }

    /// The groups given with `--group`, each once.
    pub fn named_groups(&self) -> Vec<String> {
        let groups: IndexSet<&str> = self.options.values(opt::GROUP).collect();
        groups.into_iter().map(String::from).collect()
    }

    /// Tells the user of `kt TOOL` that a group to reset does not exist, as its name may be misspelled. Returns whether
    /// that is a failure: Kafka creates the group if it gets offsets, which is how people prepare a new consumer.
    pub(crate) fn report_missing(&self, ui: &mut Ui, new: &reset::NewOffsets) -> CliResult<bool> {
        let consequence = match (new.offsets.is_empty(), self.options.has(opt::EXECUTE)) {
            (true, _) => "there is nothing to reset",
            (false, true) => "the reset creates it",
            (false, false) => "the reset would create it",
        };
        let (kind, group) = (self.kind.name(), &new.group);
        ui.note(&format!("{kind} group '{group}' does not exist; {consequence}"))?;
        Ok(ui.takes_notes() && new.offsets.is_empty())
    }

    #[deprecated(note = "`Service::connect` checks the protection")]
    #[allow(deprecated)]
    pub fn check_protection(&self) -> CliResult {
        self.target.check_protection(self.options)
    }
}

/// Connects, and runs an action. Its exceptions are printed as Kafka's tool for this kind of groups does.
pub(crate) async fn run<'a>(
    ui: &mut Ui,
    p: &'a Parsed,
    kind: Kind,
    action: impl AsyncFnOnce(&mut Ui, &Service<'a>) -> CliResult,
) -> CliResult {
    let end = match Service::connect(ui, p, kind).await {
        Ok(service) => action(ui, &service).await,
        Err(e) => Err(e),
    };
    let is_argument_error = |e: &ApiError| {
        let class = e.exception_class();
        class == "java.lang.IllegalArgumentException" || class.starts_with("joptsimple.")
    };
    match end {
        Err(CliError::Exception(e)) if kind == Kind::Streams && is_argument_error(&e) => {
            Err(CliError::usage_with_help(e.text()))
        }
        Err(CliError::Exception(e) | CliError::Request(e)) => {
            print_failure(ui, kind, p, &e)?;
            Err(CliError::Reported {
                script_exit: u8::from(kind == Kind::Streams),
            })
        }
        other => other,
    }
}

/// The `RuntimeException` that Kafka's tools throw for a failed request.
pub fn future_failed(e: &ApiError) -> CliError {
    e.in_execution_exception().in_runtime_exception().into()
}

/// Like [`future_failed`]. Since Kafka 4.4, the tool for share groups throws the cause itself.
pub(crate) fn listing_failed(kind: Kind, e: &ApiError) -> CliError {
    match kind == Kind::Share && Output::Kafka4_4.applies() {
        true => CliError::Exception(e.clone()),
        false => future_failed(e),
    }
}

/// A `RuntimeException` with a cause, given as its `toString()`.
pub fn runtime_exception(cause: &str) -> CliError {
    CliError::exception("java.lang.RuntimeException", cause)
}

/// Kafka's `printError`.
pub fn print_error(ui: &mut Ui, message: &str) -> CliResult {
    ui.print_problem(&ui.worded(format!("\nError: {message}"), format!("Error: {message}")))
}

/// Prints the exception that ended a command.
///
/// # Errors
/// Stdout or stderr cannot be written.
pub fn print_failure(ui: &mut Ui, kind: Kind, options: &Parsed, e: &ApiError) -> CliResult {
    let in_kafkas_way = |ui: &mut Ui| {
        if let Ok(choice) = ConnectionOptions::of(options).and_then(|given| Choice::new(ui, given)) {
            log_client_error(ui, choice.connect_config(), e)?;
        }
        print_error(
            ui,
            &format!("Executing {} group command failed due to {}", kind.name(), e.text()),
        )?;
        ui.print_err(&e.to_string())
    };
    ui.report(without_exceptions(e.text()), in_kafkas_way)?;
    ui.advise(e)
}

/// All values of an option as numbers (jopt-simple converts them when they are read).
fn longs(p: &Parsed, option: &Opt) -> Result<Vec<i64>, OptError> {
    let number = |v: &str| {
        let parsed = v.strip_prefix('+').unwrap_or(v).parse();
        parsed.map_err(|_| OptError::CannotParse {
            value: v.to_string(),
            name: option.name,
        })
    };
    p.values(option).map(number).collect()
}

/// The first error among the items.
pub fn first_error<'i, K: 'i, V: 'i>(
    items: impl IntoIterator<Item = &'i (K, Result<V, AdminError>)>,
) -> Option<&'i AdminError> {
    items.into_iter().find_map(|(_, r)| r.as_ref().err())
}

/// The groups' committed offsets. Fails on the first error.
///
/// # Errors
/// The error of the first group that failed.
pub async fn committed_offsets(admin: &Admin, groups: &[String]) -> Result<HashMap<String, GroupOffsets>, AdminError> {
    let requests: Vec<_> = groups.iter().map(|g| (g.clone(), None)).collect();
    let items = admin.list_group_offsets(&requests, false).await;
    match first_error(&items) {
        Some(e) => Err(e.clone()),
        None => Ok(items.into_iter().filter_map(|(g, r)| Some((g, r.ok()?))).collect()),
    }
}

/// The value, or `-` if it is missing.
pub fn or_dash<T: ToString>(value: Option<T>) -> String {
    value.map_or_else(|| "-".to_string(), |v| v.to_string())
}

/// The width of a column: of its widest value as Java counts characters (UTF-16 units), but at least `min`.
pub fn widest<'a>(min: usize, values: impl IntoIterator<Item = &'a str>) -> usize {
    let java_len = |s: &str| s.encode_utf16().count();
    values.into_iter().map(java_len).fold(min, usize::max)
}
