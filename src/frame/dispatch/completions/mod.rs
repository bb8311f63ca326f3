//! Shell completion: `kt completions SHELL` prints a small script that asks `kt` itself for candidates, so they include
//! the topics, groups, brokers and contexts that exist.

mod quoting;

use std::ffi::{OsStr, OsString};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use clap::builder::PossibleValue;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate, PathCompleter, ValueCompleter};
use clap_complete::env::CompleteEnv;
use kt_client::admin::{DescribeClusterOptions, ListGroupsOptions};
use kt_client::net::route;
use kt_formats::printable;
use quoting::Line;

use super::arrange::Line as Arranged;
use super::tokens::{self, Token};
use super::tree::{self, Deprecated};
use super::{aliases, multicall, registry};
use crate::args::configs;
use crate::args::configs::EntityType;
use crate::args::tool::Purpose;
use crate::args::tool::Tool;
use crate::cluster::contexts_file::Contexts;
use crate::cluster::{Access, Choice, ConnectionOptions, Session, Target};
use crate::definition::{Command, Effect, Runtime, Verb};
use crate::process::files::write_atomically;
use crate::process::runtime;
use crate::{CliError, CliResult, Dialect, Invocation, Opt, Ui};

pub static COMMAND: Command = Command {
    name: "completions",
    about: "Print the completion script of a shell",
    purpose: Purpose::Setup,
    examples: &[("kt completions bash", "Print the script for bash")],
    effect: Effect::Other,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const CONNECTS: bool = false;
    const HAS_FORMATS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, _: &Session, args: Self) -> CliResult {
        run(ui, &args)
    }
}

/// The variable with which the scripts ask for candidates.
const VARIABLE: &str = "KT_COMPLETE";

/// From bash: the line up to the cursor, and the end of it that a candidate replaces.
const LINE_VARIABLE: &str = "KT_COMPLETE_LINE";
const WORD_VARIABLE: &str = "KT_COMPLETE_WORD";

/// The longest that the shell waits for the cluster.
const LOOKUP_TIMEOUT: Duration = Duration::from_millis(250);

/// How long names from the cluster are reused.
const CACHE_TTL: Duration = Duration::from_secs(10);

#[derive(Debug, clap::Args)]
pub struct Args {
    /// bash, zsh or fish.
    #[arg(value_parser = [PossibleValue::new("bash"), PossibleValue::new("zsh"), PossibleValue::new("fish")])]
    shell: String,
}

/// Prints the script for a shell.
pub fn run(ui: &mut Ui, args: &Args) -> CliResult {
    let script = script(&args.shell)?;
    ui.out().write_all(&script)?;
    Ok(())
}

/// # Errors
/// The shell is unknown.
pub fn script(shell: &str) -> CliResult<Vec<u8>> {
    let template = match shell {
        "bash" => include_str!("kt.bash"),
        "zsh" => include_str!("kt.zsh"),
        "fish" => include_str!("kt.fish"),
        _ => {
            return Err(CliError::usage(format!(
                "no completion for {shell}; use bash, zsh or fish"
            )));
        }
    };

    let has_table = |tool: &&Tool| !tool.opts.is_empty() || !tool.commands.is_empty();
    let scripts = registry::listed_scripts().filter(|tool| !tool.script.is_empty());
    let links: Vec<_> = scripts
        .filter(has_table)
        .map(|tool| format!("{0}.sh {0}", tool.script))
        .collect();

    Ok(template.replace("KAFKA_SCRIPTS", &links.join(" ")).into_bytes())
}

/// Answers a completion script. Returns false if this is an ordinary call.
pub fn answer(argv: &[OsString]) -> bool {
    let Some(shell) = std::env::var_os(VARIABLE) else {
        return false;
    };
    let here = std::env::current_dir().ok();
    let words = words();
    // A shell would not show an error, so `kt` drops it.
    if shell == "bash" && !words.is_empty() {
        let _ = answer_bash(&words, here.as_deref());
        return true;
    }
    let program = argv.iter().take(1).cloned().chain(["--".into()]);
    let done = CompleteEnv::with_factory(command)
        .var(VARIABLE)
        .try_complete(program.chain(words.into_iter().map(OsString::from)), here.as_deref());
    done.unwrap_or(true)
}

/// What the line that is being completed may have.
fn command() -> clap::Command {
    let words = typed_words();
    let command = script_in(&words).map_or_else(of_kt, tree::of_script);

    if words.last().is_some_and(|word| word.starts_with('-')) {
        return command;
    }
    prefer_words(command.disable_help_flag(true).disable_version_flag(true))
}

