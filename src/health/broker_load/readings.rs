//! The numeric attributes of several MBeans, which are read concurrently to save round trips.

use std::collections::HashMap;

use futures_util::future::try_join_all;
use kt_jmx::{Attribute, Client, Error, ObjectName};

pub struct Request {
    pub mbean: String,
    pub attributes: &'static [&'static str],
}

pub struct Readings {
    by_mbean: HashMap<String, Vec<Attribute>>,
}

impl Readings {
    /// Reads the requested attributes, and skips the MBeans that do not exist.
    pub async fn read(client: &mut Client, requests: &[Request]) -> Result<Self, Error> {
        // `distribute` splits the requests among this client and forks of it, each with its own socket. `forks` only
        // keeps those clients alive.
        let mut forks = Vec::new();
        let mut reads = Vec::new();
        for (client, part) in client.distribute(requests, &mut forks) {
            reads.push(read_in_turn(client, part));
        }

        let parts = try_join_all(reads).await?;
        Ok(Self {
            by_mbean: parts.into_iter().flatten().collect(),
        })
    }

    /// The value at `path`, which is `ATTRIBUTE` or `ATTRIBUTE.ITEM`. Java's undefined values, NaN and -1, become
    /// `None`.
    pub fn number(&self, mbean: &str, path: &str) -> Option<f64> {
        let (name, item) = path.split_once('.').unwrap_or((path, ""));
        let attribute = self
            .by_mbean
            .get(mbean)?
            .iter()
            .find(|attribute| attribute.name == name)?;

        let value = attribute.value.as_ref().ok()?.to_json();
        let number = if item.is_empty() { &value } else { &value[item] };
        number.as_f64().filter(|number| *number >= 0.0)
    }

    pub fn has(&self, mbean: &str) -> bool {
        self.by_mbean.contains_key(mbean)
    }

    /// The rate of a meter, averaged over about the last minute.
    pub fn rate(&self, meter: &str) -> Option<f64> {
        let recent = self.number(meter, "OneMinuteRate");

        // A meter's moving average is exactly 0 until its first update, which takes up to five seconds.
        if recent == Some(0.0) {
            self.number(meter, "MeanRate")
        } else {
            recent
        }
    }

    pub fn p99(&self, histogram: &str) -> Option<f64> {
        let has_samples = self.number(histogram, "Count")? > 0.0;
        if !has_samples {
            return None;
        }

        self.number(histogram, "99thPercentile")
    }
}

/// The value of a property in an MBean's name. `prefix` is its key, with the `=`.
pub fn tag<'a>(mbean: &'a ObjectName, prefix: &str) -> &'a str {
    let mut properties = mbean.as_str().split([':', ',']);
    properties
        .find_map(|property| property.strip_prefix(prefix))
        .unwrap_or_default()
}

async fn read_in_turn(client: &mut Client, requests: &[Request]) -> Result<Vec<(String, Vec<Attribute>)>, Error> {
    let mut found = Vec::new();

    for request in requests {
        let mbean = ObjectName::parse(&request.mbean)?;
        let names: Vec<String> = request.attributes.iter().map(ToString::to_string).collect();

        match client.attributes(&mbean, &names).await {
            Err(e) if e.is_instance_not_found() => {}
            attributes => found.push((request.mbean.clone(), attributes?)),
        }
    }
    Ok(found)
}
