//! Plans the metadata records for ACL changes (Kafka: `AclControlManager`, `AclApis`).

use std::collections::HashSet;

use uuid::Uuid;

use super::authorizer::resource_type_name;
use super::binding::{Acl, AclFilter, CLUSTER_NAME, acl_resource, operation, pattern_type, permission};
use super::image::AclsImage;
use crate::metadata::{MetadataRecord, RequestError};
use kt_formats::wire::ErrorCode;

/// Kafka's limit on the metadata records per request.
const MAX_RECORDS: usize = 10_000;

fn invalid<T>(why: impl Into<String>) -> Result<T, RequestError> {
    Err(RequestError::new(ErrorCode::INVALID_REQUEST, why))
}

/// Validates a new ACL, with Kafka's error messages.
///
/// # Errors
/// [`ErrorCode::INVALID_REQUEST`].
pub fn validate(acl: &Acl) -> Result<(), RequestError> {
    if acl.resource_type == acl_resource::CLUSTER && acl.resource_name != CLUSTER_NAME {
        return invalid(format!(
            "The only valid name for the CLUSTER resource is {CLUSTER_NAME}"
        ));
    }
    if acl.resource_name.is_empty() {
        return invalid("Invalid empty resource name");
    }
    if acl.resource_type <= acl_resource::ANY {
        return invalid(format!(
            "Invalid resourceType {}",
            resource_type_name(acl.resource_type)
        ));
    }
    match acl.pattern_type {
        pattern_type::LITERAL | pattern_type::PREFIXED => {}
        pattern_type::MATCH => return invalid("Invalid patternType MATCH"),
        pattern_type::ANY => return invalid("Invalid patternType ANY"),
        _ => return invalid("Invalid patternType UNKNOWN"),
    }
    if acl.operation <= operation::ANY {
        return invalid("Invalid operation ANY");
    }
    if acl.permission <= permission::ANY {
        return invalid("Invalid permissionType ANY");
    }
    if !acl.principal.contains(':') {
        return invalid(format!(
            "Could not parse principal from `{}` (no colon is present separating the principal type from the principal \
             name)",
            acl.principal
        ));
    }
    Ok(())
}

/// Returns records for the valid ACLs that do not exist yet, and a result for each ACL. Existing ones are not an error.
pub fn create(image: &AclsImage, acls: &[Acl]) -> (Vec<MetadataRecord>, Vec<Result<(), RequestError>>) {
    create_checked(image, acls, |_| Ok(()))
}

/// Like [`create`], with a further check of each ACL.
pub(crate) fn create_checked(
    image: &AclsImage,
    acls: &[Acl],
    check: impl Fn(&Acl) -> Result<(), RequestError>,
) -> (Vec<MetadataRecord>, Vec<Result<(), RequestError>>) {
    let mut fresh: Vec<&Acl> = Vec::new();
    let mut seen = HashSet::new();
    let mut results = Vec::with_capacity(acls.len());
    for acl in acls {
        let result = validate(acl).and_then(|()| check(acl));
        if result.is_ok() && !image.contains(acl) && seen.insert(acl) {
            fresh.push(acl);
        }
        results.push(result);
    }
    let record = |acl: &Acl| MetadataRecord::AccessControlEntry {
        id: new_id(image),
        acl: acl.clone(),
    };
    (fresh.into_iter().map(record).collect(), results)
}

fn new_id(image: &AclsImage) -> Uuid {
    loop {
        let id = Uuid::new_v4();
        if !image.contains_id(id) {
            return id;
        }
    }
}

/// Returns records that remove the matching ACLs, and the matches of each filter.
///
/// # Errors
/// The filters match more ACLs than one request may remove.
pub fn delete(image: &AclsImage, filters: &[AclFilter]) -> Result<(Vec<MetadataRecord>, Vec<Vec<Acl>>), RequestError> {
    let mut ids = std::collections::BTreeSet::new();
    let mut matched = Vec::with_capacity(filters.len());
    for filter in filters {
        let found = image.filtered(filter);
        ids.extend(found.iter().map(|(id, _)| *id));
        if ids.len() > MAX_RECORDS {
            return Err(RequestError::new(
                ErrorCode::UNKNOWN_SERVER_ERROR,
                format!("Cannot remove more than {MAX_RECORDS} acls in a single delete operation."),
            ));
        }
        matched.push(found.into_iter().map(|(_, acl)| acl.clone()).collect());
    }
    let record = |id| MetadataRecord::RemoveAccessControlEntry { id };
    Ok((ids.into_iter().map(record).collect(), matched))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl() -> Acl {
        Acl {
            resource_type: acl_resource::TOPIC,
            resource_name: "t".to_owned(),
            pattern_type: pattern_type::LITERAL,
            principal: "User:a".to_owned(),
            host: "*".to_owned(),
            operation: 3,
            permission: permission::ALLOW,
        }
    }

    #[test]
    fn error_messages_match_kafka() {
        let why = |change: fn(&mut Acl)| {
            let mut acl = acl();
            change(&mut acl);
            validate(&acl).unwrap_err().text()
        };
        assert_eq!(why(|a| a.resource_type = 1), "Invalid resourceType ANY");
        assert_eq!(why(|a| a.pattern_type = 2), "Invalid patternType MATCH");
        assert_eq!(why(|a| a.operation = 1), "Invalid operation ANY");
        assert_eq!(why(|a| a.permission = 1), "Invalid permissionType ANY");
        assert_eq!(why(|a| a.resource_name.clear()), "Invalid empty resource name");
        let cluster = why(|a| a.resource_type = acl_resource::CLUSTER);
        assert_eq!(cluster, "The only valid name for the CLUSTER resource is kafka-cluster");
        assert_eq!(
            why(|a| a.principal = "alice".into()),
            "Could not parse principal from `alice` (no colon is present separating the principal type from the \
             principal name)"
        );
    }

    #[test]
    fn an_acl_is_created_once_and_removed_once() {
        let mut image = AclsImage::default();
        let (records, results) = create(&image, &[acl(), acl()]);
        assert_eq!((records.len(), results), (1, vec![Ok(()), Ok(())]));
        let MetadataRecord::AccessControlEntry { id, acl: created } = records[0].clone() else {
            panic!("{records:?}")
        };
        image.add(id, created);
        assert!(create(&image, &[acl()]).0.is_empty());
        let all = AclFilter {
            resource_type: acl_resource::ANY,
            resource_name: None,
            pattern_type: pattern_type::ANY,
            principal: None,
            host: None,
            operation: operation::ANY,
            permission: permission::ANY,
        };
        let (records, matched) = delete(&image, &[all.clone(), all]).unwrap();
        assert_eq!(records, [MetadataRecord::RemoveAccessControlEntry { id }]);
        assert_eq!(matched, [vec![acl()], vec![acl()]]);
    }
}
