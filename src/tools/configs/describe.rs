//! `kt configs describe`
//!
//! Prints configurations with their sources, quotas, and SCRAM credentials without their secrets.

use kt_changes::configs::changes::own_source;
use kt_changes::topics::Usage;
use kt_client::ApiError;
use kt_client::admin::{
    Admin, ConfigEntry, ConfigResource, DescribeClusterOptions, DescribeConfigsOptions, ListGroupsOptions, ResourceType,
};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::args::configs::entity::{Entity, EntityType};
use kt_frame::args::names;
use kt_frame::cluster::{Access, Session, nearest};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::Format;
use kt_frame::ui::table::{self, Column, Shape, Sheet};
use kt_frame::{CliError, CliResult, Ui};
use kt_java::hash::hash_map_order;
use kt_java::output::{Older, Output};
use serde_json::Value;

use super::entities::{self, EntityArgs, OTHER_ENTITIES};
use super::prefetched::Prefetched;
use super::{for_each, older, patterns, quotas, resource, summary, validate_topic, with_timeout};

pub(super) static COMMAND: Command = Command {
    name: "configs describe",
    has_long_flag: true,
    about: "Show the configuration of topics, brokers, users or groups",
    examples: &[
        ("kt configs describe orders", "Show what is set for a topic"),
        (
            "kt configs describe --broker 1 --all",
            "Show the whole configuration of a broker",
        ),
        (
            "kt configs describe --entity-type topics",
            "Show what is set for each topic",
        ),
    ],
    shapes: &[&CONFIGS, &QUOTAS],
    ignores: &["add-config-file", "dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs describe [TOPIC]... [OPTIONS]")]
