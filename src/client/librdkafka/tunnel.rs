//! Gives librdkafka TLS, SASL and routes (`--via`, `--map`). It is built without them, so that kt has only one
//! implementation of security. It also keeps librdkafka from connecting to another cluster.
//!
//! librdkafka's connect callback replaces each new socket with one end of a socket pair. The tunnel's thread opens the
//! real connection, and relays the bytes between it and the other end, as `kt proxy` does.
//!
//! ```text
//! librdkafka <-- plaintext, socket pair --> tunnel thread <-- TLS and SASL, TCP --> broker
//! ```
//!
//! A direct plaintext connection needs only the check of its cluster id. The callback waits for that, and *hands over* the
//! connection to librdkafka, so that its bytes are not copied. If the broker is too slow for that, it is relayed.
//!
//! When the client closes, the tunnel *drains*: it waits until its connections have passed on their last bytes.

use std::ffi::{CStr, c_char, c_int, c_void};
use std::io;
use std::net::{SocketAddr, SocketAddrV6, TcpStream};
use std::slice;
use std::sync::Arc;
use std::sync::mpsc::SyncSender;
use std::thread::JoinHandle;
use std::time::Duration;

use kt_formats::wire::login::SendRequest;
use parking_lot::Mutex;
use rdkafka::client::{Client, ClientContext};
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::{CallbackErrors, DataContext, local};
use crate::config::{Address, parse_address};
use crate::diagnostics::dependencies;
use crate::error::ApiError;
use crate::net::conn::{ConnSettings, Handshake, connect_socket, connect_tcp, unreachable};
use crate::net::metadata::TopicScope;
use crate::net::probe::Servers;
use crate::net::reach::Observer;
use crate::net::relay::{self, Renewal};
use crate::net::route::Route;

/// How long the last bytes of a closed client may take to reach the brokers.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);
/// The timeout if those bytes may be records sent with `acks=0`. It is the default of `delivery.timeout.ms`.
const RECORDS_DRAIN_TIMEOUT: Duration = Duration::from_secs(120);

/// How long the connect callback waits for a nearby broker. It blocks a thread that the closing client has to join.
const HAND_OVER_TIMEOUT: Duration = Duration::from_millis(500);
/// Every broker that has record batches knows this version of Metadata, so no ApiVersions request has to come first.
const METADATA_VERSION: i16 = 4;

/// Settings for the connections of a [`Tunnel`].
#[derive(Clone, Debug)]
pub(super) struct TunnelSettings {
    pub servers: Servers,
    pub route: Route,
    /// Limits TCP connection, TLS handshake and authentication together, as in librdkafka.
    pub setup_timeout: Duration,
    /// With `acks=0`, a producer considers records delivered as soon as they have entered the tunnel.
    pub has_unacknowledged_records: bool,
    /// Whether connections have TLS, SASL or a route.
    pub needs_relay: bool,
    /// Whether a connection is refused if it leads to another cluster than the command's first one.
    pub checks_cluster: bool,
}

/// The thread that relays a client's connections. Dropping it waits until the last bytes are sent.
#[derive(Debug)]
pub(super) struct Tunnel {
    requests: Option<mpsc::UnboundedSender<ConnectRequest>>,
    thread: Option<JoinHandle<()>>,
    may_hand_over: bool,
}

/// A connection that librdkafka wants to open. `local` is the tunnel's end of the socket pair.
struct ConnectRequest {
    local: local::NewStream,
    /// The IP address to which librdkafka has resolved `address`, the broker's host name and port.
    resolved: SocketAddr,
    address: Address,
    /// Takes the checked connection for as long as the connect callback waits for it.
    hand_over: Option<SyncSender<TcpStream>>,
}

/// A connection that librdkafka may use.
struct Opened {
    handshake: Handshake,
    renewal: Option<Renewal>,
    /// A second handle of the socket, if it can be handed over.
    socket: Option<TcpStream>,
}

