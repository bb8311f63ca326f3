//! Lets a command ask each question once. `net::readings` keeps the responses.

use std::collections::HashMap;
use std::sync::Arc;

use kt_formats::boxed;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::messages::{DescribeConfigsResponse, MetadataResponse};

use super::{Admin, ConfigResource, DescribeConfigsOptions};
use crate::error::ApiError;
use crate::net::readings::FirstResponses;
use crate::net::router::Target;

impl Admin {
    /// Returns the same client for a command that begins now. Until its first change, a request that it repeats within
    /// ten seconds gets the earlier response. So it must [forget](Self::forget_readings) before it polls.
    #[doc(hidden)]
    #[must_use]
    pub fn reading_once(self) -> Admin {
        Admin {
            router: self.router.reading_once(),
            ..self
        }
    }

    /// Whether a request that is sent early spares the same request later.
    #[doc(hidden)]
    pub fn keeps_readings(&self) -> bool {
        self.router.readings().is_some()
    }

    /// Makes the next requests ask the cluster again.
    #[doc(hidden)]
    pub fn forget_readings(&self) {
        self.router.forget_readings();
    }

    /// Returns the metadata of these topics, if the command's first response has all of them.
    ///
    /// # Errors
    /// No node responds. The error names the `call`.
    #[doc(hidden)]
    #[boxed]
    pub async fn known_metadata<'a>(
        &'a self,
        call: &'static str,
        names: &'a [&'a str],
    ) -> Result<Option<MetadataResponse>, ApiError> {
        let Some(first) = self.first_responses(call).await? else {
            return Ok(None);
        };

        let mut metadata = first.metadata.clone();
        let mut by_name = HashMap::new();
        for topic in std::mem::take(&mut metadata.topics) {
            by_name.extend(topic.name.clone().map(|name| (name.to_string(), topic)));
        }

        for name in names {
            match by_name.get(*name) {
                Some(topic) if is_settled(topic.error_code) => metadata.topics.push(topic.clone()),
                _ => return Ok(None),
            }
        }
        Ok(Some(metadata))
    }

    /// Like [`Self::known_metadata`], for configs.
    #[doc(hidden)]
    #[boxed]
    pub async fn known_configs<'a>(
        &'a self,
        resources: &'a [ConfigResource],
        options: DescribeConfigsOptions,
    ) -> Result<Option<DescribeConfigsResponse>, ApiError> {
        let first = self.first_responses("describeConfigs").await?;
        let Some(configs) = first.as_ref().and_then(|first| first.configs.as_ref()) else {
            return Ok(None);
        };
        if options.include_documentation {
            return Ok(None);
        }

        let mut response = DescribeConfigsResponse::default();
        for resource in resources {
            let found = configs.results.iter().find(|result| {
                result.resource_type == resource.resource_type as i8 && result.resource_name.as_str() == resource.name
            });

            match found {
                Some(result) if is_settled(result.error_code) => response.results.push(result.clone()),
                _ => return Ok(None),
            }
        }

        if !options.include_synonyms {
            let entries = response.results.iter_mut().flat_map(|result| &mut result.configs);
            entries.for_each(|entry| entry.synonyms.clear());
        }
        Ok(Some(response))
    }

    async fn first_responses(&self, call: &'static str) -> Result<Option<Arc<FirstResponses>>, ApiError> {
        let Some(readings) = self.router.readings() else {
            return Ok(None);
        };
        self.view(&self.spec(call, Target::Any)).await?;

        // They come from a bootstrap server. A cluster whose advertised brokers cannot be reached must not look usable.
        match readings.first() {
            Some(first) if self.any_connection().await.is_ok() => Ok(Some(first)),
            _ => Ok(None),
        }
    }
}

/// Whether a second request would get the same error code.
fn is_settled(code: i16) -> bool {
    matches!(
        ErrorCode::from(code),
        ErrorCode::NONE | ErrorCode::UNKNOWN_TOPIC_OR_PARTITION | ErrorCode::TOPIC_AUTHORIZATION_FAILED
    )
}
