//! `--describe`: prints committed offsets and lag, members, or state.

use std::collections::{HashMap, HashSet};

use kt_changes::groups::ahead::{self, Needs};
use kt_client::ApiError;
use kt_client::admin::{Admin, GroupDescription, GroupState, IsolationLevel, MemberDescription, OffsetSpec};
use kt_formats::TopicPartition;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::cluster::nearest;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::Older;
use serde_json::json;

use super::{older, print};
use crate::consumer_groups::lag::{Position, time_lags};
use crate::consumer_groups::skipped::Skipped;
use crate::consumer_groups::{
    DescribeGroups, RowFilter, Service, View, committed_offsets, first_error, future_failed, offsets_screen,
    print_error,
};

/// One partition of a group (Kafka: `PartitionAssignmentState`).
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub group: String,
    pub tp: TopicPartition,
    pub leader_epoch: Option<i32>,
    pub offset: Option<i64>,
    /// `None` if the partition has no leader.
    pub log_end: Option<i64>,
    /// Member id, host and client id of the member that the partition is assigned to.
    pub owner: Option<(String, String, String)>,
}

impl Row {
    /// Records between the committed offset and the end. Negative if the log was truncated.
    pub(super) fn lag(&self) -> Option<i64> {
        Some(self.log_end? - self.offset.filter(|o| *o != -1)?)
    }

    fn position(&self) -> Option<Position> {
        Some(Position {
            tp: self.tp.clone(),
            offset: self.offset?,
            lag: self.lag()?,
        })
    }

    pub(super) fn consumer_id(&self) -> &str {
        self.owner.as_ref().map_or("-", |o| &o.0)
    }

    pub(super) fn host(&self) -> &str {
        self.owner.as_ref().map_or("-", |o| &o.1)
    }

    pub(super) fn client_id(&self) -> &str {
        self.owner.as_ref().map_or("-", |o| &o.2)
    }
}

/// One member as `--members` shows it (Kafka: `MemberAssignmentState`).
#[derive(Clone, Debug)]
pub(super) struct Member {
    pub consumer_id: String,
    pub host: String,
    pub client_id: String,
    pub group_instance_id: String,
    pub partitions: usize,
    /// `topic:0,1;other:0`, or `-`.
    pub assignment: String,
    pub target_assignment: String,
    pub current_epoch: Option<i32>,
    pub target_epoch: Option<i32>,
    pub upgraded: Option<bool>,
}

impl Member {
    fn of(group: &GroupDescription, m: &MemberDescription) -> Self {
        Self {
            consumer_id: m.member_id.clone(),
            host: m.host.clone(),
            client_id: m.client_id.clone(),
            group_instance_id: m.group_instance_id.clone().unwrap_or_default(),
            partitions: m.assignment.len(),
            assignment: assignment_text(&m.assignment),
            target_assignment: assignment_text(m.target_assignment.as_deref().unwrap_or_default()),
            current_epoch: m.member_epoch,
            target_epoch: group.target_assignment_epoch,
            upgraded: m.upgraded,
        }
    }
}

/// Kafka's `getAssignmentString`. `partitions` must be sorted.
fn assignment_text(partitions: &[TopicPartition]) -> String {
    if partitions.is_empty() {
        return "-".to_string();
    }
    let topic_text = |partitions: &[TopicPartition]| {
        let numbers: Vec<String> = partitions.iter().map(|tp| tp.partition.to_string()).collect();
        format!("{}:{}", partitions[0].topic, numbers.join(","))
    };
    let mut topics: Vec<String> = partitions.chunk_by(|a, b| a.topic == b.topic).map(topic_text).collect();
    topics.sort();
    topics.join(";")
}

#[boxed]
pub(in crate::consumer_groups) async fn run(
    ui: &mut Ui,
    service: &Service,
    request: &DescribeGroups,
    names: Vec<String>,
    skipped: &mut Skipped,
) -> CliResult {
    let offsets_ahead = async {
        if request.view == View::Offsets {
            ahead::read(&service.admin, service.kind, &names, Needs::default()).await;
        }
    };
    let (described, ()) = tokio::join!(describe_groups(&service.admin, &names, skipped), offsets_ahead);

    let may_lack_group = match &described {
        Ok(Described { groups, missing }) => !missing.is_empty() || groups.iter().any(|g| g.state == GroupState::Dead),
        Err(CliError::Request(e)) => e.reasons().any(|reason| reason.code == ErrorCode::GROUP_ID_NOT_FOUND),
        Err(_) => false,
    };
    if may_lack_group || skipped.has_missing_group() {
        nearest::hint_at_groups(ui, &service.admin, &names).await;
    }

    let Described { groups, missing } = described?;
    for name in &missing {
        print_missing(ui, name)?;
    }

    match request.view {
        View::Offsets => offsets(ui, service, &groups, request, skipped).await?,
        View::Members => members(ui, &groups, request.is_verbose)?,
        View::State => states(ui, &groups, request.is_verbose)?,
    }

    // Brokers before 4.0 call a group that does not exist dead, instead of failing.
    if may_lack_group {
        return Err(CliError::reported_with_exit_zero());
    }
    Ok(())
}