impl Tunnel {
    pub fn start(settings: TunnelSettings, callback_errors: Arc<Mutex<CallbackErrors>>) -> io::Result<Self> {
        let may_hand_over = local::CAN_ADOPT && !settings.needs_relay;
        let (requests, incoming) = mpsc::unbounded_channel();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let thread = std::thread::Builder::new().name("tunnel".into()).spawn(move || {
            runtime.block_on(serve(incoming, Arc::new(settings), callback_errors));
            // Do not wait for a token request that is still running.
            runtime.shutdown_background();
        })?;
        Ok(Self {
            requests: Some(requests),
            thread: Some(thread),
            may_hand_over,
        })
    }

    /// Replaces `fd`, a socket that is not connected yet, with a tunnel to the broker at `address`.
    fn open(&self, fd: c_int, resolved: SocketAddr, address: Address, observer: &Observer) -> io::Result<()> {
        // The channel has no buffer, so a connection is either taken here, or stays with the tunnel.
        let (hand_over, handed_over) = std::sync::mpsc::sync_channel(0);
        let request = ConnectRequest {
            local: local::replace(fd, resolved)?,
            resolved,
            address,
            hand_over: self.may_hand_over.then_some(hand_over),
        };

        let requests = self.requests.as_ref().ok_or(io::ErrorKind::NotConnected)?;
        requests.send(request).map_err(|_| io::ErrorKind::NotConnected)?;

        match handed_over.recv_timeout(HAND_OVER_TIMEOUT + observer.time_to_connect()) {
            Ok(socket) => local::adopt(fd, &socket),
            Err(_) => Ok(()),
        }
    }
}

impl Drop for Tunnel {
    fn drop(&mut self) {
        // Closing the channel makes the thread drain its connections and end.
        self.requests = None;
        if let Some(thread) = self.thread.take() {
            // A panic has already been printed.
            let _ = thread.join();
        }
    }
}

/// Opens a connection for each request. Once the client is closed, waits for the connections to drain.
async fn serve(
    mut requests: mpsc::UnboundedReceiver<ConnectRequest>,
    settings: Arc<TunnelSettings>,
    callback_errors: Arc<Mutex<CallbackErrors>>,
) {
    let mut connections = JoinSet::new();
    while let Some(request) = requests.recv().await {
        connections.spawn(connect_and_relay(request, settings.clone(), callback_errors.clone()));
        // Remove the connections that have ended, so that the set does not keep growing.
        while connections.try_join_next().is_some() {}
    }

    let drained = async { while connections.join_next().await.is_some() {} };
    let timeout = if settings.has_unacknowledged_records {
        RECORDS_DRAIN_TIMEOUT
    } else {
        DRAIN_TIMEOUT
    };

    if tokio::time::timeout(timeout, drained).await.is_err() {
        let text = format!("no response within {} seconds", timeout.as_secs());
        callback_errors.lock().drain_error = Some(ApiError::timeout(text));
    }
}

