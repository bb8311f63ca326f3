//! `connect-plugin-path.sh` (Kafka: `ConnectPluginPath`): lists the plugins in jars, and whether kt can run them.

use std::path::{Path, PathBuf};

use kt_connect::plugin_path::{self, Change, Declared, Location};
use kt_frame::args::argparse::{Command, Invoked, Namespace, Program, Spec};
use kt_frame::args::tool::{Grammar, Line, Purpose, Tool};
use kt_frame::cluster::Session;
use kt_frame::cluster::properties_file;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliError, CliResult, Opt, Ui, runs};
use serde_json::json;

pub static TOOL: Tool = Tool {
    script: "connect-plugin-path",
    names: &["connect-plugin-path"],
    about: "Lists the Connect plugins in jars, and updates their manifests. It reads the classes, but runs none.",
    commands: PROGRAM.commands,
    grammar: Grammar::Own,
    run: runs!(run),
    summary: "List the Connect plugins in jars, and whether kt has them built in",
    purpose: Purpose::Files,
    examples: &[(
        "kt connect-plugin-path list --plugin-path DIR",
        "Find out whether kt's worker has these plugins",
    )],
    shapes: &[&LISTED],
    ..Tool::DEFAULT
};

kt_frame::options! {
    PLUGIN_LOCATION = Opt::value("plugin-location", "PLUGIN_LOCATION").help("The jar or directory of one plugin."),
    PLUGIN_PATH = Opt::value("plugin-path", "PLUGIN_PATH").help("Directories of plugins, comma-separated."),
    WORKER_CONFIG = Opt::value("worker-config", "WORKER_CONFIG").help("A worker's properties file with a plugin.path."),
    DRY_RUN = Opt::flag("dry-run").help("Show the changes, but make none."),
    KEEP_NOT_FOUND = Opt::flag("keep-not-found").help("Keep the manifests of missing plugins."),
}

static LISTED: Shape = Shape {
    action: "list",
    columns: &[
        table::text("plugin", "its class"),
        table::text("type", "such as `sink` or `converter`"),
        table::text("built_in", "the version that kt has, null if it lacks the plugin"),
        table::text("location", "the jar or directory"),
    ],
};

const PROG: &str = "connect-plugin-path";
/// The script's exit code if it cannot do its work.
const FAILED_EXIT: u8 = 2;

static PROGRAM: Program = Program {
    global: Spec {
        prog: PROG,
        usage: &["connect-plugin-path [-h] {list,sync-manifests} ..."],
        ..Spec::DEFAULT
    },
    commands: &[
        Command {
            name: "list",
            about: "List the plugins.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "connect-plugin-path list [-h] [--plugin-location PLUGIN_LOCATION]",
                    "                    [--plugin-path PLUGIN_PATH]",
                    "                    [--worker-config WORKER_CONFIG]",
                ],
                opts: &[*opt::PLUGIN_LOCATION, *opt::PLUGIN_PATH, *opt::WORKER_CONFIG],
                ..Spec::DEFAULT
            },
        },
        Command {
            name: "sync-manifests",
            about: "Add the manifests that plugins lack, and remove those of missing plugins.",
            spec: Spec {
                prog: PROG,
                usage: &[
                    "connect-plugin-path sync-manifests [-h]",
                    "                    [--plugin-location PLUGIN_LOCATION]",
                    "                    [--plugin-path PLUGIN_PATH]",
                    "                    [--worker-config WORKER_CONFIG] [--dry-run]",
                    "                    [--keep-not-found]",
                ],
                opts: opt::TABLE,
                ..Spec::DEFAULT
            },
        },
    ],
    help_exit: 1,
    expand_files: false,
    terse_errors: false,
};

fn failed(message: String) -> CliError {
    CliError::Failed {
        message,
        script_exit: FAILED_EXIT,
    }
}

fn unreadable(path: &Path, e: &std::io::Error) -> CliError {
    failed(match e.kind() {
        std::io::ErrorKind::NotFound => format!("Specified location {} does not exist", path.display()),
        _ => format!("{}: {e}", path.display()),
    })
}

fn locations(ui: &Ui, options: &Namespace) -> CliResult<Vec<PathBuf>> {
    let mut all = Vec::from_iter(options.all(opt::PLUGIN_LOCATION).map(PathBuf::from));
    let mut lists = Vec::from_iter(options.all(opt::PLUGIN_PATH).map(str::to_owned));
    for file in options.all(opt::WORKER_CONFIG) {
        std::fs::metadata(file).map_err(|e| unreadable(Path::new(file), &e))?;
        let props = properties_file::read(ui.dialect(), file).map_err(|e| failed(e.text().to_owned()))?;
        lists.extend(props.get("plugin.path").map(str::to_owned));
    }
    for entry in lists
        .iter()
        .flat_map(|list| list.split(','))
        .map(str::trim)
        .filter(|entry| !entry.is_empty())
    {
        let entry = std::path::absolute(entry)?;
        all.extend(plugin_path::locations(&entry).map_err(|e| unreadable(&entry, &e))?);
    }
    let mut seen = std::collections::HashSet::new();
    all.retain(|path| seen.insert(path.clone()));
    Ok(all)
}

