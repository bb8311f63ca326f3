//! `kt sql`: SQL over topics. Every build has its options, so that help and completions are the same.

#[cfg(feature = "sql")]
mod print;
#[cfg(feature = "sql")]
mod prompt;
#[cfg(feature = "sql")]
mod shell;

use std::num::NonZeroUsize;
use std::path::PathBuf;

use bytesize::ByteSize;
use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{Command, Effect, Runtime, Verb};
use kt_frame::{CliResult, Ui};

#[cfg(feature = "sql")]
pub use self::shell::run;

pub(crate) static COMMAND: Command = Command {
    name: "sql",
    about: "Query topics with SQL, follow them, and write the results to other topics\n\n\
        Every topic is a table. Its columns come from its schemas in the registry, or from a sample of its JSON \
        or CSV values, and _key, _partition, _offset, _timestamp and _headers are columns, too. Without a \
        statement, this is a prompt.\n\n\
        Only a kt that was built with the feature 'sql' runs statements: cargo install --locked --path . \
        --features sql\n\n\
        The packages with 'sql' in their names have that feature.",
    purpose: Purpose::Records,
    examples: &[
        (
            "kt sql 'SELECT country, count(*) FROM orders GROUP BY 1'",
            "Count the records of a topic by a field",
        ),
        (
            "kt sql 'SELECT * FROM orders WHERE total > 100 EMIT CHANGES' -o jsonl",
            "Follow a topic",
        ),
        ("kt sql -f FILE --to-flink", "Print a job for Apache Flink"),
    ],
    effect: Effect::Exclusive,
    ..Command::of::<Args>()
};

impl Verb for Args {
    type Request = Self;

    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args)
    }
}

/// DataFusion reserves 10 MiB for each sort.
const MIN_MEMORY: ByteSize = ByteSize::mib(64);

pub const STATEMENTS_HELP: &str = "\
Statements, each ended by ';':
  SHOW TOPICS, DESCRIBE orders            what there is
  SELECT ... FROM orders                  up to the end of the topic
  SELECT ... FROM latest(users)           the last value of each key
  SELECT ... FROM raw(orders)             values as they are
  SELECT ... FROM 'rates.csv'             a file: Parquet, CSV or JSON
  COPY (SELECT ...) TO 'orders.parquet'   writes a file
  SELECT ... EMIT CHANGES                 follows a topic
  CREATE STREAM|TABLE name (...) WITH (KAFKA_TOPIC='...')
                                          names the columns of a topic
  CREATE STREAM|TABLE name AS SELECT ...  a job that writes a topic
  INSERT INTO name SELECT ...             the same, for an existing one
  SHOW QUERIES, TERMINATE id              the jobs of this session";

#[derive(Debug, clap::Args)]
#[cfg_attr(not(feature = "sql"), allow(dead_code))]
#[command(after_help = STATEMENTS_HELP)]
pub struct Args {
    /// Statements, separated by ';'. By default, those of standard input.
    #[arg(value_name = "SQL")]
    statements: Option<String>,
    /// Run the statements in a file.
    #[arg(short, long, value_name = "FILE", conflicts_with = "statements", value_hint = clap::ValueHint::FilePath)]
    file: Option<PathBuf>,
    /// Skip and count records that cannot be decoded. A job also skips those on which its query fails.
    #[arg(long)]
    skip_bad: bool,
    /// From how many of a topic's oldest and newest records its columns are inferred, or 'all'.
    #[arg(long, value_name = "N", default_value = "1000", value_parser = parse_sample)]
    sample: Sample,
    /// Memory limit for sorting, grouping and joining. Beyond it, a query spills to $TMPDIR, and a job fails.
    #[arg(long, value_name = "SIZE", default_value = "512MiB", value_parser = parse_memory)]
    memory: usize,
    /// End jobs and EMIT CHANGES with the records that are there when they start.
    #[arg(long)]
    stop_at_end: bool,
    /// Run nothing, but print the tables and the queries for Apache Flink's SQL client.
    #[arg(long)]
    to_flink: bool,
    /// The default is schema.registry.url in the properties file or the context, then `SCHEMA_REGISTRY_URL`.
    #[arg(long, value_name = "URL")]
    schema_registry: Option<String>,
}

/// `None` for all records.
type Sample = Option<NonZeroUsize>;

fn parse_sample(text: &str) -> Result<Sample, String> {
    let count = (text != "all").then(|| text.parse()).transpose();
    count.map_err(|_| "give a number above 0, or 'all'".to_owned())
}

fn parse_memory(text: &str) -> Result<usize, String> {
    let size = text.parse::<ByteSize>().ok().filter(|size| *size >= MIN_MEMORY);
    size.and_then(|size| usize::try_from(size.0).ok())
        .ok_or_else(|| format!("give at least {MIN_MEMORY}, such as 256MiB or 4GB"))
}

/// # Errors
/// Always.
#[cfg(not(feature = "sql"))]
pub fn run(_: &mut Ui, _: &Session, _: Args) -> CliResult {
    Err(kt_frame::parts::without_sql())
}