/// Opens a connection and relays it until it closes. If that fails, librdkafka sees it closed and tries again.
async fn connect_and_relay(
    request: ConnectRequest,
    settings: Arc<TunnelSettings>,
    callback_errors: Arc<Mutex<CallbackErrors>>,
) {
    let Ok(local) = local::Stream::from_std(request.local) else {
        return;
    };

    // librdkafka keeps reconnecting, and would repeat a password that has been rejected.
    let observer = callback_errors.lock().observer.clone();
    if observer.rejected_credentials().is_some() {
        return;
    }

    let opening = connect_to_broker(request.resolved, &request.address, &settings, &observer);
    let opened = match tokio::time::timeout(settings.setup_timeout, opening).await {
        Ok(opened) => opened,
        Err(_) => Err(unreachable(&request.address, "timed out")),
    };

    match opened {
        Ok(Opened {
            handshake,
            renewal,
            socket,
        }) => {
            callback_errors.lock().has_connected = true;

            if let Some((hand_over, socket)) = request.hand_over.zip(socket)
                && hand_over.send(socket).is_ok()
            {
                return;
            }

            let must_drain = settings.has_unacknowledged_records;
            if let Err(e) = relay::run(Box::new(local), handshake, renewal, must_drain).await {
                callback_errors.lock().drain_error = Some(e);
            }
        }
        // Only this broker's address may have been reused. The observer's listener finds out if the cluster is gone.
        Err(e) if e.is_other_cluster() => {}
        Err(e) => {
            observer.connection_failed(&request.address, &settings.route, &e);

            // A password that no broker has accepted yet is probably wrong, and must not be sent again.
            let mut errors = callback_errors.lock();
            let may_be_one_broker = e.is_tls() || (e.is_authentication() && errors.has_connected);
            if !may_be_one_broker || observer.is_awaited() {
                errors.add_failed_connection(e);
            } else if errors.fatal.is_none() {
                tokio::spawn(fail_if_needed(settings, callback_errors.clone()));
            }
        }
    }
}

/// librdkafka connects to brokers that it does not need, and does not say what a connection is for. So after a broker has
/// refused one, this asks those that the client depends on, and ends the client only if they refuse, too.
async fn fail_if_needed(settings: Arc<TunnelSettings>, callback_errors: Arc<Mutex<CallbackErrors>>) {
    let observer = Observer::default();
    observer.started(&settings.servers, &settings.route);

    let needs = callback_errors.lock().needs.clone();
    if let Some(refusal) = dependencies::find_refusal(&observer, &settings.servers, &needs).await {
        callback_errors.lock().add(refusal);
    }
}

/// Opens an encrypted and authenticated connection, and checks its cluster.
async fn connect_to_broker(
    resolved: SocketAddr,
    address: &Address,
    settings: &TunnelSettings,
    observer: &Observer,
) -> Result<Opened, ApiError> {
    let tcp = if settings.route.is_direct() {
        connect_socket(resolved, address).await?
    } else {
        connect_tcp(&settings.route, address, settings.setup_timeout).await?
    };

    let socket = if settings.needs_relay {
        None
    } else {
        local::duplicate(&tcp).ok()
    };

    let ConnSettings {
        security, client_id, ..
    } = &settings.servers.settings;
    let (mut handshake, renewal) = relay::secure(tcp, address, security, client_id).await?;

    if settings.checks_cluster {
        let request = TopicScope::NamedOrNew(&[]).request(METADATA_VERSION);
        let response = handshake.send_request(&request, METADATA_VERSION).await?;

        if let Some(id) = &response.cluster_id {
            observer.admit_cluster(&settings.servers.addresses, address, id)?;
        }
    }

    Ok(Opened {
        handshake,
        renewal,
        socket,
    })
}

/// A client context whose connections can be tunnelled.
pub trait Tunnelled: ClientContext {
    fn data(&self) -> &DataContext;
}

impl Tunnelled for DataContext {
    fn data(&self) -> &DataContext {
        self
    }
}

/// Sends all connections of `client` through the tunnel of its context. Must be called before the client knows a
/// broker: `servers` are added here.
pub(super) fn attach<C: Tunnelled>(client: &Client<C>, servers: &str, route: &Route) -> Result<(), ApiError> {
    let servers = std::ffi::CString::new(servers).map_err(|e| ApiError::config(e.to_string()))?;
    let native = client.native_ptr();
    // SAFETY: the client is alive. `rd_kafka_conf` returns its own configuration, which rdkafka offers no way to change
    // before creation. Only the threads of brokers read the callback, and the first broker is added after this.
    unsafe {
        let conf = rdkafka_sys::rd_kafka_conf(native).cast_mut();
        rdkafka_sys::rd_kafka_conf_set_connect_cb(conf, Some(on_connect::<C>));
        if !route.is_direct() {
            rd_kafka_conf_set_resolve_cb(conf, on_resolve);
        }
        rdkafka_sys::rd_kafka_brokers_add(native, servers.as_ptr());
    }
    Ok(())
}

