//! `kafka-server-stop.sh`: stops the brokers on this machine, Apache Kafka's and `kt`'s, or those that a filter selects
//! (KIP-979).
//!
//! Like Kafka's script, finds them by their command lines, sends each a signal (`SIGNAL`, by default `TERM`) and does not
//! wait for them to end.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use kt_frame::args::argv::SCRIPT_OPTION;
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::process::system;
use kt_frame::server::read_properties;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Tool, Ui};
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: "kafka-server-stop",
    names: &["server-stop"],
    about: "Stops the brokers on this machine.",
    opts: opt::TABLE,
    // Without arguments, jopt-simple's tools print their help. This one stops all brokers.
    grammar: Grammar::JoptSimpleRewritten(|_, words| {
        Ok(if words.is_empty() {
            vec!["--".to_string()]
        } else {
            words
        })
    }),
    run: kt_frame::runs!(run),
    summary: "Stop the brokers on this machine",
    purpose: Purpose::Broker,
    // A test runs these examples, so none may stop a broker that the test did not start.
    examples: &[
        ("kt server-stop --dry-run", "List the brokers on this machine"),
        (
            "kt server-stop --node-id NODE",
            "Stop the broker whose configuration has this node.id",
        ),
    ],
    shapes: &[&STOPPED],
    ..Tool::DEFAULT
};

kt_frame::options! {
    DRY_RUN = Opt::flag("dry-run").extension().help("List the brokers that would be stopped, without stopping them."),
    HELP = Opt::flag("help").help("Print this help."),
    NODE_ID = Opt::value("node-id", "ID").help("Stop only brokers whose configuration has this node.id."),
    PROCESS_ROLE = Opt::value("process-role", "ROLES")
        .help("Stop only brokers whose configuration has these process.roles, as written there: broker,controller"),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

static STOPPED: Shape = Shape {
    action: "",
    columns: &[
        table::number("pid", "process id"),
        table::text("node_id", "node.id in its configuration"),
        table::text("process_roles", "process.roles in its configuration"),
        table::text("config", "its configuration file"),
        table::ERROR,
    ],
};

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let p = &line.options;
    let (node_id, roles) = (p.value(opt::NODE_ID)?, p.value(opt::PROCESS_ROLE)?);
    if node_id.is_some() && roles.is_some() {
        let text = "When both node-id and process-role are provided, the value for node-id will take precedence";
        match ui.format() {
            Format::Kafka => writeln!(ui.out(), "{text}")?,
            _ => ui.print_err(text)?,
        }
    }
    let filter = match (node_id, roles) {
        (Some(id), _) => Some(("node.id", id)),
        (None, Some(roles)) => Some(("process.roles", roles)),
        (None, None) => None,
    };
    let signal = signal(&std::env::var("SIGNAL").unwrap_or_default())?;
    let servers: Vec<Server> = processes()?.into_iter().filter_map(Server::from_process).collect();
    if servers.is_empty() {
        let text = "No kafka server to stop";
        if ui.format() != Format::Kafka {
            return Err(CliError::failed(text));
        }
        writeln!(ui.out(), "{text}")?;
        return Err(CliError::reported());
    }
    let is_chosen = |s: &Server| filter.is_none_or(|(key, value)| s.settings.get(key).is_some_and(|v| v == value));
    let chosen: Vec<Server> = servers.into_iter().filter(is_chosen).collect();
    if let Some((key, value)) = filter
        && chosen.is_empty()
    {
        return Err(CliError::failed_with_exit_zero(format!(
            "no running broker has {key}={value}"
        )));
    }
    stop(ui, &chosen, (!p.has(opt::DRY_RUN)).then_some(signal))
}

/// Sends the signal, if any, to each server, and prints them.
fn stop(ui: &mut Ui, servers: &[Server], signal: Option<i32>) -> CliResult {
    let mut sheet = Sheet::new(&STOPPED);
    let mut failed = false;
    for s in servers {
        let error = signal
            .and_then(|signal| system::send_signal(s.pid, signal).err())
            .map(|e| e.to_string());
        if let Some(e) = &error {
            failed = true;
            ui.print_err(&format!("cannot stop process {}: {e}", s.pid))?;
        }
        let config = s.config.as_ref().map(|path| path.display().to_string());
        let (node_id, roles) = (s.settings.get("node.id"), s.settings.get("process.roles"));
        sheet.push(vec![
            json!(s.pid),
            json!(node_id),
            json!(roles),
            json!(config),
            json!(error),
        ]);
    }
    if ui.format() != Format::Kafka || signal.is_none() {
        sheet.print(ui)?;
    }
    match failed {
        true => Err(CliError::reported()),
        false => Ok(()),
    }
}