struct Described {
    /// Sorted by name.
    groups: Vec<GroupDescription>,
    /// Brokers have called these dead for the tools before Kafka 4.0. For later ones, they are an error.
    missing: Vec<String>,
}

async fn describe_groups(admin: &Admin, names: &[String], skipped: &mut Skipped) -> CliResult<Described> {
    let mut items = hash_map_order(admin.describe_consumer_groups(names).await, |(name, _)| name);

    let missing = items.extract_if(.., |(_, described)| {
        let is_missing = matches!(described, Err(e) if e.code == ErrorCode::GROUP_ID_NOT_FOUND);
        is_missing && Older::ClassicGroupTables.applies()
    });
    let missing = missing.map(|(name, _)| name).collect();

    let mut groups = skipped.groups(items).map_err(|e| e.in_execution_exception())?;
    groups.sort_by(|a, b| a.group_id.cmp(&b.group_id));
    Ok(Described { groups, missing })
}

fn print_missing(ui: &mut Ui, group: &str) -> CliResult {
    print_error(ui, &format!("Consumer group '{group}' does not exist."))
}

/// Prints a note to stderr if the group is empty or rebalancing. Returns false if the group does not exist.
fn note_state(ui: &mut Ui, g: &GroupDescription) -> CliResult<bool> {
    match g.state {
        GroupState::Dead => {
            print_missing(ui, &g.group_id)?;
            Ok(false)
        }
        GroupState::NotReady | GroupState::Unknown => {
            let text = format!("Expected a valid consumer group state, but found '{}'.", g.state);
            Err(CliError::Exception(ApiError::kafka(text)))
        }
        state => {
            if let Some(note) = print::state_note(&g.group_id, state) {
                // Kafka puts an empty line before it.
                ui.print_err(if ui.shows_tables() { note.trim_start() } else { &note })?;
            }
            Ok(true)
        }
    }
}

pub(crate) static STATES: Shape = Shape {
    action: "--describe --state",
    columns: &[
        table::text("group", "id of the group"),
        table::number("coordinator_id", "broker that coordinates the group").headed("BROKER"),
        table::text("coordinator", "its address"),
        table::text("assignment_strategy", "how partitions are assigned").headed("STRATEGY"),
        table::text("state", "state of the group"),
        table::number("group_epoch", "epoch of the group").headed("EPOCH"),
        table::number("target_assignment_epoch", "epoch of the target assignment").headed("TARGET-EPOCH"),
        table::number("members", "number of members"),
    ],
};

pub(crate) static MEMBERS: Shape = Shape {
    action: "--describe --members",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("consumer_id", "member id")
            .headed("CONSUMER")
            .above_if_narrow(),
        table::text("group_instance_id", "id of a static member")
            .headed("INSTANCE")
            .above_if_narrow(),
        table::text("host", "host of the member").above_if_narrow(),
        table::text("client_id", "its client id")
            .headed("CLIENT")
            .above_if_narrow(),
        table::number("partitions", "number of assigned partitions"),
        table::number("current_epoch", "member epoch").headed("EPOCH"),
        table::text("current_assignment", "topics and partitions it reads").headed("ASSIGNMENT"),
        table::number("target_epoch", "epoch of the target assignment"),
        table::text("target_assignment", "topics and partitions it will read"),
        table::boolean("upgraded", "whether it uses the consumer protocol"),
    ],
};

pub(crate) static OFFSETS: Shape = Shape {
    action: "--describe",
    columns: &[
        table::text("group", "id of the group").above(),
        table::text("topic", "name of the topic"),
        table::number("partition", "number of the partition"),
        table::number("current_offset", "committed offset")
            .headed("OFFSET")
            .always_shown(),
        table::number("log_end_offset", "end of the partition").headed("END"),
        table::number("lag", "records that are not read yet").always_shown(),
        table::duration("lag_ms", "how far behind the group is, in ms"),
        table::number("leader_epoch", "leader epoch of the committed offset").headed("EPOCH"),
        table::text("consumer_id", "member that reads the partition")
            .headed("CONSUMER")
            .above_if_narrow(),
        table::text("host", "its host").above_if_narrow(),
        table::text("client_id", "its client id")
            .headed("CLIENT")
            .above_if_narrow(),
    ],
};

