//! Selects the topics that a consumer reads, by name or by pattern.

use std::fmt;
use std::sync::Arc;

use crate::ApiError;
use crate::admin::Admin;
use crate::props::Properties;

#[derive(Clone, Debug)]
pub enum Topics {
    Named(String),
    Matching(Pattern),
}

type Predicate = dyn Fn(&str) -> Result<bool, String> + Send + Sync;

/// Selects the topics whose names satisfy a predicate. Kafka's internal topics are only considered with
/// `exclude.internal.topics=false`.
#[derive(Clone)]
pub struct Pattern(Arc<Predicate>);

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pattern").finish_non_exhaustive()
    }
}

impl Pattern {
    /// `matches` returns an error message if it cannot evaluate a name.
    pub fn new(matches: impl Fn(&str) -> Result<bool, String> + Send + Sync + 'static) -> Self {
        Self(Arc::new(matches))
    }

    pub(super) fn matches(&self, name: &str) -> Result<bool, ApiError> {
        self.0(name).map_err(ApiError::kafka)
    }

    /// Returns the names that match now, sorted. `props` are consumer properties.
    ///
    /// # Errors
    /// The cluster does not respond, or the pattern fails on a name.
    pub async fn find(&self, admin: &Admin, props: &Properties) -> Result<Vec<String>, ApiError> {
        let mut names = Vec::new();
        for topic in admin.list_topics(includes_internal(props)).await? {
            if self.matches(&topic.name)? {
                names.push(topic.name);
            }
        }
        Ok(names)
    }
}

pub(super) fn includes_internal(props: &Properties) -> bool {
    let excludes = props.get("exclude.internal.topics");
    excludes.is_some_and(|v| v.eq_ignore_ascii_case("false"))
}
