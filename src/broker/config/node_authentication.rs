//! The SASL settings of a listener that only the nodes of a cluster use. This is an internal of `kt`.

use super::{Props, SecurityProtocol};

/// All nodes authenticate as this user.
pub const USER: &str = "kt-node";

/// Configures both ends of `listener` for SASL/PLAIN.
pub fn require_on(props: &mut Props, listener: &str, password: &str) {
    let default_map = SecurityProtocol::ALL
        .map(|protocol| format!("{protocol}:{protocol}"))
        .join(",");
    let map = props
        .entry("listener.security.protocol.map".to_owned())
        .or_insert(default_map);
    *map = format!("{map},{listener}:SASL_PLAINTEXT");

    let scope = format!("listener.name.{}", listener.to_ascii_lowercase());
    let jaas = format!(
        "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{USER}\" \
         password=\"{password}\" user_{USER}=\"{password}\";"
    );
    props.insert(format!("{scope}.sasl.enabled.mechanisms"), "PLAIN".to_owned());
    props.insert(format!("{scope}.plain.sasl.jaas.config"), jaas);
}
