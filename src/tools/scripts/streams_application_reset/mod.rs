//! `kafka-streams-application-reset.sh`: prepares a Kafka Streams application to read its input again (Kafka:
//! `StreamsResetter`). Resets the committed offsets of its input topics and deletes its internal topics.
//!
//! It is for applications that are consumer groups. For those with `group.protocol=streams`, see
//! `streams_groups`.

mod options;
mod positions;

use std::collections::HashSet;
use std::time::Duration;

use kt_changes::groups::internal_topics::is_inferred;
use kt_changes::groups::reset::{ResetPlan, Scenario, Status};
use kt_changes::operations::Unattended;
use kt_changes::plan::actions::Intervention;
use kt_changes::plan::{self, Plan};
use kt_changes::topics::changes::DeleteTopic;
use kt_client::ApiError;
use kt_client::admin::{Admin, GroupState, MemberDescription};
use kt_client::props::Properties;
use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Choice, ConnectionOptions, DEFAULT_BOOTSTRAP_SERVER, Session};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Parsed, Tool, Ui};
use kt_java::hash::hash_map_order;
use options::{list, opt};
use positions::{Given, Seeker, positions, unwrapped};
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: "kafka-streams-application-reset",
    names: &["streams-application-reset"],
    about: "This tool helps to quickly reset an application in order to reprocess its data from scratch.",
    opts: opt::TABLE,
    help_after_error: true,
    run: kt_frame::runs!(run),
    summary: "Make a Kafka Streams application start from scratch",
    purpose: Purpose::Groups,
    examples: &[
        (
            "kt streams-application-reset --application-id billing --input-topics orders --dry-run",
            "Show which offsets would be reset and which topics deleted",
        ),
        (
            "kt streams-application-reset --application-id billing --input-topics orders",
            "Make a stopped application read its input again",
        ),
    ],
    shapes: &[&CHANGES],
    ..Tool::DEFAULT
};

static CHANGES: Shape = Shape {
    action: "",
    columns: &[
        table::text("action", "reset (an offset) or delete (an internal topic)"),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("new_offset", "committed offset after the reset"),
        table::ERROR,
    ],
};

/// How many times Kafka's tool retries if a member leaves while it is being removed.
const REMOVAL_RETRIES: usize = 3;

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let p = &line.options;
    options::check(p)?;
    let end = reset(ui, session, p).await;
    let end = ui.end_as_in_kafka(end, |ui, e| match e {
        CliError::Exception(e) | CliError::Request(e) => {
            ui.print_err(&format!("ERROR: {e}")).and(Err(CliError::reported()))
        }
        other => Err(other),
    });
    end.map_err(CliError::without_causes)
}

/// An application and the topics in its cluster.
struct Application<'a> {
    id: &'a str,
    options: &'a Parsed,
    admin: Admin,
    /// In the order of Kafka's `HashMap`.
    topics: Vec<String>,
    seeks_to_earliest: bool,
    given: Given,
}

async fn reset(ui: &mut Ui, session: &Session, p: &Parsed) -> CliResult {
    let id = p.value(opt::APPLICATION_ID)?.unwrap_or_default();
    let dry_run = p.has(opt::DRY_RUN);
    let access = session.begin_change_with_rows(ui, dry_run);
    let target = choose(ui, session, p)?.open(ui, session, access)?;
    let admin = target.admin(ui).await?;
    let given = Given::read(ui, &admin, p, id).await?;
    remove_members(ui, &admin, id, p).await?;
    let topics = admin.list_topics(false).await?.into_iter().map(|t| t.name).collect();
    let app = Application {
        id,
        options: p,
        given,
        admin,
        topics: hash_map_order(topics, |name| name),
        seeks_to_earliest: target.connect.props.get("auto.offset.reset").map(str::trim) == Some("earliest"),
    };
    if dry_run {
        print_line(
            ui,
            "----Dry run displays the actions which will be performed when running Streams Reset Tool----",
        )?;
    }
    let mut sheet = Sheet::new(&CHANGES);
    let all_found = app.reset_offsets(ui, &mut sheet).await?;
    let all_deleted = app.delete_internal_topics(ui, &mut sheet).await?;
    if ui.format() != Format::Kafka {
        sheet.print(ui)?;
    }
    if !all_deleted {
        let text = "Encountered an error deleting one or more topics";
        return Err(CliError::exception("java.lang.RuntimeException", text));
    }
    match all_found {
        true => Ok(()),
        false => Err(CliError::reported()),
    }
}

