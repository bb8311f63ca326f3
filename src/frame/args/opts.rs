//! Option tables, and a parser that works like jopt-simple 5.0.4, which Kafka's tools use.
//!
//! Options start with one dash or two, and may be written `--name value` or `--name=value`. A required value consumes
//! the next word whatever it looks like, an optional one only if the word does not look like an option. Positional
//! words are ignored. Values are converted when they are read. `kt TOOL` also accepts unique prefixes of names, and
//! extensions: options that the script does not have. Its one-letter options are written as with getopt: `-n1`, `-HF`.

use std::fmt;

use super::kind::OptionKind;
use crate::{CliError, CliResult, Dialect, Invocation};

/// Defines the options of a tool in a module `opt`: a constant for each, and `TABLE`, which lists them.
///
/// ```ignore
/// options! {
///     TOPIC = Opt::value("topic", "String: topic").help("The topic."),
/// }
/// // options.value(opt::TOPIC)
/// ```
#[macro_export]
macro_rules! options {
    ($($name:ident = $opt:expr),* $(,)?) => {
        pub mod opt {
            #[allow(unused_imports, reason = "the definitions may use what is in scope")]
            use super::*;
            $(pub const $name: &$crate::Opt = &$opt;)*
            #[allow(dead_code, reason = "sub-commands may choose from the options instead")]
            pub const TABLE: &[$crate::Opt] = &[$(*$name),*];
        }
    };
}

/// Whether an option takes a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arity {
    Flag,
    Required,
    Optional,
}

/// One option of a tool.
#[derive(Clone, Copy, Debug)]
pub struct Opt {
    /// The name without dashes.
    pub name: &'static str,
    /// Of the tools that use jopt-simple, only `kt TOOL` has it.
    pub short: Option<char>,
    pub arity: Arity,
    /// The value's name in help: `String: server to connect to`.
    pub value_name: &'static str,
    pub help: &'static str,
    pub default: Option<&'static str>,
    /// Whether the parser itself requires it (`OptionSpecBuilder.required()`).
    pub required: bool,
    pub deprecated: bool,
    /// Whether it is an extension, which only `kt TOOL` accepts.
    pub extension: bool,
    /// What the checks under `kt` must know about it.
    pub kind: Option<OptionKind>,
    /// Its other names under `kt`.
    pub aliases: &'static [&'static str],
}

/// Options are equal if their names are.
impl PartialEq for Opt {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Eq for Opt {}

/// Prints the name.
impl fmt::Display for Opt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl Opt {
    const fn new(name: &'static str, arity: Arity, value_name: &'static str) -> Self {
        Self {
            name,
            short: None,
            arity,
            value_name,
            help: "",
            default: None,
            required: false,
            deprecated: false,
            extension: false,
            kind: None,
            aliases: &[],
        }
    }

    /// An option without a value.
    pub const fn flag(name: &'static str) -> Self {
        Self::new(name, Arity::Flag, "")
    }

    /// An option with a value.
    pub const fn value(name: &'static str, value_name: &'static str) -> Self {
        Self::new(name, Arity::Required, value_name)
    }

    /// Whether the value is a number. An optional number consumes only a number, which may be negative.
    pub(crate) fn is_number(&self) -> bool {
        ["Long", "Integer"].iter().any(|kind| self.value_name.starts_with(kind))
    }

    /// An option whose value may be omitted.
    pub const fn optional(name: &'static str, value_name: &'static str) -> Self {
        Self::new(name, Arity::Optional, value_name)
    }

    pub const fn help(mut self, help: &'static str) -> Self {
        self.help = help;
        self
    }

    pub const fn default(mut self, value: &'static str) -> Self {
        self.default = Some(value);
        self
    }

    pub const fn required(mut self) -> Self {
        self.required = true;
        self
    }

    pub const fn deprecated(mut self) -> Self {
        self.deprecated = true;
        self
    }

    /// Marks an extension, which Kafka's script does not have.
    pub const fn extension(mut self) -> Self {
        self.extension = true;
        self
    }

    pub const fn kind(mut self, kind: OptionKind) -> Self {
        self.kind = Some(kind);
        self
    }

