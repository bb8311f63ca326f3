//! The options that say whose configurations are meant.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{ArgAction, ArgGroup, ArgMatches, FromArgMatches};
use kt_frame::args::configs::EntityType;
use kt_frame::args::configs::entity::{Entity, is_host};
use kt_frame::args::names;
use kt_frame::{CliError, CliResult};
use kt_java::lang::parse_int;

pub(super) const OTHER_ENTITIES: &str = "Other entities";

/// The group of the arguments that name an entity. One of them is required.
pub(super) const ENTITY: &str = "entity";

#[derive(Clone, clap::Args)]
#[command(group = ArgGroup::new(ENTITY).required(true).multiple(true))]
pub(super) struct EntityArgs {
    /// A topic, or a regular expression. Each option that takes a name is repeatable.
    #[arg(short, long, value_name = "TOPIC", value_parser = names::parse, group = ENTITY)]
    #[arg(aliases = ["include", "regex"])]
    topic: Vec<String>,
    /// A broker, by its id.
    #[arg(long, value_name = "BROKER", value_parser = names::parse, group = ENTITY)]
    broker: Vec<String>,
    /// The defaults for all brokers.
    #[arg(long, group = ENTITY)]
    broker_defaults: bool,
    /// A group, or a regular expression.
    #[arg(short, long, value_name = "GROUP", value_parser = names::parse, group = ENTITY)]
    group: Vec<String>,
    /// A user, for its quotas and SCRAM credentials.
    #[arg(long, value_name = "USER", value_parser = names::parse, group = ENTITY)]
    user: Vec<String>,
    /// The default quotas of users.
    #[arg(long, group = ENTITY, help_heading = OTHER_ENTITIES)]
    user_defaults: bool,
    /// A client id, for its quotas. Also with a user.
    #[arg(long, value_name = "ID", value_parser = names::parse, group = ENTITY, help_heading = OTHER_ENTITIES)]
    client: Vec<String>,
    /// The default quotas of clients.
    #[arg(long, group = ENTITY, help_heading = OTHER_ENTITIES)]
    client_defaults: bool,
    /// An IP address, for its quotas.
    #[arg(long, value_name = "ADDRESS", value_parser = names::parse, group = ENTITY, help_heading = OTHER_ENTITIES)]
    ip: Vec<String>,
    /// The default quotas of IP addresses.
    #[arg(long, group = ENTITY, help_heading = OTHER_ENTITIES)]
    ip_defaults: bool,
    /// A broker, for its log levels.
    #[arg(long, value_name = "BROKER", value_parser = names::parse, group = ENTITY, help_heading = OTHER_ENTITIES)]
    broker_logger: Vec<String>,
    /// A client metrics subscription.
    #[arg(long, value_name = "NAME", value_parser = names::parse, group = ENTITY, help_heading = OTHER_ENTITIES)]
    client_metrics: Vec<String>,
    /// Kafka's general form: topics, brokers, users, ...
    #[arg(long, value_name = "TYPE", value_parser = entity_types(), ignore_case = true, hide_possible_values = true)]
    #[arg(group = ENTITY, help_heading = OTHER_ENTITIES)]
    entity_type: Vec<EntityType>,
    #[command(flatten)]
    entity_names: EntityNames,
}

fn entity_types() -> impl TypedValueParser<Value = EntityType> {
    PossibleValuesParser::new(EntityType::ALL.map(EntityType::name))
        .try_map(|name| EntityType::by_name(&name.to_lowercase()).ok_or("there is no such type"))
}

impl EntityArgs {
    /// For `[TOPIC] KEY...`: the first word is a topic, unless options name the entities. Leaves the keys in `words`.
    pub fn entities_before_keys(self, words: &mut Vec<String>) -> CliResult<Vec<Entity>> {
        let is_named = !self.entity_type.is_empty() || !self.clone().names_by_type(Vec::new()).is_empty();
        let topics = if is_named || words.is_empty() {
            Vec::new()
        } else {
            vec![words.remove(0)]
        };

        let entities = self.entities(topics)?;
        if !words.is_empty() {
            require_names(&entities)?;
        }
        Ok(entities)
    }

    /// The entities that the options and `topics` name. Each has only its type if there is no name for it.
    pub fn entities(self, topics: Vec<String>) -> CliResult<Vec<Entity>> {
        let general_types = self.entity_type.clone();
        let general_names = self.entity_names.0.clone();
        let named = self.names_by_type(topics);

        if general_types.is_empty() && named.is_empty() {
            return Err(CliError::usage(
                "name a topic, or another entity with --broker, --group, --user or a similar option",
            ));
        }
        if !general_types.is_empty() && !named.is_empty() {
            return Err(CliError::usage(
                "with --entity-type, name the entity with --entity-name or --entity-default",
            ));
        }

        let entities = if named.is_empty() {
            pair_up(general_types, general_names)?
        } else {
            combinations(named)
        };
        entities.iter().try_for_each(check)?;
        Ok(entities)
    }

