//! Bindings to MIT Kerberos's GSS-API (RFC 2744).
//!
//! The library is loaded at the first authentication, so that kt builds and runs without it. The existing wrapper
//! crates cannot do that, because they link to the library.
//!
//! An authentication loads the library with [`api()`], gets a [`Credential`] and the [`Name`] of the broker's service,
//! and then exchanges tokens through a [`Context`]. Those three types own a handle of the library, and release it when
//! they are dropped.
#![allow(unsafe_code, reason = "it calls the Kerberos library")]

use std::ffi::{CString, c_char, c_int, c_void};
use std::ptr::{null, null_mut};
use std::sync::LazyLock;
use std::time::Duration;

use libloading::Library;
use parking_lot::RwLock;

const LIBRARIES: &[&str] = if cfg!(target_os = "macos") {
    // The system's own library is Heimdal, which cannot log in with a keytab through this interface.
    &[
        "/opt/homebrew/opt/krb5/lib/libgssapi_krb5.dylib",
        "/usr/local/opt/krb5/lib/libgssapi_krb5.dylib",
    ]
} else if cfg!(windows) {
    &["gssapi64.dll"]
} else {
    &["libgssapi_krb5.so.2"]
};

const IS_STATIC: bool = cfg!(all(target_os = "linux", target_feature = "crt-static"));

/// `GSS_C_INITIATE`: the credential is for a client.
const INITIATE: c_int = 1;
/// `GSS_C_GSS_CODE`. Every call has two results: a major status from the GSS-API, and a minor status from Kerberos.
const MAJOR_STATUS: c_int = 1;
/// `GSS_C_MECH_CODE`
const MINOR_STATUS: c_int = 2;
/// `GSS_S_CONTINUE_NEEDED`: the bit of a major status that asks for another token from the server.
const CONTINUE_NEEDED: u32 = 1;
/// The bits of a major status that mean an error. The lower bits only add information.
const ERROR_BITS: u32 = 0xffff_0000;
/// `GSS_C_MUTUAL_FLAG`: the server has to authenticate too.
const MUTUAL_AUTHENTICATION: u32 = 2;
/// `GSS_C_SEQUENCE_FLAG`: messages that are out of order are detected.
const IN_SEQUENCE: u32 = 8;
/// `GSS_C_INTEG_FLAG`: messages can be signed.
const INTEGRITY: u32 = 32;
/// What the client requests for a security context.
const FLAGS: u32 = MUTUAL_AUTHENTICATION | IN_SEQUENCE | INTEGRITY;
/// Requests the default lifetime for a credential or a context.
const DEFAULT_LIFETIME: u32 = 0;

/// An opaque pointer to a name, a credential, a context or an OID.
type Handle = *mut c_void;

/// `gss_buffer_desc`
#[repr(C)]
struct Buffer {
    length: usize,
    value: *mut c_void,
}

impl Buffer {
    /// A buffer for the library to read. It is valid as long as `bytes` is.
    fn of(bytes: &[u8]) -> Self {
        Self {
            length: bytes.len(),
            value: bytes.as_ptr().cast_mut().cast(),
        }
    }

    /// A buffer for the library to fill.
    fn empty() -> Self {
        Self {
            length: 0,
            value: null_mut(),
        }
    }
}

/// `gss_key_value_element_desc`
#[repr(C)]
struct StoreEntry {
    key: *const c_char,
    value: *const c_char,
}

/// `gss_key_value_set_desc`: the settings that say where the library finds and keeps credentials.
#[repr(C)]
struct Store {
    count: u32,
    entries: *const StoreEntry,
}

/// Declares the library's functions as fields of `Api`. Each function returns the major status, and writes the minor
/// status to its first parameter, which the list omits.
macro_rules! api {
    ($($name:ident($($parameter:ty),*);)*) => {
        pub(super) struct Api {
            $($name: unsafe extern "system" fn(*mut u32, $($parameter),*) -> u32,)*
            library: Library,
        }

        impl Api {
            fn load(file: &str) -> Result<Self, libloading::Error> {
                // SAFETY: the library may be loaded at any time, the signatures are those of its headers, and it stays
                // loaded as long as the pointers exist.
                unsafe {
                    let library = Library::new(file)?;
                    Ok(Self { $($name: *library.get(stringify!($name))?,)* library })
                }
            }
        }
    };
}

