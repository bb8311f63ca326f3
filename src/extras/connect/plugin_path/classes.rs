//! Tells from class files which plugins a JVM would load.

use std::collections::{BTreeMap, BTreeSet};

use cafebabe::{ClassAccessFlags, MethodAccessFlags, ParseOptions};
use kt_connect_plugins::catalog;

use super::TYPES;
use crate::connectors;

/// Kafka searches classes for the first so many types. The others need a manifest.
const SEARCHED: usize = 6;

struct Class {
    parents: Vec<String>,
    /// Whether it is public, not abstract, and has a public constructor without parameters.
    can_be_made: bool,
}

/// The classes of a location. `None` is one whose file cannot be understood.
#[derive(Default)]
pub(super) struct Classes(BTreeMap<String, Option<Class>>);

fn parse(bytes: &[u8]) -> Option<Class> {
    let class = cafebabe::parse_class_with_options(bytes, ParseOptions::default().parse_bytecode(false)).ok()?;
    let has_constructor = class.methods.iter().any(|method| {
        let is_public = method.access_flags.contains(MethodAccessFlags::PUBLIC);
        method.name == "<init>" && method.descriptor.parameters.is_empty() && is_public
    });
    let (flags, parents) = (class.access_flags, class.super_class.iter().chain(&class.interfaces));
    Some(Class {
        parents: parents.map(|name| name.replace('/', ".")).collect(),
        can_be_made: has_constructor
            && flags.contains(ClassAccessFlags::PUBLIC)
            && !flags.contains(ClassAccessFlags::ABSTRACT),
    })
}

/// Whether a class of Kafka's is, or implements, the interface of a type.
fn is_of_type(class: &str, (kind, interface): (&str, &str)) -> bool {
    let plugin = catalog::find(class).filter(|plugin| plugin.class == class);
    class.strip_prefix("org.apache.kafka.") == Some(interface)
        || plugin.is_some_and(|plugin| plugin.roles.iter().any(|role| role.name() == kind))
        || connectors::ALL
            .iter()
            .any(|one| one.class == class && one.type_name() == kind)
}

impl Classes {
    /// `path` is that of the file in its jar or directory.
    pub fn add(&mut self, path: &str, bytes: &[u8]) {
        let name = path.trim_end_matches(".class").replace(['/', '\\'], ".");
        self.0.entry(name).or_insert_with(|| parse(bytes));
    }

    /// Whether a class that a manifest names may load. Only what surely cannot is denied.
    pub fn may_load(&self, name: &str) -> bool {
        self.0
            .get(name)
            .is_some_and(|class| class.as_ref().is_none_or(|class| class.can_be_made))
    }

    /// The plugins, each with the number of its type. One that extends a class which is neither here, nor Java's, nor
    /// Kafka's is left out: a manifest for a class that does not load would keep a worker from starting.
    pub fn plugins(&self) -> Vec<(usize, &str)> {
        let mut all = Vec::new();
        for (name, _) in self
            .0
            .iter()
            .filter(|(_, class)| class.as_ref().is_some_and(|class| class.can_be_made))
        {
            let (mut seen, mut outside, mut open) = (BTreeSet::new(), Vec::new(), vec![name]);
            while let Some(name) = open.pop() {
                match self.0.get(name) {
                    _ if !seen.insert(name) => {}
                    Some(Some(class)) => open.extend(&class.parents),
                    _ => outside.push(name),
                }
            }
            let is_there = |name: &&String| name.starts_with("java.") || name.starts_with("org.apache.kafka.");
            if outside.iter().all(is_there) {
                let types = (0..SEARCHED).filter(|n| seen.iter().any(|class| is_of_type(class, TYPES[*n])));
                all.extend(types.map(|n| (n, name.as_str())));
            }
        }
        all
    }
}
