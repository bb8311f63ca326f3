//! IAM authentication for Amazon MSK, as the SASL mechanism `AWS_MSK_IAM` or as OAUTHBEARER tokens (Java:
//! aws-msk-iam-auth).
//!
//! In both cases, the client signs an HTTP request for `kafka-cluster:Connect`, and passes it to the broker instead of
//! sending it. `credentials` finds the keys, `region` finds the region, and `presign` signs. `default_chain` offers the
//! same keys to kt's other AWS clients.

mod credentials;
pub(super) mod default_chain;
mod presign;
mod region;
#[cfg(test)]
mod tests;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use kt_formats::wire::jaas::JaasEntry;
use kt_formats::wire::login::{Conversation, Mechanism};
use kt_formats::wire::oauth::Token;
use kt_formats::wire::sasl::SaslError;
use reqsign_core::time::Timestamp;
use serde_json::{Map, Value, json};

use super::system;
use super::{Environment, classes};
use crate::error::ApiError;
use crate::props::Properties;
use credentials::Chain;
use presign::Presigned;

pub(super) const AWS_MSK_IAM: &str = "AWS_MSK_IAM";

const PROTOCOL_VERSION: &str = "2020_10_22";
const USER_AGENT: &str = concat!("kt/", env!("CARGO_PKG_VERSION"));

pub(crate) struct Iam {
    chain: Chain,
    /// The region in the names of the bootstrap servers.
    bootstrap_region: Option<String>,
    /// The Java class in `awsMskRegionProvider`. kt cannot run it, which is an error only if the region is not known.
    region_provider: Option<String>,
}

impl Iam {
    pub fn new(entry: &JaasEntry, props: &Properties, environment: &Environment) -> Result<Self, ApiError> {
        let servers = props.get("bootstrap.servers").unwrap_or_default().split(',');
        let bootstrap_region = servers
            .filter_map(|server| server.rsplit_once(':'))
            .find_map(|(host, _port)| region::in_host(host));

        Ok(Self {
            chain: Chain::new(entry, system::context(environment))?,
            bootstrap_region,
            region_provider: entry.option("awsMskRegionProvider").map(str::to_owned),
        })
    }

    /// Returns a token for OAUTHBEARER: the presigned URL, in Base64.
    pub fn token(&self) -> Result<Token, String> {
        let region = self.region()?;
        let host = format!("kafka.{region}.amazonaws.com");
        let credential = self.chain.current()?;

        let mut request = Presigned::new(&host, &region, &credential, Timestamp::now());
        request.parameters.push(("User-Agent", USER_AGENT.to_owned()));
        Ok(Token {
            value: URL_SAFE_NO_PAD.encode(format!("https://{host}?{}", request.query())),
            principal: presign::SERVICE.to_owned(),
            expires_ms: request.expires_seconds * 1000,
        })
    }

    /// Returns the region to sign for if the broker's host name does not contain one.
    fn region(&self) -> Result<String, String> {
        let context = self.chain.context();
        if let Some(region) = region::configured(context, self.chain.profile()) {
            return Ok(region);
        }
        if let Some(region) = &self.bootstrap_region {
            return Ok(region.clone());
        }

        if let Some(class) = &self.region_provider {
            let advice = "Set AWS_REGION to the region of the cluster";
            let error = classes::cannot_run(&format!("awsMskRegionProvider={class}"), advice);
            return Err(error.text().to_owned());
        }

        region::of_instance(context)
            .ok_or_else(|| "AWS region could not be resolved. Set AWS_REGION to the region of the cluster".into())
    }
}

impl Mechanism for Iam {
    fn name(&self) -> &'static str {
        AWS_MSK_IAM
    }

    fn prepare(&self) -> Result<(), SaslError> {
        self.chain.current().map(drop).map_err(SaslError)
    }

    fn remark(&self) -> Option<String> {
        self.chain.remark()
    }

    fn begin(&self, host: &str) -> Result<(Vec<u8>, Box<dyn Conversation>), SaslError> {
        let region = match region::in_host(host) {
            Some(region) => region,
            None => self.region().map_err(SaslError)?,
        };
        let credential = self.chain.current().map_err(SaslError)?;
        let request = Presigned::new(host, &region, &credential, Timestamp::now());

        // The first message is a JSON object with the signed parameters, under their names in lower case.
        let mut fields = Map::new();
        fields.insert("version".to_owned(), json!(PROTOCOL_VERSION));
        fields.insert("host".to_owned(), json!(host));
        fields.insert("user-agent".to_owned(), json!(USER_AGENT));
        for (name, value) in &request.parameters {
            fields.insert(name.to_ascii_lowercase(), json!(value));
        }

        let message = Value::Object(fields);
        Ok((message.to_string().into_bytes(), Box::new(Confirmation)))
    }
}

/// Checks the broker's response to a successful authentication. It has the protocol version and an id for AWS's
/// support.
struct Confirmation;

impl Conversation for Confirmation {
    fn respond(&mut self, message: &[u8]) -> Result<Option<Vec<u8>>, SaslError> {
        match serde_json::from_slice::<Value>(message) {
            Ok(response) if response["version"] == PROTOCOL_VERSION => Ok(None),
            _ => Err(SaslError(format!(
                "The broker did not confirm the authentication in version {PROTOCOL_VERSION} of {AWS_MSK_IAM}"
            ))),
        }
    }
}
