//! Which settings of its clients a connector may override (KIP-458, KIP-1188).

use kt_client::{ApiError, java_class};
use kt_connect_plugins::config::{Importance, Key, Type, rest_name, with_prefix};
use kt_connect_plugins::{ConfigDef, Error, Props, Result};
use kt_java::hash::hash_map_order;

use super::Verdict;

const POLICY: &str = "connector.client.config.override.policy";
const ALLOWLIST: &str = "connector.client.config.override.allowlist";

#[derive(Debug)]
pub(crate) enum Policy {
    All,
    None,
    Principal,
    Allowlist(Vec<String>),
}

/// What a client knows about a key.
fn key(client: &str, name: &str) -> Option<Key> {
    use Type::{Boolean, Class, Double, Int, List, Long, Password, Short};
    let mut rows = include_str!("client_keys.txt")
        .lines()
        .skip(1)
        .map(|line| Vec::from_iter(line.splitn(5, ' ')));
    let row = rows.find(|row| row[0].contains(&client[..1]) && row[1] == name)?;
    let kinds = [Boolean, Type::String, Int, Short, Long, Double, List, Class, Password];
    let kind = kinds.into_iter().find(|kind| rest_name(kind) == row[2])?;
    let importance = [Importance::High, Importance::Medium, Importance::Low]
        .into_iter()
        .find(|i| rest_name(i) == row[3])?;
    let key = Key::new(name, kind, importance, "A setting of Kafka's clients.");
    Some(match row.get(4).map(|rest| rest.strip_prefix('=')) {
        Some(Some(default)) => key.default(default),
        Some(None) => key.required(),
        None => key,
    })
}

impl Policy {
    pub fn new(worker: &Props) -> Result<Self, ApiError> {
        let class = worker.get(POLICY).map_or("All", String::as_str);
        let name = class.trim_start_matches("org.apache.kafka.connect.connector.policy.");
        Ok(match name.trim_end_matches("ConnectorClientConfigOverridePolicy") {
            "All" => Self::All,
            "None" => Self::None,
            "Principal" => Self::Principal,
            "Allowlist" => {
                let names = worker.get(ALLOWLIST).into_iter().flat_map(|all| all.split(','));
                Self::Allowlist(names.map(|name| name.trim().to_owned()).collect())
            }
            _ => {
                return Err(java_class::in_setting(
                    POLICY,
                    class,
                    "Use All, None, Principal or Allowlist.",
                ));
            }
        })
    }

    /// Why a key may not be overridden.
    pub fn objection(&self, name: &str) -> Option<String> {
        let (policy, allows) = match self {
            Self::All => return None,
            Self::None => ("None", false),
            Self::Principal => (
                "Principal",
                ["security.protocol", "sasl.jaas.config", "sasl.mechanism"].contains(&name),
            ),
            Self::Allowlist(names) => ("Allowlist", names.iter().any(|allowed| allowed == name)),
        };
        (!allows).then(|| {
            format!("The '{policy}' policy does not allow '{name}' to be overridden in the connector configuration.")
        })
    }

    /// `client` is `producer`, `consumer` or `admin`.
    ///
    /// # Errors
    /// A value is not of its key's type.
    pub(super) fn judge(&self, client: &str, config: &Props) -> Result<Vec<Verdict>> {
        let prefix = format!("{client}.override.");
        let own = with_prefix(config, &prefix);
        let verdict = |(name, text): (&String, &String)| {
            let definition = ConfigDef::new(key(client, name));
            definition.parse(&own)?;
            let unknown = || Verdict::undefined(name, Some(text.clone()));
            let mut verdict = Verdict::all(definition, &own, &[]).pop().unwrap_or_else(unknown);
            super::plugins::check_class(&mut verdict);
            if let Some(why) = verdict.errors.pop() {
                return Err(Error::config(why));
            }
            verdict.errors.extend(self.objection(name));
            Ok(verdict.with_prefix(&prefix))
        };
        hash_map_order(Vec::from_iter(&own), |(name, _)| name.as_str())
            .into_iter()
            .map(verdict)
            .collect()
    }
}
