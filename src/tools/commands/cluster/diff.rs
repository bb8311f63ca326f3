//! `kt cluster diff`

use std::collections::BTreeMap;

use clap::ArgGroup;
use kt_client::wording::brief;
use kt_common::words::count;
use kt_formats::check::Truth;
use kt_frame::args::{names, opts};
use kt_frame::cluster::{Access, Choice, ConnectionOptions, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Dialect, Opt, Ui};
use kt_health::diff::{self, Cluster, Comparison, Setting, Subject, Topics};
use serde_json::{Value, json};

pub(super) static COMMAND: Command = Command {
    name: "cluster diff",
    is_listed_alone: true,
    about: "Compare two clusters' topics, configs, ACLs, quotas and users",
    examples: &[(
        "kt cluster diff STAGING PROD --skip replicas",
        "Compare two contexts, and exit with 1 if they differ",
    )],
    shapes: &[&DIFFERENCES],
    exit_codes: [
        "The clusters do not differ.",
        "They differ, something could not be compared, or the command line is invalid.",
    ],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new("sides").args(["clusters", "cluster"]).required(true).multiple(true))]
#[command(mut_arg("command_config", |file| file.help("Client properties for both clusters")))]
#[command(mut_args(explain_if_ambiguous))]
struct Args {
    /// Two clusters, each as a context or as HOST:PORT.
    #[arg(value_name = "CLUSTER", value_parser = names::parse)]
    clusters: Vec<String>,
    /// Of the topics, only this one. Repeatable. By default, all that do not begin with '_'.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, conflicts_with = "topics")]
    topic: Vec<String>,
    /// Of the topics, only those whose whole name matches.
    #[arg(long, value_name = "REGEX")]
    topics: Option<String>,
    /// Do not compare topics, partitions, replicas, configs, brokers, acls, quotas or features, or a single setting
    /// such as retention.ms.
    #[arg(long, value_name = "NAME,...", value_delimiter = ',')]
    skip: Vec<String>,
    /// Client properties for the first cluster.
    #[arg(long, value_name = "FILE")]
    config_a: Option<String>,
    /// Client properties for the second cluster.
    #[arg(long, value_name = "FILE")]
    config_b: Option<String>,
    /// One of the two clusters.
    #[arg(long, value_name = "CLUSTER", value_parser = names::parse)]
    cluster: Vec<String>,
}

/// The shared options that describe one cluster. They are parsed, so that their refusal can say what to do instead.
const AMBIGUOUS: [&Opt; 5] = [
    opts::BOOTSTRAP_SERVER,
    opts::CONTEXT,
    opts::VIA,
    opts::MAP,
    opts::PROPERTY,
];

fn explain_if_ambiguous(arg: clap::Arg) -> clap::Arg {
    let is_ambiguous = AMBIGUOUS.iter().any(|option| arg.get_long() == Some(option.name));

    if is_ambiguous {
        arg.help("Refused here, because it could mean either cluster")
    } else {
        arg
    }
}