/// Signals the processes in which `kt` runs a script, and returns their number.
pub(super) fn stop_script(script: &str) -> CliResult<usize> {
    let signal = signal(&std::env::var("SIGNAL").unwrap_or_default())?;
    let is_script = |word: &str| file_name(word).trim_end_matches(".sh") == script;

    let mut running = processes()?;
    running.retain(|process| match &process.args[..] {
        [program, first, ..] => is_script(program) || (file_name(program) == "kt" && is_script(first)),
        _ => false,
    });

    for process in &running {
        system::send_signal(process.pid, signal)?;
    }
    Ok(running.len())
}

/// Parses a signal like `kill -s`: `TERM`, `SIGTERM` or `15`. Nothing means `TERM`.
fn signal(name: &str) -> CliResult<i32> {
    let upper = name.to_uppercase();
    let short = upper.strip_prefix("SIG").unwrap_or(&upper);
    let wanted = if short.is_empty() { "TERM" } else { short };
    let named = system::SIGNALS
        .iter()
        .find(|(known, _)| *known == wanted)
        .map(|(_, signal)| *signal);
    named
        .or_else(|| name.parse().ok())
        .ok_or_else(|| CliError::usage(format!("SIGNAL={name}: unknown signal")))
}

/// A process and its command line.
#[derive(Debug)]
struct Process {
    pid: i32,
    args: Vec<String>,
    /// Unknown on systems without `/proc`.
    dir: Option<PathBuf>,
}

/// All processes except this one.
fn processes() -> io::Result<Vec<Process>> {
    let this_pid = i32::try_from(std::process::id()).unwrap_or(0);
    let mut all = match Path::new("/proc/self/cmdline").exists() {
        true => processes_in_proc()?,
        false => processes_of_system()?,
    };
    all.retain(|p| p.pid != this_pid);

    // What a link has started then looks like a program with the script's name.
    for process in &mut all {
        if process.args.get(1).is_some_and(|word| word == SCRIPT_OPTION) {
            process.args.drain(..2);
        }
    }

    all.sort_by_key(|p| p.pid);
    Ok(all)
}

fn processes_in_proc() -> io::Result<Vec<Process>> {
    let mut all = Vec::new();
    for entry in std::fs::read_dir("/proc")? {
        let entry = entry?;
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse().ok()) else {
            continue;
        };
        // A process may end at any time.
        let Ok(line) = std::fs::read(entry.path().join("cmdline")) else {
            continue;
        };
        let words = line
            .split(|byte| *byte == 0)
            .map(|word| String::from_utf8_lossy(word).into_owned());
        let mut args: Vec<String> = words.collect();
        args.pop();
        let dir = std::fs::read_link(entry.path().join("cwd")).ok();
        all.push(Process { pid, args, dir });
    }
    Ok(all)
}

#[cfg(windows)]
fn processes_of_system() -> io::Result<Vec<Process>> {
    let process = |found: &sysinfo::Process| {
        let mut args = Vec::from_iter(found.cmd().iter().map(|word| word.to_string_lossy().into_owned()));
        if let Some(program) = args.first_mut() {
            *program = program.to_lowercase().trim_end_matches(".exe").replace('\\', "/");
        }
        Process {
            pid: found.pid().as_u32().cast_signed(),
            args,
            dir: found.cwd().map(Path::to_owned),
        }
    };

    let system = sysinfo::System::new_all().map_err(io::Error::other)?;
    Ok(system.processes().values().map(process).collect())
}

#[cfg(unix)]
fn processes_of_system() -> io::Result<Vec<Process>> {
    let output = std::process::Command::new("ps")
        .args(["-axww", "-o", "pid=,args="])
        .output()?;
    let process = |line: &str| {
        let mut words = line.split_whitespace().map(String::from);
        let pid = words.next()?.parse().ok()?;
        let (args, dir) = (words.collect(), None);
        Some(Process { pid, args, dir })
    };
    Ok(String::from_utf8_lossy(&output.stdout)
        .lines()
        .filter_map(process)
        .collect())
}

/// A running broker.
#[derive(Debug)]
struct Server {
    pid: i32,
    config: Option<PathBuf>,
    /// Its configuration file with the settings of its command line.
    settings: BTreeMap<String, String>,
}

