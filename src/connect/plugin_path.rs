//! Finds the plugins in jars and directories by their service manifests, and tells which of them are built in.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use kt_connect_plugins::catalog::{self, VERSION};
use kt_formats::text;

use crate::connectors;

/// Each type of plugin with its interface, in Kafka's order.
const TYPES: [(&str, &str); 9] = [
    ("source", "connect.source.SourceConnector"),
    ("sink", "connect.sink.SinkConnector"),
    ("converter", "connect.storage.Converter"),
    ("header_converter", "connect.storage.HeaderConverter"),
    ("transformation", "connect.transforms.Transformation"),
    ("predicate", "connect.transforms.predicates.Predicate"),
    ("configprovider", "common.config.provider.ConfigProvider"),
    ("rest_extension", "connect.rest.ConnectRestExtension"),
    (
        "connector_client_config_override_policy",
        "connect.connector.policy.ConnectorClientConfigOverridePolicy",
    ),
];
const MAX_MANIFEST_BYTES: usize = 1 << 20;

/// A plugin that a manifest names.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Declared {
    pub class: String,
    /// As `connect-plugin-path.sh` calls it, such as `sink`.
    pub kind: &'static str,
    /// The class without its package, and that without the name of its interface.
    pub aliases: Vec<String>,
    /// The version that is built in, if any.
    pub version: Option<&'static str>,
}

fn is_archive(path: &Path) -> bool {
    path.extension()
        .is_some_and(|ending| ending.eq_ignore_ascii_case("jar") || ending.eq_ignore_ascii_case("zip"))
}

/// The locations in one entry of a `plugin.path`: a jar, or the jars and directories in a directory.
///
/// # Errors
/// It cannot be read.
pub fn locations(entry: &Path) -> io::Result<Vec<PathBuf>> {
    if !entry.metadata()?.is_dir() {
        return Ok(vec![entry.to_owned()]);
    }
    let mut all = entry
        .read_dir()?
        .map(|child| Ok(child?.path()))
        .collect::<io::Result<Vec<_>>>()?;
    all.retain(|path| path.is_dir() || is_archive(path));
    all.sort();
    Ok(all)
}

/// The plugins in a jar, or in a directory of classes or jars. Those without a manifest cannot be found.
///
/// # Errors
/// A file cannot be read, or is not a jar.
pub fn declared(location: &Path) -> io::Result<Vec<Declared>> {
    let mut all = Vec::new();
    for file in walkdir::WalkDir::new(location).follow_links(true).sort_by_file_name() {
        let path = file?.into_path();
        let is_jar = is_archive(&path) && path.is_file();
        let mut jar = is_jar
            .then(|| Ok::<_, io::Error>(zip::ZipArchive::new(File::open(&path)?)?))
            .transpose()?;
        for (kind, interface) in TYPES {
            let name = format!("META-INF/services/org.apache.kafka.{interface}");
            let manifest = match &mut jar {
                Some(jar) if jar.index_for_name(&name).is_some() => {
                    text::read_to_limit(jar.by_name(&name)?, MAX_MANIFEST_BYTES)?
                }
                None if path.ends_with(&name) => text::read_bytes(&path, MAX_MANIFEST_BYTES)?,
                _ => continue,
            };
            for line in String::from_utf8_lossy(&manifest).lines() {
                let class = line.split('#').next().unwrap_or_default().trim();
                all.extend((!class.is_empty()).then(|| describe(class, kind, interface)));
            }
        }
    }
    Ok(all)
}

fn describe(class: &str, kind: &'static str, interface: &str) -> Declared {
    let simple = class.rsplit(['.', '$']).next().unwrap_or_default();
    let ending = if interface.ends_with("Connector") {
        "Connector"
    } else {
        interface.rsplit('.').next().unwrap_or_default()
    };
    let short = simple.strip_suffix(ending).filter(|short| !short.is_empty());
    let is_setting = [
        "configprovider",
        "rest_extension",
        "connector_client_config_override_policy",
    ]
    .contains(&kind);
    let is_built_in = connectors::find(class).is_ok()
        || catalog::find(class).is_some()
        || is_setting && class.starts_with("org.apache.kafka.");
    Declared {
        class: class.to_owned(),
        kind,
        aliases: [simple].into_iter().chain(short).map(str::to_owned).collect(),
        version: is_built_in.then_some(VERSION),
    }
}
