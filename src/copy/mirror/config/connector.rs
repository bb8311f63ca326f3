//! The flow of a connector in a Connect worker.

use kt_client::props::Properties;

use super::Flow;
use super::keys::{Keys, is_for_workers};
use crate::Result;
use crate::mirror::hosted::{Host, Role};

impl Flow {
    /// A connector's config has the keys that a file has for a flow.
    pub(in crate::mirror) fn of_connector(role: Role, config: &Properties, host: Host) -> Result<Self> {
        let source = config.get("source.cluster.alias").unwrap_or_default().trim();
        let target = config.get("target.cluster.alias").unwrap_or("target").trim();
        let mut props = Properties::new();
        props.set(format!("{source}->{target}.enabled"), "true");
        for (key, value) in config.iter().filter(|(key, _)| !is_for_workers(key)) {
            props.set(format!("{source}->{target}.{key}"), value.trim());
        }
        let keys = Keys::new(props);
        keys.refuse_classes()?;
        let mut flow = Self::new(&keys, source, target)?;
        flow.target.adopt(&host);
        flow.target.validate()?;
        if role != Role::Heartbeat {
            flow.source.validate()?;
        }
        if role == Role::Source {
            (flow.emit_checkpoints, flow.sync_groups) = (None, None);
        }
        flow.is_exactly_once = host.transactional_id.is_some();
        flow.source.prepare_reading(flow.is_exactly_once);
        flow.codec = flow.target.codec();
        flow.offsets.replication_factor = -1;
        if let Some(topic) = &host.offsets_topic {
            flow.offsets.name.clone_from(topic);
        }
        flow.host = Some(host);
        Ok(flow)
    }
}
