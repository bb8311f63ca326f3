//! Parses commands.

use std::str::FromStr;
use std::time::Duration;

use kt_formats::TopicPartition;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::api::ApiKey;

use super::ControlError;
use super::command::{Command, Condition, Healed, Led, OPTIONS, VOCABULARY, View};
use super::instruction::Operation;
use super::words::duration;
use crate::api::fault_rule::{Action, ApiFault, HoldEnd, Phase};
use crate::api::faults::Effect;
use crate::api::traffic::WITH_TOPICS;
use crate::group::disruption::Disruption;
use crate::node::maintenance::Maintenance;

/// How long to wait by default.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The words that are left to parse.
pub(super) struct Words {
    verb: String,
    arguments: std::vec::IntoIter<String>,
    /// `NAME=VALUE`
    options: Vec<(String, String)>,
}

impl Words {
    pub(super) fn new(words: impl IntoIterator<Item = String>) -> Self {
        let mut words = words.into_iter();
        let verb = words.next().unwrap_or_default();
        let is_option = |word: &String| {
            let name = word.split_once('=').map(|(name, _)| name);
            name.is_some_and(|name| OPTIONS.iter().any(|(o, _)| o.split('=').next() == Some(name)))
        };
        let (options, arguments): (Vec<String>, Vec<String>) = words.partition(is_option);
        let pair = |word: String| {
            word.split_once('=')
                .map(|(name, value)| (name.to_owned(), value.to_owned()))
        };
        Self {
            verb,
            arguments: arguments.into_iter(),
            options: options.into_iter().filter_map(pair).collect(),
        }
    }

    /// An error that shows how the command is written.
    fn usage(&self, why: &str) -> ControlError {
        let forms = VOCABULARY.iter().map(|(form, _)| *form);
        let own: Vec<&str> = forms
            .filter(|form| form.split(' ').next() == Some(&self.verb))
            .collect();
        ControlError::Malformed(format!("{why}; expected {}", own.join(" or ")))
    }

    fn next(&mut self, what: &str) -> Result<String, ControlError> {
        let next = self.arguments.next();
        next.ok_or_else(|| self.usage(&format!("{what} is missing")))
    }

    fn parse<T: FromStr>(&mut self, what: &str) -> Result<T, ControlError> {
        let word = self.next(what)?;
        word.parse().map_err(|_| self.usage(&format!("{word} is not {what}")))
    }

    fn node(&mut self) -> Result<i32, ControlError> {
        self.parse("a node id")
    }

    fn nodes(&mut self) -> Result<Vec<i32>, ControlError> {
        let mut nodes = Vec::new();
        while self.arguments.len() > 0 {
            nodes.push(self.node()?);
        }
        Ok(nodes)
    }

    fn time(&mut self) -> Result<Duration, ControlError> {
        let word = self.next("a time")?;
        duration(&word).ok_or_else(|| self.usage(&format!("{word} is not a time like 50ms, 30s, 5m, 2h or 8d")))
    }

    fn api(&mut self) -> Result<ApiKey, ControlError> {
        let word = self.next("an API")?;
        api_key(&word).ok_or_else(|| self.usage(&format!("Kafka has no API {word}")))
    }

    fn optional_api(&mut self) -> Result<Option<ApiKey>, ControlError> {
        (self.arguments.len() > 0).then(|| self.api()).transpose()
    }

    /// Takes the next word if it is this one.
    fn accept(&mut self, word: &str) -> bool {
        self.arguments.as_slice().first().is_some_and(|next| next == word) && self.arguments.next().is_some()
    }

    fn option<T>(&mut self, name: &str, parse: impl Fn(&str) -> Option<T>) -> Result<Option<T>, ControlError> {
        let Some(at) = self.options.iter().position(|(option, _)| option == name) else {
            return Ok(None);
        };
        let (_, value) = self.options.remove(at);
        match parse(&value) {
            Some(parsed) => Ok(Some(parsed)),
            None => Err(ControlError::Malformed(format!(
                "{name}={value} is invalid; see the options in 'kt broker-ctl --help'"
            ))),
        }
    }

    pub(super) fn finish(&mut self) -> Result<(), ControlError> {
        let option = self.options.first().map(|(name, value)| format!("{name}={value}"));
        match self.arguments.next().or(option) {
            Some(word) => Err(self.usage(&format!("unexpected argument {word}"))),
            None => Ok(()),
        }
    }
}

/// Finds an API by its name, in any case: `Produce`, `ListOffsets`.
fn api_key(name: &str) -> Option<ApiKey> {
    // Kafka numbers its APIs without large gaps, and has about a hundred.
    let mut all = (0..256).filter_map(|code| ApiKey::try_from(code).ok());
    all.find(|key| format!("{key:?}").eq_ignore_ascii_case(name))
}

