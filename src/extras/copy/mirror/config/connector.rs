//! Builds a flow from the config of a connector that runs in a Kafka Connect worker.

use kt_client::props::Properties;

use super::Flow;
use super::keys::{Keys, is_for_workers};
use crate::mirror::Result;
use crate::mirror::hosted::{Host, Role};

impl Flow {
    /// A connector's config has the same keys as a flow in `mm2.properties`, without the prefix `a->b.`. So this adds
    /// the prefix, parses the result like a file, and then applies the worker's settings.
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

        flow.target.use_worker_clients(&host);
        flow.target.validate()?;
        // The heartbeat connector only writes to the target, so it needs no settings for the source.
        if role != Role::Heartbeat {
            flow.source.validate()?;
        }

        // Translating group offsets is the work of the checkpoint connector.
        if role == Role::Source {
            flow.emit_checkpoints = None;
            flow.sync_groups = None;
        }

        flow.is_exactly_once = host.transactional_id.is_some();
        flow.source.prepare_reading(flow.is_exactly_once);
        flow.codec = flow.target.codec();

        // The replication factor -1 stands for the broker's default.
        flow.offsets.replication_factor = -1;
        if let Some(topic) = &host.offsets_topic {
            flow.offsets.name.clone_from(topic);
        }

        flow.host = Some(host);
        Ok(flow)
    }
}
