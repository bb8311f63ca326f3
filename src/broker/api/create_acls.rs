//! CreateAcls (30), v1-3. Adds ACLs, which allow or deny an operation (KIP-140, KIP-290).

use kt_formats::wire::messages::create_acls_request::AclCreation;
use kt_formats::wire::messages::create_acls_response::AclCreationResult;
use kt_formats::wire::messages::{CreateAclsRequest, CreateAclsResponse};

use super::shared::{check_acls_changeable, error_fields};
use crate::acl::hosts;
use crate::acl::{Acl, manage};
use crate::api::request::RequestContext;
use crate::config::releases::KAFKA_4_4;
use crate::metadata::RequestError;
use kt_formats::features::METADATA_VERSION;

pub async fn handle(cx: &RequestContext, req: CreateAclsRequest) -> CreateAclsResponse {
    let acls: Vec<Acl> = req.creations.iter().map(acl).collect();
    if !acls.iter().all(Acl::is_known) {
        // Kafka closes the connection because it cannot parse the request.
        cx.close_connection();
        return CreateAclsResponse::default();
    }
    let results = create(cx, &acls).await.unwrap_or_else(|e| vec![Err(e); acls.len()]);
    let row = |result: &Result<(), RequestError>| {
        let (code, message) = error_fields(result.as_ref().err());
        AclCreationResult::default()
            .with_error_code(code)
            .with_error_message(message)
    };
    CreateAclsResponse::default().with_results(results.iter().map(row).collect())
}

async fn create(cx: &RequestContext, acls: &[Acl]) -> Result<Vec<Result<(), RequestError>>, RequestError> {
    check_acls_changeable(cx)?;
    let checks_hosts = cx.node.config().is_since(KAFKA_4_4);
    let metadata_version = cx.node.feature_level(METADATA_VERSION);
    let check = |acl: &Acl| match checks_hosts {
        true => hosts::validate(&acl.host, metadata_version),
        false => Ok(()),
    };
    cx.node
        .controller()
        .change(|image| Ok(manage::create_checked(&image.acls, acls, check)))
        .await
}

fn acl(creation: &AclCreation) -> Acl {
    Acl {
        resource_type: creation.resource_type,
        resource_name: creation.resource_name.to_string(),
        pattern_type: creation.resource_pattern_type,
        principal: creation.principal.to_string(),
        host: creation.host.to_string(),
        operation: creation.operation,
        permission: creation.permission_type,
    }
}
