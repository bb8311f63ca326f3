//! Reset plans as `kt TOOL` reads them: CSV as people and spreadsheets save it. Scripts use [`super::csv`].

mod layout;
mod rows;

use std::collections::{BTreeSet, HashMap};

use indexmap::{IndexMap, IndexSet};
use kt_changes::groups::reset::OffsetsByGroup;
use kt_client::admin::Admin;
use kt_formats::TopicPartition;
use kt_formats::text::{self, MAX_FILE_BYTES, Problem};
use kt_formats::wire::ErrorCode;
use kt_frame::{CliError, CliResult, Ui};
use layout::{FORMS, Layout, is_number, is_title};
use rows::{Row, Rows};

use super::{Groups, Kind};
use crate::front::failure;

/// How many offsets a plan may have.
pub(super) const MAX_ROWS: usize = 2_000_000;

pub(super) fn too_many_rows() -> String {
    format!("it is too large: kt reads at most {MAX_ROWS} rows of a plan")
}

/// Reads the whole plan, and returns the offsets that it has for these groups.
///
/// # Errors
/// The file cannot be read, a row is not valid, or it names a partition that does not exist. With `skips_missing`, the
/// rows of such partitions are only reported.
pub(crate) async fn load(
    ui: &mut Ui,
    admin: &Admin,
    path: &str,
    groups: &Groups,
    skips_missing: bool,
) -> CliResult<OffsetsByGroup> {
    let in_file = |why: String| CliError::failed(format!("{path}: {why}"));
    let bytes = text::read_bytes(path, MAX_FILE_BYTES).map_err(Problem::Io);
    let mut plan = Plan::read(&bytes.map_err(|e| e.in_file(path))?).map_err(in_file)?;
    for line in &plan.titles {
        ui.print_err(&format!("{path}: line {line} is skipped as a title"))?;
    }

    let mut chosen: Vec<(String, Entries)> = Vec::new();
    if let Some(entries) = plan.groups.swap_remove(&None) {
        let groups = groups
            .resolve(admin, Kind::Consumer)
            .await
            .map_err(|e| failure(ui, e))?;
        let [group] = &groups[..] else {
            let why = "its rows have no group, so it is for one --group; for several, put the group first in each row";
            return Err(in_file(why.to_owned()));
        };
        chosen.push((group.clone(), entries));
    } else {
        let in_file = plan.groups.keys().flatten().cloned().collect();
        for group in groups.filter(in_file, |name| name).map_err(|e| failure(ui, e))? {
            let entries = plan.groups.swap_remove(&Some(group.clone())).unwrap_or_default();
            chosen.push((group, entries));
        }
    }

    let others: BTreeSet<&String> = plan.groups.keys().flatten().collect();
    if let Some(first) = others.first() {
        let more = match others.len() - 1 {
            0 => String::new(),
            n => format!(" and {n} more"),
        };
        ui.print_err(&format!("{path}: the rows of group '{first}'{more} are not applied"))?;
    }

    let missing = missing_partitions(admin, &chosen).await?;
    if let Some(why) = missing.values().next().filter(|_| !skips_missing) {
        return Err(in_file(format!("{why}; --skip-unavailable applies the other rows")));
    }
    for why in missing.values().collect::<IndexSet<_>>() {
        ui.print_err(&format!("warning: {path}: {why}, so its rows are skipped"))?;
    }
    chosen.retain_mut(|(_, entries)| {
        entries.retain(|partition, _| !missing.contains_key(partition));
        !entries.is_empty()
    });
    if chosen.is_empty() && !missing.is_empty() {
        return Err(in_file("no row is left, so nothing was reset".to_owned()));
    }

    let offsets = |entries: Entries| entries.into_iter().map(|(tp, entry)| (tp, entry.offset)).collect();
    Ok(chosen
        .into_iter()
        .map(|(group, entries)| (group, offsets(entries)))
        .collect())
}

/// The partitions that the cluster does not have, in the order of their rows. Each has a description of its first row,
/// or of the first row of its topic if that is missing.
async fn missing_partitions(
    admin: &Admin,
    groups: &[(String, Entries)],
) -> CliResult<IndexMap<TopicPartition, String>> {
    let mut rows: Vec<_> = groups.iter().flat_map(|(_, entries)| entries).collect();
    rows.sort_by_key(|(_, entry)| entry.line);

    let mut first_lines = HashMap::new();
    for (partition, entry) in &rows {
        first_lines.entry(&*partition.topic).or_insert(entry.line);
    }
    let mut topics: Vec<String> = first_lines.keys().map(ToString::to_string).collect();
    topics.sort();

    let mut counts = HashMap::new();
    for (topic, described) in admin.describe_topics(&topics, false).await {
        match described {
            Ok(described) => drop(counts.insert(topic, described.partitions.len())),
            Err(e) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {}
            Err(e) => return Err(super::future_failed(&e)),
        }
    }

    let mut missing = IndexMap::new();
    for (partition, Entry { line, .. }) in rows {
        let topic = &*partition.topic;
        let why = match counts.get(topic) {
            Some(count) if (partition.partition as usize) < *count => continue,
            Some(_) => format!("line {line}: topic '{topic}' has no partition {}", partition.partition),
            None => format!("line {}: topic '{topic}' does not exist", first_lines[topic]),
        };
        missing.entry(partition.clone()).or_insert(why);
    }
    Ok(missing)
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    offset: i64,
    line: usize,
}

