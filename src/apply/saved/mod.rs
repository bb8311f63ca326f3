//! A [`SavedPlan`] is a plan as a file, for review now and `kt apply --from-plan` later.
//!
//! What is applied must be exactly what was reviewed. The file holds only edits, and no secrets. They are planned again
//! against the cluster, and must come out the same. A file whose summary no longer matches its edits is refused.
//!
//! The file is JSON, or Markdown with that JSON at its end, which `markdown` writes.
//!
//! An [`Edit`] is one resource (`thing`), with its state before and after the change. An [`Identity`] has the ids by
//! which a cluster and its topics are recognized again.

mod markdown;

use std::collections::HashMap;
use std::path::{Path, PathBuf};

use kt_changes::plan::losses::Loss;
use kt_changes::plan::{Edit, Resource, State, stale, wording};
use kt_common::identity::Identity;
use kt_common::words::HIDDEN;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Fault;

/// The version of the format. Its field also distinguishes a plan from other files.
const VERSION: u32 = 1;
const VERSION_FIELD: &str = "\"kt_plan\":";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SavedPlan {
    kt_plan: u32,
    time: String,
    /// The changes in words.
    summary: Vec<String>,
    pub losses: Vec<Loss>,
    pub notes: Vec<String>,
    pub servers: String,
    /// `None` if only connectors change.
    pub cluster: Option<Identity>,
    pub registry: Option<String>,
    pub sources: Sources,
    pub changes: Vec<Edit>,
    /// The steps in the registry, with the texts of their schemas.
    pub schemas: Vec<Value>,
}

/// The files and options that the plan was made from. Secrets are read from there again when it is applied.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Sources {
    pub paths: Vec<PathBuf>,
    pub cluster: Option<String>,
    pub connect_cluster: Option<String>,
    pub secrets: Option<PathBuf>,
}

/// Whether a text is a saved plan, in either form.
pub(super) fn is_plan(text: &str) -> bool {
    let start = text.trim_start();
    let first_field = start.strip_prefix('{').map(str::trim_start);
    first_field.is_some_and(|field| field.starts_with(VERSION_FIELD)) || start.starts_with(markdown::TITLE)
}

/// Whether a path has the extension of a Markdown file.
fn is_markdown(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    extension.eq_ignore_ascii_case("md") || extension.eq_ignore_ascii_case("markdown")
}

/// Whether an edit sets a secret, whose value a saved plan does not contain.
pub fn needs_secret(edit: &Edit) -> bool {
    let is_connector = matches!(edit.thing, Resource::Connector { .. });
    edit.after == State::Secret || (is_connector && edit.after.to_string().contains(HIDDEN))
}

impl SavedPlan {
    pub fn of(changes: Vec<Edit>) -> Self {
        Self {
            kt_plan: VERSION,
            time: chrono::Utc::now().to_rfc3339_opts(chrono::SecondsFormat::Secs, true),
            summary: changes.iter().map(wording::line).collect(),
            changes,
            ..Self::default()
        }
    }

    /// Renders the plan for a file: as Markdown if the path has such an extension, and otherwise as JSON.
    ///
    /// # Errors
    /// A path in it is no Unicode.
    pub fn text_for(&self, path: &Path) -> Result<String, serde_json::Error> {
        if is_markdown(path) {
            markdown::write(self)
        } else {
            Ok(serde_json::to_string_pretty(self)? + "\n")
        }
    }

    /// # Errors
    /// The file cannot be read, is not a plan, is from a later release, or its summary does not match its edits.
    pub fn read(path: &Path) -> Result<Self, Fault> {
        let text = kt_formats::text::read_file(path).map_err(|e| Fault(e.to_string()))?;
        Self::parse(&text).map_err(|why| Fault(format!("{}: {why}", path.display())))
    }

    fn parse(text: &str) -> Result<Self, String> {
        const EDITED: &str = "it was edited, and no longer says what it would do; make a new plan";

        let embedded = markdown::json_in(text);
        let json = embedded.unwrap_or(text);
        if !json.contains(VERSION_FIELD) {
            return Err("it is not a plan, or it is truncated; 'kt apply PATH --plan FILE' writes one".to_owned());
        }

        let damaged = |e: serde_json::Error| format!("it is damaged ({e}); make a new plan");
        let json: Value = serde_json::from_str(json).map_err(damaged)?;
        if json["kt_plan"] != VERSION {
            return Err(format!("it has format {}; use the kt that wrote it", json["kt_plan"]));
        }
        let plan = Self::deserialize(&json).map_err(damaged)?;

        // A reviewer reads the summary or the Markdown, so both must still describe the edits.
        let summary_matches = plan.summary.iter().cloned().eq(plan.changes.iter().map(wording::line));
        let markdown_matches = || markdown::write(&plan).is_ok_and(|rendered| markdown::says_the_same(&rendered, text));
        let is_plain_json = embedded.is_none();
        if summary_matches && (is_plain_json || markdown_matches()) {
            Ok(plan)
        } else {
            Err(EDITED.to_owned())
        }
    }

