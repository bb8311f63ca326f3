//! HTTP over connections that somebody else opens, such as a tunnel.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::Arc;
use std::time::Duration;

use ureq::Error;
use ureq::config::Config;
use ureq::http::Uri;
use ureq::unversioned::resolver::{ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{Buffers, ConnectionDetails, Connector, LazyBuffers, NextTimeout, Transport};

pub trait Dial: std::fmt::Debug + Send + Sync {
    /// # Errors
    /// There is no connection within `limit`.
    fn dial(&self, host: &str, port: u16, limit: Duration) -> io::Result<TcpStream>;
}

#[derive(Clone, Debug)]
pub(super) struct Dialler(pub Arc<dyn Dial>);

/// The name may only resolve at the other end. ureq wants an address all the same.
impl Resolver for Dialler {
    fn resolve(&self, _: &Uri, _: &Config, _: NextTimeout) -> Result<ResolvedSocketAddrs, Error> {
        let mut unused = self.empty();
        unused.push((Ipv4Addr::LOCALHOST, 0).into());
        Ok(unused)
    }
}

impl Connector<()> for Dialler {
    type Out = Dialled;

    fn connect(&self, details: &ConnectionDetails, _: Option<()>) -> Result<Option<Dialled>, Error> {
        let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let port = details
            .uri
            .port_u16()
            .unwrap_or(if details.needs_tls() { 443 } else { 80 });
        Ok(Some(Dialled {
            stream: self
                .0
                .dial(host, port, limit(details.timeout).unwrap_or(Duration::MAX))?,
            buffers: LazyBuffers::new(details.config.input_buffer_size(), details.config.output_buffer_size()),
        }))
    }
}

/// ureq's own transport for TCP is private.
#[derive(Debug)]
pub(super) struct Dialled {
    stream: TcpStream,
    buffers: LazyBuffers,
}

fn limit(timeout: NextTimeout) -> Option<Duration> {
    timeout.not_zero().map(|time| *time)
}

fn failure(e: io::Error, timeout: NextTimeout) -> Error {
    match e.kind() {
        ErrorKind::WouldBlock | ErrorKind::TimedOut => Error::Timeout(timeout.reason),
        _ => e.into(),
    }
}

impl Transport for Dialled {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.buffers
    }

    fn transmit_output(&mut self, bytes: usize, timeout: NextTimeout) -> Result<(), Error> {
        self.stream.set_write_timeout(limit(timeout))?;
        self.stream
            .write_all(&self.buffers.output()[..bytes])
            .map_err(|e| failure(e, timeout))
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, Error> {
        // macOS refuses this once the server has closed, while its answer can still be read.
        let _ = self.stream.set_read_timeout(limit(timeout));
        let bytes = loop {
            match self.stream.read(self.buffers.input_append_buf()) {
                Err(e) if e.kind() == ErrorKind::Interrupted => {}
                read => break read.map_err(|e| failure(e, timeout))?,
            }
        };
        self.buffers.input_appended(bytes);
        Ok(bytes > 0)
    }

    fn is_open(&mut self) -> bool {
        let peeked = self
            .stream
            .set_nonblocking(true)
            .and_then(|()| self.stream.peek(&mut [0]));
        peeked.is_err_and(|e| e.kind() == ErrorKind::WouldBlock) && self.stream.set_nonblocking(false).is_ok()
    }
}