/// The script whose link begins the line.
fn script_in(words: &[String]) -> Option<&'static Tool> {
    multicall::script_of_file(words.first()?)
}

/// Hides the options where a verb or a name may follow. clap offers hidden candidates only if there are no others.
fn prefer_words(command: clap::Command) -> clap::Command {
    if !command.has_subcommands() && command.get_positionals().next().is_none() {
        return command;
    }

    command
        .mut_args(|arg| if arg.is_positional() { arg } else { arg.hide(true) })
        .mut_subcommands(prefer_words)
}

/// The commands, with the forms that are handled before clap's parser runs.
fn of_kt() -> clap::Command {
    let root = tree::sorted(tree::flattened(Deprecated::Hidden));
    let visible = root.get_subcommands().filter(|command| !command.is_hide_set());
    let names: Vec<String> = visible.map(|command| command.get_name().to_owned()).collect();

    let help = clap::Command::new("help")
        .about("Show a command's help, or search the manual")
        .arg(clap::Arg::new("WORD").value_parser(names))
        .arg(clap::arg!(--all "List all commands"))
        .arg(clap::arg!(--json "Describe all commands as JSON"));

    let globals = tree::global_options();
    let globals = globals.get_arguments().filter(|arg| arg.get_long() != Some("help"));

    root.disable_help_subcommand(true)
        .subcommand(help)
        .args(globals.map(|arg| add_completer(arg.clone().global(false), "")))
        .mut_subcommand("broker", |broker| {
            broker.subcommand(clap::Command::new("list").about("The same as 'kt brokers list'"))
        })
}

/// Lets the arguments of a clap command complete the names that they take.
pub(super) fn add_to_arguments(command: clap::Command, noun: &str) -> clap::Command {
    // A context that is being added does not exist yet.
    let is_new_name = noun == "context" && command.get_name() == "add";
    let after_entity = match (noun, command.get_name()) {
        ("configs" | "topics", "alter") | ("topics", "create") => Some(Values::ConfigsToSet),
        ("configs", "get" | "unset") => Some(Values::Configs),
        _ => None,
    };

    command
        .mut_args(|arg| match after_entity {
            _ if is_new_name => arg,
            Some(keys) if arg.is_positional() => arg.add(of_topic_and_then(keys)),
            _ => add_completer(arg, noun),
        })
        .mut_subcommands(|below| add_to_arguments(below, noun))
}

/// Completes `TOPIC KEY...`, where an option may name the entity instead.
fn of_topic_and_then(keys: Values) -> ArgValueCompleter {
    ArgValueCompleter::new(move |prefix: &OsStr| {
        let words = words();
        let finished = words.get(1..words.len().saturating_sub(1)).unwrap_or_default();

        let found = if names_entity(finished) {
            candidates(keys, prefix)
        } else {
            Vec::new()
        };
        if found.is_empty() {
            return candidates(Values::Topics, prefix);
        }
        found
    })
}

pub(super) fn add_completer(arg: clap::Arg, noun: &str) -> clap::Arg {
    let value_name = arg.get_value_names().and_then(|names| names.first());
    let value_name = value_name.map_or("", |name| name.as_str());

    // In `kt connect`, for example, `--config` takes no configs of topics.
    let has_own_names = registry::command(noun).is_some() && registry::script(noun).is_none();

    let values = match (noun, arg.get_long(), value_name) {
        ("broker-ctl", None, "COMMAND") => return arg.add(of_control_commands()),
        ("chaos" | "dev", None, "COMMAND") => return arg.add(ArgValueCompleter::new(PathCompleter::any())),
        (_, _, "FILE") => return arg.value_hint(clap::ValueHint::FilePath),
        // These start a broker of their own.
        ("broker" | "chaos" | "dev", ..) => None,
        ("context" | "cluster", None, _) => Some(Values::Contexts),
        (_, _, "TOPIC") => Some(Values::Topics),
        (_, _, "GROUP") => Some(Values::Groups),
        (_, _, "BROKER") => Some(Values::Brokers),
        (_, _, "USER") => Some(Values::Users),
        (_, _, "OPERATION") => Some(Values::Words(OPERATIONS)),
        ("groups" | "consumer-groups", _, "STATES") => Some(Values::Words(GROUP_STATES)),
        (_, Some(long), _) if !has_own_names || ["context", "output"].contains(&long) => values_of(long),
        _ => None,
    };

    match values.filter(|_| arg.get_action().takes_values()) {
        Some(values) => arg.add(ArgValueCompleter::new(move |prefix: &OsStr| candidates(values, prefix))),
        None => arg,
    }
}

