//! `kt brokers describe`

use std::collections::{BTreeSet, HashMap};

use clap::ArgGroup;
use kt_client::admin::{Admin, ConfigResource, ConfigSource, DescribeConfigsOptions, ResourceType};
use kt_frame::cluster::{Access, Session};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use serde_json::{Map, Value};

use super::ids::{BrokerArgs, IDS};
use super::load_columns;
use super::rows::{self, HOST, ID, LEADERS, PORT, RACK, REPLICAS};
use kt_frame::ui::changes;

pub(super) static COMMAND: Command = Command {
    name: "brokers describe",
    has_long_flag: true,
    about: "Show the disk usage of brokers, and their configs that differ from the defaults",
    examples: &[("kt brokers describe 1", "Show a broker's disks and configs")],
    shapes: &[&DETAILS, &load_columns::LOAD],
    ..Command::of::<Args>()
};

static DETAILS: Shape = Shape {
    action: "--describe",
    columns: &[
        ID,
        HOST,
        PORT,
        RACK,
        LEADERS,
        REPLICAS,
        table::number("size_bytes", "size of its replicas, null if it is not known"),
        table::list("log_dirs", "its log directories").below_if_narrow(),
        table::object("configs", "configs that differ from the defaults; secrets are null").below_if_narrow(),
    ],
};

#[derive(clap::Args)]
#[command(group = ArgGroup::new(IDS).multiple(true))]
struct Args {
    #[command(flatten)]
    brokers: BrokerArgs,
}

impl Verb for Args {
    /// Empty means all.
    type Request = BTreeSet<i32>;

    fn request(self, _: &Ui) -> CliResult<BTreeSet<i32>> {
        Ok(self.brokers.into_ids())
    }

    async fn run(ui: &mut Ui, session: &Session, ids: BTreeSet<i32>) -> CliResult {
        let target = session.choose(ui)?.open_for_admin(ui, session, Access::Read)?;
        let admin = target.admin(ui).await?;

        let mut brokers = rows::read(ui, &admin, &ids).await?;
        let impatient = admin.with_timeout(changes::DETAILS_TIMEOUT);
        let problems = add_details(&impatient, &brokers.ids, &mut brokers.rows).await;

        let mut sheet = Sheet::of(&DETAILS, brokers.rows);
        load_columns::add(ui, &admin, &target.connect.props, &brokers.ids, &mut sheet).await?;
        sheet.print(ui)?;

        edits::fail_with(problems, "the description is incomplete")
    }
}

/// Returns what could not be read.
async fn add_details(admin: &Admin, ids: &[i32], rows: &mut [Value]) -> Vec<String> {
    let resources: Vec<_> = ids
        .iter()
        .map(|id| ConfigResource::new(ResourceType::Broker, id.to_string()))
        .collect();
    let (dirs, configs) = tokio::join!(
        admin.describe_log_dirs(ids),
        admin.describe_configs(&resources, DescribeConfigsOptions::default())
    );
    let dirs: HashMap<_, _> = dirs.into_iter().collect();
    let mut problems = Vec::new();

    for ((id, row), (_, configs)) in ids.iter().zip(rows).zip(configs) {
        for field in ["size_bytes", "log_dirs", "configs"] {
            row[field] = Value::Null;
        }

        match &dirs[id] {
            Ok(dirs) => {
                let replicas = dirs.iter().flat_map(|dir| &dir.replicas);
                row["size_bytes"] = replicas.map(|(_, replica)| replica.size).sum::<i64>().into();
                row["log_dirs"] = dirs.iter().map(|dir| dir.log_dir.as_str()).collect();

                for dir in dirs.iter().filter(|dir| dir.error.is_some()) {
                    problems.push(format!("the log directory {} of broker {id} is offline", dir.log_dir));
                }
            }
            Err(e) => problems.push(format!("cannot read the log directories of broker {id}: {}", e.text())),
        }

        match configs {
            Ok(mut entries) => {
                entries.retain(|entry| entry.source != ConfigSource::DefaultConfig);
                entries.sort_by(|a, b| a.name.cmp(&b.name));
                row["configs"] = entries
                    .into_iter()
                    .map(|entry| (entry.name, entry.value.into()))
                    .collect::<Map<_, _>>()
                    .into();
            }
            Err(e) => problems.push(format!("cannot read the configs of broker {id}: {}", e.text())),
        }
    }
    problems
}
