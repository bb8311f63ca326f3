//! Stands in for the extras in a build without them. Each of their commands and scripts says how to get it.

use kt_frame::args::tool::{Grammar, Line};
use kt_frame::cluster::Session;
use kt_frame::parts::{self, Part};
use kt_frame::{CliResult, Tool, Ui, runs};

/// A test compares these names with those of the extras.
#[rustfmt::skip] // one per line
pub static MISSING_EXTRAS: Part = Part {
    unlisted_scripts: &[&[
        &command(&["analyze", "analyse"]),
        &command(&["backup", "backups"]),
        &command(&["chaos"]),
        &command(&["connect", "connectors"]),
        &command(&["copy"]),
        &command(&["datagen"]),
        &command(&["dead-letters", "dlq"]),
        &command(&["expect"]),
        &command(&["monitor"]),
        &command(&["proxy"]),
        &command(&["rest-proxy"]),
        &command(&["sql"]),
        &command(&["ui"]),
        &script("connect-distributed", &["connect-distributed"]),
        &script("connect-internal-topics", &["connect-internal-topics"]),
        &script("connect-mirror-maker", &["mirror", "connect-mirror-maker"]),
        &script("connect-plugin-path", &["connect-plugin-path"]),
        &script("connect-standalone", &["connect-standalone"]),
    ]],
    overview_note: Some("This is the build 'core', without the extras; see 'kt help start/install'."),
    build: Some("core"),
    missing_options: &[("broker", OF_BROKERS), ("dev", OF_BROKERS), ("perf-test", &["sample"])],
    ..Part::EMPTY
};

const OF_BROKERS: &[&str] = &[
    "connect",
    "demo",
    "from-backup",
    "identity",
    "metrics",
    "rest-proxy",
    "ui",
];

const fn command(names: &'static [&'static str]) -> Tool {
    script("", names)
}

const fn script(script: &'static str, names: &'static [&'static str]) -> Tool {
    Tool {
        script,
        names,
        grammar: Grammar::Own,
        run: runs!(explain),
        ..Tool::DEFAULT
    }
}

async fn explain(_: &mut Ui, _: &Session, line: Line) -> CliResult {
    Err(match line.tool.names[0] {
        "sql" => parts::without_sql(),
        name => parts::without_extras(&format!("'kt {name}'")),
    })
}
