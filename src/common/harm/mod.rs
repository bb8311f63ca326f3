//! What kt does about a bad result that it can foresee.
//!
//! | kt finds | its type | what happens |
//! | --- | --- | --- |
//! | a fact | `Warning` | a front shows it as a note |
//! | a loss that was asked for | `Loss` | the `Gate` says what goes, and asks a person |
//! | a harm | [`Harm`] | the command is refused before its first change, unless the user accepts that harm |
//!
//! A [`Harm`] has no text that a front could print. It can only be handed to [`Consent::permit`].

mod ids;

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

pub use self::ids::HarmId;
use crate::command::Command;
use crate::origin::Origin;

/// A wrong result, or a loss that nobody has asked for.
#[must_use = "pass it to Consent::permit"]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Harm {
    id: HarmId,
    effect: String,
    safe_way: String,
    command: Option<Command>,
}

impl Harm {
    /// `effect` says what would happen, and follows the word "because". `safe_way` says what to do instead, and starts
    /// a sentence. Neither ends with a period.
    pub fn new(id: HarmId, effect: impl Into<String>, safe_way: impl Into<String>) -> Self {
        Self {
            id,
            effect: effect.into(),
            safe_way: safe_way.into(),
            command: None,
        }
    }

    /// Ends the safe way with a colon and this command. [`Consent::permit`] adds the options that choose the cluster.
    pub fn with_command(mut self, command: Command) -> Self {
        self.command = Some(command);
        self
    }

    pub fn id(&self) -> HarmId {
        self.id
    }

    /// The safe way as a sentence.
    fn advice(&self) -> String {
        let text = crate::words::capitalized(&self.safe_way);

        match &self.command {
            // A period would become a part of the command that the user copies.
            Some(command) => format!("{text}: {command}"),
            None if text.ends_with(['.', '?']) => text,
            None => text + ".",
        }
    }
}

/// The error for a harm that the user has not accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refused(Box<Harm>);

impl Refused {
    pub fn id(&self) -> HarmId {
        self.0.id
    }

    pub fn effect(&self) -> &str {
        &self.0.effect
    }

    /// What would happen, and the safe way. A front adds how to accept the harm.
    pub fn reason(&self) -> String {
        format!("refused, because {}\n{}", self.0.effect, self.0.advice())
    }
}

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\nTo do it anyway, add --accept {}.", self.reason(), self.id())
    }
}

impl std::error::Error for Refused {}

/// Puts a yes-or-no question to a person, and returns the answer.
pub type Ask = Arc<dyn Fn(&str) -> bool + Send + Sync>;

/// The harms that the user accepts. By default there are none, and nobody to ask.
#[derive(Clone, Default)]
pub struct Consent {
    accepted: BTreeSet<HarmId>,
    ask: Option<Ask>,
    /// The options that choose the cluster, quoted for a shell.
    connection: String,
}

impl Consent {
    pub fn to(accepted: impl IntoIterator<Item = HarmId>) -> Self {
        Self {
            accepted: accepted.into_iter().collect(),
            ..Self::default()
        }
    }

    /// Kafka's scripts check nothing.
    pub fn of_script() -> Self {
        Self::to(HarmId::all())
    }

    /// Lets a person accept any other harm when it is found.
    #[must_use]
    pub fn asking(mut self, ask: Option<Ask>) -> Self {
        self.ask = ask;
        self
    }

    /// Makes the commands in advice run on the cluster that these options choose. They are quoted already.
    #[must_use]
    pub fn with_connection(mut self, options: String) -> Self {
        self.connection = options;
        self
    }

    /// Makes the commands in advice run on this cluster.
    #[must_use]
    pub fn at(self, origin: &Origin) -> Self {
        let options = Command::default().at(origin).to_string();

        self.with_connection(options.trim_start().to_owned())
    }

    /// Adds the options that choose the user's cluster.
    pub fn on_cluster(&self, command: Command) -> Command {
        command.quoted_options(&self.connection)
    }

    /// Whether it is worth looking for this harm. It is not if the user has accepted it.
    pub fn checks(&self, id: HarmId) -> bool {
        !self.accepted.contains(&id)
    }

    /// Call this before the first change, and also in a dry run.
    pub fn permit(&self, mut harm: Harm) -> Result<(), Refused> {
        if !self.checks(harm.id) {
            return Ok(());
        }

        harm.command = harm.command.map(|command| self.on_cluster(command));

        let question = format!("{}\n{}\nDo it anyway?", harm.effect, harm.advice());
        if self.ask.as_ref().is_some_and(|ask| ask(&question)) {
            return Ok(());
        }
        Err(Refused(Box::new(harm)))
    }
}

impl fmt::Debug for Consent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Consent")
            .field("accepted", &self.accepted)
            .finish_non_exhaustive()
    }
}
