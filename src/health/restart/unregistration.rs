//! Keeps a running broker from being unregistered. The controller would take it out of all partitions, and the broker
//! does not register again by itself.

use kt_changes::operations::Error;
use kt_client::admin::Admin;
use kt_common::harm::{Consent, Harm, HarmId};
use kt_formats::boxed;

/// The default of `broker.session.timeout.ms`, after which the controller takes a silent broker for stopped.
const SESSION_TIMEOUT_MS: i64 = 9_000;

#[boxed]
pub async fn check<'a>(admin: &'a Admin, broker: i32, consent: &'a Consent) -> Result<(), Error> {
    if !consent.checks(HarmId::RUNNING_BROKER) || !is_running(admin, broker).await? {
        return Ok(());
    }

    Ok(consent.permit(Harm::new(
        HarmId::RUNNING_BROKER,
        format!("broker {broker} is running, and unregistering it would take its replicas offline"),
        "check the id. If it is right, drain and stop the broker, and wait until 'kt brokers list' no longer has it",
    ))?)
}

async fn is_running(admin: &Admin, broker: i32) -> Result<bool, Error> {
    if !admin.uses_controllers() {
        return Ok(admin.cluster().await?.nodes.contains_key(&broker));
    }

    // Controllers do not list the brokers, but each running one fetches the metadata log.
    let quorum = admin.describe_metadata_quorum().await?;
    let last_fetch_ms = |id: i32| {
        let mut replicas = quorum.voters.iter().chain(&quorum.observers);
        replicas.find(|replica| replica.replica_id == id)?.last_fetch_timestamp
    };

    // The leader reports the current time for itself.
    let times_ms = last_fetch_ms(quorum.leader_id).zip(last_fetch_ms(broker));
    Ok(times_ms.is_some_and(|(now_ms, fetched_ms)| now_ms - fetched_ms < SESSION_TIMEOUT_MS))
}