type Entries = IndexMap<TopicPartition, Entry>;

#[derive(Debug, Default)]
struct Plan {
    /// The only key is `None` if the rows have no group.
    groups: IndexMap<Option<String>, Entries>,
    /// The lines that were skipped although no header follows them.
    titles: Vec<usize>,
}

impl Plan {
    fn read(bytes: &[u8]) -> Result<Self, String> {
        let text = text::decode_keeping_line_ends(bytes).map_err(|e| e.to_string())?;
        let layout = Layout::find(&text)?;
        let mut plan = Self::default();
        let rows = Rows::new(&text, layout.separator).skip_while(|row| Some(row.line) <= layout.header_line);
        for (count, row) in rows.enumerate() {
            if count == MAX_ROWS {
                return Err(too_many_rows());
            }
            let may_be_title = plan.groups.is_empty() && layout.header_line.is_none();
            if may_be_title && is_title(&row) {
                plan.titles.push(row.line);
                continue;
            }
            plan.add(&row, &layout).map_err(|why| {
                let has_no_number = !row.cells.iter().any(|cell| cell.contains(|c: char| c.is_ascii_digit()));
                let header = match may_be_title && has_no_number {
                    true => "; if this is a header, name its columns group, topic, partition and offset",
                    false => "",
                };
                format!("line {}: {why}{header}", row.line)
            })?;
        }
        match plan.groups.is_empty() {
            true if text.trim().is_empty() => Err("it is empty, so there is nothing to reset".to_owned()),
            true => Err(format!("it has no offsets; {FORMS}")),
            false => Ok(plan),
        }
    }

    fn add(&mut self, row: &Row<'_>, layout: &Layout) -> Result<(), String> {
        if let Some(fault) = row.fault {
            return Err(fault.to_owned());
        }
        let (found, width) = (row.cells.len(), layout.width);
        let last = layout.offset.max(layout.partition).max(layout.topic);
        if found <= last || row.cells.iter().skip(width).any(|cell| !cell.is_empty()) {
            return Err(format!("{width} cells are expected, not {found}; {FORMS}"));
        }
        let cell = |at: usize, name: &str| match row.cells.get(at) {
            Some(cell) if !cell.is_empty() => Ok(&**cell),
            _ => Err(format!("the {name} is empty")),
        };
        let group = layout.group.map(|at| cell(at, "group")).transpose()?;
        let group = group.map(|group| match layout.header_line {
            Some(_) => without_formula_guard(group),
            None => group,
        });
        let topic = without_formula_guard(cell(layout.topic, "topic")?.trim());
        if !topic.bytes().all(|b| b.is_ascii_alphanumeric() || b"._-".contains(&b)) {
            return Err(format!("{:?} is not the name of a topic", shortened(topic)));
        }
        let tp = TopicPartition::new(topic, number(cell(layout.partition, "partition")?, "partition")?);
        let offset = number(cell(layout.offset, "offset")?, "offset")?;
        let entries = self.groups.entry(group.map(String::from)).or_default();
        match *entries.entry(tp.clone()).or_insert(Entry { offset, line: row.line }) {
            first if first.offset == offset => Ok(()),
            first => Err(format!("{tp} has another offset in line {}", first.line)),
        }
    }
}

/// `-o csv` puts an apostrophe before text that a spreadsheet would take for a formula.
fn without_formula_guard(cell: &str) -> &str {
    let guarded = cell
        .strip_prefix('\'')
        .filter(|text| text.starts_with(['=', '+', '-', '@', '\t', '\r']));
    guarded.unwrap_or(cell)
}

fn number<T: std::str::FromStr>(cell: &str, name: &str) -> Result<T, String> {
    let (digits, shown) = (cell.trim(), shortened(cell));
    match digits.parse() {
        _ if is_number(digits) && digits.starts_with('-') => Err(format!("the {name} {shown} is negative")),
        Ok(number) => Ok(number),
        Err(_) if is_number(digits) => Err(format!("the {name} {shown} is too large")),
        Err(_) => Err(format!("the {name} {shown:?} is not a whole number in plain digits")),
    }
}

fn shortened(cell: &str) -> &str {
    cell.char_indices().nth(80).map_or(cell, |(at, _)| &cell[..at])
}

#[cfg(test)]
mod tests {
    use kt_formats::text::spellings;

    use super::super::undo;
    use super::*;

