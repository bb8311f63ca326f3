//! Remote calls, as in chapter 10 of the Java RMI Specification (JRMP's stream protocol).

mod connection;
mod stub;

use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};

pub(crate) use connection::{Connection, Returned};
pub(crate) use stub::{Endpoint, Stub};

use crate::serialization::write_utf;

#[derive(Clone, Copy, Debug)]
pub enum Method {
    /// The registry's `lookup`. The registry still numbers its methods, as JDK 1.1 did.
    Lookup,
    /// Any other method, by its name and descriptor.
    Signature(&'static str),
}

impl Method {
    /// The operation number and the hash that identify the method in a call.
    fn id(self) -> Vec<u8> {
        const REGISTRY_INTERFACE_HASH: u64 = 0x4415_4dc9_d4e6_3bdf;

        let mut id = Vec::new();
        match self {
            Self::Lookup => {
                id.extend(2_i32.to_be_bytes());
                id.extend(REGISTRY_INTERFACE_HASH.to_be_bytes());
            }
            Self::Signature(signature) => {
                let mut text = Vec::new();
                write_utf(&mut text, signature);

                id.extend((-1_i32).to_be_bytes());
                id.extend(digest(&SHA1_FOR_LEGACY_USE_ONLY, &text).as_ref()[..8].iter().rev());
            }
        }
        id
    }

    fn is_void(self) -> bool {
        matches!(self, Self::Signature(signature) if signature.ends_with(")V"))
    }
}
