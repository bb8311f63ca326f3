//! Finds the plugins in jars and directories by their classes and service manifests, and brings those in line.

mod classes;
mod manifests;

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use kt_connect_plugins::catalog::{self, VERSION};
use kt_formats::text;

use self::classes::Classes;
pub use self::manifests::Change;
use self::manifests::Entries;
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
const MAX_FILE_BYTES: usize = 64 << 20;
/// The jar that gets the new manifests of a directory of jars.
const SHIM: &str = "connect-plugin-path-shim-1.0.0.jar";

/// A plugin that a manifest names, or that is among the classes.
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
    /// Whether a JVM would load it, as far as the class files tell.
    pub is_loadable: bool,
    pub has_manifest: bool,
}

fn is_archive(path: &Path) -> bool {
    path.extension()
        .is_some_and(|ending| ending.eq_ignore_ascii_case("jar") || ending.eq_ignore_ascii_case("zip"))
}

/// Whether Kafka's worker would find the file connectors in the `plugin.path` of these properties. They are built in,
/// so the jar that an entry names need not exist.
pub(crate) fn has_file_connectors(props: &kt_connect_plugins::Props) -> bool {
    // The names of Kafka's jar, and of the directory in Confluent's packages.
    let is_theirs = |path: &Path| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("connect-file") || name == "filestream-connectors"
    };
    let entries = props.get("plugin.path").into_iter().flat_map(|list| list.split(','));

    entries.map(|entry| Path::new(entry.trim())).any(|entry| {
        let children = locations(entry).unwrap_or_default();
        is_theirs(entry) || children.iter().any(|child| is_theirs(child))
    })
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

/// A jar, or a directory of classes or of jars.
#[derive(Debug)]
pub struct Location {
    /// The manifests of each jar, or those of the directory. New entries go to the last.
    manifests: Vec<(PathBuf, Entries)>,
    loadable: Entries,
}

/// Takes a file of a jar or directory, if it is a class or a manifest.
fn take(name: &str, file: impl io::Read, classes: &mut Classes, entries: &mut Entries) -> io::Result<()> {
    if name.ends_with(".class") && !name.starts_with("META-INF") {
        classes.add(name, &text::read_to_limit(file, MAX_FILE_BYTES)?);
    } else if let Some(kind) = (0..TYPES.len()).find(|kind| manifests::file_name(*kind) == name) {
        for line in String::from_utf8_lossy(&text::read_to_limit(file, MAX_FILE_BYTES)?).lines() {
            let class = line.split('#').next().unwrap_or_default().trim();
            entries.extend((!class.is_empty()).then(|| (kind, class.to_owned())));
        }
    }
    Ok(())
}

impl Location {
    /// # Errors
    /// A file cannot be read, or is not a jar.
    pub fn read(location: &Path) -> io::Result<Self> {
        let (mut jars, mut others) = (Vec::new(), Vec::new());
        for file in walkdir::WalkDir::new(location).follow_links(true).sort_by_file_name() {
            let path = file?.into_path();
            match (path.is_file(), is_archive(&path) || path == location) {
                (true, true) => jars.push(path),
                (true, false) => others.push(path),
                _ => {}
            }
        }
        let (mut classes, mut manifests) = (Classes::default(), Vec::new());
        // As in Kafka, loose files count only where there is no jar.
        if jars.is_empty() {
            let mut entries = Entries::new();
            for path in &others {
                let name = path
                    .strip_prefix(location)
                    .unwrap_or(path)
                    .to_string_lossy()
                    .replace('\\', "/");
                take(&name, File::open(path)?, &mut classes, &mut entries)?;
            }
            manifests.push((location.to_owned(), entries));
        }
        for path in jars {
            let (mut jar, mut entries) = (zip::ZipArchive::new(File::open(&path)?)?, Entries::new());
            for index in 0..jar.len() {
                let file = jar.by_index(index)?;
                let name = String::from_utf8_lossy(file.name_raw()).into_owned();
                take(&name, file, &mut classes, &mut entries)?;
            }
            manifests.push((path, entries));
        }
        if manifests[0].0 != location {
            let shim = location.join(SHIM);
            let old = manifests.extract_if(.., |(path, _)| *path == shim).next();
            manifests.push(old.unwrap_or((shim, Entries::new())));
        }
        let named = manifests.iter().flat_map(|(_, entries)| entries);
        let found = classes
            .plugins()
            .into_iter()
            .map(|(kind, class)| (kind, class.to_owned()));
        let loadable = named
            .filter(|(_, class)| classes.may_load(class))
            .cloned()
            .chain(found)
            .collect();
        Ok(Self { manifests, loadable })
    }

    fn named(&self) -> Entries {
        self.manifests
            .iter()
            .flat_map(|(_, entries)| entries)
            .cloned()
            .collect()
    }

    pub fn plugins(&self) -> Vec<Declared> {
        let named = self.named();
        let plugin = |entry: &(usize, String)| {
            describe(
                &entry.1,
                TYPES[entry.0],
                self.loadable.contains(entry),
                named.contains(entry),
            )
        };
        named.union(&self.loadable).map(plugin).collect()
    }

    /// What gives each loadable plugin a manifest, and takes those of the others unless they are to be kept.
    pub fn changes(&self, keeps_missing: bool) -> Vec<Change> {
        let mut all = Vec::from_iter(self.manifests.iter().map(|(path, before)| {
            let kept = before
                .iter()
                .filter(|entry| keeps_missing || self.loadable.contains(entry));
            Change {
                path: path.clone(),
                before: before.clone(),
                after: kept.cloned().collect(),
            }
        }));
        if let Some(last) = all.last_mut() {
            last.after.extend(self.loadable.difference(&self.named()).cloned());
        }
        all.retain(|change| change.before != change.after);
        all
    }
}

fn describe(class: &str, (kind, interface): (&'static str, &str), is_loadable: bool, has_manifest: bool) -> Declared {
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
        aliases: [simple]
            .into_iter()
            .chain(short)
            .filter(|_| is_loadable)
            .map(str::to_owned)
            .collect(),
        version: is_built_in.then_some(VERSION),
        is_loadable,
        has_manifest,
    }
}
