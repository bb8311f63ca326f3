//! `format`: writes the first files of a new node (Kafka: `Formatter`).

use std::fmt::Write as _;
use std::io;
use std::path::Path;

use serde_json::json;
use uuid::Uuid;

use super::levels::{Levels, Request, parse_feature};
use super::meta::{Meta, verify};
use super::server_config::ServerConfig;
use super::{opt, runtime_exception, scram, voters};
use crate::args::argparse::Namespace;
use crate::ui::Format;
use crate::ui::table::{Shape, Sheet, text};
use crate::{CliError, CliResult, Ui};
use kt_broker::metadata::quorum::{Quorum, Voter, VoterEndpoint};
use kt_broker::metadata::topics::new_topic_id;
use kt_broker::metadata::{MetadataRecord, bootstrap};
use kt_formats::features::{KRAFT_VERSION, METADATA_VERSION, MetadataVersion};
use kt_formats::internal_topic::uuid_text;
use kt_formats::log::log_dir::{META_PROPERTIES_FILE, MetaProperties};
use kt_java::hash::{hash_map_order, hash_map_order_with_capacity};

pub static FORMATTED: Shape = Shape {
    action: super::FORMAT,
    columns: &[
        text("log_dir", "the directory that was formatted"),
        text("directory_id", "its new ID"),
        text("cluster_id", "the cluster it belongs to now"),
        text("metadata_version", "the metadata version of a new cluster"),
    ],
};

/// What to write.
struct Plan {
    config: ServerConfig,
    cluster_id: String,
    levels: Levels,
    /// The first records of the metadata log.
    records: Vec<MetadataRecord>,
    /// Empty if the quorum is static or not known yet.
    voters: Vec<Voter>,
}

pub fn run(ui: &mut Ui, options: &Namespace) -> CliResult {
    let plan = Plan::new(super::load_config(ui, options)?, options)?;
    let mut new = Vec::new();
    let mut known = Vec::new();
    let mut broken = Vec::new();
    for dir in &plan.config.log_dirs {
        match Meta::read(dir) {
            Ok(meta) => known.push((dir.as_str(), meta)),
            Err(e) if e.exception() == "NoSuchFileException" => new.push(dir.as_str()),
            Err(e) => {
                let file = std::path::absolute(Path::new(dir).join(META_PROPERTIES_FILE))?;
                let text = format!("Error while reading meta.properties file {}\n{e}", file.display());
                ui.log(
                    "ERROR",
                    &text,
                    "org.apache.kafka.metadata.properties.MetaPropertiesEnsemble",
                )?;
                broken.push(dir.as_str());
            }
        }
    }
    verify(&known, &plan.cluster_id, plan.config.node_id).map_err(runtime_exception)?;
    if !known.is_empty() && !options.has(opt::IGNORE_FORMATTED) {
        // The capacity that Java gives the copy of a `HashMap`.
        let capacity = known.len() * 4 / 3 + 1;
        let first = hash_map_order_with_capacity(capacity, known, |(dir, _)| *dir)[0].0;
        return Err(CliError::failed(format!(
            "Log directory {first} is already formatted. Use --ignore-formatted to ignore this directory and format the \
             others."
        )));
    }
    let is_text = ui.format() == Format::Kafka;
    for dir in hash_map_order(broken, |dir| *dir) {
        let line = format!("I/O error trying to read log directory {dir}. Ignoring...");
        if is_text {
            writeln!(ui.out(), "{line}")?;
        } else {
            ui.print_err(&line)?;
        }
    }
    if new.is_empty() && known.is_empty() {
        return Err(CliError::failed("No available log directories to format."));
    }
    if is_text {
        match new.is_empty() {
            true => writeln!(ui.out(), "All of the log directories are already formatted.")?,
            false => writeln!(ui.out(), "Bootstrap metadata: {}", plan.bootstrap_text())?,
        }
    }
    let mut sheet = Sheet::new(&FORMATTED);
    let version = plan.levels.metadata_version;
    for dir in hash_map_order(new, |dir| *dir) {
        if is_text {
            writeln!(
                ui.out(),
                "Formatting {} {dir} with {METADATA_VERSION} {version}.",
                plan.kind(dir)
            )?;
        }
        let id = plan.write(dir).map_err(|e| {
            CliError::failed(format!(
                "Error while writing meta.properties file {dir}: {}",
                java_io_error(dir, &e)
            ))
        })?;
        let id = uuid_text(id.as_bytes());
        sheet.push(vec![
            json!(dir),
            json!(id),
            json!(plan.cluster_id),
            json!(version.name()),
        ]);
    }
    if is_text { Ok(()) } else { sheet.print(ui) }
}

impl Plan {
    /// Checks the options in Kafka's order.
    fn new(config: ServerConfig, options: &Namespace) -> CliResult<Self> {
        let allow_unstable = config.allow_unstable_features;
        let release = options
            .value(opt::RELEASE_VERSION)
            .map(|text| MetadataVersion::parse(text, allow_unstable));
        let request = Request {
            release: release.transpose().map_err(CliError::failed)?,
            features: options.all(opt::FEATURE).map(parse_feature).collect::<CliResult<_>>()?,
            has_dynamic_quorum: config.has_dynamic_quorum,
            allow_unstable,
        };
        let voters = initial_voters(&config, options)?;
        let levels = request.resolve()?;
        let feature = |(name, level): (&str, i16)| MetadataRecord::FeatureLevel {
            name: name.to_owned(),
            level,
        };
        let others = levels.features.iter().map(|(name, level)| (*name, *level));
        let others = others.filter(|(name, level)| *level > 0 && *name != KRAFT_VERSION);
        let version = levels.metadata_version;
        let all = std::iter::once((METADATA_VERSION, version.level())).chain(others);
        let mut records: Vec<MetadataRecord> = all.map(feature).collect();
        for user in options.all(opt::ADD_SCRAM) {
            if version < MetadataVersion::WITH_SCRAM {
                return Err(CliError::failed(format!(
                    "SCRAM is only supported in {METADATA_VERSION} {} or later.",
                    MetadataVersion::WITH_SCRAM
                )));
            }
            records.push(MetadataRecord::UserScramCredential(scram::parse(user)?));
        }
        Ok(Self {
            config,
            cluster_id: options.value(opt::CLUSTER_ID).unwrap_or_default().to_owned(),
            levels,
            records,
            voters,
        })
    }

