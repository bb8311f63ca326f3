//! `kt configs get`
//!
//! Prints the values of single configurations.

use kt_changes::topics::Usage;
use kt_client::admin::{Admin, ConfigEntry};
use kt_formats::wire::ErrorCode;
use kt_formats::{boxed, topic_name};
use kt_frame::args::configs::entity::{Entity, EntityType};
use kt_frame::args::configs::names::nearest_config;
use kt_frame::args::names;
use kt_frame::cluster::{Access, Session, nearest};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::table::Sheet;
use kt_frame::{CliError, CliResult, Ui};

use super::describe::{self, CONFIGS, DescribeEntities, entry_row};
use super::entities::{ENTITY, EntityArgs, OTHER_ENTITIES};
use super::patterns;
use super::prefetched::Prefetched;

pub(super) static COMMAND: Command = Command {
    name: "configs get",
    about: "Print the value in effect, whether it is set or a default\n\nWithout a key, it is the same as 'describe'.",
    examples: &[
        (
            "kt configs get orders retention.ms",
            "Print how long a topic keeps records",
        ),
        (
            "kt configs get --broker 1 num.partitions",
            "Print a setting of a broker",
        ),
    ],
    shapes: &[&describe::CONFIGS, &describe::QUOTAS],
    ignores: &["add-config-file", "dry-run"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs get [TOPIC] [KEY]... [OPTIONS]")]
struct Args {
    /// A topic, unless an option names the entity, and then the keys.
    #[arg(value_name = "KEY", value_parser = names::parse, group = ENTITY)]
    words: Vec<String>,
    /// Without a key, also show static and default configurations.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    get: GetConfigs,
    controllers: Option<String>,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, _: &Ui) -> CliResult<Request> {
        let describe = DescribeEntities {
            entities: self.entities.entities_before_keys(&mut self.words)?,
            includes_defaults: self.all,
            reports_hidden: true,
        };

        Ok(Request {
            get: GetConfigs {
                describe,
                words: self.words,
            },
            controllers: self.bootstrap_controller,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, request: Request) -> CliResult {
        let session = &session.reading_once(super::named_topics(&request.get.describe.entities).with_configs_if(true));
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, Access::Read).await?;

        run(ui, &admin, request.get).await
    }
}

pub(crate) struct GetConfigs {
    pub describe: DescribeEntities,
    /// Keys, or further topics: `get` is also a synonym of `describe`, which takes several.
    pub words: Vec<String>,
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, admin: &Admin, request: GetConfigs) -> CliResult {
    let GetConfigs {
        mut describe,
        words: mut keys,
    } = request;
    let entity_type = describe.entities[0].primary_type();

    if entity_type == EntityType::Topics {
        describe.entities.extend(take_topics(admin, &mut keys).await);
    }

    // A script that gives a pattern gets the names even if only one matches.
    let given = describe.entities.clone();
    patterns::expand(ui, admin, &mut describe.entities, Usage::Read).await?;
    let prints_names = given.len() > 1 || given != describe.entities;

    if keys.is_empty() {
        return describe::run(ui, admin, describe).await;
    }
    if entity_type.has_quotas() {
        return Err(CliError::usage(
            "the quota in effect depends on both the user and the client; omit the key to see what is set",
        ));
    }

    let prefetched = Prefetched::read(admin, &describe.entities).await;
    let mut found = Vec::new();
    for entity in &describe.entities {
        let entries = entries_of(ui, admin, entity, &prefetched).await?;
        for key in &keys {
            let entry = find(entity, &entries, key)?;
            if entry.value.is_none()
                && let Some(setting) = in_larger_unit(&entries, key)
            {
                ui.print_err(&format!("{key} is not set, so {setting} applies"))?;
            }

            found.push((entity, entry.clone()));
        }
    }

    if ui.wants_data() {
        let mut sheet = Sheet::new(&CONFIGS);
        for (entity, entry) in &found {
            sheet.push(entry_row(entity_type, &entity.names[0], entry));
        }
        return sheet.print(ui);
    }

    for (entity, entry) in found {
        if entry.is_sensitive {
            return Err(CliError::failed(format!(
                "{} is sensitive, so brokers do not show its value",
                entry.name
            )));
        }

        if prints_names {
            write!(ui.out(), "{}\t", entity.names[0])?;
        }
        if keys.len() > 1 {
            write!(ui.out(), "{}=", entry.name)?;
        }
        writeln!(ui.out(), "{}", entry.value.unwrap_or_default())?;
    }
    Ok(())
}

/// `log.retention.hours=168` for `log.retention.ms`. Brokers do not list such a default among the synonyms.
fn in_larger_unit(entries: &[ConfigEntry], key: &str) -> Option<String> {
    let stem = key.strip_suffix(".ms")?;

    ["minutes", "hours"].into_iter().find_map(|unit| {
        let name = format!("{stem}.{unit}");
        let value = entries.iter().find(|entry| entry.name == name)?.value.as_ref()?;
        Some(format!("{name}={value}"))
    })
}

/// Takes the names of existing topics out of `words`.
async fn take_topics(admin: &Admin, words: &mut Vec<String>) -> Vec<Entity> {
    let names: Vec<_> = words
        .iter()
        .filter(|word| topic_name::validate(word).is_ok())
        .cloned()
        .collect();
    if names.is_empty() {
        return Vec::new();
    }

    let mut topics = Vec::new();
    for (name, described) in admin.describe_topics(&names, false).await {
        if described.is_ok() {
            words.retain(|word| *word != name);
            topics.push(Entity {
                types: vec![EntityType::Topics],
                names: vec![name],
            });
        }
    }
    topics
}

/// Kafka accepts the deletion of a key that does not exist, so a typo would leave the override in place.
pub(crate) async fn check_keys(ui: &mut Ui, admin: &Admin, entities: &[Entity], keys: &[String]) -> CliResult {
    // Brokers also take the keys of their plugins and listeners, which they do not list.
    let checked = entities
        .iter()
        .filter(|entity| entity.has(EntityType::Topics) || entity.has(EntityType::Groups));

    let prefetched = Prefetched::read(admin, entities).await;
    for entity in checked {
        let entries = entries_of(ui, admin, entity, &prefetched).await?;
        for key in keys {
            find(entity, &entries, key)?;
        }
    }
    Ok(())
}

async fn entries_of(
    ui: &mut Ui,
    admin: &Admin,
    entity: &Entity,
    prefetched: &Prefetched,
) -> CliResult<Vec<ConfigEntry>> {
    if let Some(entries) = prefetched.of(entity) {
        return Ok(entries.to_vec());
    }

    let entity_type = entity.primary_type();
    let name = &entity.names[0];

    super::wait_for_brokers(ui, admin, std::slice::from_ref(entity)).await?;

    match describe::entries(admin, entity_type, name, true).await {
        Err(CliError::Request(e)) if e.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION => {
            nearest::hint_at_topics(ui, admin, &entity.names).await;
            Err(CliError::failed(format!(
                "cannot describe {}: it does not exist",
                entity.in_words()
            )))
        }
        Err(CliError::Request(e)) => Err(e.about(format!("cannot describe {}", entity.in_words())).into()),
        entries => entries,
    }
}

fn find<'a>(entity: &Entity, entries: &'a [ConfigEntry], key: &str) -> CliResult<&'a ConfigEntry> {
    if let Some(entry) = entries.iter().find(|entry| entry.name == key) {
        return Ok(entry);
    }

    if entity.names[0].is_empty() {
        return Err(CliError::failed(format!(
            "{key} has no cluster-wide default; --broker ID shows the value in effect"
        )));
    }

    let names: Vec<_> = entries.iter().map(|entry| entry.name.as_str()).collect();
    let near = nearest_config(key, &names);
    let hint = near.map(|near| format!("; did you mean {near}?")).unwrap_or_default();
    Err(CliError::failed(format!(
        "{} has no config '{key}'{hint}",
        entity.in_words()
    )))
}
