//! `add-controller` and `remove-controller` (KIP-853).

use std::path::Path;

use kt_changes::plan;
use kt_changes::plan::actions::{Intervention, UnregisterController};
use kt_client::ApiError;
use kt_client::admin::{Admin, RaftVoterEndpoint};
use kt_client::props::Properties;
use kt_formats::internal_topic::uuid_text;
use kt_formats::wire::ErrorCode;
use kt_frame::args::argparse::Namespace;
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Shape};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::lang::{parse_int, parse_uuid, split};
use kt_java::output::Output;
use serde_json::json;
use uuid::Uuid;

use super::describe::endpoint_text;
use super::options::{DRY_RUN, remove};

pub(super) static ADDED: Shape = Shape {
    action: "add-controller",
    columns: &[
        table::number("controller_id", "id of the controller"),
        table::text("directory_id", "id of its metadata directory"),
        table::list("endpoints", "where it listens"),
        table::ERROR,
    ],
};

pub(super) static REMOVED: Shape = Shape {
    action: "remove-controller",
    columns: &[
        table::number("controller_id", "id of the controller"),
        table::text("directory_id", "id of its metadata directory"),
        table::ERROR,
    ],
};

/// Adds the controller that `props`, its configuration, describes.
pub(super) async fn add(ui: &mut Ui, admin: &Admin, options: &Namespace, props: &Properties) -> CliResult {
    let id = controller_id(props)?;
    let directory = directory_id(metadata_directory(props)?)?;
    let endpoints = controller_endpoints(props)?;
    let dry_run = options.has(DRY_RUN);
    let end = match dry_run {
        true => Ok(()),
        false => {
            plan::apply(
                admin,
                Intervention::AddController {
                    id,
                    directory,
                    endpoints: endpoints.clone(),
                },
            )
            .await
        }
    };
    let texts: Vec<String> = endpoints.iter().map(endpoint_text).collect();
    let directory = uuid_text(directory.as_bytes());
    if ui.format() != Format::Kafka {
        return table::print_change(ui, &ADDED, vec![json!(id), json!(directory), json!(texts)], end);
    }
    end?;
    let done = if dry_run { "DRY RUN of adding" } else { "Added" };
    let endpoints = texts.join(", ");
    writeln!(
        ui.out(),
        "{done} controller {id} with directory id {directory} and endpoints: {endpoints}"
    )?;
    Ok(())
}

pub(super) async fn remove(ui: &mut Ui, admin: &Admin, options: &Namespace) -> CliResult {
    let id = options.number(remove::opt::CONTROLLER_ID).unwrap_or(-1);
    if id < 0 {
        return Err(CliError::failed(format!("Invalid negative --controller-id: {id}")));
    }
    let directory = options.value(remove::opt::CONTROLLER_DIRECTORY_ID).unwrap_or_default();
    let directory = parse_uuid(directory)
        .map_err(|why| CliError::failed(format!("Failed to parse --controller-directory-id: {why}")))?;
    let dry_run = options.has(DRY_RUN);
    let end = match dry_run {
        true => Ok(()),
        false => plan::apply(admin, Intervention::RemoveController { id, directory }).await,
    };
    let unregisters = options.has(remove::opt::UNREGISTER);
    let unregistered = match end {
        Ok(()) if unregisters && !dry_run => plan::apply(admin, UnregisterController(id)).await,
        _ => Ok(()),
    };
    let unregistered = unregistered.map_err(|e| still_registered("unregister controller", id, &e));
    let directory = uuid_text(directory.as_bytes());
    if ui.format() != Format::Kafka {
        return table::print_change(ui, &REMOVED, vec![json!(id), json!(directory)], end).and(unregistered);
    }
    end.map_err(|e| match e.code {
        ErrorCode::UNSUPPORTED_VERSION | ErrorCode::VOTER_NOT_FOUND if unregisters => {
            still_registered("remove KRaft voter", id, &e)
        }
        _ => e.into(),
    })?;
    let done = if dry_run { "DRY RUN of removing" } else { "Removed" };
    let blank = if unregisters || Output::Kafka4_4.applies() {
        ""
    } else {
        " "
    };
    writeln!(
        ui.out(),
        "{done} {blank}KRaft controller {id} with directory id {directory}"
    )?;
    unregistered?;
    if unregisters {
        let done = if dry_run {
            "DRY RUN of unregistering"
        } else {
            "Unregistered"
        };
        writeln!(ui.out(), "{done} KRaft controller {id}")?;
    }
    Ok(())
}

fn still_registered(step: &str, id: i32, e: &ApiError) -> CliError {
    CliError::failed(format!(
        "Failed to {step} {id}: {}. To unregister the controller from the cluster, run `kafka-cluster.sh \
         unregister-controller --id {id}`.",
        e.text()
    ))
}

const IS_VALID: &str = "Is this a valid controller configuration file?";

fn controller_id(props: &Properties) -> CliResult<i32> {
    let refuse = |why: &str| Err(CliError::failed(format!("{why} configuration file. {IS_VALID}")));
    let Some(id) = props.get("node.id") else {
        return refuse("node.id not found in");
    };
    let id = parse_int(id).map_err(CliError::failed)?;
    if id < 0 {
        return refuse("node.id was negative in");
    }
    if !props.get("process.roles").unwrap_or_default().contains("controller") {
        return refuse("process.roles did not contain 'controller' in");
    }
    Ok(id)
}