    /// The rows as `group/topic-partition=offset`.
    fn read(bytes: impl AsRef<[u8]>) -> Result<String, String> {
        let mut rows = Vec::new();
        for (group, entries) in Plan::read(bytes.as_ref())?.groups {
            let group = group.map(|group| group + "/").unwrap_or_default();
            rows.extend(
                entries
                    .iter()
                    .map(|(tp, entry)| format!("{group}{tp}={}", entry.offset)),
            );
        }
        Ok(rows.join(" "))
    }

    #[test]
    fn every_form_and_spelling_gives_the_same_plan() {
        for form in [
            "ä,t,0,10\nä,t,1,20",
            "\n ä , t , 0 , 10 \n\n,,,\n \"ä\" , \"t\",\"1\",\"20\",\n\n",
            "Group,Topic,Partition,Offset\nä,t,0,10\nä,t,1,20\n",
            "Plan for March 2026,,,\nä,t,0,10\n# ä,t,0,5\nä,t,1,20\nä,t,1,20\n",
            "sep=,\nExported 2026-03-05 09:00:00\nä,t,0,10\nä,t,1,20\n",
            "Offsets,2026,,\nNEW-OFFSET,PARTITION,TOPIC,GROUP,note\n10,0,t,ä,\"two\nlines\"\n20,1,t,ä\n",
            "group,topic,partition,old_offset,new_offset,error\nä,t,0,1,10,\nä,t,1,,20,\n",
        ] {
            for separator in [",", ";", "\t", "|"] {
                let text = form.replace(',', separator);
                for (name, bytes) in spellings::of(&text) {
                    assert_eq!(read(bytes).as_deref(), Ok("ä/t-0=10 ä/t-1=20"), "{text:?} in {name}");
                }
            }
        }
        assert_eq!(read("topic;partition;offset\nt;0;10\n").as_deref(), Ok("t-0=10"));
        assert_eq!(read("t,0,10,\n").as_deref(), Ok("t-0=10"));
        assert_eq!(
            read("group,topic,partition,offset\n'=g,'-t,0,1").as_deref(),
            Ok("=g/-t-0=1")
        );
    }

    #[test]
    fn a_row_with_a_mistake_is_never_skipped() {
        for (text, start) in [
            ("t,0,1\nt,1,\n", "line 2: the offset is empty"),
            ("t,0,\nt,1,1\n", "line 1: the offset is empty"),
            ("t,,\nt,1,1\n", "line 1: the partition is empty"),
            ("g,t,0,\n", "line 1: the offset is empty"),
            ("g,t,0,1\n,t,1,1\n", "line 2: the group is empty"),
            ("t,0\nt,1,1\n", "line 1: 3 cells are expected, not 2"),
            ("t 0 1\nt,1,1\n", "line 1: 3 cells are expected, not 1"),
            ("t,0,1\r\rt;1;1", "line 3: 3 cells are expected, not 1"),
            ("t,0,1\nt,1,1,000\n", "line 2: 3 cells are expected, not 4"),
            ("t,0,1\ntotal\n", "line 2: 3 cells are expected, not 1"),
            ("t;0;1.000\n", "line 1: the offset \"1.000\" is not a whole number"),
            ("t,0,1.2E+07\n", "line 1: the offset \"1.2E+07\" is not a whole number"),
            ("t,0,-1\n", "line 1: the offset -1 is negative"),
            ("t,99999999999,1\n", "line 1: the partition 99999999999 is too large"),
            ("t,0,1\nt,0,2\n", "line 2: t-0 has another offset in line 1"),
            ("t,0,1\n\"t,1,1\n", "line 2: a quote is not closed"),
            ("“t”,0,1\n", "line 1: \"“t”\" is not the name of a topic"),
            (
                "topic,partition,lag\nt,0,1\n",
                "line 1: the header has no column 'offset'",
            ),
            (
                "topic,partition,offset,offset\nt,0,1,2\n",
                "line 1: the header has 'offset' twice",
            ),
            (
                "Thema;Teil;Stelle\nt;0;1\n",
                "line 1: the partition \"Teil\" is not a whole number in plain digits; if this is a header",
            ),
            ("topic,partition,offset\n", "it has no offsets"),
            ("\n", "it is empty"),
        ] {
            let error = read(text).unwrap_err();
            assert!(error.starts_with(start), "{text:?}: {error}");
        }
    }

    #[test]
    fn an_undo_file_is_read_back_whatever_the_group_is_called() {
        let odd = [
            "a;1;2",
            "a|1|2",
            "a\t1\t2",
            " g ",
            "#g",
            "'=g",
            "a\r\nb",
            "\u{feff}g",
            "\u{a0}",
            "topic",
        ];
        let groups = odd.map(String::from).into_iter().chain(spellings::texts(500));
        for group in groups.filter(|group| !group.is_empty()) {
            let line = undo::line(Some(&group), &TopicPartition::new("partition", 1), 7);
            assert_eq!(read(line), Ok(format!("{group}/partition-1=7")));
        }
    }
}
