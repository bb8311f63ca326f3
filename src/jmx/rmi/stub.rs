//! Where a remote object is: the serialized form of `java.rmi.server.RemoteObject`.

use kt_client::config::Address;

use crate::serialization::{Graph, Item};
use crate::{DecodeError, Error};

const TLS_FACTORY: &str = "javax.rmi.ssl.SslRMIClientSocketFactory";

type ObjectId = [u8; 22];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    pub address: Address,
    pub uses_tls: bool,
}

#[derive(Clone, Debug)]
pub struct Stub {
    pub endpoint: Endpoint,
    pub object_id: ObjectId,
}

impl Stub {
    pub fn registry(endpoint: Endpoint) -> Self {
        Self {
            endpoint,
            object_id: ObjectId::default(),
        }
    }

    pub fn decode(graph: &Graph, item: &Item) -> Result<Self, Error> {
        let mut object = graph.object(item)?;

        // A dynamic proxy keeps the reference in its invocation handler.
        if let Ok(handler) = object.field("h") {
            object = graph.object(handler)?;
        }

        let bytes: Vec<u8> = object.written_bytes().collect();
        let (address, object_id) = reference(&bytes).ok_or(DecodeError::Expected("an RMI stub"))?;

        let factory = object.written_objects().find_map(|item| graph.object(item).ok());
        let uses_tls = match factory {
            None => false,
            Some(factory) if factory.class.hierarchy().any(|class| class.name == TLS_FACTORY) => true,
            Some(factory) => return Err(Error::SocketFactory(factory.class.name.clone())),
        };

        Ok(Self {
            endpoint: Endpoint { address, uses_tls },
            object_id,
        })
    }
}

fn reference(bytes: &[u8]) -> Option<(Address, ObjectId)> {
    let rest = match split_utf(bytes)? {
        ("UnicastRef", rest) | ("UnicastRef2", [_, rest @ ..]) => rest,
        _ => return None,
    };
    let (host, rest) = split_utf(rest)?;
    let (port, rest) = rest.split_first_chunk()?;

    let address = Address {
        host: host.trim_matches(['[', ']']).to_owned(),
        port: u32::from_be_bytes(*port).try_into().ok()?,
    };
    Some((address, *rest.first_chunk()?))
}

fn split_utf(bytes: &[u8]) -> Option<(&str, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (text, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;

    Some((str::from_utf8(text).ok()?, rest))
}
