//! `kafka-delete-records.sh`: deletes the records before an offset (Kafka: `DeleteRecordsCommand`, KIP-107).

use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::cluster::{Access, Target};
use kt_frame::{CliError, CliResult, Opt, Tool, Ui};

use super::{Deletion, Offsets, offsets_file};
use crate::delete_records;
use kt_frame::args::plan_file;

pub static TOOL: Tool = Tool {
    script: "kafka-delete-records",
    names: &["delete-records"],
    about: "This tool helps to delete records of the given partitions down to the specified offset.",
    opts: opt::TABLE,
    run: kt_frame::runs!(run),
    summary: "Delete old records up to an offset",
    purpose: Purpose::Topics,
    ..Tool::DEFAULT
};

kt_frame::options! {
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "String: server(s) to use for bootstrapping")
        .help("REQUIRED: Brokers to connect to."),
    COMMAND_CONFIG = Opt::value("command-config", "String: command config property file path").help("Client properties file."),
    HELP = Opt::flag("help").help("Print this help."),
    OFFSET_JSON_FILE = Opt::value("offset-json-file", "String: Offset json file path").help(
        "REQUIRED: JSON file with an offset per partition. Records before it are deleted (-1: all records). The \
         format is:\n{\"partitions\":\n  [{\"topic\": \"foo\", \"partition\": 1, \"offset\": 1}],\n \"version\":1\n}",
    ),
    VERSION = Opt::flag("version").help("Print Kafka's version."),
}

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let options = &line.options;
    options.require(&[opt::BOOTSTRAP_SERVER, opt::OFFSET_JSON_FILE])?;

    // Kafka creates the client before it reads the file, so an error in the properties comes first.
    let target = Target::open(ui, session, options, Access::Change)?;
    let admin = target.admin(ui).await?;

    let path = options.value(opt::OFFSET_JSON_FILE)?.unwrap_or_default();
    let text = plan_file::read_as_in_java(path, CliError::failed)?;
    let deletion = Deletion {
        offsets: Offsets::Listed(offsets_file::parse(&text)?),
        checks_names: false,
        counts_records: false,
        is_dry_run: false,
    };

    delete_records::run(ui, &admin, deletion).await
}