struct Args {
    /// Topics, or regular expressions.
    #[arg(value_name = "TOPIC", value_parser = names::parse, group = entities::ENTITY)]
    topics: Vec<String>,
    /// Also show static and default configurations.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    describe: DescribeEntities,
    controllers: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(self, ui: &Ui) -> CliResult<Request> {
        let entities = self.entities.entities(self.topics)?;
        if self.all && entities[0].primary_type().has_quotas() {
            ui.warn("warning: --all has no effect on users, clients and IP addresses")?;
        }

        Ok(Request {
            describe: DescribeEntities {
                entities,
                includes_defaults: self.all,
                reports_hidden: true,
            },
            controllers: self.bootstrap_controller,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
        let session = &session.reading_once(super::named_topics(&request.describe.entities).with_configs_if(true));
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, Access::Read).await?;

        patterns::expand(ui, &admin, &mut request.describe.entities, Usage::Read).await?;
        run(ui, &admin, request.describe).await
    }
}

/// Their answer takes about 300 kB.
pub(super) const TOPICS_PER_REQUEST: usize = 100;

pub const ENTITY_TYPE: Column = table::text("entity_type", "topic, broker, broker-logger, client-metric or group")
    .headed("TYPE")
    .above();
pub const ENTITY: Column = table::text("entity", "name of the entity, null for the defaults of all brokers").above();
pub const USER: Column = table::text("user", "name of the user, <default> for the default");
pub const CLIENT_ID: Column = table::text("client_id", "client id, <default> for the default");
pub const IP: Column = table::text("ip", "IP address, <default> for the default");

pub static CONFIGS: Shape = Shape {
    action: "--describe",
    columns: &[
        ENTITY_TYPE,
        ENTITY,
        table::text("name", "name of the configuration"),
        table::text("value", "its value, null if it is sensitive or not set"),
        table::text("source", "where the value comes from"),
        table::boolean("sensitive", "whether the value is hidden").headed("SECRET"),
        table::boolean("read_only", "whether it can only be changed in a file"),
        table::list(
            "synonyms",
            "SOURCE:name=value of every place it is set, highest precedence first",
        )
        .below_if_narrow(),
    ],
};

pub static QUOTAS: Shape = Shape {
    action: "--describe of users, clients and ips",
    columns: &[
        USER,
        CLIENT_ID,
        IP,
        table::text("name", "name of the quota or SCRAM mechanism"),
        table::number("value", "the quota, or the iterations of the SCRAM credential"),
    ],
};

#[derive(Debug)]
pub(crate) struct DescribeEntities {
    pub entities: Vec<Entity>,
    /// Whether to show static and default configurations too.
    pub includes_defaults: bool,
    /// Whether an entity that an ACL hides is an authorization error. Kafka's script says that it does not exist.
    pub reports_hidden: bool,
}

pub(crate) async fn run(ui: &mut Ui, admin: &Admin, request: DescribeEntities) -> CliResult {
    let prefetched = Prefetched::read(admin, &request.entities).await;

    for_each(ui, request.entities.iter().collect::<Vec<_>>(), async |ui, entity| {
        if ui.prints_as_with_zookeeper() {
            older::describe(ui, admin, entity).await
        } else if entity.primary_type().has_quotas() {
            describe_quotas(ui, admin, entity).await
        } else if let Some(entries) = prefetched.of(entity) {
            print_topic(ui, &entity.names[0], entries, request.includes_defaults)
        } else {
            describe_resources(ui, admin, &request, entity).await
        }
    })
    .await
}

/// `entries` include the defaults, which are printed only with `all`.
fn print_topic(ui: &mut Ui, name: &str, entries: &[ConfigEntry], all: bool) -> CliResult {
    let entity_type = EntityType::Topics;
    if !all && ui.shows_tables() {
        return summary::print(ui, entity_type, name, entries.to_vec());
    }

    let override_source = own_source(&resource(entity_type, name)?);
    let shown = entries.iter().filter(|entry| all || entry.source == override_source);

    if ui.format() == Format::Kafka {
        writeln!(ui.out(), "{} are:", heading(entity_type, name, all))?;
        for entry in shown {
            writeln!(ui.out(), "  {}", entry_text(entry))?;
        }
        return Ok(());
    }

    let mut sheet = Sheet::new(&CONFIGS);
    for entry in shown {
        sheet.push(entry_row(entity_type, name, entry));
    }
    sheet.print(ui)
}

async fn describe_resources(ui: &mut Ui, admin: &Admin, request: &DescribeEntities, wanted: &Entity) -> CliResult {
    let entity_type = wanted.primary_type();
    let singular = entity_type.singular();
    let name = wanted.names.first().map(String::as_str);
    let all = request.includes_defaults;

    if let Some(name) = name
        && !all
        && !exists(admin, entity_type, name).await?
        && !(request.reports_hidden && exists_unlisted(admin, entity_type, name).await?)
    {
        let text = format!("The {singular} '{name}' doesn't exist and doesn't have dynamic config.");
        match ui.format() {
            Format::Kafka => writeln!(ui.out(), "{text}")?,
            _ => ui.print_error(&text)?,
        }

        match entity_type {
            EntityType::Topics => nearest::hint_at_topics(ui, admin, &[name]).await,
            EntityType::Groups => nearest::hint_at_groups(ui, admin, &[name]).await,
            _ => {}
        }
        return Err(CliError::reported_with_exit_zero());
    }

    super::wait_for_brokers(ui, admin, std::slice::from_ref(wanted)).await?;

    if let Some(name) = name
        && !all
        && ui.shows_tables()
        && summary::covers(entity_type, name)
    {
        let entries = entries(admin, entity_type, name, true).await?;
        return summary::print(ui, entity_type, name, entries);
    }

    let entities = match name {
        Some(name) => vec![name.to_string()],
        None => all_entities(admin, entity_type).await?,
    };
    let mut sheet = Sheet::new(&CONFIGS);
    sheet.say_if_empty(match name {
        Some("") => "No cluster-wide default is set. --broker ID shows the values in effect.".to_owned(),
        Some(name) => format!("The {singular} {name} has no overrides. --all shows the values in effect."),
        None => format!("No {singular} has overrides."),
    });
    let as_text = ui.format() == Format::Kafka;
    // Each broker answers for itself, and one that is down must not hold back the output for those before it.
    let per_request = if entity_type == EntityType::Topics {
        TOPICS_PER_REQUEST
    } else {
        1
    };
    for names in entities.chunks(per_request) {
        let mut answers = None;
        for (at, entity) in names.iter().enumerate() {
            if as_text {
                writeln!(ui.out(), "{} are:", heading(entity_type, entity, all))?;
            }

            // As in Kafka, the heading stands before an error.
            let answers = match &mut answers {
                Some(answers) => answers,
                none => none.insert(entries_of(admin, entity_type, names, all).await?),
            };
            for entry in answers[at].as_ref().map_err(ApiError::clone)? {
                if as_text {
                    writeln!(ui.out(), "  {}", entry_text(entry))?;
                } else {
                    sheet.push(entry_row(entity_type, entity, entry));
                }
            }
        }
    }
    match ui.format() {
        Format::Kafka => Ok(()),
        _ => Ok(sheet.print(ui)?),
    }
}

fn heading(entity_type: EntityType, name: &str, all: bool) -> String {
    let singular = entity_type.singular();
    let is_first_wording = Older::FirstConfigsWording.applies();

    match name {
        "" if is_first_wording => format!("Default config for {} in the cluster", entity_type.name()),
        "" => format!("Default configs for {} in the cluster", entity_type.name()),
        _ if is_first_wording => format!("Configs for {singular} {name}"),
        _ if all => format!("All configs for {singular} {name}"),
        _ => format!("Dynamic configs for {singular} {name}"),
    }
}

/// Whether the entity exists or has configurations.
#[boxed]
pub(super) async fn exists(admin: &Admin, entity_type: EntityType, name: &str) -> CliResult<bool> {
    Ok(match entity_type {
        EntityType::Topics => {
            validate_topic(name)?;
            !admin.existing_topics(&[name]).await?.is_empty()
        }
        EntityType::Brokers | EntityType::BrokerLoggers => {
            let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
            name.is_empty() || cluster.nodes.iter().any(|n| n.id.to_string() == name)
        }
        EntityType::ClientMetrics => {
            let found = admin.list_config_resources(&[ResourceType::ClientMetrics]).await?;
            found.iter().any(|r| r.name == name)
        }
        _ => {
            group_ids(admin).await?.iter().any(|id| id == name)
                || configured_groups(admin)
                    .await?
                    .is_none_or(|all| all.iter().any(|id| id == name))
        }
    })
}

/// Brokers leave out of their lists what the user may not describe. Only a request for the name itself tells whether
/// an ACL is the reason, and then this fails with the broker's error.
async fn exists_unlisted(admin: &Admin, entity_type: EntityType, name: &str) -> CliResult<bool> {
    if !matches!(entity_type, EntityType::Topics | EntityType::Groups) {
        return Ok(false);
    }

    match entries(admin, entity_type, name, false).await {
        // Brokers describe any group, whether it exists or not.
        Ok(_) => Ok(entity_type == EntityType::Topics),
        Err(CliError::Request(e)) if is_absence(&e) => Ok(false),
        Err(other) => Err(other),
    }
}

/// A broker that has no configurations for groups yet calls a request for them invalid.
fn is_absence(error: &ApiError) -> bool {
    [ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, ErrorCode::INVALID_REQUEST].contains(&error.code)
}

/// All entities of a type, in Kafka's order. An empty name means the defaults.
#[boxed]
pub(super) async fn all_entities(admin: &Admin, entity_type: EntityType) -> CliResult<Vec<String>> {
    Ok(match entity_type {
        EntityType::Topics => {
            let names = admin.list_topics(true).await?.into_iter().map(|t| t.name).collect();
            hash_map_order(names, |name: &String| name)
        }
        EntityType::Brokers | EntityType::BrokerLoggers => {
            let cluster = admin.describe_cluster(DescribeClusterOptions::default()).await?;
            cluster
                .nodes
                .iter()
                .map(|n| n.id.to_string())
                .chain([String::new()])
                .collect()
        }
        EntityType::ClientMetrics => {
            let found = admin.list_config_resources(&[ResourceType::ClientMetrics]).await?;
            found.into_iter().map(|r| r.name).collect()
        }
        _ => {
            let mut ids = hash_map_order(group_ids(admin).await?, |id: &String| id);
            for id in configured_groups(admin).await?.unwrap_or_default() {
                if !ids.contains(&id) {
                    ids.push(id);
                }
            }
            if Output::Kafka4_4.applies() {
                ids
            } else {
                scala_set_order(ids)
            }
        }
    })
}

/// The order of Scala's immutable `Set`. Up to four items stay in order. More are in a trie with five bits of the hash
/// per level, whose nodes list their own items before those of their children.
fn scala_set_order(mut names: Vec<String>) -> Vec<String> {
    fn scrambled(name: &str) -> u32 {
        let code = kt_java::hash::java_hash(name).cast_unsigned();
        let h = code.wrapping_add(!(code << 9));
        let h = h ^ (h >> 14);
        let h = h.wrapping_add(h << 4);
        h ^ (h >> 10)
    }
    fn node(names: &mut [String], shift: u32) {
        if names.len() < 2 || shift >= u32::BITS {
            return;
        }
        let slot = |name: &String| (scrambled(name) >> shift) as usize & 31;
        let mut sizes = [0_usize; 32];
        names.iter().for_each(|name| sizes[slot(name)] += 1);
        names.sort_by_cached_key(|name| (sizes[slot(name)] > 1, slot(name)));
        for child in names.chunk_by_mut(|a, b| slot(a) == slot(b)) {
            node(child, shift + 5);
        }
    }
    if names.len() > 4 {
        node(&mut names, 0);
    }
    names
}

async fn group_ids(admin: &Admin) -> CliResult<Vec<String>> {
    let listed = admin.list_groups(&ListGroupsOptions::default()).await?;
    match listed.errors.into_iter().next() {
        Some(e) => Err(e.into()),
        None => Ok(listed.groups.into_iter().map(|g| g.group_id).collect()),
    }
}

/// Groups that have configurations. `None` if the broker does not support the request or the user is not authorized.
async fn configured_groups(admin: &Admin) -> CliResult<Option<Vec<String>>> {
    match admin.list_config_resources(&[ResourceType::Group]).await {
        Ok(found) => Ok(Some(found.into_iter().map(|r| r.name).collect())),
        Err(e) if admin.tolerates(&e) || e.code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED => Ok(None),
        Err(e) => Err(e.into()),
    }
}

/// An entity's configurations, sorted by name: all, or only those set on the entity. Broker loggers always include all.
///
/// # Errors
/// The name is invalid, or the request failed.
pub async fn entries(admin: &Admin, entity_type: EntityType, name: &str, all: bool) -> CliResult<Vec<ConfigEntry>> {
    let mut answers = entries_of(admin, entity_type, &[name.to_owned()], all).await?;
    Ok(answers.pop().transpose()?.unwrap_or_default())
}

/// Like [`entries`] for each name, in one request.
pub(super) async fn entries_of(
    admin: &Admin,
    entity_type: EntityType,
    names: &[String],
    all: bool,
) -> CliResult<Vec<Result<Vec<ConfigEntry>, ApiError>>> {
    let mut resources = Vec::new();
    for name in names {
        if entity_type == EntityType::Topics && !name.is_empty() {
            validate_topic(name)?;
        }
        resources.push(resource(entity_type, name)?);
    }
    let options = DescribeConfigsOptions {
        include_synonyms: true,
        include_documentation: false,
    };
    let items = with_timeout(30, admin.describe_configs(&resources, options)).await?;
    let wanted = |(resource, outcome): (ConfigResource, Result<Vec<ConfigEntry>, ApiError>)| {
        let mut entries = outcome?;
        entries.retain(|e| all || entity_type == EntityType::BrokerLoggers || e.source == own_source(&resource));
        entries.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    };
    Ok(items.into_iter().map(wanted).collect())
}

fn or_null(value: &Option<String>) -> &str {
    value.as_deref().unwrap_or("null")
}

fn synonyms(entry: &ConfigEntry) -> Vec<String> {
    let one = |s: &kt_client::admin::ConfigSynonym| format!("{}:{}={}", s.source.name(), s.name, or_null(&s.value));
    entry.synonyms.iter().map(one).collect()
}

fn entry_text(e: &ConfigEntry) -> String {
    let (value, synonyms) = (or_null(&e.value), synonyms(e).join(", "));
    format!(
        "{}={value} sensitive={} synonyms={{{synonyms}}}",
        e.name, e.is_sensitive
    )
}

pub(super) fn entry_row(entity_type: EntityType, entity: &str, e: &ConfigEntry) -> Vec<Value> {
    vec![
        entity_type.singular().into(),
        Some(entity).filter(|name| !name.is_empty()).into(),
        e.name.as_str().into(),
        e.value.clone().into(),
        e.source.name().into(),
        e.is_sensitive.into(),
        e.is_read_only.into(),
        synonyms(e).into(),
    ]
}

async fn describe_quotas(ui: &mut Ui, admin: &Admin, wanted: &Entity) -> CliResult {
    let as_text = ui.format() == Format::Kafka;
    let mut sheet = Sheet::new(&QUOTAS);
    sheet.say_if_empty("Nothing is set. A default quota may still apply; see 'kt quotas list'.");
    for (entity, values) in quotas::describe(admin, wanted).await? {
        if as_text {
            let (entity_text, values) = (quotas::entity_text(&entity), quotas::values_text(&values));
            let kind = if Older::QuotasAreConfigs.applies() {
                "Configs"
            } else {
                "Quota configs"
            };
            writeln!(ui.out(), "{kind} for {entity_text} are {values}")?;
            continue;
        }
        let named = |t| entity.name(t).map(|name| name.unwrap_or("<default>"));
        for (key, value) in &values {
            let key = key.as_str().into();
            sheet.push(vec![
                named("user").into(),
                named("client-id").into(),
                named("ip").into(),
                key,
                (*value).into(),
            ]);
        }
    }
    let only_users = wanted.types == [EntityType::Users] && !wanted.names.iter().any(String::is_empty);
    if only_users {
        describe_credentials(ui, admin, wanted, &mut sheet).await?;
    }

    if as_text { Ok(()) } else { sheet.print(ui) }
}

async fn describe_credentials(ui: &mut Ui, admin: &Admin, wanted: &Entity, sheet: &mut Sheet) -> CliResult {
    let users = Some(wanted.names.as_slice()).filter(|names| !names.is_empty());
    for (user, outcome) in with_timeout(30, admin.describe_user_scram_credentials(users)).await?? {
        let as_text = ui.format() == Format::Kafka;
        match outcome {
            Err(e) if e.code == ErrorCode::RESOURCE_NOT_FOUND => {}
            Err(e) => {
                let text = format!(
                    "Error retrieving SCRAM credential configs for user-principal '{user}': ExecutionException: {e}"
                );
                let plain = format!("cannot read the SCRAM credentials of user '{user}': {}", e.text());
                ui.print_problem(&ui.worded(text, plain))?;
            }
            Ok(credentials) if as_text => {
                let credentials: Vec<String> = credentials
                    .iter()
                    .map(|(m, n)| format!("{}=iterations={n}", m.name()))
                    .collect();
                let credentials = credentials.join(", ");
                writeln!(
                    ui.out(),
                    "SCRAM credential configs for user-principal '{user}' are {credentials}"
                )?;
            }
            Ok(credentials) => {
                for (mechanism, iterations) in credentials {
                    let null = Value::Null;
                    sheet.push(vec![
                        user.as_str().into(),
                        null.clone(),
                        null,
                        mechanism.name().into(),
                        iterations.into(),
                    ]);
                }
            }
        }
    }
    Ok(())
}
