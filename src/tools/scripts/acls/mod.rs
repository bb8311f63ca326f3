//! `kafka-acls.sh` (Kafka: `org.apache.kafka.tools.AclCommand`): Kafka's options, checks and errors for `commands::acls`.

mod confirm;
mod options;
mod selection;

use kt_client::admin::Admin;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::{Access, Session, Target, log_client_error};
use kt_frame::{CliError, CliResult, Parsed, Tool, Ui};
use kt_java::output::Older;

use crate::commands::acls::{self, ListAcls, Question};
use options::{Action, opt};

pub static TOOL: Tool = Tool {
    script: "kafka-acls",
    names: &["acls"],
    about: "This tool helps to manage acls on kafka.",
    opts: opt::TABLE,
    help_after_error: true,
    run: kt_frame::runs!(run),
    summary: "List, add and remove access control lists",
    purpose: Purpose::Security,
    verbs: &[opt::LIST, opt::ADD, opt::REMOVE],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    let action = options::check(&line.options)?;
    let end = attempt(ui, session, &line.options, action).await;
    ui.end_as_in_kafka(end, |ui, e| {
        let thrown = match e {
            CliError::Exception(e) => e,
            CliError::Request(e) => e.in_execution_exception().caused_by(e),
            other => return Err(other),
        };
        ui.print_trace("Error while executing ACL command", &thrown)
    })
}

async fn attempt(ui: &mut Ui, session: &Session, options: &Parsed, action: Action) -> CliResult {
    if options.has(opt::COMMAND_CONFIG) && !options.has_value(opt::COMMAND_CONFIG) {
        writeln!(
            ui.out(),
            "Did not load any properties since the property file is not specified"
        )?;
    }

    let access = Access::change_if(action != Action::List);
    let target = Target::open(ui, session, options, access).map_err(CliError::into_exception)?;
    let admin = target.admin(ui).await.map_err(CliError::into_exception)?;

    let end = execute(ui, session, &admin, options, action).await;
    if let Err(CliError::Request(e)) = &end {
        log_client_error(ui, &target.connect, e)?;
    }
    end
}

/// Kafka reads the ACLs only after it has created its client, which decides the order of errors.
async fn execute(ui: &mut Ui, session: &Session, admin: &Admin, options: &Parsed, action: Action) -> CliResult {
    match action {
        Action::Add => acls::add(ui, session, admin, selection::to_add(options)?).await?,
        Action::Remove => {
            let question = (!options.has(opt::FORCE)).then_some(confirm::ask as Question);
            acls::remove(ui, session, admin, selection::to_remove(options)?, question).await?;
        }
        Action::List => {}
    }

    if action == Action::List || Older::AclsAfterChange.applies() {
        let request = ListAcls {
            resources: selection::resources(options)?.patterns(),
            principals: selection::principals(options, opt::PRINCIPAL)?,
            users: Vec::new(),
        };
        acls::list(ui, admin, request).await?;
    }
    Ok(())
}
