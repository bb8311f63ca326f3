//! `kt configs alter`
//!
//! Changes configurations (with IncrementalAlterConfigs), quotas and SCRAM credentials.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use indexmap::IndexMap;
use kt_changes::configs::alter::{ChangeConfigs, ConfigPlan, ListChange};
use kt_changes::configs::changes::{AlterConfigs, Setting};
use kt_changes::plan::scram::AlterCredentials;
use kt_changes::plan::{self, Occasion, Plan, Plans};
use kt_changes::topics::Usage;
use kt_client::admin::{Admin, ConfigResource, QuotaAlteration, ResourceType, ScramMechanism};
use kt_client::props::Properties;
use kt_client::{ApiError, config_def};
use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_frame::args::configs::entity::{Entity, EntityType};
use kt_frame::args::configs::names::hint_at_topic_configs;
use kt_frame::args::{names, units};
use kt_frame::cluster::{Session, nearest, properties_file};
use kt_frame::definition::{Command, Verb};
use kt_frame::ui::edits;
use kt_frame::ui::table::Receipt;
use kt_frame::{CliError, CliResult, Dialect, Ui};
use kt_java::hash::hash_map_order;
use kt_java::lang::parse_double;

use super::altered::{self, Old};
use super::changes::{Changes, in_kafkas_order, split_names, split_pairs};
use super::entities::{ENTITY, EntityArgs, OTHER_ENTITIES, require_names};
use super::{broker_wait, describe, for_each, patterns, quotas, resource, scram, with_timeout};
use crate::front::{attend, failure};

pub(super) static COMMAND: Command = Command {
    name: "configs alter",
    has_long_flag: true,
    about: "Set and delete configurations of topics, brokers, users or groups",
    examples: &[
        ("kt configs alter orders retention.ms=1d", "Keep records for a day"),
        (
            "kt configs alter orders --delete-config retention.ms",
            "Return to the default",
        ),
        (
            "kt configs alter --broker-defaults message.max.bytes=2MiB",
            "Change all brokers",
        ),
    ],
    shapes: &[&altered::CONFIGS, &altered::QUOTAS],
    ignores: &["all"],
    ..Command::of::<Args>()
};

#[derive(clap::Args)]
#[command(override_usage = "kt configs alter [TOPIC]... [KEY=VALUE]... [OPTIONS]")]
struct Args {
    /// Topics or regular expressions, and configurations as KEY=VALUE, with units such as 1GiB or 7d.
    #[arg(value_name = "TOPIC", value_parser = names::parse, group = ENTITY)]
    words: Vec<String>,
    /// Configurations to set, as a list: k1=v1,k2=[v1,v2].
    #[arg(short = 'c', long, value_name = "KEY=VALUE")]
    add_config: Vec<String>,
    /// A properties file with configurations to set.
    #[arg(long, value_name = "FILE", conflicts_with = "add_config")]
    add_config_file: Option<String>,
    /// Configurations to remove (unset), comma-separated.
    #[arg(long, value_name = "KEY")]
    delete_config: Vec<String>,
    /// Add items to a list, such as cleanup.policy=compact. Also: KEY+=ITEM.
    #[arg(long, value_name = "KEY=ITEM,...")]
    append: Vec<String>,
    /// Remove items from a list. Also: KEY-=ITEM.
    #[arg(long, value_name = "KEY=ITEM,...")]
    subtract: Vec<String>,
    /// Only validate, and preview what would change.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    entities: EntityArgs,
    /// Controllers to connect to, instead of brokers.
    #[arg(long, value_name = "HOST:PORT", conflicts_with = "bootstrap_server", help_heading = OTHER_ENTITIES)]
    bootstrap_controller: Option<String>,
}

struct Request {
    alter: AlterEntities,
    controllers: Option<String>,
    /// Whether `--dry-run` was given.
    is_dry_run: bool,
}

impl Verb for Args {
    type Request = Request;

