//! A read-only JMX client that needs no JVM. It lists MBeans and reads their attributes, and cannot change anything.
//!
//! - `serialization` reads Java's object streams as plain data, with limits on size and depth.
//! - `value` interprets the JDK's classes in that data.
//! - `rmi` makes remote calls (JRMP), and `client` has the calls of JMX's RMI connector.
//! - `settings` reads the client properties `kt.jmx.*`.
#![warn(unused_crate_dependencies)]

#[cfg(test)]
use kt_test_env as _;

mod client;
mod error;
mod object_name;
mod rmi;
mod serialization;
mod service_url;
mod settings;
#[cfg(test)]
mod tests;
mod value;

pub use client::{Attribute, Client};
pub use error::{Error, Exception};
pub use object_name::{NameError, ObjectName};
pub use serialization::StreamError;
pub use service_url::{ServiceUrl, UrlError};
pub use settings::{BrokerPorts, Settings};
pub use value::{DecodeError, Value};
