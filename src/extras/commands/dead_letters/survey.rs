//! What both verbs do first: they choose dead letters, and group them by origin, cause and state.

use clap::ArgGroup;
use kt_common::harm::HarmId;
use kt_frame::args::time::describe_time;
use kt_frame::args::{names, values};
use kt_frame::cluster::{Access, Session};
use kt_frame::records::formats::FormatArgs;
use kt_frame::records::reading::{self, Clients, FilterArgs, RangeArgs, Scope};
use kt_frame::ui::progress::Work;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::Formats;
use kt_pipeline::dead_letters::{self, Custom, DEFAULT_MAX_ATTEMPTS, Group, Survey};
use kt_records::Selection;

use crate::errors::failed;
use crate::pass;

const HEADERS: &str = "Custom headers";

/// The options of a replay also belong here, because they decide in which state a dead letter is listed.
#[derive(Debug, clap::Args)]
#[command(group(ArgGroup::new("topics").required(true).args(["name", "topic"])))]
pub(super) struct SurveyArgs {
    /// The dead-letter topic.
    #[arg(value_name = "TOPIC", value_parser = names::parse)]
    name: Option<String>,
    /// The topic, as an option.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse)]
    topic: Option<String>,
    /// Only dead letters whose exception or message contains this text, ignoring case.
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    cause: Option<String>,
    /// Only dead letters from this topic.
    #[arg(long, value_name = "TOPIC", value_parser = names::parse)]
    origin: Option<String>,
    #[command(flatten)]
    filters: FilterArgs,
    #[command(flatten)]
    range: RangeArgs,
    /// Replay to this topic in place of the origin, such as one group's retry topic.
    #[arg(long, value_name = "TOPIC", value_parser = names::parse)]
    to: Option<String>,
    /// Maximum number of replays per record.
    #[arg(long, value_name = "N", default_value_t = DEFAULT_MAX_ATTEMPTS, value_parser = values::whole_number::<u32>)]
    max_attempts: u32,
    /// The header that holds a dead letter's original topic.
    #[arg(long, value_name = "NAME", help_heading = HEADERS)]
    topic_header: Option<String>,
    /// The header that holds the original partition. Without one, the key chooses it.
    #[arg(long, value_name = "NAME", help_heading = HEADERS)]
    partition_header: Option<String>,
    /// The header that holds the failure cause.
    #[arg(long, value_name = "NAME", help_heading = HEADERS)]
    cause_header: Option<String>,
    /// Another header to remove on replay. It may end with *. Repeatable.
    #[arg(long, value_name = "NAME", help_heading = HEADERS)]
    drop_header: Vec<String>,
    #[command(flatten)]
    formats: FormatArgs,
}

/// Which dead letters to look at.
pub(super) struct Query {
    topic: String,
    scope: Scope,
    formats: Formats,
    /// Its selection has no decoders yet, because those depend on the cluster's properties.
    letters: dead_letters::Choice,
}

impl SurveyArgs {
    pub fn query(self, is_for_replay: bool) -> CliResult<Query> {
        let letters = dead_letters::Choice {
            selection: Selection {
                decoders: Vec::new(),
                filters: self.filters.parse()?,
            },
            cause: self.cause,
            origin: self.origin,
            headers: Custom {
                topic: self.topic_header,
                partition: self.partition_header,
                cause: self.cause_header,
                dropped: self.drop_header,
            },
            max_attempts: self.max_attempts,
            is_for_replay,
            to: self.to,
            overwrites_newer: false,
        };

        Ok(Query {
            topic: self.name.or(self.topic).unwrap_or_default(),
            scope: self.range.scope()?,
            formats: self.formats.read()?,
            letters,
        })
    }
}

impl Query {
    /// Reads the dead letters, and prints the notes about them.
    pub async fn run(mut self, ui: &mut Ui, session: &Session, access: Access) -> CliResult<Survey> {
        let choice = session.choose(ui)?.also_reading(|key| key == "partitioner");
        self.letters.selection.decoders = reading::selection(ui, &self.formats, choice.props())?.decoders;
        self.letters.overwrites_newer = !ui.consent().checks(HarmId::OVERWRITTEN_VALUES);

        let clients = Clients::open(ui, session, choice, access).await?;
        let source = pass::source(ui, &clients, &self.topic, self.scope).await?;

        let bar = ui.progress(Work::Described(0));
        let survey = Survey::take(source, self.letters, &pass::shown_in(&bar))
            .await
            .map_err(failed)?;
        drop(bar);

        for note in survey.notes() {
            ui.print_err(&note)?;
        }
        survey.ensure_judged().map_err(|e| CliError::failed(e.to_string()))?;

        Ok(survey)
    }
}

pub(super) fn fail_with(problems: &[String]) -> CliResult {
    if problems.is_empty() {
        return Ok(());
    }

    Err(CliError::failed(problems.join("\n")))
}

pub(super) fn print_groups(ui: &mut Ui, groups: &[Group]) -> CliResult {
    let now_ms = kt_java::lang::now_ms();
    let Some(width) = groups.iter().map(|group| group.count.to_string().len()).max() else {
        return ui.print_err("no dead letters match");
    };

    for group in groups {
        let origin = group
            .origin
            .as_ref()
            .map(|topic| format!(" from {topic}"))
            .unwrap_or_default();
        let cause = group
            .class
            .as_deref()
            .or(group.message.as_deref())
            .unwrap_or("no header names a cause");
        writeln!(
            ui.out(),
            "{:width$} {}{origin}: {cause}",
            group.count,
            group.fate.name()
        )?;

        for line in details(group, now_ms) {
            writeln!(ui.out(), "{:width$}   {line}", "")?;
        }
    }
    Ok(())
}

/// The lines below a group's heading.
fn details(group: &Group, now_ms: i64) -> Vec<String> {
    // Without a class, the heading has the message already.
    let mut lines = Vec::from_iter(group.class.as_ref().and(group.message.clone()));

    if let Some((first_ms, last_ms)) = group.first_ms.zip(group.last_ms) {
        let first = describe_time(first_ms, now_ms);
        lines.push(if first_ms == last_ms {
            first
        } else {
            format!("{first} to {}", describe_time(last_ms, now_ms))
        });
    }

    let writer = group.writer.map(|name| format!(", by {name}")).unwrap_or_default();
    lines.push(format!(
        "such as partition {}, offset {}{writer}",
        group.partition, group.offset
    ));
    lines
}