    fn request(mut self, ui: &Ui) -> CliResult<Request> {
        // No topic has an equals sign in its name.
        let (mut pairs, topics): (Vec<_>, Vec<_>) = self.words.into_iter().partition(|word| word.contains('='));

        self.append.extend(take_with_operator(&mut pairs, '+'));
        self.subtract.extend(take_with_operator(&mut pairs, '-'));
        let lists = list_changes(&self.append, &self.subtract)?;

        let entities = self.entities.entities(topics)?;
        require_names(&entities)?;

        // Scripts pass a list that may be empty.
        if self.delete_config.iter().any(|list| list.trim().is_empty()) {
            ui.warn("warning: --delete-config is empty, and has no effect")?;
            self.delete_config.retain(|list| !list.trim().is_empty());
        }

        let has_file = self.add_config_file.is_some();
        let has_values = !pairs.is_empty() || !self.add_config.is_empty() || has_file;
        if !has_values && self.delete_config.is_empty() && lists.is_empty() {
            return Err(ui.incomplete(
                "specify KEY=VALUE, --add-config, --add-config-file or --delete-config",
                "KEY=VALUE",
            ));
        }

        let mut added = Vec::new();
        if let Some(file) = &self.add_config_file {
            let properties = properties_file::read(Dialect::Kt, file)?;
            added.extend(properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())));
        }
        for list in &self.add_config {
            added.extend(split_pairs(list).ok_or_else(malformed_list)?);
        }
        added.extend(pairs.iter().flat_map(|word| pairs_of_word(word)));

        let deleted = self.delete_config.iter().flat_map(|list| split_names(list)).collect();
        let alter = AlterEntities {
            entities,
            changes: in_kafkas_order(&with_units_expanded(ui, added)?, deleted)?,
            lists,
            passes_unknown_quotas: true,
            occasion: Occasion::Named,
        };
        alter.check(ui)?;

        Ok(Request {
            alter,
            controllers: self.bootstrap_controller,
            is_dry_run: self.dry_run,
        })
    }

    async fn run(ui: &mut Ui, session: &Session, mut request: Request) -> CliResult {
        let access = session.begin_change(ui, request.is_dry_run);
        let session = &session.reading_once(super::named_topics(&request.alter.entities).with_configs_if(true));
        let controllers = request.controllers.as_deref();
        let admin = session.admin_over_controllers(ui, controllers, access).await?;

        request.alter.expand_patterns(ui, &admin).await?;
        run(ui, session, &admin, request.alter).await
    }
}

/// Takes the words such as `key+=item` out, and returns them as `key=item`.
fn take_with_operator(words: &mut Vec<String>, operator: char) -> Vec<String> {
    let taken = words.extract_if(.., |word| {
        word.split_once('=').is_some_and(|(key, _)| key.ends_with(operator))
    });

    taken
        .map(|word| word.replacen(&format!("{operator}="), "=", 1))
        .collect()
}

/// Returns one change for each key, because Kafka allows only one.
fn list_changes(appended: &[String], subtracted: &[String]) -> CliResult<Vec<ListChange>> {
    let mut by_key = IndexMap::<&str, ListChange>::new();

    for (pairs, is_appended) in [(appended, true), (subtracted, false)] {
        for pair in pairs {
            let (key, items) = pair.split_once('=').unwrap_or_default();
            let items = items.trim_matches(['[', ']', ' ']);
            if key.trim().is_empty() || items.is_empty() {
                return Err(CliError::usage(
                    "--append and --subtract take KEY=ITEM, such as cleanup.policy=compact",
                ));
            }

            let change = by_key.entry(key.trim()).or_default();
            change.key = key.trim().to_owned();

            let list = if is_appended {
                &mut change.appended
            } else {
                &mut change.subtracted
            };
            if !list.is_empty() {
                list.push(',');
            }
            list.push_str(items);
        }
    }
    Ok(by_key.into_values().collect())
}

/// The list may contain a password, so the error does not quote it.
fn malformed_list() -> CliError {
    CliError::usage("--add-config takes key=value, or key=[a,b] for a value with commas or equals signs")
}

/// A word is read like the value of `--add-config` if it can be. Otherwise it is one pair, so that
/// `cleanup.policy=compact,delete` needs no brackets.
fn pairs_of_word(word: &str) -> Vec<(String, String)> {
    let (key, value) = word.split_once('=').unwrap_or((word, ""));
    let as_one_pair = vec![(key.trim().to_owned(), value.to_owned())];

    // A password may contain commas and brackets, which Kafka's syntax would take apart.
    let is_bracketed = value.starts_with('[') && value.ends_with(']');
    if config_def::is_password(key) && !is_bracketed {
        return as_one_pair;
    }
    split_pairs(word).unwrap_or(as_one_pair)
}

