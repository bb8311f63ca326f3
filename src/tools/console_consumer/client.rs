//! The properties of the consumer (Kafka: `ConsoleConsumerOptions.buildConsumerProps`).

use kt_client::props::Properties;
use kt_frame::cluster::{Access, Choice, Session, Typed, properties_file};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;

pub(crate) const DEFAULT_ISOLATION_LEVEL: &str = "read_uncommitted";

/// What a command line says about the consumer, beside its properties.
#[derive(Debug)]
pub(crate) struct ClientSettings {
    pub group: Option<String>,
    /// Whether partitions are assigned to the consumer. It then cannot be a member of a group.
    pub has_partition: bool,
    pub from_beginning: bool,
    pub isolation_level: Option<String>,
    /// Whether the consumer starts at the oldest record, unless a property says otherwise. Kafka's starts at the end.
    pub prefers_earliest: bool,
    /// Whether it sees only committed records, unless a property says otherwise. Kafka's sees all.
    pub prefers_committed: bool,
    /// If false, the offsets of a group in the properties stay as they are.
    pub may_commit: bool,
}

/// The properties of a consumer that may connect.
#[derive(Debug)]
pub(crate) struct Client {
    pub props: Properties,
    /// Whether the group in `props` has never existed.
    pub is_new_group: bool,
    /// Whether the user has set `auto.offset.reset`.
    pub has_own_reset: bool,
    pub is_from_beginning: bool,
    /// Whether the user expects all committed records, and has not asked for the behaviour of Kafka's consumer.
    pub expects_committed: bool,
    pub typed: Typed,
}

impl Client {
    /// # Errors
    /// The options and properties contradict each other, or the consumer would commit to a protected cluster.
    pub fn open(ui: &Ui, session: &Session, choice: Choice, settings: &ClientSettings) -> CliResult<Self> {
        let group = group_id(&choice, settings.group.as_deref(), "consumer.config")?;
        if group.is_some() && settings.has_partition {
            return Err(CliError::usage_with_help(
                "Options group and partition cannot be specified together.",
            ));
        }

        let mut props = choice.props().clone();
        let has_own_reset = props.contains_key("auto.offset.reset");
        if settings.prefers_earliest {
            props.set_default("auto.offset.reset", "earliest");
        }
        if settings.prefers_committed {
            props.set_default("isolation.level", "read_committed");
        }
        set_offset_reset(&mut props, settings.from_beginning)?;

        props.set("bootstrap.servers", choice.bootstrap_servers());
        props.set_default("client.id", "console-consumer");
        match &settings.isolation_level {
            Some(level) => props.set("isolation.level", level),
            None => props.set_default("isolation.level", DEFAULT_ISOLATION_LEVEL),
        }

        let is_new_group = group.is_none();
        let group = group.unwrap_or_else(|| format!("console-consumer-{}", rand::random_range(0..100_000)));
        props.set("group.id", group);

        if is_new_group {
            props.set_default("enable.auto.commit", "false");
        }
        if !settings.may_commit {
            props.set("enable.auto.commit", "false");
        }

        let props = properties_file::effective(props);
        let target = choice
            .limiting_all_waits()
            .open(ui, session, Access::of_consumer(&props))?;
        target.typed.report_overridden(ui, &props)?;

        Ok(Self {
            expects_committed: settings.prefers_committed && props.get("isolation.level") == Some("read_committed"),
            props,
            typed: target.typed,
            is_new_group,
            has_own_reset,
            is_from_beginning: settings.from_beginning,
        })
    }
}

fn set_offset_reset(props: &mut Properties, from_beginning: bool) -> CliResult {
    match props.get("auto.offset.reset") {
        Some(reset) if from_beginning && reset != "earliest" => {
            return Err(CliError::failed(format!(
                "Can't simultaneously specify --from-beginning and 'auto.offset.reset={reset}', please remove one option"
            )));
        }
        None if from_beginning => props.set("auto.offset.reset", "earliest"),
        Some(_) | None => {}
    }

    Ok(())
}

/// The group that `--group` and the properties agree on. `config_option` is the name that Kafka's message has for the
/// properties file.
pub(crate) fn group_id(choice: &Choice, by_option: Option<&str>, config_option: &str) -> CliResult<Option<String>> {
    let by_override = choice.overrides().get("group.id");
    let by_file = choice.file_props().and_then(|file| file.get("group.id"));

    let mut groups = Vec::from_iter(
        [by_option, by_file, by_override]
            .into_iter()
            .flatten()
            .map(str::to_owned),
    );
    groups.sort();
    groups.dedup();
    if groups.len() <= 1 {
        return Ok(groups.pop());
    }

    let quoted = Vec::from_iter(
        hash_map_order(groups, |group| group)
            .iter()
            .map(|group| format!("'{group}'")),
    );
    Err(CliError::usage_with_help(format!(
        "The group ids provided in different places (directly using '--group', via '--consumer-property', or via \
         '--{config_option}') do not match. Detected group ids: {}",
        quoted.join(", ")
    )))
}
