//! `kafka-configs.sh` (Kafka: `kafka.admin.ConfigCommand`): Kafka's options, checks and errors.

mod options;

use kt_changes::plan::Occasion;
use kt_client::admin::Admin;
use kt_frame::args::configs::entity::Entity;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::{CliError, CliResult, Parsed, Tool, Ui, runs};
use options::opt;

use super::alter::{self, AlterEntities};
use super::describe::{self, DescribeEntities};

pub static TOOL: Tool = Tool {
    script: "kafka-configs",
    names: &["configs"],
    about: "This tool helps to manipulate and describe entity config for a topic, client, user, broker, ip, \
            client-metrics or group",
    opts: opt::TABLE,
    run: runs!(run),
    summary: "Show and change the configuration of topics, brokers, users and groups",
    purpose: Purpose::Cluster,
    verbs: &[opt::DESCRIBE, opt::ALTER],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let end = attempt(ui, session, &line).await;
    ui.end_as_in_kafka(end, |_, e| {
        let CliError::Request(e) = e else { return Err(e) };
        let causes: String = e.chain().skip(1).map(|cause| format!("\nCaused by: {cause}")).collect();
        Err(CliError::failed(format!(
            "Error while executing config command with args '{}'\n{e}{causes}",
            line.words.join(" ")
        )))
    })
}

async fn attempt(ui: &mut Ui, session: &Session, line: &Line) -> CliResult {
    let options = &line.options;
    let entity = options::check(options)?;

    super::older::warn_of_zookeeper(ui)?;

    let named = super::named_topics(std::slice::from_ref(&entity));
    let session = &session.reading_once(named.with_configs_if(options.has(opt::DESCRIBE)));

    let access = Access::change_if(options.has(opt::ALTER));
    let target = Target::open_over_controllers(ui, session, options, access)?;
    let admin = target.admin(ui).await?;

    let end = execute(ui, session, &admin, options, entity).await;
    if let Err(CliError::Request(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    end
}

/// Kafka reads the changes only after it has created its client, which decides the order of errors.
async fn execute(ui: &mut Ui, session: &Session, admin: &Admin, options: &Parsed, entity: Entity) -> CliResult {
    if options.has(opt::DESCRIBE) {
        let request = DescribeEntities {
            entities: vec![entity],
            includes_defaults: options.has(opt::ALL),
            reports_hidden: false,
        };
        return describe::run(ui, admin, request).await;
    }

    if entity.types.len() != entity.names.len() {
        return Err(CliError::illegal_argument(
            "An entity name must be specified for every entity type",
        ));
    }

    let request = AlterEntities {
        entities: vec![entity],
        changes: options::changes(options)?,
        lists: Vec::new(),
        passes_unknown_quotas: false,
        occasion: Occasion::Named,
    };
    alter::run(ui, session, admin, request).await
}
