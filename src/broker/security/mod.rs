//! Who is on the other end of a connection: TLS, the names in certificates, and SASL logins.

pub(crate) mod authn;
pub(crate) mod jaas;
pub(crate) mod tls;
pub(crate) mod x500;
