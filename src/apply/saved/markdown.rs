//! Renders a saved plan as Markdown, for a pull request.
//!
//! Names from the files or the cluster appear only in code blocks, where they cannot become links, mentions or HTML.

use kt_changes::plan::{Edit, wording};
use kt_common::words::count;
use kt_formats::printable;

use super::SavedPlan;

pub const TITLE: &str = "## Plan of `kt apply`";
const BEFORE_JSON: &str = "<details><summary>For <code>kt apply --from-plan</code></summary>";

/// Renders a code block. Its fence is longer than any run of backticks inside, so that the content cannot close it.
fn block(language: &str, lines: &[String]) -> String {
    let text = lines.join("\n");
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}{language}\n{text}\n{fence}\n\n")
}

fn section(heading: &str, lines: impl IntoIterator<Item = String>) -> String {
    let lines: Vec<_> = lines
        .into_iter()
        .map(|line| printable::text(&line).replace('\r', ""))
        .collect();
    if lines.is_empty() {
        return String::new();
    }

    format!("### {heading}\n\n{}", block("text", &lines))
}

pub fn write(plan: &SavedPlan) -> Result<String, serde_json::Error> {
    let count_action = |action| {
        plan.changes
            .iter()
            .filter(|edit| wording::action(edit).0 == action)
            .count()
    };

    let mut text = format!("{TITLE}\n\n");
    if plan.changes.is_empty() {
        text += "**No changes.**\n\n";
    } else {
        let total = count(plan.changes.len(), "change");
        let [new, changed, deleted] = ["create", "change", "delete"].map(count_action);
        text += &format!("**{total}:** {new} to create, {changed} to change, {deleted} to delete.\n\n");
        text += &block("diff", &plan.summary);
    }

    text += &section("Records that are deleted", plan.losses.iter().map(ToString::to_string));
    text += &section(
        "What `kt undo` cannot bring back",
        plan.changes.iter().filter_map(Edit::destroys),
    );

    let schema = |step: &serde_json::Value| {
        let text = step["action"]["register"]["text"].as_str()?;
        Some(format!("{}:\n{text}", step["subject"].as_str()?))
    };
    text += &section("Schemas", plan.schemas.iter().filter_map(schema));
    text += &section("Notes", plan.notes.iter().cloned());

    text += &section("Made for", target_lines(plan));

    let json = block("json", &[serde_json::to_string(plan)?]);
    Ok(format!("{text}{BEFORE_JSON}\n\n{json}</details>\n"))
}

/// Names the cluster and the schema registry that the plan was made for, and its time.
fn target_lines(plan: &SavedPlan) -> Vec<String> {
    let mut lines = Vec::new();

    if let Some(cluster) = &plan.cluster {
        let id = cluster.cluster_id.as_deref().unwrap_or("without an id");
        lines.push(format!("cluster {id} at {}", plan.servers));
    }
    if let Some(url) = &plan.registry {
        lines.push(format!("schema registry at {url}"));
    }
    lines.push(format!("as of {}", plan.time));
    lines
}

/// Returns the JSON at the end of a plan's Markdown. It is the line before the closing fence and `</details>`.
pub fn json_in(text: &str) -> Option<&str> {
    let mut last_first = text.lines().rev().filter(|line| !line.trim().is_empty());
    if last_first.next()?.trim() != "</details>" {
        return None;
    }

    let _closing_fence = last_first.next()?;
    last_first.next()
}

/// Compares two texts without trailing whitespace, because editors and git change line endings.
pub fn says_the_same(a: &str, b: &str) -> bool {
    a.trim()
        .lines()
        .map(str::trim_end)
        .eq(b.trim().lines().map(str::trim_end))
}
