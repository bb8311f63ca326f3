//! What c29ec881 offered for reading and writing, on top of the client's consumer and producer. kt itself uses none of it.

pub mod lane;
pub mod names;
pub mod producer;
pub mod storage;
pub mod subscription;
pub mod trouble;
