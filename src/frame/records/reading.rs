//! What the commands that read a topic share: the options for a range and for filters, and the clients.

use kt_client::ConnectConfig;
use kt_client::admin::Admin;
use kt_client::net::metadata::Prefetch;
use kt_client::props::Properties;
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_lines::format::{Formats, Setup, Unspecified};
use kt_records::{Filter, LeaderTimeouts, Selection, Times};

use super::formats;
use crate::args::kind::OptionKind;
use crate::args::values;
use crate::cluster::nearest;
use crate::cluster::{self, Access, Choice, Session};
use crate::{CliError, CliResult, Ui};

/// The options that limit which part of a topic is read.
#[derive(Clone, Copy, Debug, Default, clap::Args)]
pub struct RangeArgs {
    /// Read only this partition.
    #[arg(short, long, value_name = "N", value_parser = values::whole_number::<i32>, allow_negative_numbers = true)]
    pub partition: Option<i32>,
    /// Only records from this time on: ISO-8601, '2h ago', or ms since 1970.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, value_parser = values::time_ms, allow_hyphen_values = true)]
    pub from_time: Option<i64>,
    /// Only records before this time.
    #[arg(long, value_name = "TIME", add = OptionKind::Time, value_parser = values::time_ms, allow_hyphen_values = true)]
    pub until_time: Option<i64>,
}

impl RangeArgs {
    pub fn scope(self) -> CliResult<Scope> {
        Ok(Scope {
            partition: self.partition,
            times: times(self.from_time, self.until_time)?,
        })
    }
}

/// Checks the values of `--from-time` and `--until-time`.
pub fn times(from: Option<i64>, until: Option<i64>) -> CliResult<Times> {
    if let (Some(from), Some(until)) = (from, until)
        && from > until
    {
        return Err(CliError::usage("--from-time is later than --until-time"));
    }

    Ok(Times { from, until })
}

/// The part of a topic that is read.
#[derive(Clone, Copy, Debug)]
pub struct Scope {
    pub partition: Option<i32>,
    pub times: Times,
}

#[derive(Debug, clap::Args)]
pub struct FilterArgs {
    /// Search, like grep. Only records that match: key=a, key!=a, value~REGEX, header.trace!~^x, value.total>=10, or as in jq: '.total >= 10
    /// and .paid'. Repeatable.
    #[arg(long, value_name = "FIELD OP TEXT")]
    filter: Vec<String>,
}

impl FilterArgs {
    pub fn parse(&self) -> CliResult<Vec<Filter>> {
        self.filter
            .iter()
            .map(|text| Filter::parse(text).map_err(CliError::usage))
            .collect()
    }
}

/// Decodes records as on a terminal, wherever the output goes. The selection has no filters yet.
pub fn selection(ui: &Ui, formats: &Formats, client: &Properties) -> CliResult<Selection> {
    let setup = Setup {
        is_for_people: true,
        ..formats::setup(formats, client)
    };

    Ok(Selection {
        decoders: Vec::from_iter(formats::decoder(ui, setup, Unspecified::Detect)?),
        filters: Vec::new(),
    })
}

/// How long to wait for partitions that do not deliver their records.
pub fn leader_timeouts(ui: &Ui, props: &Properties) -> CliResult<LeaderTimeouts> {
    Ok(LeaderTimeouts {
        silent: cluster::connect_deadline::limit(&ui.common, props)?,
        offline: cluster::connect_deadline::given(&ui.common)?.unwrap_or(LeaderTimeouts::default().offline),
    })
}

/// An open cluster.
#[derive(Debug)]
pub struct Clients {
    pub admin: Admin,
    /// The properties of a consumer of committed records.
    pub props: Properties,
}

impl Clients {
    pub async fn open(ui: &Ui, session: &Session, choice: Choice, access: Access) -> CliResult<Self> {
        let target = choice.open_for_admin(ui, session, access)?;

        let mut props = target.connect.props.clone();
        props.set("bootstrap.servers", target.bootstrap_servers());
        props.set("isolation.level", "read_committed");
        props.set("allow.auto.create.topics", "false");
        target.typed.report_overridden(ui, &props)?;

        Ok(Self {
            admin: target.admin_without_warnings().await?,
            props,
        })
    }
}

/// Fails if there is no such topic or partition. Does not create the topic.
///
/// # Errors
/// See above, or the cluster does not answer.
#[boxed]
pub async fn ensure_exists(props: &Properties, topic: &str, partition: Option<i32>) -> CliResult {
    props.observer().prefetch(Prefetch::Topic(topic.into()));
    let admin = Admin::connect(&ConnectConfig::of_client(props)).await?;
    if admin.has_seen_partition(topic, partition.unwrap_or(0)) {
        return Ok(());
    }

    let described = admin.describe_topics(&[topic.to_owned()], false).await;
    match (described.into_iter().next(), partition) {
        (Some((_, Ok(found))), Some(n)) if found.partitions.iter().all(|p| p.partition != n) => {
            let last = found.partitions.len().saturating_sub(1);
            Err(CliError::failed(format!(
                "there is no partition {n} in topic '{topic}'; the last one is {last}"
            )))
        }
        (Some((_, Err(e))), _) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            let nearest = nearest::topic(&admin, topic).await;
            let hint = nearest.map(|name| format!("; did you mean '{name}'?"));
            Err(CliError::failed(format!(
                "there is no topic '{topic}'{}",
                hint.unwrap_or_default()
            )))
        }
        (Some((_, Err(e))), _) => Err(e.into()),
        _ => Ok(()),
    }
}
