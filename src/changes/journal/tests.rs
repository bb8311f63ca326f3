use super::*;
use crate::plan::{Resource, State};

/// An edit that moves partition 0 of a topic from one broker to another.
fn edit(topic: &str, before: i32, after: i32) -> Edit {
    let thing = Resource::Replicas {
        topic: topic.to_owned(),
        partition: 0,
    };
    Edit::new(
        thing,
        Some(State::Is(vec![before].into())),
        State::Is(vec![after].into()),
    )
}

/// Writes an entry, and returns its number. Each step has its edits, and for each edit whether the cluster has refused
/// it. `None` stands for a step that got no response.
fn write_entry(journal: &Journal, steps: &[(&[Edit], Option<&[bool]>)]) -> Option<u64> {
    let mut draft = Draft::new(journal.clone(), Origin::default());
    for (edits, answer) in steps {
        draft.begin_step(edits).unwrap();
        if let Some(is_refused) = answer {
            draft.end_step(is_refused).unwrap();
        }
    }
    draft.close()
}

#[test]
fn an_entry_has_what_was_not_refused_from_its_first_state_to_its_last() {
    let dir = tempfile::tempdir().unwrap();
    let journal = Journal::at(dir.path().join("new"));
    assert_eq!(write_entry(&journal, &[(&[edit("a", 1, 2)], Some(&[true]))]), None);
    assert!(journal.ids().unwrap().is_empty());

    let first = [edit("a", 1, 2), edit("b", 1, 2)];
    let id = write_entry(&journal, &[(&first, Some(&[false, true])), (&[edit("a", 2, 3)], None)]).unwrap();
    let entry = journal.entry(id).unwrap().unwrap();
    assert_eq!(
        (entry.edits, entry.status),
        (vec![edit("a", 1, 3)], Status::Unconfirmed)
    );
}

#[test]
fn an_entry_that_was_cut_anywhere_can_be_read_and_marked() {
    let dir = tempfile::tempdir().unwrap();
    let journal = Journal::at(dir.path());
    let id = write_entry(
        &journal,
        &[
            (&[edit("ä", 1, 2)], Some(&[false])),
            (&[edit("b", -1, 2)], Some(&[false])),
        ],
    )
    .unwrap();
    let whole = fs::read(journal.path(id)).unwrap();

    // A longer prefix of the file never has fewer edits than a shorter one.
    let mut known = 0;
    for length in 0..=whole.len() {
        fs::write(journal.path(id), &whole[..length]).unwrap();
        journal.mark(id, Status::Undone).unwrap();
        let entry = journal.entry(id).unwrap_or_else(|e| panic!("{length}: {e}"));
        assert!(entry.iter().all(|entry| entry.status == Status::Undone));
        let count = entry.map_or(0, |entry| entry.edits.len());
        assert!(count >= known, "{length}");
        known = count;
    }
    assert_eq!(known, 2);
}

#[test]
fn parallel_commands_get_numbers_of_their_own_and_old_entries_go() {
    let dir = tempfile::tempdir().unwrap();
    let journal = Journal::at(dir.path());
    let max_entries = MAX_ENTRIES as u64;
    (1..=max_entries).for_each(|id| fs::write(journal.path(id), "").unwrap());
    let write_one = || write_entry(&journal, &[(&[edit("a", 1, 2)], Some(&[false]))]).unwrap();

    let mut ids: Vec<u64> = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..8).map(|_| scope.spawn(write_one)).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });
    ids.sort_unstable();
    assert_eq!(ids, Vec::from_iter(max_entries + 1..=max_entries + 8));

    // Only the newest entries are kept.
    let last = write_one();
    assert_eq!(journal.ids().unwrap(), Vec::from_iter(last + 1 - max_entries..=last));

    // One huge entry pushes no other out, but several do.
    let inflate = |id| {
        let file = OpenOptions::new().write(true).open(journal.path(id)).unwrap();
        file.set_len(2 * MAX_BYTES).unwrap();
    };
    inflate(last);
    assert_eq!(write_one(), last + 1);
    assert_eq!(journal.ids().unwrap().len(), MAX_ENTRIES);

    (last - 3..last).for_each(inflate);
    assert_eq!(write_one(), last + 2);
    assert_eq!(journal.ids().unwrap(), Vec::from_iter(last - 2..=last + 2));
}

#[test]
fn damage_and_later_formats_are_errors() {
    let later = br#"{"type":"start","version":2,"time_ms":0,"origin":{}}"#;
    assert!(parse(1, later).unwrap_err().contains("format 2"));
    assert!(parse(1, b"\n\nnonsense\n").unwrap_err().contains("line 3 is damaged"));
}

/// These lines must stay readable.
#[test]
fn format_1_is_read() {
    let entry = parse(7, include_bytes!("format-1.jsonl")).unwrap().unwrap().entry;
    let edits = entry
        .edits
        .iter()
        .map(|e| format!("{}: {} -> {}", e.thing, e.before, e.after));
    let expected = [
        r#"topic returns: absent -> {"partitions":3}"#,
        "partitions of topic orders: 1 -> 2",
        "records of orders-0: 0 -> 5",
        "replicas of orders-0: [1] -> [2]",
        "config ssl.key.password of broker 1: (unknown) -> (secret)",
        "quota producer_byte_rate of default user: absent -> 1024",
        "acl ALLOW User:alice READ of topic prefix pay: there -> absent",
        "password SCRAM-SHA-512 of user alice: absent -> (secret)",
        "offset orders-0 of group billing: 5 -> 0",
        "feature group.version: 0 -> 1",
    ];
    assert_eq!(edits.collect::<Vec<_>>(), expected);
    assert_eq!(
        (entry.origin.context.as_deref(), entry.status),
        (Some("prod"), Status::Undone)
    );
}
