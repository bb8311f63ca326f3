//! The offsets of groups of any kind on a terminal: one row for each partition, in order, below its topic. The
//! total lag of each group comes last.

use std::collections::{BTreeMap, HashMap, HashSet};

use kt_frame::ui::count;
use kt_frame::ui::table::{self, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::{Value, json};

/// The longest name for a member that is made of its client id and a part of its member id.
const MAX_NAME_CHARS: usize = 20;
/// So much of the random part of its id tells a member from the others.
const ID_CHARS: usize = 8;
/// The coordinator of a classic group appends a hyphen and a UUID to the client id, or to the instance id.
const UUID_CHARS: usize = 36;

/// Programs get the sheet as it is. With `is_verbose`, a terminal also gets all its columns.
pub(super) fn print(ui: &mut Ui, sheet: Sheet, is_verbose: bool) -> CliResult {
    print_with_unlisted(ui, sheet, is_verbose, &HashMap::new())
}

/// `unlisted` says for each group how many partitions of its topics have no row.
pub(super) fn print_with_unlisted(
    ui: &mut Ui,
    mut sheet: Sheet,
    is_verbose: bool,
    unlisted: &HashMap<String, usize>,
) -> CliResult {
    if !ui.shows_tables() {
        return sheet.print(ui);
    }

    sheet.sort_by_key(|row| {
        let name = |field| text(row, field).to_owned();
        (name("group"), name("topic"), row["partition"].as_i64())
    });
    sheet.move_above("group");
    sheet.move_above("topic");

    if !is_verbose {
        shorten_members(&mut sheet, ui.screen_width().unwrap_or(usize::MAX));
    }

    let mut totals = total_lags(&sheet);
    for (group, total) in &mut totals {
        total.unknown_partitions += unlisted.get(group).copied().unwrap_or(0);
    }

    ui.paged(|ui| {
        sheet.print(ui)?;
        print_totals(ui, &totals)
    })
}

#[derive(Default)]
struct TotalLag {
    /// `None` if no partition has a known lag.
    records: Option<i64>,
    /// The partitions without a commit or an end offset, and those with a commit beyond their end.
    unknown_partitions: usize,
}

/// By group.
fn total_lags(sheet: &Sheet) -> BTreeMap<String, TotalLag> {
    let mut totals = BTreeMap::<_, TotalLag>::new();

    for row in sheet.objects() {
        let total = totals.entry(text(&row, "group").to_owned()).or_default();

        match row["lag"].as_i64() {
            Some(lag @ 0..) => *total.records.get_or_insert(0) += lag,
            Some(_) | None => total.unknown_partitions += 1,
        }
    }
    totals
}

fn print_totals(ui: &mut Ui, totals: &BTreeMap<String, TotalLag>) -> CliResult {
    if totals.len() > 1 {
        writeln!(ui.out())?;
    }

    for (group, total) in totals {
        let unknown = count(total.unknown_partitions, "partition");
        let lag = match total.records {
            Some(records) if total.unknown_partitions == 0 => records.to_string(),
            Some(records) => format!("{records}, without {unknown} whose lag is unknown"),
            None => "unknown".to_owned(),
        };

        if totals.len() > 1 {
            writeln!(ui.out(), "total lag of {group}: {lag}")?;
        } else {
            writeln!(ui.out(), "total lag: {lag}")?;
        }
    }
    Ok(())
}

fn shorten_members(sheet: &mut Sheet, screen_width: usize) {
    let mut ids_by_name = IdsByName::new();
    for member in sheet.objects().filter_map(|row| Member::of(&row)) {
        for name in [&member.client_id, &member.prefix] {
            let ids = ids_by_name.entry((member.group.clone(), name.clone())).or_default();
            ids.insert(member.random_id.clone());
        }
    }

    sheet.add_column(table::text("member", ""), |row| {
        json!(Member::of(row).map(|member| member.short_name(&ids_by_name)))
    });
    sheet.add_column(table::text("member_host", "").headed("HOST"), |row| {
        json!(text(row, "host").trim_start_matches('/'))
    });
    for name in ["leader_epoch", "consumer_id", "member_id", "host", "client_id"] {
        sheet.remove_column(name);
    }

    // The lines with a group and a topic can wrap, but a row should not.
    let table = sheet.plain_text(None);
    let mut rows = table.lines().filter(|line| !line.starts_with("group: "));
    if rows.any(|row| row.chars().count() > screen_width) {
        sheet.remove_column("member_host");
    }
}

fn text<'a>(row: &'a Value, field: &str) -> &'a str {
    row[field].as_str().unwrap_or_default()
}

/// For each group and name, the random ids of the members that could be called so.
type IdsByName = HashMap<(String, String), HashSet<String>>;

struct Member {
    group: String,
    client_id: String,
    /// The instance id of a static member of a classic group. For other members, the client id.
    prefix: String,
    random_id: String,
}

impl Member {
    /// `None` if nobody reads the partition.
    fn of(row: &Value) -> Option<Self> {
        let id = row["consumer_id"].as_str().or(row["member_id"].as_str())?;

        let split = id.len().checked_sub(UUID_CHARS).and_then(|at| id.split_at_checked(at));
        let classic = split.and_then(|(start, uuid)| Some((start.strip_suffix('-')?, uuid)));
        let (prefix, random_id) = classic.unwrap_or((text(row, "client_id"), id));

        Some(Self {
            group: text(row, "group").to_owned(),
            client_id: text(row, "client_id").to_owned(),
            prefix: prefix.to_owned(),
            random_id: random_id.to_owned(),
        })
    }

    /// The client id or the instance id if no other member has it, and otherwise a name with a part of the member id.
    fn short_name(&self, ids_by_name: &IdsByName) -> String {
        for name in [&self.client_id, &self.prefix] {
            let ids = &ids_by_name[&(self.group.clone(), name.clone())];
            if !name.is_empty() && ids.len() == 1 {
                return name.clone();
            }
        }

        let id: String = self.random_id.chars().take(ID_CHARS).collect();
        let name = format!("{}-{id}", self.prefix);

        if self.prefix.is_empty() || name.chars().count() > MAX_NAME_CHARS {
            return id;
        }
        name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_has_the_shortest_name_that_tells_it_from_the_others() {
        const UUID: &str = "5f2f7d0a-4c1e-4b7a-9d0e-0123456789ab";

        for (id, client, shared_name, expected) in [
            (format!("web-{UUID}"), "web", "", "web"),
            (format!("web-{UUID}"), "web", "web", "web-5f2f7d0a"),
            (format!("pod-0-{UUID}"), "web", "web", "pod-0"),
            (
                format!("consumer-billing-1-{UUID}"),
                "",
                "consumer-billing-1",
                "5f2f7d0a",
            ),
            ("LxbvunYARruDppFhNWuHwg".to_owned(), "web", "web", "web-LxbvunYA"),
            (UUID.to_owned(), "", "", "5f2f7d0a"),
        ] {
            let member = Member::of(&json!({"consumer_id": id, "client_id": client})).unwrap();

            let mut ids_by_name = IdsByName::new();
            for name in [&member.client_id, &member.prefix] {
                let ids = ids_by_name.entry((String::new(), name.clone())).or_default();
                ids.insert(member.random_id.clone());
                ids.extend((name == shared_name).then(|| "another".to_owned()));
            }
            assert_eq!(member.short_name(&ids_by_name), expected);
        }
    }
}
