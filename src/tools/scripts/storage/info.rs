//! `info`: which cluster and node the log directories belong to, and what is wrong with them.

use kt_formats::internal_topic::uuid_text;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::Format;
use kt_frame::ui::table::{Shape, Sheet, number, text};
use kt_frame::{CliError, CliResult, Ui};
use kt_node_setup::storage::{Info, Problem};
use serde_json::json;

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

pub fn run(ui: &mut Ui, options: &Namespace) -> CliResult {
    let info = Info::of(&super::load_config(ui, options)?);

    let node_problem = info.node_problem();
    let of_directories = info.directories.iter().filter_map(|dir| dir.problem.as_ref());
    let problems: Vec<&Problem> = of_directories.chain(&node_problem).collect();

    if ui.format() == Format::Kafka {
        print_text(ui, &info, &problems)?;
    } else {
        print_rows(ui, &info, node_problem.as_ref())?;
    }

    if problems.is_empty() {
        Ok(())
    } else {
        Err(CliError::reported())
    }
}

fn print_rows(ui: &mut Ui, info: &Info, node_problem: Option<&Problem>) -> CliResult {
    let mut sheet = Sheet::new(&DIRECTORIES);

    for dir in &info.directories {
        let meta = dir.meta.as_ref();
        let is_for_zookeeper = meta.is_some_and(|meta| meta.version == 0);
        let problem = match &dir.problem {
            None if is_for_zookeeper => node_problem,
            of_directory => of_directory.as_ref(),
        };

        sheet.push(vec![
            json!(dir.path),
            json!(meta.and_then(|m| m.cluster_id.as_ref())),
            json!(meta.and_then(|m| m.node_id)),
            json!(meta.and_then(|m| m.directory_id).map(|id| uuid_text(id.as_bytes()))),
            json!(problem.map(ToString::to_string)),
        ]);
    }
    sheet.print(ui)
}

fn print_text(ui: &mut Ui, info: &Info, problems: &[&Problem]) -> CliResult {
    // Kafka's tool prints these exceptions while it reads the directories, and so before its summary.
    for problem in problems {
        if let Problem::Unreadable { error, .. } = problem {
            writeln!(ui.out(), "{error}")?;
        }
    }

    let existing = info.directories.iter().filter(|dir| dir.exists);
    let paths = existing.map(|dir| dir.path.clone()).collect();
    list(ui, "Found log directory:", "Found log directories:", paths)?;

    if let Some(meta) = &info.meta {
        writeln!(ui.out(), "Found metadata: {}\n", meta.text())?;
    }

    let problems = problems.iter().map(ToString::to_string).collect();
    list(ui, "Found problem:", "Found problems:", problems)
}

fn list(ui: &mut Ui, one: &str, many: &str, lines: Vec<String>) -> CliResult {
    if !lines.is_empty() {
        let title = if lines.len() == 1 { one } else { many };
        writeln!(ui.out(), "{title}\n  {}\n", lines.join("\n  "))?;
    }
    Ok(())
}
