//! Object streams, as in chapter 6 of the Java Object Serialization Specification.
//!
//! A stream is only data here: the name of a class never selects code that reads from the stream.

mod graph;
mod reader;
mod writer;

pub(crate) use graph::{Graph, Item, Node, Object};
pub(crate) use reader::Reader;
pub(crate) use writer::{Argument, write_stream, write_utf};

/// The memory that one response may take, once when parsed and once when decoded.
pub(crate) const MAX_BYTES: usize = 128 << 20;

/// How deeply objects may be nested, and how many superclasses a class may have.
pub(crate) const MAX_DEPTH: usize = 64;

/// The magic number and the version.
const HEADER: [u8; 4] = [0xac, 0xed, 0, 5];
const FIRST_HANDLE: u32 = 0x7e_0000;

mod tag {
    pub const NULL: u8 = 0x70;
    pub const REFERENCE: u8 = 0x71;
    pub const CLASS_DESC: u8 = 0x72;
    pub const OBJECT: u8 = 0x73;
    pub const STRING: u8 = 0x74;
    pub const ARRAY: u8 = 0x75;
    pub const CLASS: u8 = 0x76;
    pub const BLOCK_DATA: u8 = 0x77;
    pub const END_BLOCK_DATA: u8 = 0x78;
    pub const BLOCK_DATA_LONG: u8 = 0x7a;
    pub const EXCEPTION: u8 = 0x7b;
    pub const LONG_STRING: u8 = 0x7c;
    pub const PROXY_CLASS_DESC: u8 = 0x7d;
    pub const ENUM: u8 = 0x7e;
}

mod flag {
    pub const WRITE_METHOD: u8 = 1;
    pub const SERIALIZABLE: u8 = 2;
    pub const EXTERNALIZABLE: u8 = 4;
    pub const BLOCK_DATA: u8 = 8;
}

/// Why a stream could not be read to its end.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StreamError {
    #[error("the JMX connection was lost: {0}")]
    Io(#[from] std::io::Error),
    #[error("the JMX response is malformed: {0}")]
    Malformed(&'static str),
    #[error("the JMX response needs more than {} MiB", MAX_BYTES >> 20)]
    TooLarge,
    #[error("the JMX response is nested more than {MAX_DEPTH} levels deep")]
    TooDeep,
    #[error("the JVM could not send the value: {0}")]
    Aborted(crate::Exception),
}
