//! ListConfigResources (74), v0-1. Lists the resources that can be configured; v0 only lists client metrics (KIP-1142).

use kt_formats::wire::messages::list_config_resources_response::ConfigResource;
use kt_formats::wire::messages::{ListConfigResourcesRequest, ListConfigResourcesResponse};

use super::shared::text;
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::MetadataImage;
use crate::metadata::image::config_resource::{BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP, TOPIC};
use kt_formats::wire::ErrorCode;
use kt_java::hash::hash_map_order;

const ALL: [i8; 5] = [TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP];

pub async fn handle(cx: &RequestContext, req: ListConfigResourcesRequest) -> ListConfigResourcesResponse {
    let answer = ListConfigResourcesResponse::default();
    if let Err(e) = cx.authorize(Operation::DescribeConfigs, Resource::Cluster) {
        return answer.with_error_code(e.code.code());
    }
    let mut kinds = match (cx.api_version, req.resource_types.is_empty()) {
        (0, _) => vec![CLIENT_METRICS],
        (_, true) => ALL.to_vec(),
        (_, false) => req.resource_types,
    };
    if kinds.iter().any(|kind| !ALL.contains(kind)) {
        return answer.with_error_code(ErrorCode::UNSUPPORTED_VERSION.code());
    }
    kinds.sort_unstable();
    kinds.dedup();
    let image = cx.image();
    let rows = kinds.into_iter().flat_map(|kind| {
        names(&image, kind).into_iter().map(move |name| {
            ConfigResource::default()
                .with_resource_name(text(&name))
                .with_resource_type(kind)
        })
    });
    answer.with_config_resources(rows.collect())
}

fn names(image: &MetadataImage, kind: i8) -> Vec<String> {
    match kind {
        TOPIC => image.topics.keys().map(|name| name.to_string()).collect(),
        BROKER | BROKER_LOGGER => image.brokers.keys().map(i32::to_string).collect(),
        _ => {
            let names = image
                .configs
                .keys()
                .filter(|(k, _)| *k == kind)
                .map(|(_, name)| name.clone())
                .collect();
            // Since 4.4, Kafka's script prints groups in the broker's order.
            if kind == GROUP && image.is_since_4_4() {
                hash_map_order(names, |name| name)
            } else {
                names
            }
        }
    }
}