    /// This node's entry among the voters, if `dir` is for the metadata log.
    fn voter(&self, dir: &str) -> Option<&Voter> {
        let mut voters = self.voters.iter().filter(|_| dir == self.config.metadata_dir);
        voters.find(|v| v.id == self.config.node_id)
    }

    /// Kafka's name for a kind of directory.
    fn kind(&self, dir: &str) -> &'static str {
        match self.voter(dir) {
            _ if dir != self.config.metadata_dir => "data directory",
            _ if self.voters.is_empty() => "metadata directory",
            None => "dynamic metadata directory",
            Some(_) => "dynamic metadata voter directory",
        }
    }

    /// Writes the files of a directory and returns its ID. `meta.properties` is last: it marks them as complete.
    fn write(&self, dir: &str) -> io::Result<Uuid> {
        let path = Path::new(dir);
        let now_ms = chrono::Utc::now().timestamp_millis();
        std::fs::create_dir_all(path)?;
        bootstrap::write(path, &self.records, now_ms)?;
        if dir == self.config.metadata_dir && !self.voters.is_empty() {
            Quorum::dynamic(self.voters.clone()).write(path, now_ms)?;
        }
        let directory_id = self.voter(dir).map_or_else(new_topic_id, |v| v.directory_id);
        let meta = MetaProperties {
            cluster_id: self.cluster_id.clone(),
            node_id: self.config.node_id,
            directory_id,
        };
        meta.write(path)?;
        Ok(directory_id)
    }

    /// `BootstrapMetadata.toString()`
    fn bootstrap_text(&self) -> String {
        let record = |record: &MetadataRecord| {
            let text = match record {
                MetadataRecord::FeatureLevel { name, level } => {
                    format!("FeatureLevelRecord(name='{name}', featureLevel={level})")
                }
                MetadataRecord::UserScramCredential(c) => format!(
                    "UserScramCredentialRecord(name='{}', mechanism={}, salt={}, storedKey={}, serverKey={}, \
                     iterations={})",
                    c.name,
                    c.mechanism,
                    java_byte_array(&c.salt),
                    java_byte_array(&c.stored_key),
                    java_byte_array(&c.server_key),
                    c.iterations
                ),
                other => format!("{other:?}"),
            };
            format!("ApiMessageAndVersion({text} at version 0)")
        };
        let records: Vec<String> = self.records.iter().map(record).collect();
        format!(
            "BootstrapMetadata(records=[{}], metadataVersionLevel={}, source=format command)",
            records.join(", "),
            self.levels.metadata_version.level()
        )
    }
}

/// The voters of a new dynamic quorum, from `--initial-controllers` or `--standalone`.
fn initial_voters(config: &ServerConfig, options: &Namespace) -> CliResult<Vec<Voter>> {
    let (listed, standalone) = (options.value(opt::INITIAL_CONTROLLERS), options.has(opt::STANDALONE));
    if !config.has_dynamic_quorum && (listed.is_some() || standalone) {
        return Err(CliError::failed(
            "You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. \
             If you want to use dynamic quorum, please remove controller.quorum.voters and specify \
             controller.quorum.bootstrap.servers instead.",
        ));
    }
    if let Some(list) = listed {
        return voters::parse(list, &config.controller_listener);
    }
    if standalone {
        if !config.is_controller {
            return Err(CliError::failed("You can only use --standalone on a controller."));
        }
        let address = config.controller_address.clone();
        let (host, port) = address.ok_or_else(|| runtime_exception("No controller listeners found."))?;
        let endpoint = VoterEndpoint::new(&config.controller_listener, host, port);
        return Ok(vec![Voter::new(config.node_id, new_topic_id(), vec![endpoint])]);
    }
    if config.is_controller && config.has_dynamic_quorum && !options.has(opt::NO_INITIAL_CONTROLLERS) {
        return Err(CliError::failed(
            "Because controller.quorum.voters is not set on this controller, you must specify one of the following: \
             --standalone, --initial-controllers, or --no-initial-controllers.",
        ));
    }
    Ok(Vec::new())
}

/// Bytes as Java prints an array of them: `[49, -57]`.
fn java_byte_array(bytes: &[u8]) -> String {
    let mut text = String::from("[");
    for (at, byte) in bytes.iter().enumerate() {
        let separator = if at == 0 { "" } else { ", " };
        let _ = write!(text, "{separator}{}", byte.cast_signed());
    }
    text + "]"
}

/// An I/O error in Java's words.
fn java_io_error(dir: &str, e: &io::Error) -> String {
    match e.kind() {
        io::ErrorKind::PermissionDenied => format!("java.nio.file.AccessDeniedException: {dir}"),
        io::ErrorKind::AlreadyExists => format!("java.nio.file.FileAlreadyExistsException: {dir}"),
        _ => format!("java.nio.file.FileSystemException: {dir}: {e}"),
    }
}