/// The words of the command line that is being completed, with the command first and in full.
fn words() -> Vec<String> {
    let mut words = typed_words();
    if script_in(&words).is_some() {
        return words;
    }

    // The shell counts the words.
    if let [_, finished @ .., _] = &mut words[..]
        && let Some(line) = Arranged::read(finished)
    {
        let arranged = [line.path(), tokens::join(&line.tokens)].concat();

        if arranged.len() == finished.len() {
            finished.clone_from_slice(&arranged);
        }
    }
    words
}

/// Whether the words of an unfinished line name a topic or another entity yet.
fn names_entity(words: &[String]) -> bool {
    let is_entity = |token: &Token| {
        let name = token.long().unwrap_or_default().trim_end_matches("-defaults");
        let is_type = EntityType::ALL.iter().any(|entity_type| entity_type.option() == name);

        matches!(token, Token::Word(_)) || is_type || ["entity-name", "entity-default"].contains(&name)
    };

    Arranged::read(words).is_some_and(|line| line.tokens.iter().any(is_entity))
}

/// The words as they were typed, without quotes.
fn typed_words() -> Vec<String> {
    if let Ok(text) = std::env::var(LINE_VARIABLE) {
        let Line { mut finished, last, .. } = Line::parse(&text);
        finished.push(last);
        return finished;
    }
    let given = std::env::args_os().skip_while(|word| word != "--").skip(1);
    let unquoted = |word: OsString| {
        let (word, line) = (word.to_string_lossy(), Line::parse(&word.to_string_lossy()));
        // Fish has removed the quotes of all but the last word.
        if line.finished.is_empty() {
            line.last
        } else {
            word.into_owned()
        }
    };
    given.map(unquoted).collect()
}

fn answer_bash(words: &[String], here: Option<&Path>) -> std::io::Result<()> {
    let variable = |name: &str| std::env::var(name).ok();
    let (line, replaced) = (variable(LINE_VARIABLE), variable(WORD_VARIABLE));
    let kept = line
        .as_deref()
        .zip(replaced)
        .and_then(|(line, replaced)| line.strip_suffix(&replaced));
    let kept = Line::parse(kept.unwrap_or_default());
    // The script that clap writes for bash, which users may have installed, passes these instead.
    let index = variable("_CLAP_COMPLETE_INDEX").and_then(|index| index.parse().ok());
    let separator = variable("_CLAP_IFS").unwrap_or_else(|| "\n".to_owned());

    let found = if line.is_some_and(|line| Line::parse(&line).is_redirection) {
        let typed = words.last().map_or("", String::as_str);
        PathCompleter::any().complete(OsStr::new(typed))
    } else {
        let args = words.iter().map(OsString::from).collect();
        clap_complete::engine::complete(&mut command(), args, index.unwrap_or(words.len() - 1), here)?
    };

    let values = found.iter().filter_map(|candidate| candidate.get_value().to_str());
    let printable = values.filter(|value| !value.contains(printable::is_control));
    let replies: Vec<String> = printable.filter_map(|value| kept.continuation(value)).collect();
    std::io::stdout().write_all(replies.join(&separator).as_bytes())
}

/// Whether a name is safe to offer. One with a dash in front would be an option, and one with a tilde a path.
fn is_offered(name: &str) -> bool {
    !name.is_empty() && !name.starts_with(['-', '~']) && !name.contains(printable::is_control)
}

const OPERATIONS: &[&str] = &[
    "All",
    "Alter",
    "AlterConfigs",
    "ClusterAction",
    "Create",
    "Delete",
    "Describe",
    "DescribeConfigs",
    "IdempotentWrite",
    "Read",
    "Write",
];

const GROUP_STATES: &[&str] = &["CompletingRebalance", "Empty", "PreparingRebalance", "Stable"];

/// What the values of an option are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Values {
    Topics,
    Groups,
    Brokers,
    Users,
    Contexts,
    EntityTypes,
    /// The names of the type of entity that the command line selects.
    Entities,
    /// Names of configurations, of the type of entity that the command line selects.
    Configs,
    /// The same, each with the `=` before its value.
    ConfigsToSet,
    Words(&'static [&'static str]),
}

