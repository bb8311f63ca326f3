//! The commands for faults of APIs, on `kt proxy`. It has no nodes, so it takes no others.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use kt_formats::boxed;
use kt_formats::wire::api::ApiKey;
use parking_lot::Mutex;

use super::instruction::{Operation, Reply};
use super::{Answer, Command, ControlError, Healed, StandIn, Subject, View, http};
use crate::api::fault_rule::Action;
use crate::api::faults::{ApiFaults, Call, Effect};

#[derive(Debug, Default)]
pub struct ProxyFaults {
    faults: Arc<ApiFaults>,
    sockets: Mutex<Vec<StandIn>>,
}

impl ProxyFaults {
    /// Lets `kt broker-ctl` find these faults by a port of the proxy.
    pub fn offer_at(&self, address: SocketAddr) -> io::Result<()> {
        let socket = StandIn::for_proxy(address, Subject::Proxy(self.faults.clone()))?;
        self.sockets.lock().push(socket);
        Ok(())
    }

    /// Takes commands over HTTP, for as long as the runtime lasts.
    #[boxed]
    pub async fn serve(&self, address: &str) -> io::Result<SocketAddr> {
        http::serve(Subject::Proxy(self.faults.clone()), address, std::future::pending()).await
    }

    /// Decides what happens to a request.
    pub fn trigger(&self, api: ApiKey, client_id: &str) -> Option<Effect> {
        let (action, _) = self.faults.trigger(Call {
            api,
            client_id,
            is_to_controller: false,
            has_topic: &|_| false,
        })?;

        match action {
            Action::Effect(effect) => Some(effect),
            Action::Hold(_) => None,
        }
    }
}

pub(super) fn run(faults: &ApiFaults, operation: &Operation) -> Result<Reply, ControlError> {
    match operation {
        Operation::Command(Command::Show(View::Faults)) => {
            return Ok(Reply::Answer(Answer::Faults(
                faults.all().iter().map(ToString::to_string).collect(),
            )));
        }
        Operation::ShowFired => return Ok(Reply::Counts(faults.counts())),
        Operation::Command(Command::Break(rule))
            if rule.topic.is_none() && matches!(rule.action, Action::Effect(_)) =>
        {
            faults.add(rule.clone())?
        }
        Operation::Command(Command::Heal(Healed::All)) => faults.clear(None),
        Operation::Command(Command::Heal(Healed::Api(api))) => faults.clear(Some(*api)),
        _ => {
            return Err(ControlError::Refused(
                "this is a kt proxy, which takes only fail, drop, delay, heal, 'show faults' and 'show fired', and no topic=".to_owned(),
            ));
        }
    }
    Ok(Reply::Answer(Answer::Done))
}