type Resolve = unsafe extern "C" fn(
    *const c_char,
    *const c_char,
    *const local::AddrInfo,
    *mut *mut local::AddrInfo,
    *mut c_void,
) -> c_int;

// rdkafka-sys has no binding for it.
unsafe extern "C" {
    fn rd_kafka_conf_set_resolve_cb(conf: *mut rdkafka_sys::RDKafkaConf, resolve: Resolve);
}

/// librdkafka's resolver callback for routed connections. librdkafka only connects to names that resolve, but a routed
/// name may not resolve on this machine. So every name gets the loopback address, which the tunnel then ignores.
unsafe extern "C" fn on_resolve(
    host: *const c_char,
    port: *const c_char,
    hints: *const local::AddrInfo,
    found: *mut *mut local::AddrInfo,
    _: *mut c_void,
) -> c_int {
    // SAFETY: librdkafka passes the arguments of `getaddrinfo`, or no host and an earlier result to free.
    unsafe {
        if host.is_null() {
            local::freeaddrinfo(*found);
            return 0;
        }
        // Without flags, this also works on a machine that has only IPv6.
        let hints = local::AddrInfo { ai_flags: 0, ..*hints };
        local::getaddrinfo(c"127.0.0.1".as_ptr().cast(), port.cast(), &raw const hints, found)
    }
}

/// librdkafka's connect callback. Returns 0 or an errno.
unsafe extern "C" fn on_connect<C: Tunnelled>(
    fd: c_int,
    sockaddr: *const libc::sockaddr,
    length: c_int,
    node: *const c_char,
    context: *mut c_void,
) -> c_int {
    // SAFETY: rdkafka passes the client's context, which outlives the broker threads.
    let context = unsafe { &*context.cast::<C>() };
    let length = usize::try_from(length).unwrap_or(0);
    // SAFETY: librdkafka passes an address of this length and a null-terminated `HOST:PORT`.
    let (sockaddr_bytes, node) = unsafe { (slice::from_raw_parts(sockaddr.cast(), length), CStr::from_ptr(node)) };

    let Some(resolved) = socket_addr(sockaddr_bytes) else {
        return libc::EINVAL;
    };
    let Ok(address) = parse_address(&node.to_string_lossy()) else {
        return libc::EINVAL;
    };
    let Some(tunnel) = &context.data().tunnel else {
        return libc::EINVAL;
    };

    match tunnel.open(fd, resolved, address, &context.data().observer()) {
        Ok(()) => 0,
        Err(e) => e.raw_os_error().unwrap_or(libc::EIO),
    }
}

/// Reads C's `sockaddr_in` (16 bytes) or `sockaddr_in6` (28 bytes). The length tells them apart, because the first two
/// bytes, which have the address family, differ between systems.
///
/// ```text
/// sockaddr_in:   0 family | 2 port | 4 address
/// sockaddr_in6:  0 family | 2 port | 4 flow info | 8 address | 24 scope id
/// ```
fn socket_addr(bytes: &[u8]) -> Option<SocketAddr> {
    let port = u16::from_be_bytes(*bytes.get(2..)?.first_chunk()?);
    match bytes.len() {
        16 => {
            let ip: [u8; 4] = *bytes[4..].first_chunk()?;
            Some(SocketAddr::from((ip, port)))
        }
        28 => {
            let ip: [u8; 16] = *bytes[8..].first_chunk()?;
            let flow = u32::from_ne_bytes(*bytes[4..].first_chunk()?);
            let scope = u32::from_ne_bytes(*bytes[24..].first_chunk()?);
            Some(SocketAddrV6::new(ip.into(), port, flow, scope).into())
        }
        _ => None,
    }
}
