//! Shell completion: `kt completions SHELL` prints a small script that asks `kt` itself for candidates, so they include
//! the topics, groups, brokers and contexts that exist.

use std::ffi::{OsStr, OsString};
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use clap::builder::PossibleValue;
use clap_complete::engine::{ArgValueCompleter, CompletionCandidate};
use clap_complete::env::{CompleteEnv, Shells};
use kt_client::admin::{DescribeClusterOptions, ListGroupsOptions};

use super::configs::{self, EntityType};
use super::connect::{Access, Choice, ConnectionOptions, Target};
use super::contexts_file::Contexts;
use super::tool::Tool;
use super::{CliError, CliResult, Invocation, Opt, Ui, native, runtime};

/// The variable with which the scripts ask for candidates.
const VARIABLE: &str = "KT_COMPLETE";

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
    let shells = Shells::builtins();
    let completer = shells
        .completer(shell)
        .ok_or_else(|| CliError::usage(format!("no completion for {shell}; use bash, zsh or fish")))?;
    let mut script = Vec::new();
    completer.write_registration(VARIABLE, "kt", "kt", "kt", &mut script)?;
    let text = String::from_utf8_lossy(&script);
    Ok(format!("{}\n", text.trim()).into_bytes())
}

/// Answers a completion script. Returns false if this is an ordinary call.
pub fn answer(argv: &[OsString]) -> bool {
    if std::env::var_os(VARIABLE).is_none() {
        return false;
    }
    let here = std::env::current_dir().ok();
    // A shell would not show an error, so `kt` drops it.
    let done = CompleteEnv::with_factory(native::command)
        .var(VARIABLE)
        .try_complete(argv.iter().cloned(), here.as_deref());
    done.unwrap_or(true)
}

/// What the values of an option are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Values {
    Topics,
    Groups,
    Brokers,
    Contexts,
    EntityTypes,
    /// Names of configurations, of the type of entity that the command line selects.
    Configs,
    Words(&'static [&'static str]),
}

fn values_of(option: &str) -> Option<Values> {
    Some(match option {
        "topic" => Values::Topics,
        "group" => Values::Groups,
        "broker" | "broker-list" | "broker-id" | "broker-logger" => Values::Brokers,
        "context" => Values::Contexts,
        "output" => Values::Words(&["kafka", "table", "json", "jsonl", "csv"]),
        "isolation-level" => Values::Words(&["read_uncommitted", "read_committed"]),
        "entity-type" => Values::EntityTypes,
        "compression-codec" => Values::Words(&["none", "gzip", "snappy", "lz4", "zstd"]),
        "config" | "add-config" | "delete-config" => Values::Configs,
        _ => return None,
    })
}

/// Completes the values of an option, if they are known.
pub fn of_option(option: &Opt) -> Option<ArgValueCompleter> {
    let values = values_of(option.name)?;
    Some(ArgValueCompleter::new(move |prefix: &OsStr| candidates(values, prefix)))
}

/// Completes the words without dashes: first an action, then what it applies to.
pub fn of_words(tool: &'static Tool) -> Option<ArgValueCompleter> {
    if tool.verbs.is_empty() && tool.subject.is_none() {
        return None;
    }
    Some(ArgValueCompleter::new(move |prefix: &OsStr| {
        let has_action = tool
            .verbs
            .iter()
            .any(|verb| std::env::args().any(|word| word == verb.name || word.trim_start_matches('-') == verb.name));
        if has_action || tool.verbs.is_empty() {
            let values = tool.subject.and_then(|subject| values_of(subject.name));
            return values.map_or_else(Vec::new, |values| candidates(values, prefix));
        }
        matching(tool.verbs.iter().map(|verb| verb.name.to_owned()), prefix)
    }))
}

/// Completes the commands of `kt broker-ctl`, and the names in them.
pub fn of_control_commands() -> ArgValueCompleter {
    ArgValueCompleter::new(|prefix: &OsStr| {
        let words: Vec<String> = std::env::args()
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
    all.filter(|word| word.starts_with(&*prefix))
        .map(CompletionCandidate::new)
        .collect()
}

fn candidates(values: Values, prefix: &OsStr) -> Vec<CompletionCandidate> {
    let names = match values {
        Values::Words(words) => words.iter().map(ToString::to_string).collect(),
        Values::EntityTypes => EntityType::ALL.map(|t| t.name().to_owned()).into(),
        Values::Configs => {
            let words: Vec<String> = std::env::args().collect();
            configs::names_for(EntityType::selected_by(&words))
                .map(str::to_owned)
                .collect()
        }
        Values::Contexts => Contexts::load().map_or_else(|_| Vec::new(), |all| all.contexts.into_keys().collect()),
        Values::Topics | Values::Groups | Values::Brokers => cached(values).unwrap_or_default(),
    };
    matching(names.into_iter(), prefix)
}

/// Names from the cluster that the command line addresses, or the last known ones if it does not answer at once.
fn cached(values: Values) -> Option<Vec<String>> {
    let target = target()?;
    let file = cache_file(values, target.bootstrap_servers());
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
    let Some(names) = names.ok()? else { return read() };
    if let Some(file) = &file
        && let Some(dir) = file.parent()
        && std::fs::create_dir_all(dir).is_ok()
    {
        // Without a cache, the next completion asks again.
        let _ = std::fs::write(file, names.join("\n"));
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
        Values::Contexts | Values::EntityTypes | Values::Configs | Values::Words(_) => return None,
    })
}

/// The cluster that the unfinished command line addresses.
fn target() -> Option<Target> {
    let words: Vec<String> = std::env::args().collect();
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
    let given = ConnectionOptions {
        servers: value("bootstrap-server"),
        config_file: value("command-config"),
        ..ConnectionOptions::default()
    };
    let choice = Choice::with_context(Invocation::Kt, value("context"), given).ok()?;
    // A warning would garble the line that is being typed.
    let silent = Ui::with_streams(Invocation::Kt, Box::new(std::io::sink()), Box::new(std::io::sink()));
    choice.waiting_by_itself().open(&silent, Access::Read).ok()
}

fn cache_file(values: Values, servers: &str) -> Option<PathBuf> {
    let base = std::env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let base = base.or_else(|| Some(PathBuf::from(std::env::var_os("HOME")?).join(".cache")))?;
    let cluster: String = servers
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() || c == '.' { c } else { '_' })
        .take(100)
        .collect();
    Some(base.join("kt/completions").join(format!("{cluster}-{values:?}")))
}
