//! Plain connections on systems without Linux's `sendfile`.

impl crate::net::response::Connection for tokio::net::TcpStream {}