impl Server {
    /// Returns `None` for a process that is not a broker.
    fn from_process(process: Process) -> Option<Self> {
        let CommandLine { config, overrides } = CommandLine::parse(&process.args)?;
        let config = config.map(|path| process.dir.unwrap_or_default().join(path));
        // Without a readable file, filters see only the settings on the broker's command line.
        let file = config.as_deref().map(read_properties);
        let mut settings = file.and_then(Result::ok).unwrap_or_default();
        settings.extend(overrides);
        Some(Self {
            pid: process.pid,
            config,
            settings,
        })
    }
}

/// What a broker's command line says about its configuration.
#[derive(Debug, Default, PartialEq, Eq)]
struct CommandLine {
    config: Option<String>,
    overrides: Vec<(String, String)>,
}

impl CommandLine {
    /// Returns `None` if the command line does not start a broker.
    fn parse(args: &[String]) -> Option<Self> {
        let program = args.first()?;
        let name = file_name(program);
        let starts_with = |command: &str| args.get(1).is_some_and(|word| word == command);
        let is_kt = name == "kt" || std::env::current_exe().is_ok_and(|exe| file_name(&exe.to_string_lossy()) == name);
        // `java ... kafka.Kafka server.properties`, which Kafka's script starts.
        let class = args.iter().position(|word| word == "kafka.Kafka");
        if let Some(class) = class.filter(|_| args.iter().any(|word| word.contains("java"))) {
            return Some(Self::options(&args[class + 1..], true));
        }
        if name.strip_suffix(".sh").unwrap_or(&name) == "kafka-server-start" {
            return Some(Self::options(&args[1..], true));
        }
        if is_kt && starts_with("server-start") {
            return Some(Self::options(&args[2..], true));
        }
        (is_kt && starts_with("broker")).then(|| Self::options(&args[2..], false))
    }

    /// `has_file`: whether the first word that is not an option is the configuration file.
    fn options(args: &[String], has_file: bool) -> Self {
        let mut found = Self::default();
        let mut words = args.iter();
        while let Some(word) = words.next() {
            let (name, inline) = match word.split_once('=') {
                Some((name, value)) if word.starts_with("--") => (name, Some(value.to_string())),
                _ => (word.as_str(), None),
            };
            match name {
                "--override" => {
                    let pair = inline.or_else(|| words.next().cloned()).unwrap_or_default();
                    if let Some((key, value)) = pair.split_once('=') {
                        found.overrides.push((key.trim().to_string(), value.trim().to_string()));
                    }
                }
                "--config" => found.config = inline.or_else(|| words.next().cloned()),
                _ if has_file && found.config.is_none() && !word.starts_with('-') => found.config = Some(word.clone()),
                _ => {}
            }
        }
        found
    }
}

fn file_name(path: &str) -> String {
    Path::new(path)
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config_of(line: &str) -> Option<(String, String)> {
        let args: Vec<String> = line.split(' ').map(String::from).collect();
        let found = CommandLine::parse(&args)?;
        let overrides: Vec<String> = found.overrides.iter().map(|(k, v)| format!("{k}={v}")).collect();
        Some((found.config.unwrap_or_default(), overrides.join(" ")))
    }

    #[test]
    fn brokers_are_found_by_their_command_lines() {
        let found = |config: &str, overrides: &str| Some((config.to_string(), overrides.to_string()));
        let java = "/usr/bin/java -Xmx1G -cp libs/* kafka.Kafka server.properties --override node.id=2";
        assert_eq!(config_of(java), found("server.properties", "node.id=2"));
        assert_eq!(
            config_of("kt server-start -daemon s.properties"),
            found("s.properties", "")
        );
        assert_eq!(
            config_of("bin/kafka-server-start.sh s.properties"),
            found("s.properties", "")
        );
        assert_eq!(
            config_of("/opt/kt broker --port 9092 --config=s.properties --override=node.id=3"),
            found("s.properties", "node.id=3")
        );
        assert_eq!(config_of("kt broker"), found("", ""));
        for other in [
            "grep kafka.Kafka",
            "/bin/bash bin/kafka-server-start.sh s.properties",
            "kt topics --list",
            "java -cp libs/* org.apache.kafka.tools.TopicCommand",
            "vi kafka-server-start.sh",
            "broker",
        ] {
            assert_eq!(config_of(other), None, "{other}");
        }
    }

    #[test]
    fn signals_have_names_and_numbers() {
        let parsed = ["", "TERM", "sigint", "9"].map(|name| signal(name).unwrap());
        assert_eq!(parsed, [libc::SIGTERM, libc::SIGTERM, libc::SIGINT, 9]);
        assert!(signal("FROB").is_err());
    }
}
