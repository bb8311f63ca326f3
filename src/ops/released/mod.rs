//! Keeps the public API of earlier releases (c29ec881) working. kt itself uses none of it.
//!
//! `names` has the old names of renamed items. The other modules have the old ways to read and write records, mostly as
//! thin wrappers around the consumer and the producer of `kt-client`.

pub mod lane;
pub mod names;
pub mod producer;
pub mod storage;
pub mod subscription;
pub mod trouble;
