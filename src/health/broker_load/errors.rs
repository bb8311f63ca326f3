//! Reads how often a broker has responded with each error code. These meters are the only sign of clients whose
//! requests the broker keeps refusing.

use kt_jmx::{Client, Error, ObjectName};

use super::readings::{Readings, Request, tag};

const METERS: &str = "kafka.network:type=RequestMetrics,name=ErrorsPerSec,*";

/// The responses with one error to one kind of request. An error for several partitions counts once for each.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ErrorRate {
    pub request: String,
    pub error: String,
    /// The number of such responses since the broker started.
    pub count: f64,
    pub per_minute: f64,
}

/// The error meters of one broker that are worth reading.
pub(super) struct ErrorMeters(Vec<ObjectName>);

impl ErrorMeters {
    /// Lists the meters whose request and error `is_relevant` accepts. A broker has a meter for every error that has
    /// ever occurred, and reading each takes a round trip.
    pub async fn find(client: &mut Client, is_relevant: fn(&str, &str) -> bool) -> Result<Self, Error> {
        let mut mbeans = client.query_names(Some(&ObjectName::parse(METERS)?)).await?;
        mbeans.retain(|mbean| is_relevant(tag(mbean, "request="), tag(mbean, "error=")));

        Ok(Self(mbeans))
    }

    pub fn requests(&self) -> impl Iterator<Item = Request> {
        self.0.iter().map(|mbean| Request {
            mbean: mbean.to_string(),
            attributes: &["Count", "OneMinuteRate"],
        })
    }

    pub fn rates(&self, readings: &Readings) -> Vec<ErrorRate> {
        let rates = self.0.iter().filter_map(|mbean| {
            Some(ErrorRate {
                request: tag(mbean, "request=").to_owned(),
                error: tag(mbean, "error=").to_owned(),
                count: readings.number(mbean.as_str(), "Count")?,
                per_minute: readings.number(mbean.as_str(), "OneMinuteRate")? * 60.0,
            })
        });

        rates.collect()
    }
}
