//! The commands for faults of APIs, on `kt proxy`. It has no nodes, so it takes no others.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use kt_formats::boxed;
use kt_formats::wire::api::ApiKey;
use parking_lot::Mutex;

use super::{Answer, Command, ControlError, Healed, StandIn, Subject, View, http};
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
        self.faults.trigger(Call {
            api,
            client_id,
            is_to_controller: false,
        })
    }
}

pub(super) fn run(faults: &ApiFaults, command: &Command) -> Result<Answer, ControlError> {
    match command {
        Command::Show(View::Faults) => {
            return Ok(Answer::Faults(faults.all().iter().map(ToString::to_string).collect()));
        }
        Command::Break(fault) => faults.add(fault.clone()).map_err(ControlError::Refused)?,
        Command::Heal(Healed::All) => faults.clear(None),
        Command::Heal(Healed::Api(api)) => faults.clear(Some(*api)),
        _ => {
            return Err(ControlError::Refused(
                "this is a kt proxy, which takes only fail, drop, delay, heal and 'show faults'".to_owned(),
            ));
        }
    }
    Ok(Answer::Done)
}
