//! The part of `kt apply` and `kt export` that needs a schema registry.

use kt_apply::Fault;
use kt_apply::desired_state::DesiredState;
use kt_apply::schemas::{self, Step};
use kt_changes::plan::{Edit, Gate, Outcome};
use kt_client::ApiError;
use kt_client::props::Properties;
use kt_common::Names;
use kt_frame::records::registry::{self, URL};
use kt_frame::{CliError, CliResult};
use kt_schemas::client::{Client, ClientError};
use serde_json::Value;

#[derive(Debug)]
pub struct Schemas {
    client: Client,
    props: Properties,
    steps: Vec<Step>,
}

fn connect(props: &Properties, url: Option<&str>) -> CliResult<(Client, Properties)> {
    let mut props = props.clone();
    if let Some(url) = url {
        props.set(URL, url);
    }
    Ok((registry::connect_or_default(&mut props)?, props))
}

impl Schemas {
    /// The changes, and the schemas that the registry would refuse. `None` if the files are not about a registry.
    pub fn find(
        props: &Properties,
        url: Option<&str>,
        wanted: &DesiredState,
        prune: Option<&Names>,
    ) -> CliResult<Option<(Self, Vec<Fault>)>> {
        if wanted.subjects.is_empty() && prune.is_none() {
            return Ok(None);
        }
        let (client, props) = connect(props, url)?;
        let (steps, faults) = schemas::find(&client, wanted, prune)?;
        Ok(Some((Self { client, props, steps }, faults)))
    }

    /// The steps of a saved plan.
    pub fn of_saved(props: &Properties, url: Option<&str>, saved: &[Value]) -> CliResult<Self> {
        let steps = serde_json::from_value(saved.into());
        let (client, props) = connect(props, url)?;

        Ok(Self {
            client,
            props,
            steps: steps.map_err(|e| CliError::failed(format!("the schemas of the plan are damaged: {e}")))?,
        })
    }

    /// Where the registry differs from the files even after the steps, in a sentence each.
    pub fn remains(&self, wanted: &DesiredState) -> CliResult<Vec<String>> {
        Ok(schemas::overtaken(&self.client, wanted, &self.steps)?)
    }

    pub fn to_save(&self) -> CliResult<Vec<Value>> {
        let steps: Result<_, _> = self.steps.iter().map(serde_json::to_value).collect();
        Ok(steps.map_err(std::io::Error::from)?)
    }

    pub fn url(&self) -> &str {
        self.client.url()
    }

    /// What has changed since the steps were planned, in a sentence each.
    pub fn differences(&self) -> CliResult<Vec<String>> {
        Ok(Step::differences_of_all(&self.steps, &self.client)?)
    }

    pub fn edits(&self) -> Vec<Edit> {
        self.steps.iter().map(|step| step.edit.clone()).collect()
    }

    pub fn check_protection(&self) -> CliResult {
        if self.steps.is_empty() {
            Ok(())
        } else {
            registry::check_protection(&self.props)
        }
    }

    /// Stops after the first failure.
    pub fn apply(&self, gate: Option<&Gate>) -> Vec<Outcome> {
        let mut done: Vec<Outcome> = Vec::new();
        for step in &self.steps {
            let make = || step.apply(&self.client);
            let made = gate.map_or_else(make, |gate| {
                gate.around_unsure(vec![step.edit.clone()], make, ClientError::may_be_applied)
                    .map(drop)
            });
            let has_failed = made.is_err();
            done.push(Outcome {
                edit: step.edit.clone(),
                error: made.err().map(|e| ApiError::kafka(e.to_string())),
            });
            if has_failed {
                break;
            }
        }
        done
    }
}

/// Unless subjects are asked for by name, a cluster need not have a registry.
pub fn export(props: &Properties, url: Option<&str>, subjects: &Names, is_optional: bool) -> CliResult<Vec<Value>> {
    if is_optional && url.is_none() && registry::known_url(props).is_none() {
        return Ok(Vec::new());
    }
    Ok(schemas::export(&connect(props, url)?.0, subjects)?)
}