fn choose(ui: &mut Ui, session: &Session, p: &Parsed) -> CliResult<Choice> {
    let config_file = if p.has(opt::CONFIG_FILE) {
        let text = "Option --config-file has been deprecated and will be removed in a future version. Use \
                    --command-config instead.";
        warn(ui, text)?;
        p.value(opt::CONFIG_FILE)?
    } else {
        p.value(opt::COMMAND_CONFIG)?
    };
    let servers = p.value(opt::BOOTSTRAP_SERVER)?;
    let given = ConnectionOptions {
        // Kafka's tool ignores the servers in the properties file.
        servers: match ui.dialect().has_extensions() {
            true => servers,
            false => Some(servers.unwrap_or(DEFAULT_BOOTSTRAP_SERVER)),
        },
        controllers: None,
        config_file,
        overrides: Properties::new(),
    };
    session.choose_with(ui, given)
}

/// Prints a line of Kafka's output.
fn print_line(ui: &mut Ui, text: &str) -> CliResult {
    if ui.format() == Format::Kafka {
        writeln!(ui.out(), "{text}")?;
    }
    Ok(())
}

/// Prints a warning to stdout, like Kafka, or to stderr if stdout is not in Kafka's format.
fn warn(ui: &mut Ui, text: &str) -> CliResult {
    match ui.format() {
        Format::Kafka => Ok(writeln!(ui.out(), "{text}")?),
        _ => ui.print_err(text),
    }
}

/// Kafka's `maybeDeleteActiveConsumers`: fails if the application is running, or removes its members with `--force`.
async fn remove_members(ui: &mut Ui, admin: &Admin, id: &str, p: &Parsed) -> CliResult {
    let quick = admin.with_timeout(Duration::from_secs(10));
    let ids = [id.to_string()];
    // Kafka's script does not notice a running application with the streams protocol, and deletes its topics.
    let streams_group = match ui.dialect().keeps_quirks() {
        true => None,
        false => quick.describe_streams_groups(&ids).await.remove(0).1.ok(),
    };
    if streams_group.as_ref().is_some_and(|group| !group.members.is_empty()) {
        return Err(CliError::failed(format!(
            "application '{id}' is running; stop it first"
        )));
    }
    let mut retries = 0;
    loop {
        let described = quick.describe_consumer_groups(&ids).await.remove(0).1;
        let members = match described {
            Ok(group) if group.state != GroupState::Dead => group.members,
            Err(e) if e.code != ErrorCode::GROUP_ID_NOT_FOUND => return Err(e.in_execution_exception().into()),
            _ if streams_group.is_some() => return Ok(()),
            _ => return ui.note(&format!("group '{id}' does not exist; check the --application-id")),
        };
        if members.is_empty() {
            return Ok(());
        }
        if !p.has(opt::FORCE) {
            return Err(CliError::exception(
                "java.lang.IllegalStateException",
                still_active_message(id, &members),
            ));
        }
        print_line(ui, &format!("Force deleting all active members in the group: {id}"))?;
        // Kafka's script removes them even in a dry run.
        if p.has(opt::DRY_RUN) && !ui.dialect().keeps_quirks() {
            return Ok(());
        }
        let (group, reason) = (id.to_owned(), "member was removed by an admin".to_owned());
        match plan::apply(admin, Intervention::RemoveMembers { group, reason }).await {
            Ok(()) => return Ok(()),
            Err(e) if e.code == ErrorCode::UNKNOWN_MEMBER_ID && retries < REMOVAL_RETRIES => retries += 1,
            Err(e) => return Err(e.in_execution_exception().into()),
        }
    }
}

