//! `upgrade`, `downgrade` and `disable`.

use kt_changes::plan::Plan;
use kt_changes::plan::features::SetFeature;
use kt_client::admin::{Admin, UpgradeType};
use kt_formats::features::{FEATURES, METADATA_VERSION, MetadataVersion};
use kt_frame::args::argparse::Namespace;
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use serde_json::json;

use super::options::{disable, update};

pub(super) static UPDATES: Shape = Shape {
    action: "upgrade, downgrade, disable",
    columns: &[
        table::text("feature", "name of the feature"),
        table::number("level", "new level"),
        table::ERROR,
    ],
};

/// New levels, by feature.
type Updates = Vec<(String, i16)>;

pub(super) async fn run(
    ui: &mut Ui,
    session: &Session,
    admin: &Admin,
    command: &str,
    options: &Namespace,
) -> CliResult {
    let kind = match command {
        "upgrade" => UpgradeType::Upgrade,
        _ if options.has(update::opt::UNSAFE) => UpgradeType::UnsafeDowngrade,
        _ => UpgradeType::SafeDowngrade,
    };
    let updates = match command {
        "disable" => {
            let mut updates = Updates::new();
            for feature in options.all(disable::opt::FEATURE) {
                add(&mut updates, feature.to_owned(), 0, kind)?;
            }
            updates
        }
        _ => new_levels(ui, options, kind)?,
    };
    if updates.is_empty() {
        return Err(CliError::failed(format!(
            "You must specify at least one feature to {command}"
        )));
    }
    let dry_run = options.has(update::opt::DRY_RUN);
    session.begin_change_with_rows(ui, dry_run);

    let updates = hash_map_order(updates, |(name, _)| name);
    let plan = Plan::of(
        updates
            .iter()
            .cloned()
            .map(|(feature, level)| SetFeature { feature, level, kind }),
    );
    let done = match dry_run {
        true => SetFeature::validate(admin, plan.changes()).await,
        false => plan.apply(admin).await.into_iter().map(|(_, done)| done).collect(),
    };
    let mut results: Vec<_> = updates.iter().map(|(name, _)| name.clone()).zip(done).collect();
    results.sort_by(|a, b| a.0.cmp(&b.0));
    let failed = results.iter().filter(|(_, result)| result.is_err()).count();
    let mut sheet = Sheet::new(&UPDATES);
    for (name, result) in results {
        let level = updates.iter().find(|(n, _)| *n == name).map_or(0, |(_, level)| *level);
        let error = result.as_ref().err().map(|e| e.text());
        if ui.format() == Format::Kafka {
            writeln!(ui.out(), "{}", outcome(command, &name, level, error, dry_run))?;
        } else {
            sheet.push(vec![json!(name), json!(level), json!(error)]);
        }
    }
    if ui.format() != Format::Kafka {
        sheet.print(ui)?;
        return if failed == 0 { Ok(()) } else { Err(CliError::reported()) };
    }
    if failed == 0 {
        return Ok(());
    }
    Err(CliError::failed(format!(
        "{failed} out of {} operation(s) failed.",
        updates.len()
    )))
}

fn outcome(command: &str, feature: &str, level: i16, error: Option<&str>, dry_run: bool) -> String {
    let is_disabled = command == "disable";
    match error {
        Some(error) => {
            let not = if dry_run { "Can not" } else { "Could not" };
            let to = if is_disabled {
                String::new()
            } else {
                format!(" to {level}")
            };
            format!("{not} {command} {feature}{to}. {error}")
        }
        None => {
            let verb = if dry_run { "can be" } else { "was" };
            let to = if is_disabled {
                String::new()
            } else {
                format!(" to {level}")
            };
            format!("{feature} {verb} {command}d{to}.")
        }
    }
}