pub(super) fn operation(words: &mut Words) -> Result<Operation, ControlError> {
    let verb = words.verb.clone();
    Ok(match verb.as_str() {
        "fail" | "drop" | "delay" | "hold" => Operation::Command(Command::Break(rule(words)?)),
        "release" => Operation::EndHolds(words.optional_api()?, HoldEnd::Release),
        "discard" => Operation::EndHolds(words.optional_api()?, HoldEnd::Discard),
        "rebalance" => Operation::Disrupt(words.next("a group")?, Disruption::Rebalance),
        "evict" => Operation::Disrupt(words.next("a group")?, Disruption::Evict(words.arguments.next())),
        "show" if words.accept("fired") => Operation::ShowFired,
        "wait" if words.accept("held") => {
            Operation::WaitHeld(words.api()?, words.option("timeout", duration)?.unwrap_or(TIMEOUT))
        }
        _ => Operation::Command(command(words)?),
    })
}

fn command(words: &mut Words) -> Result<Command, ControlError> {
    let verb = words.verb.clone();
    Ok(match verb.as_str() {
        "show" => Command::Show(view(words)?),
        "stop" | "kill" => {
            let nodes = words.nodes()?;
            if nodes.is_empty() {
                return Err(words.usage("a node id is missing"));
            }
            match verb == "stop" {
                true => Command::Stop(nodes),
                false => Command::Kill(nodes),
            }
        }
        "restart" => Command::Restart(words.nodes()?),
        "isolate" => Command::Isolate(words.node()?),
        "cut" => Command::Cut {
            from: words.node()?,
            to: words.node()?,
        },
        "slow" => Command::Slow {
            from: words.node()?,
            to: words.node()?,
            delay: words.time()?,
        },
        "heal" => Command::Heal(match words.arguments.next() {
            None => Healed::All,
            Some(word) => match (word.parse(), api_key(&word)) {
                (Ok(node), _) => Healed::Node(node),
                (_, Some(api)) => Healed::Api(api),
                _ => return Err(words.usage(&format!("{word} is neither a node nor an API"))),
            },
        }),

        "move" => Command::Move(led(words)?, words.node()?),
        "step" => Command::Step(words.time()?),
        "wait" => {
            let condition = condition(words)?;
            let timeout = words.option("timeout", duration)?;
            Command::Wait(condition, timeout.unwrap_or(TIMEOUT))
        }
        "compact" => Command::Maintain(Maintenance::Compact, words.next("a topic")?),
        "retain" => Command::Maintain(Maintenance::Retain, words.next("a topic")?),
        _ => {
            let mut verbs: Vec<&str> = VOCABULARY
                .iter()
                .filter_map(|(form, _)| form.split(' ').next())
                .collect();
            verbs.dedup();
            let why = format!("there is no command '{verb}', only {}", verbs.join(", "));
            return Err(ControlError::Malformed(why));
        }
    })
}

fn view(words: &mut Words) -> Result<View, ControlError> {
    let word = words.next("an argument")?;
    Ok(match word.as_str() {
        "nodes" => View::Nodes,
        "partitions" => View::Partitions(words.arguments.next()),
        "groups" => View::Groups,
        "faults" => View::Faults,
        _ => return Err(words.usage(&format!("{word} cannot be shown"))),
    })
}

fn rule(words: &mut Words) -> Result<ApiFault, ControlError> {
    let verb = words.verb.clone();
    let (api, action) = match verb.as_str() {
        "hold" if words.accept("request") => (words.api()?, Action::Hold(Phase::Request)),
        "hold" if words.accept("response") => (words.api()?, Action::Hold(Phase::Response)),
        "hold" => return Err(words.usage("specify the API whose requests to hold")),
        _ => (words.api()?, Action::Effect(effect(words)?)),
    };

    let topic = words.option("topic", |text| Some(text.to_owned()).filter(|topic| !topic.is_empty()))?;
    if topic.is_some() && !WITH_TOPICS.contains(&api) {
        let apis = WITH_TOPICS.map(|api| format!("{api:?}")).join(", ");
        return Err(ControlError::Malformed(format!("topic= applies only to {apis}")));
    }

    let share = |text: &str| text.parse().ok().filter(|share| (0.0..=1.0).contains(share));
    Ok(ApiFault {
        api,
        action,
        topic,
        after: words.option("after", |text| text.parse().ok())?.unwrap_or(0),
        times: words.option("times", |text| text.parse().ok().filter(|times| *times > 0))?,
        probability: words.option("probability", share)?.unwrap_or(1.0),
        client: words.option("client", |text| Some(text.to_owned()))?,
    })
}

