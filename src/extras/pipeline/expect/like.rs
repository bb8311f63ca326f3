//! Pairs records with the lines of a file.
//!
//! A record may fit several lines, so an earlier pair is changed where that makes room for a later record. The order is
//! right if the records of each key fit lines in the order of the file.

use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

use indexmap::IndexMap;
use kt_common::words::count;
use kt_formats::check::Truth;

use super::document::{self, Ignored};
use super::file::Expected;
use super::tree::Tree;
use super::{Compared, Evidence, Expectation, Finding};

/// How many records and lines are kept for a failure, and how many are shown.
const KEPT: usize = 200;
const SHOWN: usize = 3;

/// Lines that say the same.
#[derive(Debug, Default)]
struct Class {
    lines: Vec<usize>,
    /// How many records are paired with one of them.
    taken: usize,
    /// For each of those records that could move to another class, all classes that it fits.
    holders: Vec<Vec<usize>>,
}

/// The classes whose lines have the same fields, by the values of those.
#[derive(Debug)]
struct Outline {
    fields: Tree,
    classes: HashMap<Box<str>, usize>,
}

/// A line that no record was paired with.
struct Line {
    number: usize,
    record: Tree,
}

#[derive(Debug)]
struct Stray {
    place: String,
    record: Tree,
}

#[derive(Debug)]
pub struct Like {
    file: Expected,
    ignored: Vec<Ignored>,
    is_strict: bool,
    outlines: IndexMap<String, Outline>,
    classes: Vec<Class>,
    /// By key, the line that its last record fits. `None` if the order is free.
    last_lines: Option<HashMap<String, usize>>,
    paired: usize,
    strays: Vec<Stray>,
    stray_count: usize,
    disorder: Option<Evidence>,
}

impl Like {
    pub fn new(file: Expected, wanted: &Expectation) -> Self {
        let mut outlines = IndexMap::new();
        let mut classes = Vec::<Class>::new();

        for (index, line) in file.lines.iter().enumerate() {
            let record = document::without(&wanted.ignored, file.record(line));
            let fields = record.outline();
            let mut values = String::new();
            record.project(&fields, &mut values);

            let outline = outlines.entry(fields.to_string()).or_insert(Outline {
                fields,
                classes: HashMap::new(),
            });
            let class = *outline.classes.entry(values.into()).or_insert(classes.len());
            match classes.get_mut(class) {
                Some(class) => class.lines.push(index),
                None => classes.push(Class {
                    lines: vec![index],
                    ..Class::default()
                }),
            }
        }

        Self {
            file,
            outlines,
            classes,
            ignored: wanted.ignored.clone(),
            is_strict: wanted.is_strict,
            last_lines: (!wanted.is_any_order).then(HashMap::new),
            paired: 0,
            strays: Vec::new(),
            stray_count: 0,
            disorder: None,
        }
    }

    pub fn is_complete(&self) -> bool {
        self.paired == self.file.lines.len()
    }

    pub fn is_broken(&self) -> bool {
        self.stray_count > 0 || self.disorder.is_some()
    }

    /// Records with the same `strand` have an order.
    pub fn add(&mut self, place: String, strand: String, record: Tree) {
        let class_in = |outline: &Outline| {
            let mut values = String::new();
            record.project(&outline.fields, &mut values)?;
            let class = *outline.classes.get(values.as_str())?;
            self.extra_fields(&outline.fields, &record).is_empty().then_some(class)
        };
        let fitting = Vec::from_iter(self.outlines.values().filter_map(class_in));
        if self.pair(&fitting) {
            self.paired += 1;
            self.check_order(&place, strand, &fitting, &record);
        } else {
            self.stray_count += 1;
            self.strays
                .extend((self.strays.len() < KEPT).then_some(Stray { place, record }));
        }
    }

    /// Searches for a free line, to which other records may move on.
    fn pair(&mut self, fitting: &[usize]) -> bool {
        // For each class that is reached, the class and the holder that would move there.
        let mut sources: HashMap<usize, Option<(usize, usize)>> = fitting.iter().map(|class| (*class, None)).collect();
        let mut queue = VecDeque::from_iter(fitting.iter().copied());
        while let Some(mut free) = queue.pop_front().filter(|_| !self.is_complete()) {
            let class = &self.classes[free];
            if class.taken < class.lines.len() {
                self.classes[free].taken += 1;
                while let Some((from, holder)) = sources[&free] {
                    let moved = self.classes[from].holders.swap_remove(holder);
                    self.classes[free].holders.push(moved);
                    free = from;
                }
                if fitting.len() > 1 {
                    self.classes[free].holders.push(fitting.to_vec());
                }
                return true;
            }
            for (holder, others) in class.holders.iter().enumerate() {
                for other in others {
                    if let Entry::Vacant(unseen) = sources.entry(*other) {
                        unseen.insert(Some((free, holder)));
                        queue.push_back(*other);
                    }
                }
            }
        }
        false
    }

