//! `kafka-features.sh` (Kafka: `FeatureCommand`): shows and changes the levels of a cluster's features.

mod options;
mod update;

use kt_client::admin::{Admin, FeatureMetadata};
use kt_formats::features::{METADATA_VERSION, MetadataVersion};
use kt_frame::args::tool::{Grammar, Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, report_request};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Tool, Ui};
use serde_json::json;

use super::feature_levels;
use options::{PROGRAM, dependencies, describe, mapping, opt};

pub static TOOL: Tool = Tool {
    script: "kafka-features",
    names: &["features"],
    about: "This tool manages feature flags in Kafka.",
    opts: opt::TABLE,
    commands: options::COMMANDS,
    grammar: Grammar::Own,
    run: kt_frame::runs!(run),
    summary: "Show and change the features that a cluster uses",
    purpose: Purpose::Cluster,
    examples: &[
        ("kt features describe", "Show all features and their levels"),
        (
            "kt features upgrade --feature group.version=1 --dry-run",
            "Check whether a feature can be turned on",
        ),
        (
            "kt features version-mapping --release-version 4.1",
            "Show the feature levels of a release",
        ),
    ],
    shapes: &[
        &FEATURES,
        &update::UPDATES,
        &feature_levels::LEVELS,
        &feature_levels::DEPENDENCIES,
    ],
    ..Tool::DEFAULT
};

static FEATURES: Shape = Shape {
    action: "describe",
    columns: &[
        table::text("feature", "name of the feature"),
        table::number("min_level", "lowest level that the node supports"),
        table::number("max_level", "highest level that the node supports"),
        table::number("level", "level that the cluster uses; 0 means off"),
        table::text("release", "name of the level, for metadata.version"),
        table::number("epoch", "changes whenever a level changes"),
    ],
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let invoked = PROGRAM.read(ui, &line)?;
    let options = &invoked.options;
    match invoked.command {
        "version-mapping" => return feature_levels::version_mapping(ui, options.value(mapping::opt::RELEASE_VERSION)),
        "feature-dependencies" => {
            let features = options.all(dependencies::opt::FEATURE).map(update::parse_update);
            return feature_levels::dependencies(ui, features, |_, _, why| why);
        }
        _ => {}
    }
    if invoked.global.lacks(opt::BOOTSTRAP_SERVER) && invoked.global.lacks(opt::BOOTSTRAP_CONTROLLER) {
        let text = "You must specify either --bootstrap-controller or --bootstrap-server.";
        return Err(PROGRAM.refuse(ui, text)?);
    }

    let access = Access::change_if(invoked.command != "describe");
    let target = Target::open_over_controllers(ui, session, &invoked.connection, access)?;
    let admin = target.admin(ui).await?;
    let end = match invoked.command {
        "describe" => print_features(ui, &admin, options.number(describe::opt::NODE_ID)).await,
        command => update::run(ui, session, &admin, command, options).await,
    };
    report_request(ui, &target, end)
}

async fn print_features(ui: &mut Ui, admin: &Admin, node: Option<i32>) -> CliResult {
    if let Some(node) = node.filter(|n| *n < 0) {
        let text = format!("Invalid node id {node}: must be non-negative.");
        return Err(CliError::illegal_argument(text));
    }
    let FeatureMetadata {
        finalized,
        finalized_epoch: epoch,
        mut supported,
    } = admin.describe_features(node).await?;
    supported.sort();
    let mut sheet = Sheet::new(&FEATURES);
    for (feature, min, max) in supported {
        let level = finalized
            .iter()
            .find(|(name, _)| *name == feature)
            .map_or(0, |(_, l)| *l);
        if ui.format() == Format::Kafka {
            let [min, max, level] = [min, max, level].map(|level| level_text(&feature, level));
            let epoch = epoch.map_or("-".to_owned(), |epoch| epoch.to_string());
            writeln!(
                ui.out(),
                "Feature: {feature:40}  SupportedMinVersion: {min:15}  SupportedMaxVersion: {max:15}  \
                 FinalizedVersionLevel: {level:15}  Epoch: {epoch}"
            )?;
        } else {
            let release = (feature == METADATA_VERSION).then(|| level_text(&feature, level));
            sheet.push(vec![
                json!(feature),
                json!(min),
                json!(max),
                json!(level),
                json!(release),
                json!(epoch),
            ]);
        }
    }
    if ui.format() == Format::Kafka {
        return Ok(());
    }
    sheet.print(ui)
}

/// Levels of `metadata.version` have names.
fn level_text(feature: &str, level: i16) -> String {
    match MetadataVersion::from_level(level) {
        _ if feature != METADATA_VERSION => level.to_string(),
        Ok(version) => version.name().to_owned(),
        Err(_) => format!("UNKNOWN {level}"),
    }
}