fn effect(words: &mut Words) -> Result<Effect, ControlError> {
    Ok(match words.verb.as_str() {
        "fail" => {
            let name = words.next("an error")?;
            let error = ErrorCode::by_name(&name.to_ascii_uppercase()).filter(|error| error.is_error());
            Effect::Fail(error.ok_or_else(|| words.usage(&format!("Kafka has no error {name}")))?)
        }
        "drop" => Effect::Drop,
        _ => Effect::Delay(words.time()?),
    })
}

fn led(words: &mut Words) -> Result<Led, ControlError> {
    let kind = words.next("an argument")?;
    let name = words.next("a name")?;
    Ok(match kind.as_str() {
        "leader" => {
            let partition = name.rsplit_once('-').and_then(|(topic, index)| {
                let index: i32 = index.parse().ok()?;
                (!topic.is_empty()).then(|| TopicPartition::new(topic, index))
            });
            Led::Partition(partition.ok_or_else(|| words.usage(&format!("{name} is not a partition like orders-0")))?)
        }
        "group" => Led::Group(name),
        "transaction" => Led::Transaction(name),
        _ => return Err(words.usage(&format!("a {kind} cannot be moved"))),
    })
}

fn condition(words: &mut Words) -> Result<Condition, ControlError> {
    let word = words.next("an argument")?;
    Ok(match word.as_str() {
        "leader" => Condition::Leader(words.arguments.next()),
        "in-sync" => Condition::InSync(words.arguments.next()),
        "stable" => Condition::Stable {
            group: words.next("a group")?,
            members: words.option("members", |text| text.parse().ok())?,
        },
        "consumed" => Condition::Consumed {
            group: words.next("a group")?,
            topic: words.arguments.next(),
        },
        "empty" => Condition::Empty(words.next("a topic")?),
        _ => return Err(words.usage(&format!("cannot wait for '{word}'"))),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(line: &str) -> String {
        line.parse::<Command>().unwrap_err().to_string()
    }

    #[test]
    fn commands_are_written_as_they_are_read() {
        for line in [
            "show nodes",
            "show partitions orders",
            "stop 1 2",
            "kill 3",
            "restart",
            "isolate 1",
            "cut 1 3",
            "slow 1 2 50ms",
            "heal",
            "heal 2",
            "heal Produce",
            "fail Produce NOT_ENOUGH_REPLICAS times=3 client=\"my app\"",
            "drop EndTxn probability=0.5",
            "delay Fetch 1500ms",
            "move leader my-orders-0 2",
            "move group \"my group\" 1",
            "move transaction pay 1",
            "step 8d",
            "wait leader timeout=30s",
            "wait in-sync orders timeout=5s",
            "wait stable billing members=2 timeout=30s",
            "wait consumed billing orders timeout=30s",
            "wait empty orders timeout=1m",
            "compact orders",
            "retain orders",
        ] {
            let command: Command = line.parse().unwrap();
            assert_eq!(command.to_string(), line);
        }
    }

    #[test]
    fn the_vocabulary_lists_all_commands() {
        for (form, _) in VOCABULARY {
            let fill = |word: &str| match word.trim_matches(['[', ']']) {
                "nodes|partitions|groups|faults" => "nodes".to_owned(),
                "TOPIC-PARTITION" => "orders-0".to_owned(),
                "NODE" | "NODE..." | "NODE|API" | "FROM" | "TO" => "1".to_owned(),
                "API" => "Produce".to_owned(),
                "ERROR" => "REQUEST_TIMED_OUT".to_owned(),
                "TIME" => "1s".to_owned(),
                other => other.to_ascii_lowercase(),
            };
            let words = form.split(' ').map(fill);
            assert!(crate::control::Instruction::from_words(words).is_ok(), "{form}");
        }
    }

    #[test]
    fn errors_show_what_is_expected() {
        assert_eq!(error("kill"), "a node id is missing; expected kill NODE...");
        assert_eq!(error("cut 1 x"), "x is not a node id; expected cut FROM TO");
        assert_eq!(
            error("slow 1 2 5"),
            "5 is not a time like 50ms, 30s, 5m, 2h or 8d; expected slow FROM TO TIME"
        );
        assert_eq!(
            error("fail Produce NONE"),
            "Kafka has no error NONE; expected fail API ERROR"
        );
        assert_eq!(
            error("drop Produce times=0"),
            "times=0 is invalid; see the options in 'kt broker-ctl --help'"
        );
        assert_eq!(error("compact a b"), "unexpected argument b; expected compact TOPIC");
        assert_eq!(
            error("isolate 1 timeout=1s"),
            "unexpected argument timeout=1s; expected isolate NODE"
        );
        assert!(error("explode").starts_with("there is no command 'explode', only show, stop, kill, "));
        assert!(error("").starts_with("there is no command '', only "));
    }
}