struct Request {
    names: [String; 2],
    config_files: [Option<String>; 2],
    topics: Topics,
    skipped: Vec<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, _: &Ui) -> CliResult<Request> {
        let Ok(names) = [self.cluster, self.clusters].concat().try_into() else {
            return Err(CliError::usage(
                "name two clusters, each as a context or as HOST:PORT: kt cluster diff staging prod",
            ));
        };

        let topics = match names::matching("topics", self.topics.as_deref())? {
            Some(pattern) => Topics::Matching(pattern),
            None if self.topic.is_empty() => Topics::All,
            None => Topics::Named(self.topic.into_iter().collect()),
        };

        let skipped = self.skip.iter().map(|word| word.trim()).filter(|word| !word.is_empty());
        Ok(Request {
            names,
            config_files: [self.config_a, self.config_b],
            topics,
            skipped: skipped.map(str::to_owned).collect(),
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        refuse_ambiguous(ui, session)?;
        let clusters = open_both(ui, session, &request).await?;

        let [a, b] = &request.names;
        let (first, second) = tokio::try_join!(clusters[0].admin.cluster(), clusters[1].admin.cluster())?;
        if first.cluster_id == second.cluster_id && first.nodes == second.nodes {
            ui.warn(&format!("{a} and {b} seem to be the same cluster"))?;
        }

        let comparing = diff::compare(&clusters, &request.topics, request.skipped.into_iter().collect());
        let comparison = ui.waiting("comparing the clusters", comparing).await;
        for word in &comparison.unmatched {
            ui.warn(&format!("--skip {word} matches nothing that was compared"))?;
        }
        conclude(ui, [a, b], comparison)
    }
}

static DIFFERENCES: Shape = Shape {
    action: "",
    columns: &[
        table::text(
            "kind",
            "topic, partitions, replicas, config, broker, acl, quota, user or feature; unknown for what could not be compared",
        ),
        table::text("resource", "the topic, or what else the setting belongs to"),
        table::text("name", "name of the setting, or why it could not be compared"),
        table::text("a", "its value in the first cluster, null if it is missing"),
        table::text("b", "its value in the second cluster, null if it is missing"),
        table::list("default_in", "where the value is a default: a, b, both or neither"),
    ],
};

fn refuse_ambiguous(ui: &Ui, session: &Session) -> CliResult {
    let given = match session.options().given().servers {
        Some(_) => Some(opts::BOOTSTRAP_SERVER),
        None => AMBIGUOUS.into_iter().find(|option| ui.common.has(option)),
    };

    match given {
        Some(option) => Err(CliError::usage(format!(
            "--{option} could mean either cluster; put each cluster's settings in a context"
        ))),
        None => Ok(()),
    }
}

async fn open_both(ui: &mut Ui, session: &Session, request: &Request) -> CliResult<[Cluster; 2]> {
    let shared_file = session.options().given().config_file;
    if shared_file.is_some() && request.config_files.iter().all(Option::is_some) {
        ui.print_err("warning: --command-config has no effect with both --config-a and --config-b")?;
    }

    let [file_a, file_b] = request
        .config_files
        .each_ref()
        .map(|file| file.as_deref().or(shared_file));

    Ok([
        open(ui, session, &request.names[0], file_a).await?,
        open(ui, session, &request.names[1], file_b).await?,
    ])
}

async fn open(ui: &mut Ui, session: &Session, name: &str, config_file: Option<&str>) -> CliResult<Cluster> {
    let is_address = name.contains(':');
    let context = (!is_address).then_some(name);
    let given = ConnectionOptions {
        servers: is_address.then_some(name),
        config_file,
        ..ConnectionOptions::default()
    };

    let target = Choice::find(Dialect::Kt, context, given)?.open_for_admin(ui, session, Access::Read)?;
    Ok(Cluster {
        name: name.to_owned(),
        admin: target.admin(ui).await?,
    })
}

fn is_default(setting: &Option<Setting>) -> bool {
    setting.as_ref().is_some_and(|setting| setting.is_default)
}

fn row(subject: &Subject, settings: &[Option<Setting>; 2]) -> Value {
    let [a, b] = settings
        .each_ref()
        .map(|setting| setting.as_ref().map(|setting| &setting.value));
    let sides = ["a", "b"].into_iter().zip(settings);
    let default_in: Vec<_> = sides
        .filter(|(_, setting)| is_default(setting))
        .map(|(side, _)| side)
        .collect();

    json!({
        "kind": subject.kind.name(),
        "resource": subject.resource,
        "name": (!subject.name.is_empty()).then_some(&subject.name),
        "a": a,
        "b": b,
        "default_in": default_in,
    })
}

/// A different broker default shows in every topic, so the table has one row for all of them.
fn table_rows(comparison: &Comparison) -> Vec<Value> {
    let mut rows = Vec::new();
    let mut by_default = BTreeMap::<_, Vec<&Subject>>::new();

    for (subject, settings) in &comparison.differences {
        if subject.kind == diff::Kind::Config && settings.iter().all(is_default) {
            by_default.entry((&subject.name, settings)).or_default().push(subject);
        } else {
            rows.push(row(subject, settings));
        }
    }

    for ((_, settings), subjects) in by_default {
        let topics: Vec<_> = subjects.iter().map(|subject| &subject.resource).collect();
        let mut combined = row(subjects[0], settings);
        combined["resource"] = brief(&topics).into();
        rows.push(combined);
    }
    rows
}

fn data_rows(comparison: &Comparison) -> Vec<Value> {
    let mut rows: Vec<_> = comparison
        .differences
        .iter()
        .map(|(subject, settings)| row(subject, settings))
        .collect();

    // An empty list must mean that the clusters are equal.
    for why in &comparison.unknown {
        rows.push(json!({"kind": "unknown", "resource": null, "name": why, "a": null, "b": null, "default_in": []}));
    }
    rows
}

fn conclude(ui: &mut Ui, [a, b]: [&str; 2], comparison: Comparison) -> CliResult {
    if ui.wants_data() {
        ui.announce(|ui| Sheet::of(&DIFFERENCES, data_rows(&comparison)).print(ui))?;
    } else if !comparison.differences.is_empty() {
        ui.announce(|ui| Sheet::of(&DIFFERENCES, table_rows(&comparison)).print(ui))?;
    }

    if !ui.wants_data() {
        ui.note(&format!("not compared: {}", diff::NOT_COMPARED))?;
    }

    match comparison.are_equal() {
        Truth::Yes if ui.wants_data() => Ok(()),
        Truth::Yes => Ok(writeln!(
            ui.out(),
            "no differences; compared {}",
            count(comparison.topics_compared, "topic")
        )?),
        Truth::No | Truth::Unknown(_) => {
            let summary = format!(
                "{} between {a} (A) and {b} (B)",
                count(comparison.differences.len(), "difference")
            );
            edits::fail_with(
                comparison.unknown,
                &format!("{summary}, but the comparison is incomplete"),
            )?;
            Err(CliError::failed(summary))
        }
    }
}