    pub const fn aliases(mut self, aliases: &'static [&'static str]) -> Self {
        self.aliases = aliases;
        self
    }

    pub const fn short(mut self, short: char) -> Self {
        self.short = Some(short);
        self
    }
}

/// Options that many tools have, to look up their values. Each tool has its own help for them.
pub const BOOTSTRAP_SERVER: &Opt = &Opt::value("bootstrap-server", "");
pub const BOOTSTRAP_CONTROLLER: &Opt = &Opt::value("bootstrap-controller", "");
pub const COMMAND_CONFIG: &Opt = &Opt::value("command-config", "");
pub const HELP: &Opt = &Opt::flag("help");
pub const VERSION: &Opt = &Opt::flag("version");

/// The options that choose a cluster.
pub const CONNECTION: [&Opt; 3] = [BOOTSTRAP_SERVER, BOOTSTRAP_CONTROLLER, COMMAND_CONFIG];

/// Options that every `kt TOOL` has.
pub const OUTPUT: &Opt = &Opt::value("output", "FORMAT")
    .short('o')
    .extension()
    .help("Output format: kafka, table, json, jsonl or csv.");
pub const CONTEXT: &Opt = &Opt::value("context", "NAME")
    .extension()
    .help("Context to use instead of the current one.");
pub const YES: &Opt = &Opt::flag("yes")
    .extension()
    .help("Do not ask for confirmation, and allow changes to a protected context.");
pub const ACCEPT: &Opt = &Opt::value("accept", "ID")
    .extension()
    .help("Do what kt has refused as a harm. The refusal names its ID. Repeatable.");
pub const NO_PAGER: &Opt = &Opt::flag("no-pager")
    .extension()
    .help("Do not use a pager for output that is longer than the screen.");
pub const WAIT: &Opt = &Opt::value("wait", "DURATION")
    .kind(OptionKind::Duration)
    .extension()
    .help("How long to wait for a cluster that does not respond, e.g. 60s or 5m (10s by default).");
pub const VIA: &Opt = &Opt::value("via", "URL")
    .extension()
    .help("Reach the cluster through ssh://USER@HOST, kubectl://NAMESPACE, socks5://HOST:PORT or http://HOST:PORT.");
pub const MAP: &Opt = &Opt::value("map", "ADVERTISED=REACHABLE")
    .extension()
    .help("Connect to a different HOST[:PORT] from the one a broker advertises. * matches anything. Repeatable.");
pub const PROPERTY: &Opt = &Opt::value("command-property", "KEY=VALUE")
    .short('X')
    .extension()
    .help("Set a client property. It overrides the context and --command-config. Repeatable.");
/// The options that say how a cluster is reached.
pub const ROUTE: [&Opt; 2] = [VIA, MAP];
pub const JQ: &Opt = &Opt::value("jq", "EXPRESSION")
    .extension()
    .help("Pass the JSON output through an expression in jq's language. Strings are printed without quotes.");
/// Of the tools that change a cluster, and lack one of Kafka's.
pub const DRY_RUN: &Opt = &Opt::flag("dry-run")
    .extension()
    .help("Only validate, and preview what would change.");
pub const COMMON: &[Opt] = &[*OUTPUT, *JQ, *CONTEXT, *YES, *WAIT, *VIA, *MAP, *NO_PAGER];

/// If an option chooses the cluster, the name that it has in all commands.
pub(crate) fn as_connection_option(long: &str) -> Option<&'static str> {
    let options = CONNECTION.into_iter().chain([CONTEXT, VIA, MAP, PROPERTY]);

    match long {
        "producer.config" | "consumer.config" => Some(COMMAND_CONFIG.name),
        "producer-property" | "consumer-property" => Some(PROPERTY.name),
        _ => options.map(|option| option.name).find(|name| *name == long),
    }
}

/// A tool's options, and the common ones that it does not replace.
pub fn with_common<'a>(of_tool: impl IntoIterator<Item = &'a Opt>) -> Vec<&'a Opt> {
    let mut all = Vec::from_iter(of_tool);
    let common = Vec::from_iter(COMMON.iter().filter(|common| !all.contains(common)));
    all.extend(common);
    all
}

