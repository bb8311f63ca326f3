//! Which topics to read.

use std::fmt;
use std::sync::Arc;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_client::props::Properties;

#[derive(Clone, Debug)]
pub enum Topics {
    Named(String),
    Matching(Pattern),
}

type Test = dyn Fn(&str) -> Result<bool, String> + Send + Sync;

/// Selects topics by name. Kafka's internal topics count only with `exclude.internal.topics=false`.
#[derive(Clone)]
pub struct Pattern(Arc<Test>);

impl fmt::Debug for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Pattern").finish_non_exhaustive()
    }
}

impl Pattern {
    /// `matches` fails if it cannot decide.
    pub fn new(matches: impl Fn(&str) -> Result<bool, String> + Send + Sync + 'static) -> Self {
        Self(Arc::new(matches))
    }

    /// Returns the names that match now, sorted. `props` are a consumer's.
    ///
    /// # Errors
    /// The cluster does not answer, or the pattern cannot decide.
    pub async fn find(&self, admin: &Admin, props: &Properties) -> Result<Vec<String>, ApiError> {
        let excludes = props.get("exclude.internal.topics");
        let with_internal = excludes.is_some_and(|v| v.eq_ignore_ascii_case("false"));
        let mut names = Vec::new();
        for topic in admin.list_topics(with_internal).await? {
            if self.0(&topic.name).map_err(ApiError::kafka)? {
                names.push(topic.name);
            }
        }
        Ok(names)
    }
}