    /// Returns sentences if the cluster, or a topic that the plan changes, is not the one that the plan was made for.
    /// `now` must have the topics of [`SavedPlan::cluster`].
    pub fn other_identities(&self, now: &Identity) -> Vec<String> {
        // A plan that changes only connectors is not tied to a Kafka cluster.
        let Some(seen) = &self.cluster else { return Vec::new() };
        let mut differences = seen.differences(now, &stale::topics_of(&self.changes));
        if differences.is_empty() {
            // Even then it may be another cluster, for example one with the same id at other addresses.
            differences.extend(seen.kinship(now).doubt().map(str::to_owned));
        }
        differences
    }

    /// Returns a sentence for each difference between the saved edits and `now`, the edits as they were just planned
    /// again.
    pub fn differences(&self, now: &[Edit]) -> Vec<String> {
        // A resource can have several edits. They are stored in reverse, so that `pop` matches them up in order.
        let mut unmatched: HashMap<&Resource, Vec<&Edit>> = HashMap::new();
        for edit in now.iter().rev() {
            unmatched.entry(&edit.thing).or_default().push(edit);
        }

        let mut differences = Vec::new();
        for Edit { thing, before, after } in &self.changes {
            let counterpart = unmatched.get_mut(thing).and_then(Vec::pop);

            // An edit of records only accompanies the deletion of a topic, whose own edit is compared. Its counterpart
            // is still taken above, so that it does not count as an additional change.
            if matches!(thing, Resource::Records { .. }) {
                continue;
            }

            match counterpart {
                None => differences.push(format!("{thing} is gone, or no longer {before}")),
                // `equals` also accepts another spelling of the same config value, but never holds for a secret.
                Some(now) if now.before != *before && !now.before.equals(before) => {
                    differences.push(format!("{thing} was {before}, but is {} now", now.before));
                }
                Some(now) if now.after != *after => {
                    differences.push(format!("{thing} would become {}, not {after}", now.after))
                }
                Some(_) => {}
            }
        }

        // The edits that are left have no counterpart in the saved plan.
        let additional = now
            .iter()
            .filter(|edit| edit.is_change() && unmatched[&edit.thing].contains(edit));
        differences.extend(additional.map(|edit| format!("{} would change, too", edit.thing)));
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edit(name: &str, before: i64, after: i64) -> Edit {
        Edit::new(
            Resource::other("feature", name),
            Some(State::Is(before.into())),
            State::Is(after.into()),
        )
    }

    #[test]
    fn a_plan_is_read_in_both_forms_however_it_was_saved() {
        let mut plan = SavedPlan::of(vec![edit("```\n</details> @all", 1, 2)]);
        plan.notes.push("<img src=x> ```".to_owned());
        for name in ["plan.json", "plan.MD"] {
            let text = plan.text_for(Path::new(name)).unwrap();
            assert!(is_plan(&text), "{text}");
            for text in [text.clone(), text.replace('\n', "\r\n")] {
                assert_eq!(SavedPlan::parse(&text).unwrap().changes, plan.changes);
            }
            let fault = |text: &str| SavedPlan::parse(text).unwrap_err();
            assert!(fault(&text.replacen("1 -> 2", "1 -> 3", 1)).contains("edited"));
            let later = text
                .replace("\"kt_plan\": 1", "\"kt_plan\": 2")
                .replace("\"kt_plan\":1", "\"kt_plan\":2");
            assert!(fault(&later).contains("format 2"));
            assert!(fault(&text[..text.len() * 3 / 4]).contains("plan"));
        }
    }

    #[test]
    fn nothing_but_the_same_edits_will_do() {
        let plan = SavedPlan::of(vec![edit("a", 1, 2)]);
        let found = |now: &[Edit]| plan.differences(now).concat();
        assert_eq!(found(&[edit("a", 1, 2), edit("b", 5, 5)]), "");
        assert_eq!(found(&[edit("a", 2, 2)]), "feature a was 1, but is 2 now");
        assert_eq!(found(&[edit("a", 1, 3)]), "feature a would become 3, not 2");
        assert_eq!(
            found(&[edit("a", 1, 2), edit("b", 5, 6)]),
            "feature b would change, too"
        );
        assert_eq!(found(&[]), "feature a is gone, or no longer 1");
    }
}