fn values_of(option: &str) -> Option<Values> {
    Some(match option {
        "topic" | "origin" => Values::Topics,
        "group" | "caught-up" => Values::Groups,
        "broker" | "broker-list" | "broker-id" | "broker-logger" => Values::Brokers,
        "user" => Values::Users,
        "context" | "cluster" => Values::Contexts,
        "output" => Values::Words(&["kafka", "table", "json", "jsonl", "csv"]),
        "isolation-level" => Values::Words(&["read_uncommitted", "read_committed"]),
        "entity-type" => Values::EntityTypes,
        "entity-name" => Values::Entities,
        "compression-codec" => Values::Words(&["none", "gzip", "snappy", "lz4", "zstd"]),
        "config" | "add-config" | "append" | "subtract" => Values::ConfigsToSet,
        "delete-config" => Values::Configs,
        _ => return None,
    })
}

/// Completes the values of an option, if they are known.
pub fn of_option(option: &Opt) -> Option<ArgValueCompleter> {
    let values = values_of(option.name)?;
    Some(ArgValueCompleter::new(move |prefix: &OsStr| candidates(values, prefix)))
}

/// Completes the words without dashes: first an action, then what it applies to.
pub fn of_words(tool: &'static Tool) -> ArgValueCompleter {
    ArgValueCompleter::new(move |prefix: &OsStr| {
        let words = words();
        let has_action = tool.verbs.iter().any(|verb| {
            words
                .iter()
                .any(|word| aliases::verbs(word).contains(&verb.name) || word.trim_start_matches('-') == verb.name)
        });
        if has_action || tool.verbs.is_empty() {
            let values = tool.subjects.first().and_then(|subject| values_of(subject.name));
            return values.map_or_else(Vec::new, |values| candidates(values, prefix));
        }
        matching(tool.verbs.iter().map(|verb| verb.name.to_owned()), prefix)
    })
}

/// Completes the commands of `kt broker-ctl`, and the names in them.
pub fn of_control_commands() -> ArgValueCompleter {
    ArgValueCompleter::new(|prefix: &OsStr| {
        let words: Vec<String> = words()
            .into_iter()
            .skip_while(|word| word != "broker-ctl")
            .skip(1)
            .collect();
        // The last word is the one to complete.
        let given: Vec<&String> = words
            .iter()
            .rev()
            .skip(1)
            .rev()
            .filter(|word| !word.starts_with('-'))
            .collect();
        let mut found: Vec<CompletionCandidate> = Vec::new();
        for (form, _) in kt_broker::control::VOCABULARY {
            let form: Vec<&str> = form.split(' ').map(|word| word.trim_matches(['[', ']', '.'])).collect();
            let is_name = |word: &str| word.starts_with(|c: char| c.is_ascii_uppercase());
            let fits = |(form, word): (&&str, &&String)| is_name(form) || form.split('|').any(|f| f == word.as_str());
            let Some(next) = form.get(given.len()).filter(|_| form.iter().zip(&given).all(fits)) else {
                continue;
            };
            found.extend(match *next {
                "TOPIC" => candidates(Values::Topics, prefix),
                "GROUP" => candidates(Values::Groups, prefix),
                "NODE" | "FROM" | "TO" => candidates(Values::Brokers, prefix),
                name if is_name(name) => Vec::new(),
                literal => matching(literal.split('|').map(str::to_owned), prefix),
            });
        }
        found.dedup();
        found
    })
}

fn matching(all: impl Iterator<Item = String>, prefix: &OsStr) -> Vec<CompletionCandidate> {
    let prefix = prefix.to_string_lossy();
    all.filter(|word| word.starts_with(&*prefix) && is_offered(word))
        .map(CompletionCandidate::new)
        .collect()
}

fn candidates(values: Values, prefix: &OsStr) -> Vec<CompletionCandidate> {
    let names = match values {
        Values::Words(words) => words.iter().map(ToString::to_string).collect(),
        Values::EntityTypes => EntityType::ALL.map(|t| t.name().to_owned()).into(),
        Values::Entities => match EntityType::selected_by(&words()) {
            EntityType::Topics => return candidates(Values::Topics, prefix),
            EntityType::Groups => return candidates(Values::Groups, prefix),
            EntityType::Users => return candidates(Values::Users, prefix),
            EntityType::Brokers | EntityType::BrokerLoggers => return candidates(Values::Brokers, prefix),
            _ => Vec::new(),
        },
        Values::Configs | Values::ConfigsToSet => {
            let end = if values == Values::ConfigsToSet { "=" } else { "" };
            let names = configs::names_for(EntityType::selected_by(&words()));

            names.map(|name| format!("{name}{end}")).collect()
        }
        Values::Contexts => Contexts::load().map_or_else(|_| Vec::new(), |all| all.contexts.into_keys().collect()),
        Values::Topics | Values::Groups | Values::Brokers | Values::Users => cached(values).unwrap_or_default(),
    };
    matching(names.into_iter(), prefix)
}

