//! What c29ec881 offered for reading and writing, on top of the client's follower and producer. kt itself uses none of it.

pub mod lane;
pub mod producer;
pub mod storage;
pub mod subscription;
pub mod trouble;