    /// The types are in Kafka's order, which has those with only a default last. The first decides what is printed.
    fn names_by_type(self, mut topics: Vec<String>) -> Vec<(EntityType, Vec<String>)> {
        topics.splice(..0, self.topic);

        let mut all = vec![
            (EntityType::Topics, topics),
            (EntityType::Clients, self.client),
            (EntityType::Users, self.user),
            (EntityType::Brokers, self.broker),
            (EntityType::BrokerLoggers, self.broker_logger),
            (EntityType::Ips, self.ip),
            (EntityType::ClientMetrics, self.client_metrics),
            (EntityType::Groups, self.group),
        ];
        all.retain(|(_, names)| !names.is_empty());

        let defaults = [
            (EntityType::Clients, self.client_defaults),
            (EntityType::Users, self.user_defaults),
            (EntityType::Brokers, self.broker_defaults),
            (EntityType::Ips, self.ip_defaults),
        ];
        for (entity_type, _) in defaults.into_iter().filter(|(_, is_given)| *is_given) {
            match all.iter_mut().find(|(other, _)| *other == entity_type) {
                Some((_, names)) => names.push(String::new()),
                None => all.push((entity_type, vec![String::new()])),
            }
        }
        all
    }
}

pub(super) fn require_names(entities: &[Entity]) -> CliResult {
    if entities.iter().any(|entity| entity.names.len() < entity.types.len()) {
        return Err(CliError::usage(
            "each --entity-type needs an --entity-name or --entity-default",
        ));
    }
    Ok(())
}

/// An entity for each way to take one name of each type.
fn combinations(named: Vec<(EntityType, Vec<String>)>) -> Vec<Entity> {
    let mut entities = vec![Entity::default()];

    for (entity_type, names) in named {
        for shorter in std::mem::take(&mut entities) {
            for name in &names {
                let mut entity = shorter.clone();
                entity.types.push(entity_type);
                entity.names.push(name.clone());
                entities.push(entity);
            }
        }
    }
    entities
}

/// With one type, each name is an entity. With two, the names belong to the types in their order.
fn pair_up(types: Vec<EntityType>, names: Vec<String>) -> CliResult<Vec<Entity>> {
    if names.len() <= types.len() {
        return Ok(vec![Entity { types, names }]);
    }

    match types[..] {
        [only] => Ok(combinations(vec![(only, names)])),
        _ => Err(CliError::usage("there are more names than --entity-type options")),
    }
}

fn check(entity: &Entity) -> CliResult {
    if !entity.has_valid_types() {
        let types: Vec<_> = entity.types.iter().map(|entity_type| entity_type.name()).collect();
        return Err(CliError::usage(format!(
            "{} cannot be combined; name one type of entity, or users with clients",
            types.join(" and ")
        )));
    }

    let entity_type = entity.primary_type();
    let is_broker = matches!(entity_type, EntityType::Brokers | EntityType::BrokerLoggers);

    let mistake = match entity.names.first().map(String::as_str) {
        None if entity_type == EntityType::BrokerLoggers => "name the broker with --entity-name".to_owned(),
        Some("") if !entity_type.has_default() => format!("{} have no --entity-default", entity_type.name()),
        None | Some("") => return Ok(()),
        Some(name) if is_broker && parse_int(name).is_err() => format!("'{name}' is not a broker id"),
        Some(name) if entity_type == EntityType::Ips && !is_host(name) => {
            format!("'{name}' is neither an IP address nor a known host")
        }
        Some(_) => return Ok(()),
    };
    Err(CliError::usage(mistake))
}

/// The values of `--entity-name` and `--entity-default`, in the order of the command line. A default is an empty name.
///
/// The order says which `--entity-type` each belongs to, and a derived struct would lose it.
#[derive(Clone)]
struct EntityNames(Vec<String>);

const NAME: &str = "entity_name";
const DEFAULT: &str = "entity_default";

/// Kafka takes an empty name for the default of all entities, which a variable that is not set must not change.
fn parse_entity_name(text: &str) -> Result<String, String> {
    names::parse(text).map_err(|empty| format!("{empty} For the default of all, use --entity-default"))
}

impl clap::Args for EntityNames {
    fn augment_args(command: clap::Command) -> clap::Command {
        let name = clap::Arg::new(NAME)
            .long("entity-name")
            .value_name("NAME")
            .value_parser(parse_entity_name)
            .help("The name for an --entity-type");
        let default = clap::Arg::new(DEFAULT)
            .long("entity-default")
            .num_args(0)
            .default_missing_value("")
            .help("The defaults of an --entity-type");

        command.args([name, default].map(|arg| {
            arg.action(ArgAction::Append)
                .requires("entity_type")
                .help_heading(OTHER_ENTITIES)
        }))
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for EntityNames {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut given = Vec::new();
        for id in [NAME, DEFAULT] {
            let positions = matches.indices_of(id).into_iter().flatten();
            given.extend(positions.zip(matches.get_many::<String>(id).into_iter().flatten()));
        }

        given.sort_unstable();
        Ok(Self(given.into_iter().map(|(_, name)| name.clone()).collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
