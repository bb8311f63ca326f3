//! Scripts and courses that were written for Kafka.

mod jvm;
mod links;
mod older;
mod zookeeper;
