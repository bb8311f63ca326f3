//! Guarantees of the broker: what survives which failure.

mod bad_bytes;
mod churn;
mod durability;
mod failed_dir;
mod flush;
mod log_dirs;
mod memory;
mod nodes;
mod open_files;
mod producer_expiry;
mod quotas;
mod read_only;
mod restart;
mod secrets;
mod secure;
mod secure_aws;
mod secure_client;
mod secure_flags;
mod secure_java;
mod secure_kerberos;
mod secure_oauth;
mod sigkill;
mod soak;
mod storage_failure;
mod transactions;
mod truncation;
