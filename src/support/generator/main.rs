//! Writes the source of `kt-messages` from the message definitions in Apache Kafka's jars: `just messages`. The test
//! fails if the source is stale.
#![warn(unused_crate_dependencies)]

mod definition;
mod files;
mod jar;
mod rust;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// The directory of `kt-messages`.
fn package() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../../messages"))
}

/// Runs the script that downloads Apache Kafka for tests. Returns its output, or `None` if it fails.
fn run_kafka_script(verb: &str) -> Option<String> {
    let script = package().join("../../tests/kafka/kafka");
    let output = Command::new(script)
        .arg(verb)
        .stdin(Stdio::null())
        .stderr(Stdio::inherit())
        .output();
    let output = output.expect("bash and tests/kafka/kafka");
    let text = String::from_utf8(output.stdout).expect("a path in UTF-8");
    output.status.success().then(|| text.trim_end().to_owned())
}

/// Returns the generated files as they should be.
fn generated() -> Vec<(PathBuf, String)> {
    let jars = run_kafka_script("install").expect("Apache Kafka's jars");
    files::all(Path::new(&jars))
}

fn main() {
    let generated = generated();
    for directory in files::DIRECTORIES {
        let directory = package().join(directory);
        let _ = fs::remove_dir_all(&directory);
        fs::create_dir(&directory).expect("a new directory");
    }
    for (path, text) in generated {
        fs::write(package().join(path), text).expect("a writable file");
    }
}

#[test]
fn the_source_matches_kafkas_definitions() {
    let generated = generated();
    for (path, text) in &generated {
        let committed = fs::read_to_string(package().join(path)).unwrap_or_default();
        assert!(committed == *text, "{} is stale: run `just messages`", path.display());
    }
    let committed = files::DIRECTORIES
        .iter()
        .flat_map(|directory| fs::read_dir(package().join(directory)).unwrap());
    assert_eq!(committed.count(), generated.len(), "files that are no longer generated");
}