fn with_units_expanded(ui: &Ui, pairs: Vec<(String, String)>) -> CliResult<Properties> {
    let mut properties = Properties::new();

    for (key, value) in pairs {
        if key.is_empty() {
            return Err(CliError::usage("a configuration has no name before its '='"));
        }

        let value = units::expand(&key, &value);
        if properties.get(&key).is_some_and(|earlier| earlier != value) {
            ui.warn(&format!("warning: {key} was given twice, and the last value applies"))?;
        }
        properties.set(key, value);
    }
    Ok(properties)
}

/// Makes the same changes to each of some entities.
#[derive(Debug)]
pub(crate) struct AlterEntities {
    /// Each has a name for each of its types.
    pub entities: Vec<Entity>,
    pub changes: Changes,
    pub lists: Vec<ListChange>,
    /// Whether the cluster decides on quotas that `kt` does not know. Kafka's script refuses them.
    pub passes_unknown_quotas: bool,
    pub occasion: Occasion,
}

/// Which of Kafka's APIs makes the changes.
#[derive(Clone, Copy, Debug)]
enum Kind {
    Configs,
    Quotas,
    Credentials,
}

/// The changes of one entity, ready to be sent.
#[derive(Clone)]
enum Alteration {
    Configs(AlterConfigs),
    Quotas(QuotaAlteration),
    Credentials(AlterCredentials),
}

struct Prepared {
    alteration: Alteration,
    /// What the alteration amounts to.
    effect: Changes,
    old: Old,
}

#[boxed(?Send)]
pub(crate) async fn run(ui: &mut Ui, session: &Session, admin: &Admin, mut request: AlterEntities) -> CliResult {
    // ZooKeeper had a user's quotas and credentials in one node. The brokers have a request for each.
    if ui.has_removed_option("zookeeper")
        && let Some(credentials) = request.split_off_credentials()
    {
        request.check(ui)?;
        credentials.check(ui)?;

        for prepared in credentials.prepare(ui, admin).await? {
            prepared?.alteration.apply(admin).await?;
        }
    }

    let end = alter_all(ui, session, admin, &request).await;

    let of_topics = request.entities.iter().filter(|entity| entity.has(EntityType::Topics));
    let topics: Vec<_> = of_topics.map(|entity| &entity.names[0]).collect();
    if end.is_err() && !topics.is_empty() {
        hint_at_topic_configs(ui, request.changes.names());
        nearest::hint_at_topics(ui, admin, &topics).await;
    }
    end
}

async fn alter_all(ui: &mut Ui, session: &Session, admin: &Admin, request: &AlterEntities) -> CliResult {
    let all: Vec<_> = request.entities.iter().zip(request.prepare(ui, admin).await?).collect();

    // A dry run does this anyway, and a single change cannot fail halfway.
    let mut plans = plans_of(&all);
    if all.len() > 1 && !session.is_dry_run() {
        validate(admin, &all, &mut plans).await?;
    }
    crate::front::review_plans(ui, admin, plans, request.occasion).await?;

    let ends = apply_together(admin, config_changes(&all)).await;

    for_each(ui, all, async |ui, (entity, prepared)| match prepared {
        Ok(Prepared {
            alteration,
            effect,
            old,
        }) => {
            let end = match &alteration {
                Alteration::Configs(change) if !ends.is_empty() => {
                    ends[&change.resource].clone().map_err(explain_unsupported)
                }
                _ => alteration.clone().apply(admin).await,
            };
            altered::print(ui, entity, &effect, &old, end, alteration.receipt(session))
        }
        Err(e) => altered::print(ui, entity, &request.changes, &Old::new(), Err(e), Receipt::default()),
    })
    .await
}

/// Makes the changes of several resources as one plan, which needs as many requests as a single change. Leaves a single
/// change to [`Alteration::apply`], which has the time limits of Kafka's script.
async fn apply_together(admin: &Admin, changes: Vec<AlterConfigs>) -> HashMap<ConfigResource, Result<(), ApiError>> {
    if changes.len() < 2 {
        return HashMap::new();
    }

    let ends = Plan::of(changes).apply(admin).await;
    ends.into_iter().map(|(change, end)| (change.resource, end)).collect()
}

