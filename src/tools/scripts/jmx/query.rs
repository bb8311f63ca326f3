//! Which MBeans and attributes the command reads.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use futures_util::future::try_join_all;
use kt_frame::{CliError, CliResult, Parsed};
use kt_jmx::{Attribute, Client, DecodeError, Error, ObjectName};

use super::opt;

/// Kafka adds attributes to existing MBeans, so [`Declared`] has to expire.
const DECLARED_LIFETIME: Duration = Duration::from_secs(60);

pub struct Query {
    /// Empty for all MBeans.
    pub names: Vec<ObjectName>,
    /// `None` for all attributes.
    pub attributes: Option<Vec<String>>,
    pub only_names: bool,
}

pub struct Matches {
    /// Sorted, and without duplicates.
    pub mbeans: Vec<ObjectName>,
    /// The names and patterns that match nothing.
    pub unmatched: Vec<String>,
}

pub struct Reading {
    pub mbean: ObjectName,
    /// An error is an exception in the JVM, which concerns only this MBean.
    pub attributes: Result<Vec<Attribute>, Error>,
    requested: Option<Vec<String>>,
}

/// Which of `--attributes` each MBean of a JVM declares. This saves a call per MBean in later rounds.
pub struct Declared {
    by_mbean: HashMap<String, Vec<String>>,
    since: Instant,
}

impl Declared {
    pub fn new() -> Self {
        Self {
            by_mbean: HashMap::new(),
            since: Instant::now(),
        }
    }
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
            only_names: options.has(opt::LIST),
        })
    }

    pub fn has_pattern(&self) -> bool {
        self.names.iter().any(ObjectName::is_pattern)
    }

    pub async fn find(&self, client: &mut Client) -> Result<Matches, Error> {
        let mut found = Vec::new();
        if self.names.is_empty() {
            found = client.query_names(None).await?;
        }

        let mut unmatched = Vec::new();
        for name in &self.names {
            let mbeans = client.query_names(Some(name)).await?;
            if mbeans.is_empty() {
                unmatched.push(name.to_string());
            }
            found.extend(mbeans);
        }

        let by_name: BTreeMap<_, _> = found.into_iter().map(|name| (name.to_string(), name)).collect();
        Ok(Matches {
            mbeans: by_name.into_values().collect(),
            unmatched,
        })
    }

    /// The exact names that are not among the MBeans.
    pub fn missing(&self, found: &[ObjectName]) -> Vec<&ObjectName> {
        let is_found = |name: &ObjectName| found.iter().any(|mbean| mbean.canonical() == name.canonical());
        self.names
            .iter()
            .filter(|name| !name.is_pattern() && !is_found(name))
            .collect()
    }

    /// Reads the MBeans concurrently, and returns them in order.
    pub async fn read(
        &self,
        client: &mut Client,
        mbeans: &[ObjectName],
        declared: &mut Declared,
    ) -> Result<Vec<Reading>, Error> {
        if self.attributes.is_none() || declared.since.elapsed() > DECLARED_LIFETIME {
            *declared = Declared::new();
        }

        let mut forks = Vec::new();
        let mut reads = Vec::new();
        for (client, part) in client.distribute(mbeans, &mut forks) {
            reads.push(self.read_in_turn(client, part, declared));
        }
        let parts = try_join_all(reads).await?;

        let mut readings: Vec<Reading> = parts.into_iter().flatten().collect();
        declared.by_mbean = readings
            .iter_mut()
            .filter_map(|reading| Some((reading.mbean.to_string(), reading.requested.take()?)))
            .collect();
        Ok(readings)
    }

    async fn read_in_turn(
        &self,
        client: &mut Client,
        mbeans: &[ObjectName],
        declared: &Declared,
    ) -> Result<Vec<Reading>, Error> {
        let mut readings = Vec::new();

        for mbean in mbeans {
            let (attributes, requested) = match self.names_to_request(client, mbean, declared).await {
                Ok(names) => (client.attributes(mbean, &names).await, Some(names)),
                Err(e) => (Err(e), None),
            };

            match attributes {
                Err(e) if !matches!(e, Error::Remote(_)) => return Err(e),
                attributes => readings.push(Reading {
                    mbean: mbean.clone(),
                    attributes,
                    requested,
                }),
            }
        }
        Ok(readings)
    }

    /// Only attributes that the MBean declares, so that the JVM has no failed reads to log.
    async fn names_to_request(
        &self,
        client: &mut Client,
        mbean: &ObjectName,
        declared: &Declared,
    ) -> Result<Vec<String>, Error> {
        if let Some(names) = declared.by_mbean.get(mbean.as_str()) {
            return Ok(names.clone());
        }

        let mut names = client.attribute_names(mbean).await?;
        if let Some(wanted) = &self.attributes {
            names.retain(|name| wanted.contains(name));
        }

        names.sort();
        Ok(names)
    }
}

pub fn undecodable(mbean: &ObjectName, attribute: &str, error: &DecodeError) -> String {
    format!("cannot read the attribute {attribute} of {mbean}: {error}")
}

pub fn not_found(name: &str) -> String {
    format!("nothing was found for {name}; 'kt jmx --list' shows the MBeans")
}
