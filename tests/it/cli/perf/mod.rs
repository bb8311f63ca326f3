//! `kt perf-test` and Kafka's performance scripts.

mod extensions;
mod on_kafka;
mod producers;
mod scripts;
mod verdicts;
mod workloads;