    fn check_order(&mut self, place: &str, strand: String, fitting: &[usize], record: &Tree) {
        let Some(last_lines) = self.last_lines.as_mut().filter(|_| self.disorder.is_none()) else {
            return;
        };
        let last = last_lines.get(&strand).copied();
        let lines = fitting.iter().map(|class| &self.classes[*class].lines);
        let next = lines
            .filter_map(|lines| lines.get(lines.partition_point(|line| Some(*line) <= last)))
            .min();
        if let Some(next) = next {
            last_lines.insert(strand, *next);
            return;
        }
        let [own, before] =
            [self.classes[fitting[0]].lines[0], last.unwrap_or(0)].map(|index| self.file.lines[index].number);
        let title = format!(
            "{place} is like line {own}, but came after the record like line {before}; --any-order allows that"
        );
        self.disorder = Some(Evidence {
            title,
            record: document::shown(record),
            fields: Vec::new(),
        });
    }

    pub fn finding(&self) -> Finding {
        let total = self.file.lines.len();
        let mut found = format!("{} of {total} came", self.paired);
        if self.stray_count > 0 {
            found += &format!(
                ", and {} that the file does not have",
                count(self.stray_count, "record")
            );
        }
        if self.disorder.is_some() {
            found += ", in another order";
        }
        Finding {
            expected: format!("the {} of {}", count(total, "record"), self.file.name),
            holds: Truth::known(self.is_complete() && !self.is_broken()),
            found,
            evidence: self.evidence(),
        }
    }

    /// Those that count against a record.
    fn extra_fields(&self, wanted: &Tree, record: &Tree) -> Vec<Compared> {
        let mut extra = Vec::new();
        if self.is_strict {
            wanted.extra_fields(record, "", &mut extra);
        }
        extra
    }

    fn line(&self, index: usize) -> Line {
        let line = &self.file.lines[index];
        Line {
            number: line.number,
            record: document::without(&self.ignored, self.file.record(line)),
        }
    }

    fn evidence(&self) -> Vec<Evidence> {
        let mut missing: Vec<_> = self
            .classes
            .iter()
            .flat_map(|class| &class.lines[class.taken..])
            .collect();
        missing.sort();
        let mut missing: Vec<_> = missing.into_iter().take(KEPT).map(|index| self.line(*index)).collect();
        let (mut strays, mut all) = (Vec::from_iter(&self.strays), Vec::from_iter(self.disorder.clone()));
        while all.len() < SHOWN
            && let Some((line, stray)) = nearest_pair(&missing, &strays)
        {
            let (line, stray) = (missing.remove(line), strays.remove(stray));
            all.push(Evidence {
                title: format!("line {} did not arrive; nearest is {}", line.number, stray.place),
                record: document::shown(&stray.record),
                fields: [compared(&line, stray), self.extra_fields(&line.record, &stray.record)].concat(),
            });
        }
        let alone = |title, record| Evidence {
            title,
            record: document::shown(record),
            fields: Vec::new(),
        };
        all.extend(
            missing
                .iter()
                .map(|line| alone(format!("line {} did not arrive", line.number), &line.record)),
        );
        all.extend(
            strays
                .iter()
                .map(|stray| alone(format!("{} is one too many", stray.place), &stray.record)),
        );
        all.truncate(SHOWN);
        all
    }
}

fn compared(line: &Line, stray: &Stray) -> Vec<Compared> {
    let mut fields = Vec::new();
    line.record.compare(Some(&stray.record), "", &mut fields);
    fields
}

/// The key counts more than other fields.
fn nearest_pair(lines: &[Line], strays: &[&Stray]) -> Option<(usize, usize)> {
    let distance = |field: &Compared| match (field.is_met, field.field.starts_with("key")) {
        (true, _) => -1,
        (false, true) => 3,
        (false, false) => 1,
    };
    let pairs = (0..lines.len()).flat_map(|line| (0..strays.len()).map(move |stray| (line, stray)));
    pairs.min_by_key(|(line, stray)| {
        compared(&lines[*line], strays[*stray])
            .iter()
            .map(distance)
            .sum::<i32>()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn holds(file: &str, is_ordered: bool, records: &[(&str, &str)]) -> bool {
        let wanted = Expectation {
            is_any_order: !is_ordered,
            ..Expectation::default()
        };
        let mut like = Like::new(Expected::parse("f", file).unwrap(), &wanted);
        for (key, value) in records {
            like.add(
                String::new(),
                key.to_string(),
                Tree::parse(&format!(r#"{{"key":"{key}","value":{value}}}"#)).unwrap(),
            );
        }
        like.finding().holds == Truth::Yes
    }

    #[test]
    fn a_vague_line_leaves_its_record_to_a_precise_one() {
        let file = r#"{"a":1} {"a":1,"b":1} {"a":1,"b":1,"c":1}"#;
        assert!(holds(
            file,
            false,
            &[
                ("k", r#"{"a":1,"b":1,"c":1}"#),
                ("k", r#"{"a":1,"b":1}"#),
                ("k", r#"{"a":1}"#)
            ]
        ));
        assert!(!holds(
            file,
            false,
            &[
                ("k", r#"{"a":1,"b":1,"c":1}"#),
                ("k", r#"{"a":1}"#),
                ("k", r#"{"a":1}"#)
            ]
        ));
    }

    #[test]
    fn only_the_order_within_a_key_counts() {
        let (new, paid, gone) = (r#"{"s":1}"#, r#"{"s":2}"#, r#"{"s":3}"#);
        let file = [new, paid, new, gone].join("\n");
        assert!(holds(&file, true, &[("b", new), ("a", new), ("b", gone), ("a", paid)]));
        assert!(!holds(&file, true, &[("b", gone), ("a", new), ("b", new), ("a", paid)]));
    }
}
