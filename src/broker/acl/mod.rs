//! Authorization (Kafka: `StandardAuthorizer`; KIP-11, KIP-290, KIP-801). The ACLs are stored in the cluster metadata,
//! and [`Authorizer`] evaluates them.

pub mod authorizer;
pub mod binding;
pub(crate) mod hosts;
pub mod image;
pub mod manage;
pub(crate) mod operation;

pub use authorizer::Authorizer;
pub use binding::{Acl, AclFilter};
pub use image::AclsImage;