fn states(ui: &mut Ui, groups: &[GroupDescription], verbose: bool) -> CliResult {
    let mut sheet = Sheet::new(&STATES);
    for g in groups {
        if !note_state(ui, g)? {
            continue;
        }
        if ui.format() == Format::Kafka {
            print::state(ui.out(), g, verbose)?;
        }
        sheet.push(vec![
            json!(g.group_id),
            json!(g.coordinator.id),
            json!(format!("{}:{}", g.coordinator.host, g.coordinator.port)),
            json!(Some(&g.partition_assignor).filter(|a| !a.is_empty())),
            json!(g.state.name()),
            json!(g.group_epoch),
            json!(g.target_assignment_epoch),
            json!(g.members.len()),
        ]);
    }
    print_sheet(ui, &sheet)
}

fn print_sheet(ui: &mut Ui, sheet: &Sheet) -> CliResult {
    match ui.format() {
        Format::Kafka => Ok(()),
        _ => Ok(sheet.print(ui)?),
    }
}

fn members(ui: &mut Ui, groups: &[GroupDescription], verbose: bool) -> CliResult {
    let mut sheet = Sheet::new(&MEMBERS);
    sheet.say_if_empty("There are no members: no consumer is running.");
    for g in groups {
        note_state(ui, g)?;
        let mut all: Vec<Member> = g.members.iter().map(|m| Member::of(g, m)).collect();
        if ui.format() == Format::Kafka {
            if Older::ClassicGroupTables.applies() {
                for (member, described) in all.iter_mut().zip(&g.members) {
                    member.assignment = older::assignment(&described.assignment);
                }
            }
            print::members(ui.out(), &g.group_id, &all, verbose)?;
        }
        for (m, described) in all.iter().zip(&g.members) {
            sheet.push(vec![
                json!(g.group_id),
                json!(m.consumer_id),
                json!(described.group_instance_id),
                json!(m.host),
                json!(m.client_id),
                json!(m.partitions),
                json!(m.current_epoch),
                json!(m.assignment),
                json!(m.target_epoch),
                json!(m.target_assignment),
                json!(m.upgraded),
            ]);
        }
    }
    print_sheet(ui, &sheet)
}

async fn offsets(
    ui: &mut Ui,
    service: &Service,
    groups: &[GroupDescription],
    request: &DescribeGroups,
    skipped: &mut Skipped,
) -> CliResult {
    let filter = &request.filter;
    let rows = rows(&service.admin, groups, filter, skipped).await?;

    let mut shown: Vec<Row> = Vec::new();
    for (g, rows) in groups.iter().zip(rows) {
        // The state of a group that the filter leaves out is of no interest.
        let is_left_out = rows.is_empty() && filter.is_narrowing() && g.state != GroupState::Dead;
        if is_left_out || !note_state(ui, g)? || rows.is_empty() {
            continue;
        }
        if ui.format() == Format::Kafka {
            print::offsets(ui.out(), &rows, request.is_verbose)?;
        }
        shown.extend(rows);
    }
    if ui.format() == Format::Kafka {
        return Ok(());
    }
    let lags = time_lags(&service.admin, shown.iter().filter_map(Row::position)).await;
    let mut sheet = Sheet::new(&OFFSETS);
    sheet.say_if_empty(if filter.needs_lag {
        "There is no lag in the topics that you are authorized to describe."
    } else if filter.is_narrowing() {
        "There are no committed offsets in these topics."
    } else {
        "There are no committed offsets in the topics that you are authorized to describe."
    });
    for r in &shown {
        let lag_ms = lags.get(&(r.tp.clone(), r.offset.unwrap_or(-1))).copied();
        let owner = r.owner.as_ref();
        sheet.push(vec![
            json!(r.group),
            json!(&*r.tp.topic),
            json!(r.tp.partition),
            json!(r.offset),
            json!(r.log_end),
            json!(r.lag()),
            json!(lag_ms),
            json!(r.leader_epoch),
            json!(owner.map(|o| &o.0)),
            json!(owner.map(|o| &o.1)),
            json!(owner.map(|o| &o.2)),
        ]);
    }

    if ui.shows_tables() && !filter.is_narrowing() {
        let unlisted = count_unlisted(&service.admin, &shown).await;
        return offsets_screen::print_with_unlisted(ui, sheet, request.is_verbose, &unlisted);
    }
    offsets_screen::print(ui, sheet, request.is_verbose)
}

