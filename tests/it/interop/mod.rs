//! Other clients on `kt broker`, and `kt` compared with other clients.

mod data_dir;
mod data_dir_groups;
mod data_dir_transactions;
mod formatted_dir;
mod growing_out;
mod java;
mod java_groups;
mod java_partitioner;
mod java_transactions;
mod leader_moves;
mod librdkafka;
mod librdkafka_groups;
pub mod librdkafka_transactions;
mod mixed_cluster;
