//! DeleteAcls (31), v1-3. Deletes the ACLs that match the filters, and returns them (KIP-140, KIP-290).

use kt_formats::wire::messages::delete_acls_request::DeleteAclsFilter;
use kt_formats::wire::messages::delete_acls_response::{DeleteAclsFilterResult, DeleteAclsMatchingAcl};
use kt_formats::wire::messages::{DeleteAclsRequest, DeleteAclsResponse};
use kt_formats::wire::protocol::StrBytes;

use super::shared::{check_acls_changeable, error_fields, text};
use crate::acl::{Acl, AclFilter, manage};
use crate::api::request::RequestContext;
use crate::metadata::RequestError;

pub async fn handle(cx: &RequestContext, req: DeleteAclsRequest) -> DeleteAclsResponse {
    let filters: Vec<AclFilter> = req.filters.iter().map(filter).collect();
    if !filters.iter().all(AclFilter::is_known) {
        // Kafka closes the connection because it cannot parse the request.
        cx.close_connection();
        return DeleteAclsResponse::default();
    }
    let rows = match delete(cx, &filters).await {
        Ok(matched) => matched
            .iter()
            .map(|acls| {
                DeleteAclsFilterResult::default()
                    .with_error_message(None)
                    .with_matching_acls(acls.iter().map(matching).collect())
            })
            .collect(),
        Err(e) => {
            let (code, message) = error_fields(Some(&e));
            let row = DeleteAclsFilterResult::default()
                .with_error_code(code)
                .with_error_message(message);
            vec![row; filters.len()]
        }
    };
    DeleteAclsResponse::default().with_filter_results(rows)
}

async fn delete(cx: &RequestContext, filters: &[AclFilter]) -> Result<Vec<Vec<Acl>>, RequestError> {
    check_acls_changeable(cx)?;
    cx.node
        .controller()
        .change(|image| manage::delete(&image.acls, filters))
        .await
}

fn filter(request: &DeleteAclsFilter) -> AclFilter {
    let owned = |text: &Option<StrBytes>| text.as_ref().map(ToString::to_string);
    AclFilter {
        resource_type: request.resource_type_filter,
        resource_name: owned(&request.resource_name_filter),
        pattern_type: request.pattern_type_filter,
        principal: owned(&request.principal_filter),
        host: owned(&request.host_filter),
        operation: request.operation,
        permission: request.permission_type,
    }
}

fn matching(acl: &Acl) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl::default()
        .with_error_message(None)
        .with_resource_type(acl.resource_type)
        .with_resource_name(text(&acl.resource_name))
        .with_pattern_type(acl.pattern_type)
        .with_principal(text(&acl.principal))
        .with_host(text(&acl.host))
        .with_operation(acl.operation)
        .with_permission_type(acl.permission)
}
