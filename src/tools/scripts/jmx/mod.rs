//! `kafka-jmx.sh` (Kafka: `org.apache.kafka.tools.JmxTool`): prints the attributes of MBeans.
//!
//! `report` has Kafka's formats. `rows` has the tables and JSON of `kt jmx`, which can read all brokers at once.

mod jvms;
mod query;
mod report;
mod retry;
mod rows;
mod screen;
mod sessions;

use kt_frame::args::kind::OptionKind;
use kt_frame::args::time::parse_duration;
use kt_frame::args::tool::{Line, Purpose};
use kt_frame::cluster::Session;
use kt_frame::ui::Format;
use kt_frame::{CliError, CliResult, Opt, Tool, Ui, runs};

kt_frame::options! {
    ATTRIBUTES = Opt::value("attributes", "String: name").help("Attributes to read, comma-separated. The default is all."),
    DATE_FORMAT = Opt::value("date-format", "String: format").help("Format of the time in Kafka's reports (Java's SimpleDateFormat)."),
    HELP = Opt::flag("help").help("Show this help."),
    AUTH = Opt::value("jmx-auth-prop", "String: jmx-auth-prop").help("Credentials for JMX: USERNAME=PASSWORD."),
    SSL = Opt::value("jmx-ssl-enable", "Boolean: ssl-enable").default("false").help("Connect to the JMX port with TLS."),
    URL = Opt::value("jmx-url", "String: service-url").default("service:jmx:rmi:///jndi/rmi://:9999/jmxrmi").help("The JVM to read. 'kt jmx' also takes HOST:PORT, and prefers the context's kt.jmx.port to the default."),
    OBJECT_NAME = Opt::value("object-name", "String: name").help("An MBean's name, or a pattern with * and ?. Repeatable. The default is all."),
    ONE_TIME = Opt::optional("one-time", "Boolean: one-time").default("false").help("Print one report, and exit."),
    REPORT_FORMAT = Opt::value("report-format", "String: report-format").default("original").help("One of Kafka's formats: original, properties, csv or tsv."),
    INTERVAL = Opt::value("reporting-interval", "Integer: ms").default("2000").help("Milliseconds between reports. -1 prints only one."),
    VERSION = Opt::flag("version").help("Show Kafka's version."),
    WAIT = Opt::flag("wait").help("Wait up to 10 seconds for the named MBeans to appear. It has no effect with patterns."),
    LIST = Opt::flag("list").extension().help("List only the names of the MBeans."),
    WATCH = Opt::optional("watch", "DURATION").kind(OptionKind::Duration).extension().help("Refresh at this interval (2s by default). On a terminal, this is a live screen; q quits."),
    BROKER = Opt::value("broker", "ID").extension().help("With kt.jmx.port in the context, read only this broker. Repeatable."),
    BOOTSTRAP_SERVER = Opt::value("bootstrap-server", "SERVERS").extension().help("Brokers to connect to: HOST:PORT, comma-separated."),
    COMMAND_CONFIG = Opt::value("command-config", "FILE").extension().help("Client properties file."),
}

pub static TOOL: Tool = Tool {
    script: "kafka-jmx",
    names: &["jmx"],
    about: "Dump JMX values to standard output.",
    opts: opt::TABLE,
    run: runs!(run),
    summary: "Read the JMX metrics of brokers and other JVMs",
    purpose: Purpose::Cluster,
    subjects: &[opt::OBJECT_NAME],
    reads_words: true,
    shapes: &[&rows::ATTRIBUTES, &rows::NAMES],
    examples: &[
        ("kt jmx java.lang:type=Memory --jmx-url URL", "Show an MBean of one JVM"),
        (
            "kt jmx --list 'kafka.server:*' --jmx-url URL",
            "List the MBeans of a domain",
        ),
        (
            "kt jmx '*:name=BytesInPerSec,*' --attributes OneMinuteRate --watch --context NAME",
            "Watch a metric on all brokers",
        ),
    ],
    ..Tool::DEFAULT
};

async fn run(ui: &mut Ui, session: &Session, line: Line) -> CliResult {
    ui.stop_at_closed_pipe();

    let mut options = line.options;
    if ui.dialect().has_extensions() {
        interpret_words(&mut options)?;
    }

    let report_options = [opt::REPORT_FORMAT, opt::DATE_FORMAT];
    let asks_for_report = report_options.iter().any(|option| options.has(option));
    let asks_for_rows = ui.wants_data() || options.has(opt::LIST) || options.has(opt::WATCH);
    if asks_for_report && asks_for_rows {
        return Err(CliError::usage(
            "--report-format and --date-format cannot be used with --output, --list or --watch",
        ));
    }

    let chosen = jvms::choose(ui, session, &options).await?;
    let jvms = chosen.borrow().clone();
    let is_kafkas_line = options.positional.is_empty() && jvms.iter().all(|jvm| jvm.broker.is_none());
    let prints_report = asks_for_report || (is_kafkas_line && !asks_for_rows && ui.format() == Format::Kafka);

    match jvms.as_slice() {
        _ if !prints_report => rows::run(ui, &options, chosen).await,
        [jvm] => report::run(ui, &options, jvm).await,
        _ => Err(CliError::usage(
            "Kafka's report formats show one JVM; choose it with --broker ID",
        )),
    }
}

fn interpret_words(options: &mut kt_frame::Parsed) -> CliResult {
    // In `--watch NAME` and `--one-time NAME`, the parser takes the name for the option's value.
    for option in [opt::WATCH, opt::ONE_TIME] {
        let name = options.value(option)?.filter(|value| value.contains(':'));
        if let Some(name) = name.map(str::to_owned) {
            options.positional.push(name);
            options.remove(option);
            options.set(option, None);
        }
    }

    if options.positional.first().is_some_and(|word| word == "list") {
        options.positional.remove(0);
        options.set(opt::LIST, None);
    }

    if options.has(opt::WAIT) && options.positional.iter().any(|word| parse_duration(word).is_ok()) {
        return Err(CliError::usage(
            "--wait takes no duration in kt jmx: it waits 10 seconds for MBeans. For a timeout, use -X kt.jmx.timeout.ms=MS",
        ));
    }
    Ok(())
}

fn failed(error: impl std::fmt::Display) -> CliError {
    CliError::failed(error.to_string())
}

/// Kafka's tool looks only at whether a Boolean option is present, so `false` turns it on, too.
fn is_enabled(ui: &Ui, options: &kt_frame::Parsed, option: &Opt) -> bool {
    let is_false = options.values(option).any(|value| value.eq_ignore_ascii_case("false"));
    options.has(option) && (ui.dialect().keeps_quirks() || !options.has_value(option) || !is_false)
}
