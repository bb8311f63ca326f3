//! The scripts of Kafka Connect and MirrorMaker.

pub(crate) mod connect_internal_topics;
pub mod connect_plugin_path;
pub mod connect_worker;
pub mod mirror_maker;
