//! The input that authentication takes from outside the client's properties: environment variables and Java's system
//! properties. They are held in a value, so that tests can supply them without changing the process's environment.

use std::collections::HashMap;

use kt_formats::wire::system_properties::SystemProperties;

/// The variables of a process, and the system properties that they would give a JVM.
#[derive(Clone, Default)]
pub(crate) struct Environment {
    pub variables: HashMap<String, String>,
    pub system: SystemProperties,
}

impl Environment {
    pub fn of_process() -> Self {
        let as_text = |(name, value): (std::ffi::OsString, std::ffi::OsString)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        };
        Self {
            variables: std::env::vars_os().filter_map(as_text).collect(),
            system: SystemProperties::from_env(),
        }
    }

    pub fn variable(&self, name: &str) -> Option<&str> {
        self.variables.get(name).map(String::as_str)
    }

    #[cfg(test)]
    pub fn of(variables: &[(&str, &str)]) -> Self {
        let variables: HashMap<_, _> = variables.iter().map(|(k, v)| (k.to_string(), v.to_string())).collect();
        let system = SystemProperties::parse(variables.get("KAFKA_OPTS").map_or("", String::as_str));
        Self { variables, system }
    }
}
