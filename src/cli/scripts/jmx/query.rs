//! Which MBeans and attributes the command reads.

use std::collections::BTreeMap;

use kt_jmx::{Attribute, Client, DecodeError, Error, ObjectName};

use super::opt;
use crate::{CliError, CliResult, Parsed};

pub struct Query {
    /// Empty for all MBeans.
    pub names: Vec<ObjectName>,
    /// `None` for all attributes.
    pub attributes: Option<Vec<String>>,
}

impl Query {
    pub fn of(options: &Parsed) -> CliResult<Self> {
        let words = options.positional.iter().map(String::as_str);
        let names = options.values(opt::OBJECT_NAME).chain(words).map(|text| {
            ObjectName::parse(text).map_err(|e| {
                CliError::usage(format!("javax.management.MalformedObjectNameException: {e}")).with_plain_message(
                    format!("'{text}' is not an MBean name such as DOMAIN:KEY=VALUE or DOMAIN:*: {e}"),
                )
            })
        });

        let split = |list: &str| {
            list.split(',')
                .filter(|name| !name.is_empty())
                .map(str::to_owned)
                .collect()
        };
        Ok(Self {
            names: names.collect::<CliResult<_>>()?,
            attributes: options.value(opt::ATTRIBUTES)?.map(split),
        })
    }

    pub fn has_pattern(&self) -> bool {
        self.names.iter().any(ObjectName::is_pattern)
    }

    /// The MBeans that match, sorted and without duplicates.
    pub async fn find(&self, client: &mut Client) -> Result<Vec<ObjectName>, Error> {
        let mut found = Vec::new();
        if self.names.is_empty() {
            found = client.query_names(None).await?;
        }
        for name in &self.names {
            found.extend(client.query_names(Some(name)).await?);
        }

        let by_name: BTreeMap<_, _> = found.into_iter().map(|name| (name.to_string(), name)).collect();
        Ok(by_name.into_values().collect())
    }

    /// The exact names that are not among the MBeans.
    pub fn missing(&self, found: &[ObjectName]) -> Vec<&ObjectName> {
        let is_found = |name: &ObjectName| found.iter().any(|mbean| mbean.canonical() == name.canonical());
        self.names
            .iter()
            .filter(|name| !name.is_pattern() && !is_found(name))
            .collect()
    }

    /// Requests only attributes that the MBean declares, so that the JVM has no failed reads to log.
    pub async fn read(&self, client: &mut Client, mbean: &ObjectName) -> Result<Vec<Attribute>, Error> {
        let mut names = client.attribute_names(mbean).await?;
        if let Some(wanted) = &self.attributes {
            names.retain(|name| wanted.contains(name));
        }

        names.sort();
        client.attributes(mbean, &names).await
    }
}

pub fn undecodable(mbean: &ObjectName, attribute: &str, error: &DecodeError) -> String {
    format!("cannot read the attribute {attribute} of {mbean}: {error}")
}