api! {
    gss_import_name(*const Buffer, Handle, *mut Handle);
    gss_acquire_cred_from(Handle, u32, Handle, c_int, *const Store, *mut Handle, *mut Handle, *mut u32);
    gss_init_sec_context(
        Handle, *mut Handle, Handle, Handle, u32, u32, Handle, *const Buffer,
        *mut Handle, *mut Buffer, *mut u32, *mut u32
    );
    gss_unwrap(Handle, *const Buffer, *mut Buffer, *mut c_int, *mut u32);
    gss_wrap(Handle, c_int, u32, *const Buffer, *mut c_int, *mut Buffer);
    gss_display_status(u32, c_int, Handle, *mut u32, *mut Buffer);
    gss_release_buffer(*mut Buffer);
    gss_release_name(*mut Handle);
    gss_release_cred(*mut Handle);
    gss_delete_sec_context(*mut Handle, *mut Buffer);
}

/// An error of the library.
#[derive(Debug)]
pub(super) struct Error {
    pub text: String,
    pub cause: Cause,
}

/// The kinds of error that need their own advice or backoff.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    KdcUnreachable,
    /// `krb5.conf` is malformed, or lacks the default realm or a realm's KDC.
    Config,
    WrongKey,
    Revoked,
    ClockSkew,
    Other,
}

impl Cause {
    fn of(minor_status: u32) -> Self {
        match minor_status.cast_signed() {
            // KRB5_KDC_UNREACH
            -1_765_328_228 => Self::KdcUnreachable,
            // KRB5_CONFIG_BADFORMAT, KRB5_CONFIG_NODEFREALM, KRB5_REALM_UNKNOWN and KRB5_REALM_CANT_RESOLVE
            -1_765_328_248 | -1_765_328_160 | -1_765_328_230 | -1_765_328_164 => Self::Config,
            // KRB5KDC_ERR_PREAUTH_FAILED, and KRB5KRB_AP_ERR_BAD_INTEGRITY for a principal without preauthentication
            -1_765_328_360 | -1_765_328_353 => Self::WrongKey,
            // KRB5KDC_ERR_CLIENT_REVOKED
            -1_765_328_366 => Self::Revoked,
            // KRB5KRB_AP_ERR_SKEW
            -1_765_328_347 => Self::ClockSkew,
            _ => Self::Other,
        }
    }
}

impl Error {
    fn new(text: impl ToString) -> Self {
        Self {
            text: text.to_string(),
            cause: Cause::Other,
        }
    }
}

/// Loads the library once. The error tells the user how to get it.
pub(super) fn api() -> Result<&'static Api, String> {
    static API: LazyLock<Result<Api, String>> = LazyLock::new(|| {
        let api = load(IS_STATIC, LIBRARIES)?;

        // SAFETY: the handler does not unwind. It is registered after the library's own exit handlers, so it runs
        // before them.
        unsafe { libc::atexit(block_calls_at_exit) };
        Ok(api)
    });
    API.as_ref().map_err(String::clone)
}

/// Held for reading during every call into the library. At exit, the library destroys its own locks, and aborts the
/// process if another thread then takes one of them.
static IN_USE: RwLock<()> = RwLock::new(());

/// Makes a call into the library while holding [`IN_USE`]. Every call must go through this function.
fn with_library_lock(call: impl FnOnce() -> u32) -> u32 {
    let _in_use = IN_USE.read();
    call()
}

/// Waits up to a second for the running calls, and then keeps the lock so that no new call begins. A call that takes
/// longer is waiting for a KDC, and does not delay the exit.
extern "C" fn block_calls_at_exit() {
    std::mem::forget(IN_USE.try_write_for(Duration::from_secs(1)));
}

fn load(is_static: bool, files: &[&str]) -> Result<Api, String> {
    if is_static {
        return Err(
            "Kerberos (GSSAPI) needs the system's libgssapi_krb5, which this static binary cannot load. A kt that \
                    is built for glibc can: run `cargo install --locked --path .` in kt's source"
                .into(),
        );
    }
    files.iter().find_map(|file| Api::load(file).ok()).ok_or_else(|| {
        format!(
            "Kerberos (GSSAPI) needs MIT Kerberos, but {} cannot be loaded. Install the package libgssapi-krb5-2 \
             (Debian, Ubuntu), krb5-libs (Red Hat) or krb5 (Homebrew)",
            files[0]
        )
    })
}

