//! `/admin/loggers`: the levels that users set, by the names of Java's loggers. `log` applies them.

use std::collections::BTreeMap;

use axum::response::Response;
use kt_java::lang::now_ms;
use parking_lot::Mutex;
use serde_json::{Value as Json, json};
use tracing::level_filters::LevelFilter;

use super::{Api, Call, body, reply};
use crate::error::{Answer, Refused};
use crate::storage::configs;

const ROOT: &str = "root";
const LEVELS: [&str; 8] = ["OFF", "FATAL", "ERROR", "WARN", "INFO", "DEBUG", "TRACE", "ALL"];
const MAX_LOGGERS: usize = 1000;

#[derive(Clone, Copy, Debug)]
struct Logger {
    level: &'static str,
    modified_ms: Option<i64>,
    /// Whether a user has asked for the level, even if that did not change it.
    is_chosen: bool,
}

impl Logger {
    fn to_json(self) -> Json {
        json!({"level": self.level, "last_modified": self.modified_ms})
    }
}

#[derive(Debug)]
pub(crate) struct Loggers(Mutex<BTreeMap<String, Logger>>);

impl Default for Loggers {
    fn default() -> Self {
        Self(Mutex::new(
            [(
                ROOT.to_owned(),
                Logger {
                    level: "INFO",
                    modified_ms: None,
                    is_chosen: false,
                },
            )]
            .into(),
        ))
    }
}

impl Loggers {
    /// The level that a user has given a logger or the nearest one above it.
    pub fn chosen(&self, name: &str) -> Option<LevelFilter> {
        let all = self.0.lock();
        let names = std::iter::successors(Some(name), |name| Some(name.rsplit_once('.')?.0));
        let logger = names.chain([ROOT]).find_map(|name| all.get(name))?;
        logger.is_chosen.then(|| match logger.level {
            "ALL" => LevelFilter::TRACE,
            level => level.parse().unwrap_or(LevelFilter::OFF),
        })
    }

    pub fn all(&self) -> Json {
        self.0
            .lock()
            .iter()
            .map(|(name, logger)| (name.clone(), logger.to_json()))
            .collect()
    }

    pub fn get(&self, name: &str) -> Answer<Json> {
        let found = self
            .0
            .lock()
            .get(if name.eq_ignore_ascii_case(ROOT) { ROOT } else { name })
            .copied();
        found
            .map(Logger::to_json)
            .ok_or_else(|| Refused::not_found(format!("Logger {name} not found.")))
    }

    /// Sets all loggers whose names start so. Returns those that have changed.
    fn set(&self, start: &str, level: &'static str) -> Answer<Vec<String>> {
        let mut all = self.0.lock();
        let start = if start.eq_ignore_ascii_case(ROOT) { "" } else { start };
        if !start.is_empty() && !all.contains_key(start) {
            if all.len() >= MAX_LOGGERS {
                return Err(Refused::bad(format!("A worker has at most {MAX_LOGGERS} loggers.")));
            }
            let parent = all
                .iter()
                .rev()
                .find(|(name, _)| start.starts_with(&format!("{name}.")));
            let level = parent.map_or(all[ROOT].level, |(_, logger)| logger.level);
            all.insert(
                start.to_owned(),
                Logger {
                    level,
                    modified_ms: None,
                    is_chosen: false,
                },
            );
        }
        let below = all.iter_mut().filter(|(name, _)| name.starts_with(start));
        below.for_each(|(_, logger)| logger.is_chosen = true);
        let changed = all
            .iter_mut()
            .filter(|(name, logger)| name.starts_with(start) && logger.level != level);
        let change = |(name, logger): (&String, &mut Logger)| {
            *logger = Logger {
                level,
                modified_ms: Some(now_ms()),
                is_chosen: true,
            };
            name.clone()
        };
        Ok(changed.map(change).collect())
    }
}

impl Api {
    pub(super) async fn set_level(&self, call: &Call) -> Answer<Response> {
        let given = body::config(&call.body)?.ok_or_else(body::no_body)?;
        let wanted = given.props.get("level");
        let wanted = wanted.ok_or_else(|| Refused::bad("Desired 'level' parameter was not specified in request."))?;
        let level = LEVELS.into_iter().find(|level| level.eq_ignore_ascii_case(wanted));
        let level = level.ok_or_else(|| Refused::not_found(format!("invalid log level '{wanted}'.")))?;
        let changed = self.loggers.set(&call.name, level)?;
        tracing::callsite::rebuild_interest_cache();
        if !call
            .value("scope")
            .is_some_and(|scope| scope.eq_ignore_ascii_case("cluster"))
        {
            return Ok(reply(200, &json!(changed)));
        }
        self.herder.note(configs::logger(&call.name, wanted)).await?;
        Ok(reply(204, &Json::Null))
    }
}