async fn run(ui: &mut Ui, _: &Session, line: Line) -> CliResult {
    let Invoked { command, options, .. } = PROGRAM.read(ui, &line)?;
    if ![opt::PLUGIN_LOCATION, opt::PLUGIN_PATH, opt::WORKER_CONFIG]
        .iter()
        .any(|opt| options.has(opt))
    {
        return Err(PROGRAM.refuse(
            ui,
            "Must specify at least one --plugin-location, --plugin-path, or --worker-config",
        )?);
    }
    let mut found = Vec::new();
    for path in locations(ui, &options)? {
        let location = Location::read(&path).map_err(|e| unreadable(&path, &e))?;
        found.push((path.display().to_string(), location));
    }
    if command == "list" {
        let plugins = found.into_iter().map(|(path, location)| (path, location.plugins()));
        return list(ui, &Vec::from_iter(plugins));
    }
    let changes = found
        .iter()
        .flat_map(|(_, location)| location.changes(options.has(opt::KEEP_NOT_FOUND)));
    sync(ui, &Vec::from_iter(changes), options.has(opt::DRY_RUN))
}

fn list(ui: &mut Ui, found: &[(String, Vec<Declared>)]) -> CliResult {
    let all = Vec::from_iter(
        found
            .iter()
            .flat_map(|(location, all)| all.iter().map(move |plugin| (location, plugin))),
    );
    if ui.format() != Format::Kafka {
        let mut sheet = Sheet::new(&LISTED);
        for (location, plugin) in all {
            sheet.push(vec![
                json!(plugin.class),
                json!(plugin.kind),
                json!(plugin.version),
                json!(location),
            ]);
        }
        return sheet.print(ui);
    }
    let out = ui.out();
    writeln!(
        out,
        "pluginName\tfirstAlias\tsecondAlias\tpluginVersion\tpluginType\tisLoadable\thasManifest\tpluginLocation"
    )?;
    for (
        location,
        Declared {
            class,
            kind,
            aliases,
            version,
            is_loadable,
            has_manifest,
            ..
        },
    ) in &all
    {
        let [first, second] = [0, 1].map(|n| aliases.get(n).map_or("N/A", String::as_str));
        let version = version.filter(|_| *is_loadable).unwrap_or("undefined");
        writeln!(
            out,
            "{class}\t{first}\t{second}\t{version}\t{kind}\t{is_loadable}\t{has_manifest}\t{location}"
        )?;
    }
    let loadable = Vec::from_iter(all.iter().filter(|(_, plugin)| plugin.is_loadable));
    let compatible = loadable.iter().filter(|(_, plugin)| plugin.has_manifest).count();
    let (total, loadable) = (all.len(), loadable.len());
    Ok(writeln!(
        out,
        "\nTotal plugins:      \t{total}\nLoadable plugins:   \t{loadable}\nCompatible plugins: \t{compatible}"
    )?)
}

fn announce(ui: &mut Ui, verb: &str, change: &Change) -> CliResult {
    let (added, removed, path) = (change.added(), change.removed(), change.path.display());
    writeln!(ui.out(), "{verb}\t{path} Add {} Remove {}", added.len(), removed.len())?;
    for (verb, classes) in [("Add", added), ("Remove", removed)] {
        classes
            .iter()
            .try_for_each(|class| writeln!(ui.out(), "\t{verb}\t{class}"))?;
    }
    Ok(())
}

fn sync(ui: &mut Ui, changes: &[Change], is_dry_run: bool) -> CliResult {
    if is_dry_run {
        writeln!(ui.out(), "Dry run started: No changes will be committed.")?;
    }
    writeln!(ui.out(), "Scanning for plugins...")?;
    changes
        .iter()
        .try_for_each(|change| announce(ui, "Dry Run Sync", change))?;
    let end = if changes.is_empty() {
        "No changes required."
    } else if is_dry_run {
        "Dry run passed: All above changes can be committed to disk if re-run with dry run disabled."
    } else {
        writeln!(ui.out(), "Writing changes to plugins...")?;
        for change in changes {
            announce(ui, "Sync", change)?;
            change.apply().map_err(|e| unreadable(&change.path, &e))?;
        }
        "All loadable plugins have accurate ServiceLoader manifests."
    };
    Ok(writeln!(ui.out(), "{end}")?)
}