impl Api {
    /// Returns the OID, or set of OIDs, that the library exports under this name.
    fn constant(&self, name: &str) -> Result<Handle, Error> {
        // SAFETY: each of these symbols is a variable that holds a pointer.
        unsafe { Ok(**self.library.get::<*const Handle>(name).map_err(Error::new)?) }
    }

    /// Makes a call, and returns its major status unless that is an error.
    fn checked_call(&self, call: impl FnOnce(*mut u32) -> u32) -> Result<u32, Error> {
        let mut minor = 0;
        let major = with_library_lock(|| call(&raw mut minor));
        if major & ERROR_BITS == 0 {
            return Ok(major);
        }

        // The minor status is preferred, because the major status usually just says "Unspecified GSS failure".
        let (status, kind) = if minor == 0 {
            (major, MAJOR_STATUS)
        } else {
            (minor, MINOR_STATUS)
        };
        let mut text = Buffer::empty();
        // SAFETY: all pointers are to local variables.
        with_library_lock(|| unsafe {
            (self.gss_display_status)(&mut 0, status, kind, null_mut(), &mut 0, &raw mut text)
        });
        Err(Error {
            text: String::from_utf8_lossy(&self.take_buffer(text))
                .trim_end_matches('\0')
                .to_owned(),
            cause: Cause::of(minor),
        })
    }

    /// Copies and frees what the library has put into a buffer.
    fn take_buffer(&self, mut buffer: Buffer) -> Vec<u8> {
        if buffer.value.is_null() {
            return Vec::new();
        }
        // SAFETY: the library allocated this many bytes, and they are not used after their release.
        unsafe {
            let bytes = std::slice::from_raw_parts(buffer.value.cast(), buffer.length).to_vec();
            with_library_lock(|| (self.gss_release_buffer)(&mut 0, &raw mut buffer));
            bytes
        }
    }

    /// Parses `name/instance@REALM`. The realm is the default one if it is missing.
    pub fn principal(&'static self, name: &str) -> Result<Name, Error> {
        self.name(name, "GSS_KRB5_NT_PRINCIPAL_NAME")
    }

    /// Names a service on a host. The rules in krb5.conf find the host's canonical name and its realm.
    pub fn service(&'static self, service: &str, host: &str) -> Result<Name, Error> {
        self.name(&format!("{service}@{host}"), "GSS_C_NT_HOSTBASED_SERVICE")
    }

    fn name(&'static self, text: &str, kind: &str) -> Result<Name, Error> {
        let text = Buffer::of(text.as_bytes());
        let kind = self.constant(kind)?;
        let mut name = Name {
            api: self,
            handle: null_mut(),
        };

        // SAFETY: the library copies the text.
        self.checked_call(|minor| unsafe { (self.gss_import_name)(minor, &text, kind, &raw mut name.handle) })?;
        Ok(name)
    }

    /// Gets a ticket-granting ticket from where `store` says, such as `ccache` and `client_keytab`.
    pub fn credential(&'static self, principal: Option<&Name>, store: &[(&str, &str)]) -> Result<Credential, Error> {
        // `entries` only points into `c_strings`, which therefore has to live until the call has returned.
        let mut c_strings = Vec::new();
        for (key, value) in store {
            let key = CString::new(*key).map_err(Error::new)?;
            let value = CString::new(*value).map_err(Error::new)?;
            c_strings.push((key, value));
        }

        let entries: Vec<_> = c_strings
            .iter()
            .map(|(key, value)| StoreEntry {
                key: key.as_ptr(),
                value: value.as_ptr(),
            })
            .collect();
        let store = Store {
            count: entries.len() as u32,
            entries: entries.as_ptr(),
        };
        let store = if entries.is_empty() { null() } else { &raw const store };

        let name = principal.map_or(null_mut(), |name| name.handle);
        let mechanisms = self.constant("gss_mech_set_krb5")?;
        let mut credential = Credential {
            api: self,
            handle: null_mut(),
            seconds_left: 0,
        };

        // SAFETY: the name and the strings outlive the call.
        self.checked_call(|minor| unsafe {
            let out = &raw mut credential.handle;
            let left = &raw mut credential.seconds_left;
            (self.gss_acquire_cred_from)(
                minor,
                name,
                DEFAULT_LIFETIME,
                mechanisms,
                INITIATE,
                store,
                out,
                null_mut(),
                left,
            )
        })?;

        if credential.seconds_left == 0 {
            return Err(Error::new("Ticket expired"));
        }
        Ok(credential)
    }
}

