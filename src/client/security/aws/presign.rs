//! Presigns the request for `kafka-cluster:Connect`, with the signature in its query string (Signature Version 4).
//!
//! reqsign cannot do this. It presigns only for S3, with `UNSIGNED-PAYLOAD` where MSK expects the hash of the empty
//! body.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use reqsign_aws_v4::{Credential, EMPTY_STRING_SHA256};
use reqsign_core::time::Timestamp;
use ring::{digest, hmac};

pub(super) const SERVICE: &str = "kafka-cluster";

const ALGORITHM: &str = "AWS4-HMAC-SHA256";
const LIFETIME_SECONDS: i64 = 900;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');

pub(super) struct Presigned {
    pub parameters: Vec<(&'static str, String)>,
    /// When the signature or its credential expires, in seconds since 1970.
    pub expires_seconds: i64,
}

impl Presigned {
    pub fn new(host: &str, region: &str, credential: &Credential, now: Timestamp) -> Self {
        let day = now.format_date();
        let time = now.format_iso8601();
        let scope = [day.as_str(), region, SERVICE, "aws4_request"];

        let mut parameters = vec![
            ("Action", format!("{SERVICE}:Connect")),
            ("X-Amz-Algorithm", ALGORITHM.to_owned()),
            (
                "X-Amz-Credential",
                format!("{}/{}", credential.access_key_id, scope.join("/")),
            ),
            ("X-Amz-Date", time.clone()),
            ("X-Amz-Expires", LIFETIME_SECONDS.to_string()),
            ("X-Amz-SignedHeaders", "host".to_owned()),
        ];
        if let Some(token) = &credential.session_token {
            parameters.push(("X-Amz-Security-Token", token.clone()));
        }
        // The signature covers the canonical query, whose parameters are sorted by name.
        parameters.sort();

        let credential_ends = credential.expires_in.map_or(i64::MAX, Timestamp::as_second);
        let mut request = Self {
            parameters,
            expires_seconds: credential_ends.min(now.as_second() + LIFETIME_SECONDS),
        };

        // The lines are the method, the path, the query, the headers followed by an empty line, the names of the signed
        // headers, and the hash of the body.
        let canonical = format!(
            "GET\n/\n{}\nhost:{host}\n\nhost\n{EMPTY_STRING_SHA256}",
            request.query()
        );
        let hash = hex::encode(digest::digest(&digest::SHA256, canonical.as_bytes()));
        let to_sign = format!("{ALGORITHM}\n{time}\n{}\n{hash}", scope.join("/"));

        // The signing key is derived from the secret key, by signing each part of the scope in turn.
        let mut key = format!("AWS4{}", credential.secret_access_key).into_bytes();
        for part in scope {
            key = hmac_sha256(&key, part);
        }

        request
            .parameters
            .push(("X-Amz-Signature", hex::encode(hmac_sha256(&key, &to_sign))));
        request
    }

    pub fn query(&self) -> String {
        let pair = |(name, value): &(&str, String)| format!("{name}={}", utf8_percent_encode(value, RESERVED));
        self.parameters.iter().map(pair).collect::<Vec<_>>().join("&")
    }
}

fn hmac_sha256(key: &[u8], text: &str) -> Vec<u8> {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key);
    hmac::sign(&key, text.as_bytes()).as_ref().to_vec()
}