/// How `kt` asks for an action if none is given.
pub fn choose(names: &[&str]) -> String {
    match names.split_last() {
        Some((last, rest)) if !rest.is_empty() => format!("choose one action: {} or {last}", rest.join(", ")),
        _ => format!("choose one action: {}", names.join("")),
    }
}

/// A parse or conversion error, worded as in jopt-simple.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OptError {
    Unrecognized(String),
    MissingArgument(&'static str),
    MissingRequired(Vec<&'static str>),
    Multiple(&'static str),
    CannotParse { value: String, name: &'static str },
    Unavailable(Vec<&'static str>),
}

impl OptError {
    /// The class of jopt-simple's exception.
    pub fn exception(&self) -> &'static str {
        match self {
            Self::Unrecognized(_) => "joptsimple.UnrecognizedOptionException",
            Self::MissingArgument(_) => "joptsimple.OptionMissingRequiredArgumentException",
            Self::MissingRequired(_) => "joptsimple.MissingRequiredOptionsException",
            Self::Multiple(_) => "joptsimple.MultipleArgumentsForOptionException",
            Self::CannotParse { .. } => "joptsimple.OptionArgumentConversionException",
            Self::Unavailable(_) => "joptsimple.UnavailableOptionException",
        }
    }
}

impl fmt::Display for OptError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unrecognized(name) => write!(f, "{name} is not a recognized option"),
            Self::MissingArgument(name) => write!(f, "Option {name} requires an argument"),
            Self::MissingRequired(names) => write!(f, "Missing required option(s) [{}]", names.join(", ")),
            Self::Multiple(name) => write!(
                f,
                "Found multiple arguments for option {name}, but you asked for only one"
            ),
            Self::CannotParse { value, name } => write!(f, "Cannot parse argument '{value}' of option {name}"),
            Self::Unavailable(names) => {
                write!(
                    f,
                    "Option(s) [{}] are unavailable given other options on the command line",
                    names.join(", ")
                )
            }
        }
    }
}

impl std::error::Error for OptError {}

/// A parsed command line.
#[derive(Clone, Debug, Default)]
pub struct Parsed {
    /// The options in the order given, with their values.
    given: Vec<(&'static Opt, Option<String>)>,
    /// Words that do not belong to an option, including all words after `--`. Kafka's tools ignore them.
    pub positional: Vec<String>,
    /// Whether the command finds a cluster without being told, as `kt TOOL` does.
    finds_cluster: bool,
}

/// Parses `argv` (without the program's name).
///
/// # Errors
/// An unknown option or a missing value. For scripts also a missing required option, without `--help` or `--version`.
pub fn parse(opts: &'static [Opt], invocation: Invocation, argv: &[String]) -> Result<Parsed, OptError> {
    let dialect = invocation.dialect();
    let mut parsed = Parsed {
        finds_cluster: dialect.has_extensions(),
        ..Parsed::default()
    };
    let mut words = argv.iter().peekable();
    while let Some(word) = words.next() {
        if word == "--" {
            parsed.positional.extend(words.cloned());
            break;
        }
        if !looks_like_option(word) {
            parsed.positional.push(word.clone());
            continue;
        }
        let (name, inline) = match word.trim_start_matches('-').split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (word.strip_prefix("--").or(word.strip_prefix('-')).unwrap_or(word), None),
        };
        let opt = lookup(opts, dialect, word, name)?;
        let value = match (opt.arity, inline) {
            (Arity::Flag, _) => None,
            (_, Some(v)) => Some(v.to_string()),
            (Arity::Required, None) => Some(words.next().ok_or(OptError::MissingArgument(opt.name))?.clone()),
            (Arity::Optional, None) if opt.is_number() => words.next_if(|w| w.parse::<i64>().is_ok()).cloned(),
            (Arity::Optional, None) => words.next_if(|w| !looks_like_option(w)).cloned(),
        };
        parsed.given.push((opt, value));
    }
    if !parsed.has(HELP) && !parsed.has(VERSION) {
        let missing: Vec<_> = opts
            .iter()
            .filter(|o| o.required && !parsed.has(o))
            .map(|o| o.name)
            .collect();
        if !missing.is_empty() && !dialect.has_extensions() {
            return Err(OptError::MissingRequired(missing));
        }
    }
    Ok(parsed)
}

