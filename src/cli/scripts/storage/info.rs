//! `info`: which cluster and node the log directories belong to, and what is wrong with them.

use std::path::Path;

use serde_json::json;

use super::meta::Meta;
use crate::args::argparse::Namespace;
use crate::ui::Format;
use crate::ui::table::{Shape, Sheet, number, text};
use crate::{CliError, CliResult, Ui};
use kt_formats::internal_topic::uuid_text;
use kt_formats::log::log_dir::META_PROPERTIES_FILE;

pub static DIRECTORIES: Shape = Shape {
    action: super::INFO,
    columns: &[
        text("log_dir", "the directory"),
        text("cluster_id", "the cluster it belongs to"),
        number("node_id", "the node it belongs to"),
        text("directory_id", "its own ID"),
        text("problem", "why the node cannot use it"),
    ],
};

/// What is known about a directory.
#[derive(Debug, Default)]
struct Directory {
    path: String,
    exists: bool,
    meta: Option<Meta>,
    problem: Option<String>,
}

pub fn run(ui: &mut Ui, options: &Namespace) -> CliResult {
    let config = super::load_config(ui, options)?;
    let mut first = None;
    let mut all = Vec::new();
    for path in &config.log_dirs {
        all.push(inspect(ui, path, &mut first)?);
    }
    let legacy = first.as_ref().is_some_and(|meta| meta.version == 0).then(|| {
        "The kafka configuration file appears to be for a cluster in KRaft mode, but the directories are formatted for \
         legacy mode."
            .to_owned()
    });
    let problems: Vec<&String> = all.iter().filter_map(|d| d.problem.as_ref()).chain(&legacy).collect();
    if ui.format() == Format::Kafka {
        print(ui, &all, first.as_ref(), &problems)?;
    } else {
        let mut sheet = Sheet::new(&DIRECTORIES);
        for d in &all {
            let meta = d.meta.as_ref();
            let is_legacy = meta.is_some_and(|m| m.version == 0);
            sheet.push(vec![
                json!(d.path),
                json!(meta.and_then(|m| m.cluster_id.as_ref())),
                json!(meta.and_then(|m| m.node_id)),
                json!(meta.and_then(|m| m.directory_id).map(|id| uuid_text(id.as_bytes()))),
                json!(d.problem.as_ref().or(legacy.as_ref().filter(|_| is_legacy))),
            ]);
        }
        sheet.print(ui)?;
    }
    match problems.is_empty() {
        true => Ok(()),
        false => Err(CliError::reported()),
    }
}

/// Inspects a directory. `first` is the first valid `meta.properties`, which the others must agree with.
fn inspect(ui: &mut Ui, path: &str, first: &mut Option<Meta>) -> CliResult<Directory> {
    // Java's `Path` drops doubled and trailing slashes.
    let dir = Path::new(path).components().collect::<std::path::PathBuf>();
    let mut found = Directory {
        path: dir.display().to_string(),
        exists: dir.is_dir(),
        ..Directory::default()
    };
    let path = &found.path;
    if !found.exists {
        let why = if dir.exists() {
            "is not a directory"
        } else {
            "does not exist"
        };
        found.problem = Some(format!("{path} {why}"));
        return Ok(found);
    }
    if !dir.join(META_PROPERTIES_FILE).exists() {
        found.problem = Some(format!("{path} is not formatted."));
        return Ok(found);
    }
    match Meta::read(path) {
        Ok(meta) => {
            let expected = first.get_or_insert_with(|| meta.clone());
            if expected.cluster_id != meta.cluster_id {
                found.problem = Some("Mismatched cluster IDs between storage directories.".to_owned());
            } else if expected.node_id != meta.node_id {
                found.problem = Some("Mismatched node IDs between storage directories.".to_owned());
            }
            found.meta = Some(meta);
        }
        Err(e) => {
            if ui.format() == Format::Kafka {
                writeln!(ui.out(), "{e}")?;
            }
            found.problem = Some(format!("Error loading {path}/{META_PROPERTIES_FILE}: {}", e.text()));
        }
    }
    Ok(found)
}

fn print(ui: &mut Ui, all: &[Directory], first: Option<&Meta>, problems: &[&String]) -> CliResult {
    let existing = all.iter().filter(|d| d.exists).map(|d| d.path.as_str()).collect();
    list(ui, "Found log directory:", "Found log directories:", existing)?;
    if let Some(meta) = first {
        writeln!(ui.out(), "Found metadata: {}\n", meta.text())?;
    }
    let problems = problems.iter().map(|p| p.as_str()).collect();
    list(ui, "Found problem:", "Found problems:", problems)
}

fn list(ui: &mut Ui, one: &str, many: &str, lines: Vec<&str>) -> CliResult {
    if !lines.is_empty() {
        let title = if lines.len() == 1 { one } else { many };
        writeln!(ui.out(), "{title}\n  {}\n", lines.join("\n  "))?;
    }
    Ok(())
}
