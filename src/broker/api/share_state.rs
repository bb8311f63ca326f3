//! What the APIs of the share coordinator (83 to 87) have in common. Brokers call them.

use crate::api::request::{Operation, RequestContext, Resource};
use crate::share::coordinator::{ByTopic, ShareKey, StateRequest};
use kt_formats::wire::ErrorCode;

/// Has the coordinator on this node carry out a request, if the client is authorized as a broker.
pub async fn answer<R: StateRequest>(cx: &RequestContext, request: R) -> R::Response {
    let shares = cx.node.shares();
    let (group_id, topics) = request.into_parts();
    let allowed = cx.authorize(Operation::ClusterAction, Resource::Cluster);
    let ready = match allowed {
        Ok(()) => shares.ensure_state_topic().await,
        Err(denied) => Err(denied.code),
    };
    if let Err(code) = ready {
        return refuse::<R>(&topics, code);
    }
    let keys = topics.iter().flat_map(|(topic_id, partitions)| {
        partitions.iter().map(|asked| ShareKey {
            group_id: group_id.to_string(),
            topic_id: *topic_id,
            partition: R::index(asked),
        })
    });
    let replaced: Vec<ShareKey> = keys.filter(|_| R::REPLACES_STATE).collect();
    let response = shares.coordinator().handle(R::new(&group_id, topics)).await;
    replaced.iter().for_each(|key| shares.unload(key));
    response
}

fn refuse<R: StateRequest>(topics: &ByTopic<R::Partition>, code: ErrorCode) -> R::Response {
    let refused = topics.iter().map(|(topic_id, partitions)| {
        let answers = partitions.iter().map(|asked| R::answer(R::index(asked), Err(code)));
        (*topic_id, answers.collect())
    });
    R::respond(refused.collect())
}
