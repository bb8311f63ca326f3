//! The recordings under tests/golden, one file per case, and the list of cases that are known to fail.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::PathBuf;

use super::mask::{MaskedOutput, differs_only_by_chance};
use super::scenario::{Case, Scenario};
use crate::support::tests_dir;

const OUT: &str = "----- stdout\n";
const ERR: &str = "----- stderr\n";

fn path(case: &Case) -> PathBuf {
    tests_dir("golden").join(case.id() + ".txt")
}

/// All scenarios, by name.
pub fn scenarios() -> Vec<Scenario> {
    let mut files: Vec<PathBuf> = fs::read_dir(tests_dir("golden").join("scenarios"))
        .expect("tests/golden/scenarios")
        .map(|entry| entry.expect("a directory that can be read").path())
        .collect();
    files.sort();
    files
        .iter()
        .map(|file| {
            let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
            Scenario::parse(&name, &fs::read_to_string(file).expect("a scenario in UTF-8"))
        })
        .collect()
}

/// Returns the recorded output of real Kafka, if there is one.
pub fn recorded(case: &Case) -> Option<MaskedOutput> {
    let text = fs::read_to_string(path(case)).ok()?;
    let (head, rest) = text.split_once(OUT)?;
    let (stdout, stderr) = rest.rsplit_once(ERR)?;
    let exit = head.lines().find_map(|line| line.strip_prefix("exit: "))?;
    // A section without a newline at its end is marked with a backslash.
    let section = |text: &str| text.strip_suffix("\\\n").unwrap_or(text).to_owned();
    Some(MaskedOutput {
        exit: exit.parse().ok()?,
        stdout: section(stdout),
        stderr: section(stderr),
    })
}

/// Records the output of real Kafka. What has not really changed stays as it is, so that a diff shows the rest.
pub fn record(case: &Case, output: &MaskedOutput) {
    let old = recorded(case).filter(|old| differs_only_by_chance(case, old, output));
    let output = old.as_ref().unwrap_or(output);
    let mut text = format!("argv: {}", case.line.script);
    for word in &case.line.argv {
        let plain = !word.is_empty() && word.chars().all(|c| c.is_ascii_graphic() && !"'\"".contains(c));
        let quoted = if plain { word.clone() } else { format!("{word:?}") };
        write!(text, " {quoted}").expect("a string");
    }
    writeln!(text, "\nexit: {}", output.exit).expect("a string");
    for (title, section) in [(OUT, &output.stdout), (ERR, &output.stderr)] {
        text.push_str(title);
        text.push_str(section);
        if !section.is_empty() && (!section.ends_with('\n') || section.ends_with("\\\n")) {
            text.push_str("\\\n");
        }
    }
    let path = path(case);
    fs::create_dir_all(path.parent().expect("a case's directory")).expect("a directory for the record");
    fs::write(path, text).expect("a record that can be written");
}

/// Which tools run a scenario, and on which broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Corner {
    pub kafka_tools: bool,
    pub kafka_broker: bool,
}

impl Corner {
    /// Whether nothing of `kt` takes part.
    pub fn is_kafka_alone(self) -> bool {
        self.kafka_tools && self.kafka_broker
    }

    pub fn needs_java(self) -> bool {
        self.kafka_tools || self.kafka_broker
    }
}

impl std::fmt::Display for Corner {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let name = |kafka| if kafka { "kafka" } else { "kt" };
        write!(f, "{}/{}", name(self.kafka_tools), name(self.kafka_broker))
    }
}

/// Reads tests/golden/pending.txt, one `TOOLS/BROKER CASE REASON` per line. The list may only get shorter.
pub fn pending(corner: Corner) -> BTreeMap<String, String> {
    let mut text = fs::read_to_string(tests_dir("golden").join("pending.txt")).unwrap_or_default();
    text.extend(std::env::var_os("KT_GOLDEN_DIFFERENT").map(|path| fs::read_to_string(path).expect("a list of cases")));
    text.lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| {
            let mut words = line.splitn(3, ' ');
            let (in_corner, case) = (words.next()?, words.next()?);
            let reason = words.next().unwrap_or_default();
            (in_corner == corner.to_string()).then(|| (case.to_owned(), reason.to_owned()))
        })
        .collect()
}
