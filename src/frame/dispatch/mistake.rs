//! What can be wrong with a command line, besides what clap finds.

use crate::args::opts;

#[derive(Debug, thiserror::Error)]
pub enum Mistake {
    #[error("{}", choose(.0))]
    NoVerb(Vec<String>),
    #[error("there is no action '{word}'; {}", choose(.verbs))]
    UnknownVerb { word: String, verbs: Vec<String> },
    #[error("--{second} is a second action after '{first}'; choose one action")]
    SecondVerb { first: String, second: String },
    #[error("--{0} needs a value")]
    MissingValue(String),
    #[error(
        "{option} needs a value, and {next} is an option; is a variable not set? If it is the value, write {option}={next}"
    )]
    OptionAsValue { option: String, next: String },
    #[error(
        "'{0}' starts with a typographic dash; type an option with plain hyphens. A value can follow its option after ="
    )]
    TypographicDash(String),
    #[error("--{option}: add a unit, as in {number}d, {number}h, {number}m, {number}s or {number}ms")]
    NoUnit { option: String, number: u64 },
    #[error(
        "unexpected argument '{0}', which Kafka's tool would ignore; each option takes one value, so repeat the option"
    )]
    StrayWord(String),
    #[error("--{0} takes no value; to turn it off, omit it")]
    ValueOfFlag(String),
    #[error("'{0}' would be taken for another group; put --topic before each topic, and the groups before --topic")]
    WordAfterTopic(String),
    #[error("'{first} -' and {second} would both write to standard output; give {first} a file")]
    SharedStdout { first: String, second: String },
    #[error("--{0} is empty; is a variable not set?")]
    EmptyName(String),
    #[error("{option} cannot be used with '{verb}'; it is for '{}'", .belongs_to.join("' and '"))]
    OptionOfOtherVerb {
        option: String,
        verb: String,
        belongs_to: Vec<String>,
    },
    #[error("Kafka no longer has --{option}: {instead}.")]
    RemovedOption { option: String, instead: &'static str },
    #[error("{typed} is incomplete: the shell took what follows its $ for a variable. Use {}.", .meanings.join(" or "))]
    TruncatedClass { typed: String, meanings: Vec<String> },
}

fn choose(verbs: &[String]) -> String {
    opts::choose(&verbs.iter().map(String::as_str).collect::<Vec<_>>())
}