fn metadata_directory(props: &Properties) -> CliResult<&str> {
    let first = |dirs: &'static str| {
        props
            .get(dirs)
            .and_then(|dirs| split(dirs.trim(), ',').first().copied())
    };
    let found = props.get("metadata.log.dir").or_else(|| first("log.dirs"));
    found.ok_or_else(|| CliError::failed(format!("Neither metadata.log.dir nor log.dirs were found. {IS_VALID}")))
}

/// Reads the directory's id from its `meta.properties`.
fn directory_id(directory: &str) -> CliResult<Uuid> {
    let unreadable = || CliError::failed(format!("Unable to read meta.properties from {directory}"));
    let meta = Properties::load(Path::new(directory).join("meta.properties")).map_err(|_| unreadable())?;
    if !meta.contains_key("version") {
        return Err(unreadable());
    }
    match meta.get("directory.id") {
        Some(id) => parse_uuid(id).map_err(|_| unreadable()),
        None => Err(CliError::failed(format!("No directory id found in {directory}"))),
    }
}

/// The endpoints of the listeners in `controller.listener.names`, preferably the advertised ones.
fn controller_endpoints(props: &Properties) -> CliResult<Vec<RaftVoterEndpoint>> {
    let mut known = Vec::new();
    for key in ["advertised.listeners", "listeners"] {
        let listeners = props.get(key).unwrap_or_default().split(',').map(str::trim);
        for listener in listeners.filter(|l| !l.is_empty()) {
            known.push(parse_endpoint(listener).ok_or_else(|| {
                let text = format!("Unable to parse {listener} to a broker endpoint");
                CliError::exception("org.apache.kafka.common.KafkaException", text)
            })?);
        }
    }
    let names = props
        .get("controller.listener.names")
        .ok_or_else(|| CliError::failed(format!("controller.listener.names was not found. {IS_VALID}")))?;
    let mut endpoints: Vec<RaftVoterEndpoint> = Vec::new();
    for name in split(names, ',') {
        let name = name.to_uppercase();
        let endpoint = known.iter().find(|e| e.name == name);
        let endpoint = endpoint.ok_or_else(|| {
            CliError::failed(format!(
                "Cannot find information about controller listener name: {name}"
            ))
        })?;
        if !endpoints.contains(endpoint) {
            endpoints.push(endpoint.clone());
        }
    }
    Ok(endpoints)
}

/// Parses `CONTROLLER://host:9093`. Without a host, the controller is on this machine.
fn parse_endpoint(text: &str) -> Option<RaftVoterEndpoint> {
    let (name, address) = text.rsplit_once("://")?;
    let (host, port) = address.rsplit_once(':')?;
    let host = host.strip_prefix('[').unwrap_or(host);
    let host = host.strip_suffix(']').unwrap_or(host);
    if !host.chars().all(|c| c.is_ascii_alphanumeric() || "-%._:".contains(c)) {
        return None;
    }
    Some(RaftVoterEndpoint {
        name: name.to_uppercase(),
        host: if host.is_empty() { "localhost" } else { host }.to_owned(),
        port: port.parse().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn props(text: &str) -> Properties {
        Properties::parse(text.as_bytes()).unwrap()
    }

    #[test]
    fn advertised_endpoints_of_controllers_are_found() {
        let config = "listeners=PLAINTEXT://:9092,CONTROLLER://:9093,second://[::1]:9094\n\
                      advertised.listeners=CONTROLLER://node-1:9193\n";
        let names = |names: &str| {
            let props = props(&format!("{config}controller.listener.names={names}"));
            let endpoints = controller_endpoints(&props).map_err(|e| e.to_string())?;
            Ok::<_, String>(endpoints.iter().map(endpoint_text).collect::<Vec<_>>().join(" "))
        };
        let both = "CONTROLLER://node-1:9193 SECOND://[::1]:9094";
        assert_eq!(names("controller,SECOND,CONTROLLER"), Ok(both.to_owned()));
        assert_eq!(names("PLAINTEXT"), Ok("PLAINTEXT://localhost:9092".to_owned()));
        assert_eq!(
            names("OTHER"),
            Err("Cannot find information about controller listener name: OTHER".to_owned())
        );
    }

    #[test]
    fn other_configurations_are_refused() {
        let error = |text: &str| controller_id(&props(text)).unwrap_err().to_string();
        for (text, why) in [
            ("a=b", "node.id not found in"),
            ("node.id=-1", "node.id was negative in"),
            (
                "node.id=1\nprocess.roles=broker",
                "process.roles did not contain 'controller' in",
            ),
        ] {
            assert_eq!(error(text), format!("{why} configuration file. {IS_VALID}"));
        }
        assert_eq!(metadata_directory(&props("log.dirs=/a,/b")).unwrap(), "/a");
        assert!(metadata_directory(&props("log.dir=/a")).is_err());
    }

    #[test]
    fn the_directory_id_comes_from_meta_properties() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().to_str().unwrap();
        assert!(
            directory_id(path)
                .unwrap_err()
                .to_string()
                .starts_with("Unable to read")
        );
        let write = |text: &str| std::fs::write(dir.path().join("meta.properties"), text).unwrap();
        write("version=1\nnode.id=1\n");
        assert!(
            directory_id(path)
                .unwrap_err()
                .to_string()
                .starts_with("No directory id")
        );
        write("version=1\nnode.id=1\ndirectory.id=a3QtZGlyLW5vZGUtMDAwMw\n");
        assert_eq!(
            uuid_text(directory_id(path).unwrap().as_bytes()),
            "a3QtZGlyLW5vZGUtMDAwMw"
        );
    }
}