fn still_active_message(id: &str, members: &[MemberDescription]) -> String {
    let assignment = |partitions: &[TopicPartition]| {
        let names: Vec<String> = partitions.iter().map(TopicPartition::to_string).collect();
        format!("(topicPartitions={})", names.join(","))
    };
    let text = |value: Option<String>| value.unwrap_or_else(|| "null".to_string());
    // Java's `MemberDescription.toString()`.
    let member = |m: &MemberDescription| {
        let target = m.target_assignment.as_deref().map(assignment);
        format!(
            "(memberId={}, groupInstanceId={}, rackId={}, clientId={}, host={}, assignment={}, targetAssignment={}, \
             memberEpoch={}, upgraded={})",
            m.member_id,
            text(m.group_instance_id.clone()),
            text(m.rack_id.clone()),
            m.client_id,
            m.host,
            assignment(&m.assignment),
            target.map_or("Optional.empty".to_string(), |t| format!("Optional[{t}]")),
            text(m.member_epoch.map(|n| n.to_string())),
            text(m.upgraded.map(|b| b.to_string())),
        )
    };
    let members: Vec<String> = members.iter().map(member).collect();
    format!(
        "Consumer group '{id}' is still active and has following members: [{}]. Make sure to stop all running \
         application instances before running the reset tool. You can use option '--force' to remove active members \
         from the group.",
        members.join(", ")
    )
}

