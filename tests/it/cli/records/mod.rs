//! The tools that read and write records.

mod everyday;
mod find_records;
mod idle_consumer;
#[cfg(feature = "schemas")]
mod schema_files;
mod schemas;