/// Names from the cluster that the command line addresses, or the last known ones if it does not answer at once.
fn cached(values: Values) -> Option<Vec<String>> {
    let target = target()?;
    // Behind two tunnels, the same servers are two clusters. A URL's login stays out of the file's name.
    let ways = route::KEYS
        .iter()
        .filter_map(|key| target.connect.props.get(key)?.rsplit('@').next());
    let file = cache_file(values, &String::from_iter(ways.chain([target.bootstrap_servers()])));
    let read = || {
        let text = std::fs::read_to_string(file.as_ref()?).ok()?;
        Some(text.lines().map(str::to_owned).collect())
    };
    let written = file.as_ref().and_then(|f| f.metadata().ok()?.modified().ok());
    if written.is_some_and(|t| SystemTime::now().duration_since(t).is_ok_and(|age| age < CACHE_TTL)) {
        return read();
    }
    let names = runtime::block_on(async {
        tokio::time::timeout(LOOKUP_TIMEOUT, names(values, &target))
            .await
            .ok()?
    });
    let Some(mut names) = names.ok()? else { return read() };
    // The cache has one name on each line.
    names.retain(|name| is_offered(name));
    if let Some(file) = &file
        && let Some(dir) = file.parent()
        && kt_formats::files::create_dir_for_owner(dir).is_ok()
    {
        // Without a cache, the next completion asks again.
        let _ = write_atomically(file, &names.join("\n"));
    }
    Some(names)
}

async fn names(values: Values, target: &Target) -> Option<Vec<String>> {
    let admin = target.admin_without_warnings().await.ok()?;
    Some(match values {
        Values::Topics => admin
            .list_topics(false)
            .await
            .ok()?
            .into_iter()
            .map(|t| t.name)
            .collect(),
        Values::Groups => {
            let listed = admin
                .list_groups(&ListGroupsOptions::default())
                .await
                .ok()?
                .all()
                .ok()?;
            listed.into_iter().map(|g| g.group_id).collect()
        }
        Values::Brokers => {
            let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await.ok()?;
            cluster.nodes.iter().map(|node| node.id.to_string()).collect()
        }
        Values::Users => kt_changes::plan::scram::all_credentials(&admin)
            .await
            .ok()?
            .into_keys()
            .collect(),
        _ => return None,
    })
}

/// The cluster that the unfinished command line addresses.
fn target() -> Option<Target> {
    let words = words();
    let value = |name: &str| {
        let long = format!("--{name}");
        words
            .iter()
            .enumerate()
            .find_map(|(i, word)| match word.strip_prefix(&long)? {
                "" => words.get(i + 1).map(String::as_str),
                inline => inline.strip_prefix('='),
            })
    };
    let after = |letter: &'static str| {
        words
            .windows(2)
            .filter(move |pair| pair[0] == letter)
            .map(|pair| pair[1].as_str())
    };
    let given = ConnectionOptions {
        servers: value("bootstrap-server").or(after("-b").next()),
        config_file: value("command-config"),
        overrides: [(route::VIA, "via"), (route::MAP, "map")]
            .into_iter()
            .filter_map(|(key, name)| Some((key, value(name)?)))
            .chain(after("-X").filter_map(|pair| pair.split_once('=')))
            .collect(),
        ..ConnectionOptions::default()
    };
    let choice = Choice::find(Dialect::Kt, value("context"), given).ok()?;
    // A warning would garble the line that is being typed.
    let silent = Ui::with_streams(Invocation::Kt, Box::new(std::io::sink()), Box::new(std::io::sink()));
    choice
        .waiting_by_itself()
        .open(&silent, &Session::default(), Access::Read)
        .ok()
}

fn cache_file(values: Values, servers: &str) -> Option<PathBuf> {
    let base = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let base = base.or_else(|| Some(kt_formats::files::home()?.join(".cache")))?;
    let cluster: String = servers
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() || c == '.' { c } else { '_' })
        .take(100)
        .collect();
    Some(base.join("kt/completions").join(format!("{cluster}-{values:?}")))
}