impl Application<'_> {
    /// Kafka's `maybeResetInputAndSeekToEndIntermediateTopicOffsets`. Returns false if topics were not found.
    async fn reset_offsets(&self, ui: &mut Ui, sheet: &mut Sheet) -> CliResult<bool> {
        let p = self.options;
        let inputs = list(p, opt::INPUT_TOPICS);
        if p.has(opt::INTERMEDIATE_TOPICS) {
            warn(
                ui,
                "WARN: `--intermediate-topics` is deprecated and will be removed in a future release",
            )?;
        }
        let intermediate = list(p, opt::INTERMEDIATE_TOPICS);
        if inputs.is_empty() && intermediate.is_empty() {
            print_line(ui, "No input or intermediate topics specified. Skipping seek.")?;
            return Ok(true);
        }
        if !inputs.is_empty() {
            print_line(ui, &format!("Reset-offsets for input topics [{}]", inputs.join(", ")))?;
        }
        if !intermediate.is_empty() {
            print_line(
                ui,
                &format!("Seek-to-end for intermediate topics [{}]", intermediate.join(", ")),
            )?;
        }
        let no_inputs = self.skip_missing(ui, &inputs, "input", "Topic: ")?;
        let no_intermediate = self.skip_missing(ui, &intermediate, "intermediate", "Topic:")?;
        let inputs = self.partitions(&inputs).await?;
        let intermediate = self.partitions(&intermediate).await?;
        let is_input: HashSet<_> = inputs.iter().collect();
        let intermediate: Vec<_> = intermediate.into_iter().filter(|tp| !is_input.contains(tp)).collect();
        let all_found = !no_inputs && !no_intermediate;
        if inputs.is_empty() && intermediate.is_empty() {
            return Ok(all_found);
        }

        let seeker = Seeker {
            admin: &self.admin,
            options: p,
            group: self.id,
            given: &self.given,
            seeks_to_earliest: self.seeks_to_earliest,
        };
        let mut plans = Vec::new();
        if !inputs.is_empty() {
            let id = self.id;
            print_line(
                ui,
                &format!("Following input topics offsets will be reset to (for consumer group {id})"),
            )?;
            let scenario = seeker.scenario(ui, &inputs)?;
            let plan = seeker.plan(ui, &inputs, scenario).await?;
            for (tp, offset) in positions(&plan) {
                let (topic, partition) = (&tp.topic, tp.partition);
                print_line(ui, &format!("Topic: {topic} Partition: {partition} Offset: {offset}"))?;
            }
            plans.push(plan);
        }
        if !intermediate.is_empty() {
            let id = self.id;
            print_line(
                ui,
                &format!("Following intermediate topics offsets will be reset to end (for consumer group {id})"),
            )?;
            for tp in &intermediate {
                print_line(ui, &format!("Topic: {}", tp.topic))?;
            }
            plans.push(seeker.plan(ui, &intermediate, Scenario::Latest).await?);
        }

        let new_offsets: Vec<_> = plans.iter().flat_map(positions).collect();
        for plan in plans {
            self.commit(ui, plan).await?;
        }
        for (tp, offset) in new_offsets {
            sheet.push(vec![
                json!("reset"),
                json!(&*tp.topic),
                json!(tp.partition),
                json!(offset),
                json!(null),
            ]);
        }
        print_line(ui, "Done.")?;
        Ok(all_found)
    }

    /// Lists the topics that do not exist. Returns whether there are any.
    fn skip_missing(&self, ui: &mut Ui, topics: &[&str], kind: &str, prefix: &str) -> CliResult<bool> {
        let missing: Vec<&&str> = topics.iter().filter(|t| !self.has_topic(t)).collect();
        if missing.is_empty() {
            return Ok(false);
        }
        warn(ui, &format!("Following {kind} topics are not found, skipping them"))?;
        for topic in missing {
            warn(ui, &format!("{prefix}{topic}"))?;
        }
        Ok(true)
    }

    fn has_topic(&self, name: &str) -> bool {
        self.topics.iter().any(|t| t == name)
    }

    /// All partitions of the existing topics among these, in the order of Kafka's `HashSet`.
    async fn partitions(&self, topics: &[&str]) -> CliResult<Vec<TopicPartition>> {
        let mut seen = HashSet::new();
        let found = topics.iter().filter(|t| self.has_topic(t) && seen.insert(**t));
        let found: Vec<String> = found.map(ToString::to_string).collect();
        let mut partitions = Vec::new();
        for (topic, described) in self.admin.describe_topics(&found, false).await {
            let numbers = described?.partitions.into_iter().map(|p| p.partition);
            partitions.extend(numbers.map(|p| TopicPartition::new(topic.as_str(), p)));
        }
        Ok(hash_map_order(partitions, |tp| tp))
    }

    async fn commit(&self, ui: &Ui, plan: ResetPlan) -> CliResult {
        let done = plan.execute(&self.admin, &mut Unattended::with(ui.consent())).await;

        for reset in done.map_err(|e| unwrapped(ui, e))? {
            if let Status::Failed(e) = reset.status {
                return Err(e.into());
            }
        }
        Ok(())
    }

    /// Kafka's `maybeDeleteInternalTopics`. Returns false if a topic could not be deleted.
    async fn delete_internal_topics(&self, ui: &mut Ui, sheet: &mut Sheet) -> CliResult<bool> {
        let p = self.options;
        let named = [list(p, opt::INPUT_TOPICS), list(p, opt::INTERMEDIATE_TOPICS)].concat();
        let is_internal = |topic: &&String| !named.contains(&topic.as_str()) && is_inferred(topic, self.id);
        let inferred: Vec<String> = self.topics.iter().filter(is_internal).cloned().collect();
        let specified: Vec<String> = list(p, opt::INTERNAL_TOPICS).into_iter().map(String::from).collect();
        if !specified.iter().all(|topic| inferred.contains(topic)) {
            return Err(CliError::illegal_argument(
                "Invalid topic specified in the --internal-topics option. Ensure that the topics specified are all \
                 internal topics. Do a dry run without the --internal-topics option to see the list of all internal \
                 topics that can be deleted.",
            ));
        }
        let (kind, topics) = match specified.is_empty() {
            true => ("inferred", inferred),
            false => ("specified", specified),
        };
        print_line(ui, &format!("Deleting {kind} internal topics [{}]", topics.join(", ")))?;
        let plan = Plan::of(topics.into_iter().map(DeleteTopic));
        let results = match p.has(opt::DRY_RUN) {
            true => plan.changes().iter().map(|topic| (topic.clone(), Ok(()))).collect(),
            false => plan.apply(&self.admin).await,
        };
        let mut all_deleted = true;
        for (DeleteTopic(topic), result) in results {
            if let Err(e) = &result {
                ui.print_err(&format!("ERROR: deleting topic {topic}\n{e}"))?;
                all_deleted = false;
            }
            let error = result.as_ref().err().map(ApiError::text);
            sheet.push(vec![
                json!("delete"),
                json!(topic),
                json!(null),
                json!(null),
                json!(error),
            ]);
        }
        if all_deleted {
            print_line(ui, "Done.")?;
        }
        Ok(all_deleted)
    }
}