pub(super) struct Name {
    api: &'static Api,
    handle: Handle,
}

pub(super) struct Credential {
    api: &'static Api,
    handle: Handle,
    /// How long the ticket-granting ticket is still valid.
    pub seconds_left: u32,
}

/// The security context for authenticating to one service.
pub(super) struct Context {
    credential: Credential,
    service: Name,
    handle: Handle,
    pub is_established: bool,
}

// SAFETY: MIT Kerberos lets any thread use a handle, one at a time.
unsafe impl Send for Context {}

impl Context {
    pub fn new(credential: Credential, service: Name) -> Self {
        Self {
            credential,
            service,
            handle: null_mut(),
            is_established: false,
        }
    }

    /// Takes the server's token, which is empty at first, and returns the next token to send. The first step may
    /// contact the KDC.
    pub fn step(&mut self, token: &[u8]) -> Result<Vec<u8>, Error> {
        let api = self.credential.api;
        let credential = self.credential.handle;
        let service = self.service.handle;
        let mechanism = api.constant("gss_mech_krb5")?;
        let input = Buffer::of(token);
        let mut output = Buffer::empty();

        // SAFETY: the handles are ours, and the optional results are null.
        let status = api.checked_call(|minor| unsafe {
            let context = &raw mut self.handle;
            let out = &raw mut output;
            let no_channel_bindings = null_mut();
            (api.gss_init_sec_context)(
                minor,
                credential,
                context,
                service,
                mechanism,
                FLAGS,
                DEFAULT_LIFETIME,
                no_channel_bindings,
                &input,
                null_mut(),
                out,
                null_mut(),
                null_mut(),
            )
        });
        let output = api.take_buffer(output);
        self.is_established = status? & CONTINUE_NEEDED == 0;
        Ok(output)
    }

    /// Checks the server's signature of a message, and returns the message.
    pub fn unwrap(&mut self, token: &[u8]) -> Result<Vec<u8>, Error> {
        let api = self.credential.api;
        let input = Buffer::of(token);
        let mut output = Buffer::empty();

        // SAFETY: the handle is ours, and the optional results are null.
        let status = api.checked_call(|minor| unsafe {
            (api.gss_unwrap)(minor, self.handle, &input, &raw mut output, null_mut(), null_mut())
        });

        // The buffer has to be freed even after an error.
        let output = api.take_buffer(output);
        status?;
        Ok(output)
    }

    /// Signs a message.
    pub fn wrap(&mut self, message: &[u8]) -> Result<Vec<u8>, Error> {
        let api = self.credential.api;
        let input = Buffer::of(message);
        let mut output = Buffer::empty();

        let no_encryption = 0;
        let default_protection = 0;

        // SAFETY: the handle is ours, and the optional result is null.
        let status = api.checked_call(|minor| unsafe {
            (api.gss_wrap)(
                minor,
                self.handle,
                no_encryption,
                default_protection,
                &input,
                null_mut(),
                &raw mut output,
            )
        });

        // The buffer has to be freed even after an error.
        let output = api.take_buffer(output);
        status?;
        Ok(output)
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        // SAFETY: the handle is ours, or null, which the library accepts.
        with_library_lock(|| unsafe { (self.api.gss_release_name)(&mut 0, &raw mut self.handle) });
    }
}

impl Drop for Credential {
    fn drop(&mut self) {
        // SAFETY: as for a name.
        with_library_lock(|| unsafe { (self.api.gss_release_cred)(&mut 0, &raw mut self.handle) });
    }
}

impl Drop for Context {
    fn drop(&mut self) {
        // SAFETY: as for a name.
        with_library_lock(|| unsafe {
            (self.credential.api.gss_delete_sec_context)(&mut 0, &raw mut self.handle, null_mut())
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn without_the_library_the_error_says_what_to_do() {
        let e = load(true, LIBRARIES).err().unwrap();
        assert!(
            e.contains("this static binary cannot load. A kt that is built for glibc can"),
            "{e}"
        );
        let e = load(false, &["libkt-missing.so"]).err().unwrap();
        assert!(
            e.contains("libkt-missing.so cannot be loaded. Install the package"),
            "{e}"
        );
    }
}
