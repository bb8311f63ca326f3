//! AlterUserScramCredentials (51), v0. Sets and removes SCRAM credentials (KIP-554). Only the keys derived from a
//! password are stored.

use std::collections::BTreeMap;

use kt_formats::wire::messages::alter_user_scram_credentials_request::{
    ScramCredentialDeletion, ScramCredentialUpsertion,
};
use kt_formats::wire::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use kt_formats::wire::messages::{AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse};

use super::shared::{error_fields, text};
use crate::api::request::{Operation, RequestContext, Resource};
use crate::metadata::record::ScramCredentialRecord;
use crate::metadata::{MetadataImage, MetadataRecord, RequestError};
use kt_formats::wire::ErrorCode;
use kt_formats::wire::sasl::{ScramCredential, ScramMechanism};

const MIN_ITERATIONS: i32 = 4096;
const MAX_ITERATIONS: i32 = 16384;

pub async fn handle(cx: &RequestContext, req: AlterUserScramCredentialsRequest) -> AlterUserScramCredentialsResponse {
    let changed = cx
        .node
        .controller()
        .change(|image| {
            let planned = plan(cx, image, &req);
            let records = planned.values().filter_map(|r| r.as_ref().ok().cloned()).collect();
            Ok((records, planned))
        })
        .await;
    let users = req
        .deletions
        .iter()
        .map(|d| &d.name)
        .chain(req.upsertions.iter().map(|u| &u.name));
    let results: BTreeMap<String, Option<RequestError>> = match changed {
        Ok(planned) => planned.into_iter().map(|(user, result)| (user, result.err())).collect(),
        Err(e) => users.map(|user| (user.to_string(), Some(e.clone()))).collect(),
    };
    let answer = |(user, error): (&String, &Option<RequestError>)| {
        let (code, message) = error_fields(error.as_ref());
        AlterUserScramCredentialsResult::default()
            .with_user(text(user))
            .with_error_code(code)
            .with_error_message(message)
    };
    AlterUserScramCredentialsResponse::default().with_results(results.iter().map(answer).collect())
}

/// Returns a record or an error for each user. Naming a user twice is an error.
fn plan(
    cx: &RequestContext,
    image: &MetadataImage,
    req: &AlterUserScramCredentialsRequest,
) -> BTreeMap<String, Result<MetadataRecord, RequestError>> {
    let mut planned = BTreeMap::new();
    let mut add = |user: &str, result: Result<MetadataRecord, RequestError>| {
        let result = match planned.remove(user) {
            None => result,
            Some(_) => Err(RequestError::new(
                ErrorCode::DUPLICATE_RESOURCE,
                "A user credential cannot be altered twice in the same request",
            )),
        };
        planned.insert(user.to_owned(), result);
    };
    let allowed = cx.authorize(Operation::Alter, Resource::Cluster);
    for deletion in &req.deletions {
        add(&deletion.name, allowed.clone().and_then(|()| delete(image, deletion)));
    }
    for upsertion in &req.upsertions {
        add(&upsertion.name, allowed.clone().and_then(|()| upsert(upsertion)));
    }
    planned
}

fn check(user: &str, mechanism: i8) -> Result<ScramMechanism, RequestError> {
    if user.is_empty() {
        return Err(RequestError::new(
            ErrorCode::UNACCEPTABLE_CREDENTIAL,
            "Username must not be empty",
        ));
    }
    ScramMechanism::by_code(mechanism)
        .ok_or_else(|| RequestError::new(ErrorCode::UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism"))
}

fn delete(image: &MetadataImage, deletion: &ScramCredentialDeletion) -> Result<MetadataRecord, RequestError> {
    let (name, mechanism) = (deletion.name.to_string(), deletion.mechanism);
    check(&name, mechanism)?;
    if !image.scram.contains_key(&(name.clone(), mechanism)) {
        let why = "Attempt to delete a user credential that does not exist";
        return Err(RequestError::new(ErrorCode::RESOURCE_NOT_FOUND, why));
    }
    Ok(MetadataRecord::RemoveUserScramCredential { name, mechanism })
}

fn upsert(upsertion: &ScramCredentialUpsertion) -> Result<MetadataRecord, RequestError> {
    let mechanism = check(&upsertion.name, upsertion.mechanism)?;
    let refused = |why: &str| Err(RequestError::new(ErrorCode::UNACCEPTABLE_CREDENTIAL, why));
    if upsertion.iterations < MIN_ITERATIONS {
        return refused("Too few iterations");
    }
    if upsertion.iterations > MAX_ITERATIONS {
        return refused("Too many iterations");
    }
    let credential = ScramCredential::from_salted(
        mechanism,
        &upsertion.salted_password,
        upsertion.salt.to_vec(),
        upsertion.iterations as u32,
    );
    let record = ScramCredentialRecord::new(upsertion.name.as_str(), mechanism, credential);
    Ok(MetadataRecord::UserScramCredential(record))
}