fn config_changes(all: &[(&Entity, CliResult<Prepared>)]) -> Vec<AlterConfigs> {
    let mut changes = Vec::new();

    for prepared in all.iter().filter_map(|(_, prepared)| prepared.as_ref().ok()) {
        if let Alteration::Configs(change) = &prepared.alteration {
            changes.push(change.clone());
        }
    }
    changes
}

fn plans_of(all: &[(&Entity, CliResult<Prepared>)]) -> Plans {
    let mut plans = Plans::default();
    plans.push(config_changes(all));

    for prepared in all.iter().filter_map(|(_, prepared)| prepared.as_ref().ok()) {
        match &prepared.alteration {
            Alteration::Configs(_) => {}
            Alteration::Quotas(change) => plans.push([change.clone()]),
            Alteration::Credentials(change) => plans.push([change.clone()]),
        }
    }
    plans
}

/// Asks the cluster whether it would accept all of the changes, so that a mistyped name stops them before the first.
async fn validate(admin: &Admin, all: &[(&Entity, CliResult<Prepared>)], plans: &mut Plans) -> CliResult {
    let mut failures = Vec::new();
    for (entity, prepared) in all {
        if let Err(e) = prepared {
            failures.push(format!("{}: {}", entity.in_words(), e.plain_text()));
        }
    }

    plans.read(admin).await;
    failures.extend(edits::failures(&plans.dry_run(admin).await));
    edits::fail_with(failures, "nothing was changed")
}

impl AlterEntities {
    /// A terminal is then asked about the matches, because they may be more than the user expects.
    pub async fn expand_patterns(&mut self, ui: &mut Ui, admin: &Admin) -> CliResult {
        let typed: HashSet<_> = self.entities.iter().map(|entity| entity.names.clone()).collect();
        patterns::expand(ui, admin, &mut self.entities, Usage::Change).await?;

        if self.entities.iter().any(|entity| !typed.contains(&entity.names)) {
            self.occasion = Occasion::Listed;
        }
        Ok(())
    }

    /// Makes the checks that need no cluster. [`run`] makes them as well, but in Kafka's order, between its requests.
    pub fn check(&self, ui: &Ui) -> CliResult {
        for entity in &self.entities {
            match self.kind(entity)? {
                Kind::Configs => {}
                Kind::Quotas => drop(self.quota_alteration(entity)?),
                Kind::Credentials => drop(scram::alteration(ui, &entity.names[0], &self.changes)?),
            }
        }
        Ok(())
    }

    /// `None` unless there are both credentials and other changes.
    fn split_off_credentials(&mut self) -> Option<Self> {
        let changes = &mut self.changes;
        let are_of_users = self.entities.iter().all(|entity| entity.types == [EntityType::Users]);
        if !are_of_users || changes.names().all(is_credential) || !changes.names().any(is_credential) {
            return None;
        }

        let credentials = Changes {
            added: changes.added.extract_if(.., |(name, _)| is_credential(name)).collect(),
            deleted: changes.deleted.extract_if(.., |name| is_credential(name)).collect(),
        };
        Some(Self {
            entities: self.entities.clone(),
            changes: credentials,
            lists: Vec::new(),
            passes_unknown_quotas: false,
            occasion: Occasion::Named,
        })
    }

    /// Returns the changes of each entity, or why it cannot have them. All entities have the same types.
    async fn prepare(&self, ui: &mut Ui, admin: &Admin) -> CliResult<Vec<CliResult<Prepared>>> {
        if self.entities.iter().all(|entity| !entity.primary_type().has_quotas()) {
            return self.prepare_configs(ui, admin).await;
        }

        let mut all = Vec::new();
        for entity in &self.entities {
            all.push(self.prepare_quotas_or_credentials(ui, admin, entity).await);
        }
        Ok(all)
    }