fn looks_like_option(word: &str) -> bool {
    word.len() > 1 && word.starts_with('-')
}

fn lookup(opts: &'static [Opt], dialect: Dialect, word: &str, name: &str) -> Result<&'static Opt, OptError> {
    let visible = || {
        let common = if dialect.has_extensions() { COMMON } else { &[] };
        opts.iter()
            .chain(common)
            .filter(move |o| !o.extension || dialect.has_extensions())
    };
    if let Some(o) = visible().find(|o| o.name == name) {
        return Ok(o);
    }

    // After a single dash, jopt-simple parses a cluster of letters and reports the first unknown one.
    let unknown = if word.starts_with("--") || dialect.has_extensions() {
        name.to_string()
    } else {
        name.chars().take(1).collect()
    };
    Err(OptError::Unrecognized(unknown))
}

impl Parsed {
    /// Adds an option, as if it had been given.
    pub fn set(&mut self, opt: &'static Opt, value: Option<String>) {
        self.given.push((opt, value));
    }

    /// Forgets an option, as if it had not been given.
    pub fn remove(&mut self, opt: &Opt) {
        self.given.retain(|(given, _)| *given != opt);
    }

    /// Replaces an option by another one that means the same.
    pub fn rename(&mut self, old: &Opt, new: &'static Opt) {
        for (opt, _) in self.given.iter_mut().filter(|(opt, _)| *opt == old) {
            *opt = new;
        }
    }

    /// Whether the option was given.
    pub fn has(&self, opt: &Opt) -> bool {
        self.given.iter().any(|(o, _)| *o == opt)
    }

    /// Whether an option that Kafka's script requires is missing. `kt TOOL` needs none to choose a cluster.
    pub fn lacks(&self, opt: &Opt) -> bool {
        !(self.has(opt) || self.finds_cluster && CONNECTION.contains(&opt))
    }

    /// Whether the option was given to a script, which may allow it with fewer actions than `kt TOOL` does.
    pub fn has_as_script(&self, opt: &Opt) -> bool {
        self.has(opt) && !self.finds_cluster
    }

    /// Whether the option was given with a value.
    pub fn has_value(&self, opt: &Opt) -> bool {
        self.values(opt).next().is_some()
    }

    /// All values of a repeatable option, in order.
    pub fn values(&self, opt: &Opt) -> impl Iterator<Item = &str> {
        self.given
            .iter()
            .filter(move |(o, _)| *o == opt)
            .filter_map(|(_, v)| v.as_deref())
    }

    /// The option's single value, or its default.
    ///
    /// # Errors
    /// The option has more than one value.
    pub fn value(&self, opt: &Opt) -> Result<Option<&str>, OptError> {
        let mut all = self.values(opt);
        match (all.next(), all.next()) {
            (Some(_), Some(_)) => Err(OptError::Multiple(opt.name)),
            (Some(v), None) => Ok(Some(v)),
            (None, _) => Ok(opt.default),
        }
    }

    /// The option's single value, or its default, parsed as `T`.
    ///
    /// # Errors
    /// The option has more than one value, or the value does not parse.
    pub fn parsed<T: std::str::FromStr>(&self, opt: &Opt) -> Result<Option<T>, OptError> {
        match self.value(opt)? {
            None => Ok(None),
            Some(v) => match v.strip_prefix('+').unwrap_or(v).parse() {
                Ok(n) => Ok(Some(n)),
                Err(_) => Err(OptError::CannotParse {
                    value: v.to_string(),
                    name: opt.name,
                }),
            },
        }
    }

    /// The options given, in order, with their values.
    pub fn given(&self) -> impl Iterator<Item = (&'static Opt, Option<&str>)> {
        self.given.iter().map(|(o, v)| (*o, v.as_deref()))
    }

    /// Kafka's `CommandLineUtils.checkRequiredArgs`.
    ///
    /// # Errors
    /// `Missing required argument "[name]"` for the first missing option.
    pub fn require(&self, opts: &[&Opt]) -> CliResult {
        match opts.iter().find(|o| self.lacks(o)) {
            Some(opt) => {
                let text = format!("Missing required argument \"[{opt}]\"");
                Err(CliError::usage_with_help(text).with_plain_message(format!("--{opt} is missing")))
            }
            None => Ok(()),
        }
    }

    /// Kafka's `CommandLineUtils.checkInvalidArgs`: `used` cannot be combined with any of `invalid`.
    ///
    /// # Errors
    /// `Option "[used]" can't be used with option "[invalid]"`.
    pub fn forbid(&self, used: &Opt, invalid: &[&Opt]) -> CliResult {
        if !self.has(used) {
            return Ok(());
        }
        match invalid.iter().find(|o| self.has(o)) {
            Some(other) => Err(CliError::usage_with_help(format!(
                "Option \"[{used}]\" can't be used with option \"[{other}]\""
            ))
            .with_plain_message(format!("--{used} cannot be used with --{other}"))),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    crate::options! {
        LIST = Opt::flag("list"),
        TOPIC = Opt::value("topic", "String"),
        TOPICS_FILE = Opt::value("topics-file", "String"),
        PARTITIONS = Opt::value("partitions", "Integer"),
        STATE = Opt::optional("state", "String"),
        EXTRA = Opt::flag("extra").extension(),
    }

    fn read(invocation: Invocation, line: &str) -> Result<Parsed, OptError> {
        parse(
            opt::TABLE,
            invocation,
            &line.split(' ').map(String::from).collect::<Vec<_>>(),
        )
    }

    #[test]
    fn a_required_value_consumes_the_next_word() {
        let p = read(Invocation::Script, "--topic --list").unwrap();
        assert_eq!(p.value(opt::TOPIC), Ok(Some("--list")));
        assert!(!p.has(opt::LIST));
    }

    #[test]
    fn an_optional_value_does_not_consume_an_option() {
        let p = read(Invocation::Script, "--state --list").unwrap();
        assert!(p.has(opt::STATE) && p.has(opt::LIST) && !p.has_value(opt::STATE));
        assert_eq!(
            read(Invocation::Script, "--state stable").unwrap().value(opt::STATE),
            Ok(Some("stable"))
        );
    }

    #[test]
    fn one_dash_and_equals_signs_work_and_flags_drop_values() {
        let p = read(Invocation::Script, "-topic=a=b --list=false word").unwrap();
        assert_eq!(p.value(opt::TOPIC), Ok(Some("a=b")));
        assert!(p.has(opt::LIST));
        assert_eq!(p.positional, ["word"]);
        let p = read(Invocation::Script, "--topic= --list").unwrap();
        assert_eq!(p.value(opt::TOPIC), Ok(Some("")));
        assert!(p.has(opt::LIST));
    }

    #[test]
    fn errors_match_jopt_simples() {
        let text = |r: Result<Parsed, OptError>| r.unwrap_err().to_string();
        assert_eq!(
            text(read(Invocation::Script, "--frob")),
            "frob is not a recognized option"
        );
        assert_eq!(text(read(Invocation::Script, "-frob")), "f is not a recognized option");
        assert_eq!(
            text(read(Invocation::Script, "--topic")),
            "Option topic requires an argument"
        );
        let p = read(Invocation::Script, "--partitions abc --topic a --topic a").unwrap();
        assert_eq!(
            p.parsed::<i32>(opt::PARTITIONS).unwrap_err().to_string(),
            "Cannot parse argument 'abc' of option partitions"
        );
        assert_eq!(
            p.value(opt::TOPIC).unwrap_err().to_string(),
            "Found multiple arguments for option topic, but you asked for only one"
        );
    }

    #[test]
    fn only_kt_accepts_prefixes_and_extensions() {
        assert!(read(Invocation::Kt, "--extra").is_ok());
        assert!(read(Invocation::Kt, "--output json").is_ok());
        assert!(matches!(
            read(Invocation::Kt, "--topi x"),
            Err(OptError::Unrecognized(_))
        ));
        for line in ["--part 3", "--extra", "-o json", "--topi x"] {
            assert!(
                matches!(read(Invocation::Script, line), Err(OptError::Unrecognized(_))),
                "{line}"
            );
        }
    }
}
