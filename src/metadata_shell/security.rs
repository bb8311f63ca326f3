//! ACLs, SCRAM credentials and delegation tokens (Kafka: `StandardAcl`, `ScramCredentialData`, `DelegationTokenData`).

use std::fmt;

use kt_client::admin::{AclOperation, AclPermission, AclResourceType, PatternType};
use kt_formats::internal_topic::record::metadata::{
    AccessControlEntryRecord, DelegationTokenRecord, UserScramCredentialRecord,
};

use super::values::{Hex, write_joined};

#[derive(Debug)]
pub struct Acl(pub AccessControlEntryRecord);

#[derive(Debug)]
pub struct ScramCredential(pub UserScramCredentialRecord);

#[derive(Debug)]
pub struct Token(pub DelegationTokenRecord);

impl fmt::Display for Acl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, host={}, operation={}, \
             permissionType={}]",
            AclResourceType::from_code(self.0.resource_type),
            self.0.resource_name,
            PatternType::from_code(self.0.pattern_type),
            self.0.principal,
            self.0.host,
            AclOperation::from_code(self.0.operation),
            AclPermission::from_code(self.0.permission_type)
        )
    }
}

impl fmt::Display for ScramCredential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "ScramCredentialData(salt={}, storedKey={}, serverKey={}, iterations={})",
            Hex(&self.0.salt),
            Hex(&self.0.stored_key),
            Hex(&self.0.server_key),
            self.0.iterations
        )
    }
}

/// The brackets do not match in Kafka either.
impl fmt::Display for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "DelegationTokenDatatokenId={}(owner={}(tokenRequester={}(renewers=",
            self.0.token_id, self.0.owner, self.0.requester
        )?;
        write_joined(f, &self.0.renewers, " ")?;
        write!(
            f,
            ", issueTimestamp={}, maxTimestamp={}), expiryTimestamp={}",
            self.0.issue_timestamp, self.0.max_timestamp, self.0.expiration_timestamp
        )
    }
}