    async fn prepare_quotas_or_credentials(&self, ui: &Ui, admin: &Admin, entity: &Entity) -> CliResult<Prepared> {
        if let Kind::Quotas = self.kind(entity)? {
            return self.prepare_quotas(ui, admin, entity).await;
        }

        Ok(Prepared {
            alteration: Alteration::Credentials(scram::alteration(ui, &entity.names[0], &self.changes)?),
            effect: self.changes.clone(),
            old: Old::new(),
        })
    }

    /// Fails if the entity cannot have one of the names that are changed.
    fn kind(&self, entity: &Entity) -> CliResult<Kind> {
        match entity.primary_type() {
            with_quotas if with_quotas.has_quotas() && !self.lists.is_empty() => Err(CliError::usage(
                "quotas and credentials are not lists; set them as KEY=VALUE",
            )),
            EntityType::Users | EntityType::Clients => self.kind_for_users(entity),
            EntityType::Ips => {
                let unknown: Vec<_> = self
                    .changes
                    .names()
                    .filter(|name| !quotas::IP_QUOTAS.contains(name))
                    .collect();
                if unknown.is_empty() || self.passes_unknown_quotas {
                    return Ok(Kind::Quotas);
                }

                Err(CliError::illegal_argument(format!(
                    "Only connection quota configs can be added for 'ips' using --bootstrap-server. \
                     Unexpected config names: {}",
                    hash_map_order(unknown, |name| *name).join(", ")
                )))
            }
            _ => Ok(Kind::Configs),
        }
    }

    fn kind_for_users(&self, entity: &Entity) -> CliResult<Kind> {
        let changes = &self.changes;
        self.check_user_configs(entity, "added", changes.added_names().collect())?;
        self.check_user_configs(entity, "deleted", changes.deleted_names().collect())?;

        let has_quotas = changes.names().any(|name| self.is_client_quota(name));
        let has_credentials = changes.names().any(is_credential);

        if has_credentials && entity.names.iter().any(String::is_empty) {
            return Err(CliError::illegal_argument(
                "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials \
                 using --bootstrap-server.",
            ));
        }
        if has_credentials && has_quotas {
            return Err(CliError::illegal_argument(
                "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
            ));
        }

        Ok(if has_quotas { Kind::Quotas } else { Kind::Credentials })
    }

    /// A user has quotas and credentials. A client has only quotas.
    fn check_user_configs(&self, entity: &Entity, verb: &str, names: Vec<&str>) -> CliResult {
        let is_client = entity.has(EntityType::Clients);

        // Kafka lists unknown names first, then SCRAM mechanisms.
        let (credentials, mut unsupported): (Vec<_>, Vec<_>) = names.into_iter().partition(|name| is_credential(name));
        unsupported.retain(|name| !self.is_client_quota(name));
        if is_client {
            unsupported.extend(credentials);
        }
        if unsupported.is_empty() {
            return Ok(());
        }

        let rule = if is_client {
            format!("Only quota configs can be {verb} for 'clients'")
        } else {
            format!("Only quota and SCRAM credential configs can be {verb} for 'users'")
        };
        Err(CliError::illegal_argument(format!(
            "{rule} using --bootstrap-server. Unexpected config names: {}",
            hash_map_order(unsupported, |name| *name).join(",")
        )))
    }

    fn is_client_quota(&self, name: &str) -> bool {
        if quotas::CLIENT_QUOTAS.contains(&name) {
            return true;
        }

        // Only a number can be a quota. Anything else may be a password, which no message must repeat.
        let are_numbers = self.changes.added.iter().all(|(_, value)| value.parse::<f64>().is_ok());
        self.passes_unknown_quotas && are_numbers && !name.to_uppercase().starts_with("SCRAM")
    }

    async fn prepare_configs(&self, ui: &mut Ui, admin: &Admin) -> CliResult<Vec<CliResult<Prepared>>> {
        let mut resources = Vec::new();
        for entity in &self.entities {
            resources.push(resource(entity.primary_type(), &entity.names[0])?);
        }

        let request = ChangeConfigs {
            resources,
            changes: self.changes.clone(),
            lists: self.lists.clone(),
            checks_first: ui.dialect().has_safeguards(),
            broker_wait: broker_wait(ui)?,
        };
        let plans = attend(ui, admin, async |front| Ok(request.plan(admin, front).await)).await?;

        let mut all = Vec::new();
        for plan in plans {
            all.push(match plan {
                Ok(plan) => self.prepare_plan(admin, plan).await,
                Err(e) => Err(failure(ui, e)),
            });
        }
        Ok(all)
    }

