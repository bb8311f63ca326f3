//! Records of Kafka's own topics. Generated, see `generator`.

pub mod control;
pub mod group;
pub mod metadata;
pub mod remote_log;
pub mod share;
pub mod txn;