/// For each group, how many partitions of its topics have no row, because they have neither a commit nor a member.
async fn count_unlisted(admin: &Admin, rows: &[Row]) -> HashMap<String, usize> {
    let mut listed = HashMap::<_, usize>::new();
    for row in rows {
        *listed.entry((&row.group, &*row.tp.topic)).or_default() += 1;
    }

    let topics: HashSet<_> = listed.keys().map(|(_, topic)| (*topic).to_owned()).collect();
    let topics: Vec<_> = topics.into_iter().collect();
    let described: HashMap<_, _> = admin.describe_topics(&topics, false).await.into_iter().collect();

    let mut unlisted = HashMap::new();
    for ((group, topic), row_count) in listed {
        if let Some(Ok(description)) = described.get(topic) {
            *unlisted.entry(group.clone()).or_default() += description.partitions.len().saturating_sub(row_count);
        }
    }
    unlisted
}

/// Each group's partitions: assigned ones first, starting with the member that has the most, then unassigned ones.
async fn rows(
    admin: &Admin,
    groups: &[GroupDescription],
    filter: &RowFilter,
    skipped: &mut Skipped,
) -> CliResult<Vec<Vec<Row>>> {
    let names: Vec<String> = groups.iter().map(|g| g.group_id.clone()).collect();
    let committed = committed_offsets(admin, &names).await.map_err(|e| future_failed(&e))?;
    let mut blocks: Vec<Vec<Row>> = Vec::new();
    for g in groups {
        let group_offsets = committed.get(&g.group_id).map_or(&[][..], Vec::as_slice);
        let mut rows = rows_of(g, group_offsets);
        rows.retain(|row| filter.has_topic(&row.tp.topic));
        blocks.push(rows);
    }
    let mut all: Vec<TopicPartition> = blocks.iter().flatten().map(|r| r.tp.clone()).collect();
    all.sort();
    all.dedup();
    let ends = log_ends(admin, &all, skipped).await?;
    for row in blocks.iter_mut().flatten() {
        row.log_end = ends.get(&row.tp).copied();
    }

    for rows in &mut blocks {
        rows.retain(|row| filter.allows(&row.tp.topic, row.lag()));
    }
    Ok(blocks)
}

fn rows_of(
    g: &GroupDescription,
    committed: &[(TopicPartition, Option<kt_client::admin::OffsetAndMetadata>)],
) -> Vec<Row> {
    let committed: HashMap<&TopicPartition, _> =
        committed.iter().filter_map(|(tp, o)| Some((tp, o.as_ref()?))).collect();
    let row = |tp: &TopicPartition, owner: Option<(String, String, String)>| Row {
        group: g.group_id.clone(),
        tp: tp.clone(),
        leader_epoch: committed.get(tp).and_then(|o| o.leader_epoch),
        offset: committed.get(tp).map(|o| o.offset),
        log_end: None,
        owner,
    };
    let mut members: Vec<&MemberDescription> = g.members.iter().collect();
    members.sort_by_key(|m| std::cmp::Reverse(m.assignment.len()));
    let mut rows = Vec::new();
    for m in &members {
        let owner = (m.member_id.clone(), m.host.clone(), m.client_id.clone());
        rows.extend(m.assignment.iter().map(|tp| row(tp, Some(owner.clone()))));
    }
    let assigned: std::collections::HashSet<&TopicPartition> = members.iter().flat_map(|m| &m.assignment).collect();
    let mut rest: Vec<&TopicPartition> = committed.keys().copied().filter(|tp| !assigned.contains(tp)).collect();
    rest.sort();
    rows.extend(rest.into_iter().map(|tp| row(tp, None)));
    rows
}

/// The end offsets of the partitions. Omits those without a leader.
async fn log_ends(
    admin: &Admin,
    partitions: &[TopicPartition],
    skipped: &mut Skipped,
) -> CliResult<HashMap<TopicPartition, i64>> {
    let partitions_with_leader = skipped.with_leader(admin, partitions).await?;
    let lookups: Vec<_> = partitions_with_leader
        .into_iter()
        .map(|tp| (tp, OffsetSpec::Latest))
        .collect();
    let items = admin.list_offsets(&lookups, IsolationLevel::ReadUncommitted).await;
    match first_error(&items) {
        Some(e) => Err(future_failed(e)),
        None => Ok(items
            .into_iter()
            .filter_map(|(tp, r)| Some((tp, r.ok()?.offset)))
            .collect()),
    }
}
