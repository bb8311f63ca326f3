//! Registered brokers and controllers (Kafka: `BrokerRegistration`, `ControllerRegistration`).

use std::fmt;

use kt_formats::internal_topic::record::metadata::register_broker_record::{BrokerEndpoint, BrokerFeature};
use kt_formats::internal_topic::record::metadata::{
    BrokerRegistrationChangeRecord, RegisterBrokerRecord, RegisterControllerRecord,
};

use super::values::{Id, JavaList, ids, write_joined};

/// A registered broker, with later changes applied.
#[derive(Debug, Clone)]
pub struct Broker(pub RegisterBrokerRecord);

#[derive(Debug, Clone)]
pub struct Controller(pub RegisterControllerRecord);

impl Broker {
    /// Checks that a change is for this registration and not for an earlier one.
    pub fn check_epoch(&self, epoch: i64) -> Result<(), String> {
        if epoch == self.0.broker_epoch {
            return Ok(());
        }
        Err(format!(
            "the change of broker {} is for epoch {epoch}, but the broker's epoch is {}",
            self.0.broker_id, self.0.broker_epoch
        ))
    }

    pub fn set_fenced(&mut self, fenced: bool) {
        self.0.fenced = fenced;
    }

    pub fn apply(&mut self, change: BrokerRegistrationChangeRecord) -> Result<(), String> {
        let broker = &mut self.0;
        broker.fenced = match change.fenced {
            0 => broker.fenced,
            1 => true,
            -1 => false,
            other => return Err(format!("unknown value for fenced field: {other}")),
        };
        broker.in_controlled_shutdown = match change.in_controlled_shutdown {
            0 => broker.in_controlled_shutdown,
            1 => true,
            other => return Err(format!("unknown value for inControlledShutdown field: {other}")),
        };
        if !change.log_dirs.is_empty() {
            broker.log_dirs = change.log_dirs;
        }
        broker.cordoned_log_dirs = change.cordoned_log_dirs.or(broker.cordoned_log_dirs.take());
        Ok(())
    }
}

impl fmt::Display for Broker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let broker = &self.0;
        let mut directories = ids(&broker.log_dirs);
        directories.sort_unstable();
        write!(
            f,
            "BrokerRegistration(id={}, epoch={}, incarnationId={}",
            broker.broker_id,
            broker.broker_epoch,
            Id::from(broker.incarnation_id)
        )?;
        write_sorted(f, broker.end_points.clone(), broker.features.clone())?;
        match &broker.rack {
            Some(rack) => write!(f, ", rack=Optional[{rack}]")?,
            None => f.write_str(", rack=Optional.empty")?,
        }
        write!(
            f,
            ", fenced={}, inControlledShutdown={}, isMigratingZkBroker={}, directories={}, cordonedDirectories=",
            broker.fenced,
            broker.in_controlled_shutdown,
            broker.is_migrating_zk_broker,
            JavaList(&directories)
        )?;
        match &broker.cordoned_log_dirs {
            Some(cordoned) => write!(f, "{})", JavaList(&ids(cordoned))),
            None => f.write_str("null)"),
        }
    }
}

impl fmt::Display for Controller {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let controller = self.0.clone();
        write!(
            f,
            "ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}",
            controller.controller_id,
            Id::from(controller.incarnation_id),
            controller.zk_migration_ready
        )?;
        let end_points = controller.end_points.into_iter().map(Into::into);
        let features = controller.features.into_iter().map(Into::into);
        write_sorted(f, end_points.collect(), features.collect())?;
        f.write_str(")")
    }
}

/// Prints listeners and features sorted by name.
fn write_sorted(
    f: &mut fmt::Formatter<'_>,
    mut end_points: Vec<BrokerEndpoint>,
    mut features: Vec<BrokerFeature>,
) -> fmt::Result {
    end_points.sort_by(|a, b| a.name.cmp(&b.name));
    features.sort_by(|a, b| a.name.cmp(&b.name));
    f.write_str(", listeners=[")?;
    write_joined(f, end_points.iter().map(end_point), ", ")?;
    f.write_str("], supportedFeatures={")?;
    write_joined(f, features.iter().map(feature), ", ")?;
    f.write_str("}")
}

fn end_point(end_point: &BrokerEndpoint) -> String {
    // Kafka's ids of `SecurityProtocol`.
    let protocol = match end_point.security_protocol {
        0 => "PLAINTEXT",
        1 => "SSL",
        2 => "SASL_PLAINTEXT",
        3 => "SASL_SSL",
        _ => "null",
    };
    format!(
        "Endpoint(listenerName='{}', securityProtocol={protocol}, host='{}', port={})",
        end_point.name, end_point.host, end_point.port
    )
}

fn feature(feature: &BrokerFeature) -> String {
    let (name, min, max) = (
        &feature.name,
        feature.min_supported_version,
        feature.max_supported_version,
    );
    match max {
        _ if max == min => format!("{name}: {min}"),
        i16::MAX => format!("{name}: {min}+"),
        _ => format!("{name}: {min}-{max}"),
    }
}
