//! What c29ec881 offered, with the errors of a Kafka client. kt itself uses none of it.

use std::path::Path;

use kt_client::ApiError;

use crate::{Count, Ending, Inventory, Job, Options, SchemaIds, Sequel, Source, Target, Watcher, With};

pub type Result<T = ()> = std::result::Result<T, ApiError>;

#[derive(Debug, Default)]
pub struct Report {
    pub counts: Vec<Count>,
    pub gaps: Vec<String>,
    pub failure: Option<ApiError>,
}

#[doc(hidden)]
impl Source {
    pub fn backup(dir: &Path) -> Result<Self> {
        Ok(Self::open_backup(dir)?)
    }

    pub async fn topics(&self) -> Result<Vec<String>> {
        Ok(self.list_topics().await?)
    }

    pub async fn inventory(&self, topics: &[String], with: With, tell: &dyn Fn(&str)) -> Result<Inventory> {
        Ok(self.survey(topics, with, tell).await?)
    }
}

#[doc(hidden)]
impl Job {
    pub async fn plan(
        source: Source,
        inventory: Inventory,
        target: Target,
        options: Options,
        tell: &dyn Fn(&str),
    ) -> Result<Self> {
        Ok(Self::prepare(source, inventory, target, options, None, tell).await?)
    }

    pub async fn run(
        self,
        ids: Vec<SchemaIds>,
        watcher: &dyn Watcher,
        stop: impl Future<Output = ()>,
    ) -> Result<Report> {
        let summary = self.execute(ids, None, watcher, Box::pin(stop)).await?;
        let failure = match summary.ending {
            Ending::Done | Ending::Stopped => None,
            Ending::Changed(Sequel { .. }) => Some(ApiError::kafka("the source has changed; run the copy again")),
            Ending::Failed(e) => Some(e.into()),
        };
        Ok(Report {
            counts: summary.counts,
            gaps: summary.gaps,
            failure,
        })
    }
}
