//! `kt backup create` and `kt backup restore`, which are forms of `kt copy`.

use super::syntax::Syntax;
use super::tokens::{self, Token};
use super::{vocabulary, with_command};
use crate::dispatch::registry;

/// `None` without a place, so that clap prints the help or the error.
pub(super) fn as_copy(verb: &str, words: &[String]) -> Option<Vec<String>> {
    let mut tokens = tokens::split(&Syntax::of("copy"), words, &[]);
    let (index, mut place) = tokens::first_word(&tokens)?;
    tokens.remove(index);

    // `kt copy` would take a plain name for a context.
    if !place.contains(['/', '\\']) {
        place.insert_str(0, "./");
    }

    let has = |long: &str| {
        tokens.iter().any(|token| match token {
            Token::Option(option) => {
                token.long() == Some(long) || vocabulary::options(&option.spelling).contains(&long)
            }
            Token::Word(_) | Token::Rest(_) => long == "topic",
        })
    };

    let mut added = vec![Token::option(if verb == "create" { "to" } else { "from" }, Some(place))];
    if verb == "create" && !has("topic") && !has("include") {
        added.push(Token::option("include", Some(".*".to_owned())));
    }
    // A copy to a backup takes all parts by itself.
    if verb == "restore" && !has("groups-only") {
        added.push(Token::option("with", Some("all".to_owned())));
    }

    Some(with_command("copy", tokens::join([added, tokens].concat())))
}

/// Only for help and completions. [`as_copy`] turns these commands into `kt copy`.
pub(in crate::dispatch) fn with_forms_of_copy(backup: clap::Command) -> clap::Command {
    let Some(copy) = registry::command("copy") else {
        return backup;
    };
    let copy = (copy.add_options)(clap::Command::new("copy"));

    let form = |name: &'static str, about: &'static str, unsuitable: &[&str]| {
        let hide = |arg: clap::Arg| {
            let is_hidden = arg.is_hide_set() || unsuitable.iter().any(|long| arg.get_long() == Some(long));
            arg.hide(is_hidden)
        };

        copy.clone()
            .name(name)
            .about(about)
            .long_about(format!(
                "{about}\n\nThis is 'kt copy' with '--with all'. A renamed topic gets groups only if --with names them."
            ))
            .mut_group("sides", |sides| sides.required(false))
            .mut_args(hide)
            .arg(
                clap::Arg::new("PLACE")
                    .required(true)
                    .help("A directory, or a bucket such as s3://BUCKET/PATH"),
            )
            .arg(clap::Arg::new("TOPIC").num_args(1..).help("By default, all topics"))
    };

    backup
        .subcommand(form(
            "create",
            "Back up topics, or add their new records to a backup",
            &[
                "to",
                "to-config",
                "newer-keys",
                "groups-only",
                "config",
                "replication-factor",
            ],
        ))
        .subcommand(form(
            "restore",
            "Restore topics from a backup",
            &["from", "from-config", "compress", "encrypt-to", "keep", "follow"],
        ))
}
