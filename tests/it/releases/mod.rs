//! Following Kafka: `kt` has what the newest release defines, keeps what the one before did, and lets a later one decide.

mod dead_letters;
mod levels;
mod scripts;
mod surface;