/// The levels that `upgrade` and `downgrade` are to set.
fn new_levels(ui: &mut Ui, options: &Namespace, kind: UpgradeType) -> CliResult<Updates> {
    let (metadata, release) = (
        options.value(update::opt::METADATA),
        options.value(update::opt::RELEASE_VERSION),
    );
    let mut updates = Updates::new();
    if let Some(release) = release {
        if metadata.is_some() || options.has(update::opt::FEATURE) {
            let text = "Can not specify `release-version` with other feature flags.";
            return Err(CliError::failed(text));
        }
        let version = parse_version(ui, release)?;
        updates.push((METADATA_VERSION.to_owned(), version.level()));
        let levels = FEATURES.iter().map(|f| (f.name.to_owned(), f.default_level(version)));
        updates.extend(levels.filter(|(_, level)| kind != UpgradeType::Upgrade || *level > 0));
        return Ok(updates);
    }
    if let Some(metadata) = metadata {
        if ui.format() == Format::Kafka {
            let text = " `metadata` flag is deprecated and may be removed in a future release.";
            writeln!(ui.out(), "{text}")?;
        }
        let version = parse_version(ui, metadata)?;
        updates.push((METADATA_VERSION.to_owned(), version.level()));
    }
    for feature in options.all(update::opt::FEATURE) {
        let (name, level) = parse_update(feature)?;
        add(&mut updates, name, level, kind)?;
    }
    Ok(updates)
}

/// Clusters tell only the numbers of their levels, so the name of a newer one cannot be looked up.
fn parse_version(ui: &Ui, name: &str) -> CliResult<MetadataVersion> {
    MetadataVersion::parse(name, true).map_err(|why| match ui.dialect().has_extensions() {
        true => CliError::failed(format!(
            "{why}. For a newer one, use --feature {METADATA_VERSION}=NUMBER; 'kt features describe' shows the highest."
        )),
        false => CliError::failed(why),
    })
}

/// Adds an update, after the checks of Kafka's client.
fn add(updates: &mut Updates, name: String, level: i16, kind: UpgradeType) -> CliResult {
    if level == 0 && kind == UpgradeType::Upgrade {
        return Err(CliError::illegal_argument(
            "The upgradeType flag should be set to SAFE_DOWNGRADE or UNSAFE_DOWNGRADE when the provided \
             maxVersionLevel:0 is < 1.",
        ));
    }
    if level < 0 {
        return Err(CliError::illegal_argument("Cannot specify a negative version level."));
    }
    if updates.iter().any(|(n, _)| *n == name) {
        return Err(CliError::failed(format!(
            "Feature {name} was specified more than once."
        )));
    }
    updates.push((name, level));
    Ok(())
}

/// Parses `feature=level`.
pub(super) fn parse_update(text: &str) -> CliResult<(String, i16)> {
    let refuse = |why: String| CliError::failed(format!("Can't parse feature=level string {text}: {why}"));
    let (name, level) = text
        .split_once('=')
        .ok_or_else(|| refuse("equals sign not found.".to_owned()))?;
    let (name, level) = (name.trim(), level.trim());
    let number = level.parse();
    let number = number.map_err(|_| refuse(format!("unable to parse {level} as a short.")))?;
    Ok((name.to_owned(), number))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outcomes_are_worded_as_in_kafka() {
        for (command, error, dry_run, text) in [
            ("upgrade", None, false, "f was upgraded to 2."),
            ("downgrade", None, true, "f can be downgraded to 2."),
            ("disable", None, false, "f was disabled."),
            ("disable", Some("No."), false, "Could not disable f. No."),
            ("upgrade", Some("No."), true, "Can not upgrade f to 2. No."),
        ] {
            assert_eq!(outcome(command, "f", 2, error, dry_run), text);
        }
    }

    #[test]
    fn updates_are_parsed_as_in_kafka() {
        assert_eq!(parse_update(" a = 3 ").unwrap(), ("a".to_owned(), 3));
        let error = |text| parse_update(text).unwrap_err().to_string();
        assert_eq!(error("a"), "Can't parse feature=level string a: equals sign not found.");
        assert_eq!(
            error("a=99999"),
            "Can't parse feature=level string a=99999: unable to parse 99999 as a short."
        );
        let mut updates = vec![("a".to_owned(), 1)];
        let mut refused = |name: &str, level| {
            let end = add(&mut updates, name.to_owned(), level, UpgradeType::Upgrade);
            end.unwrap_err().to_string()
        };
        assert_eq!(refused("a", 2), "Feature a was specified more than once.");
        assert_eq!(refused("b", -1), "Cannot specify a negative version level.");
        assert!(refused("b", 0).starts_with("The upgradeType flag should be set to"));
    }
}