    async fn prepare_plan(&self, admin: &Admin, plan: ConfigPlan) -> CliResult<Prepared> {
        let resource = &plan.change.resource;
        if resource.resource_type == ResourceType::BrokerLogger {
            self.check_loggers(admin, &resource.name).await?;
        }

        Ok(Prepared {
            alteration: Alteration::Configs(plan.change),
            effect: plan.effect,
            old: plan.old,
        })
    }

    async fn check_loggers(&self, admin: &Admin, broker: &str) -> CliResult {
        let loggers = describe::entries(admin, EntityType::BrokerLoggers, broker, false).await?;

        let mut unknown: Vec<_> = self.changes.deleted_names().chain(self.changes.added_names()).collect();
        unknown.retain(|name| !loggers.iter().any(|logger| logger.name == *name));
        if unknown.is_empty() {
            return Ok(());
        }

        Err(CliError::illegal_argument(format!(
            "Invalid broker logger(s): {}",
            unknown.join(",")
        )))
    }

    async fn prepare_quotas(&self, ui: &Ui, admin: &Admin, entity: &Entity) -> CliResult<Prepared> {
        let found = quotas::describe(admin, entity).await?.into_iter().next();
        let present = found.map(|(_, values)| values).unwrap_or_default();

        let mut unset: Vec<_> = self.changes.deleted_names().collect();
        unset.retain(|name| !present.iter().any(|(key, _)| key == name));
        if !unset.is_empty() {
            return Err(CliError::illegal_argument(ui.worded(
                format!("Invalid config(s): {}", unset.join(",")),
                format!("cannot delete a quota that is not set: {}", unset.join(", ")),
            )));
        }

        let mut old = Old::new();
        for name in self.changes.names() {
            old.insert(name.to_owned(), Setting::Inherited(None));
        }
        for (name, value) in present {
            old.insert(name, Setting::Own(value.to_string()));
        }

        Ok(Prepared {
            alteration: Alteration::Quotas(self.quota_alteration(entity)?),
            effect: self.changes.clone(),
            old,
        })
    }

    fn quota_alteration(&self, entity: &Entity) -> CliResult<QuotaAlteration> {
        let mut ops = Vec::new();
        for (key, value) in &self.changes.added {
            let Some(number) = parse_double(value) else {
                return Err(CliError::illegal_argument(format!(
                    "Cannot parse quota configuration value for {key}: {value}"
                )));
            };
            ops.push((key.clone(), Some(number)));
        }
        ops.extend(self.changes.deleted.iter().map(|key| (key.clone(), None)));

        Ok(QuotaAlteration {
            entity: quotas::entity(entity)?,
            ops,
        })
    }
}

impl Alteration {
    fn receipt(&self, session: &Session) -> Receipt {
        match self {
            Self::Configs(change) => session.changes().receipt_of(change),
            Self::Quotas(change) => session.changes().receipt_of(change),
            Self::Credentials(change) => session.changes().receipt_of(change),
        }
    }

    /// The time limits are those of Kafka's script.
    async fn apply(self, admin: &Admin) -> CliResult {
        match self {
            Self::Configs(change) => {
                let admin = admin.with_timeout(Duration::from_secs(30));
                with_timeout(60, plan::apply(&admin, change))
                    .await?
                    .map_err(explain_unsupported)
            }
            Self::Quotas(change) => Ok(with_timeout(60, plan::apply(admin, change)).await??),
            Self::Credentials(change) => Ok(with_timeout(60, plan::apply(admin, change)).await??),
        }
    }
}

fn is_credential(name: &str) -> bool {
    ScramMechanism::by_name(name).is_some()
}

fn explain_unsupported(error: ApiError) -> CliError {
    if error.code != ErrorCode::UNSUPPORTED_VERSION {
        return error.into();
    }

    CliError::illegal_argument(
        "The INCREMENTAL_ALTER_CONFIGS API is not supported by the cluster. The API is supported starting from \
         version 2.3.0. You may want to use an older version of this tool to interact with your cluster, or upgrade \
         your brokers to version 2.3.0 or newer to avoid this error.",
    )
}
