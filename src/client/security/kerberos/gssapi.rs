//! MIT Kerberos's GSS-API (RFC 2744). The library is loaded at the first login, so that `kt` builds and runs without it.
//! The crates that wrap it link it instead.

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

const INITIATE: c_int = 1;
const CONTINUE_NEEDED: u32 = 1;
const ERROR_BITS: u32 = 0xffff_0000;
/// Mutual authentication, messages in sequence, and integrity.
const FLAGS: u32 = 2 | 8 | 32;
const KDC_UNREACHABLE: u32 = (-1_765_328_228_i32).cast_unsigned();

/// A name, a credential, a context or an OID, which only the library looks into.
type Handle = *mut c_void;

#[repr(C)]
struct Buffer {
    length: usize,
    value: *mut c_void,
}

impl Buffer {
    /// For the library to read, as long as `bytes` live.
    fn of(bytes: &[u8]) -> Self {
        Self {
            length: bytes.len(),
            value: bytes.as_ptr().cast_mut().cast(),
        }
    }

    /// For the library to fill.
    fn empty() -> Self {
        Self {
            length: 0,
            value: null_mut(),
        }
    }
}

#[repr(C)]
struct StoreEntry {
    key: *const c_char,
    value: *const c_char,
}

#[repr(C)]
struct Store {
    count: u32,
    entries: *const StoreEntry,
}

/// Declares the functions. Each returns the major status, and has a place for the minor one as its first parameter.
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
        Handle, *mut Handle, Handle, Handle, u32, u32, Handle, *const Buffer, *mut Handle, *mut Buffer, *mut u32, *mut u32
    );
    gss_unwrap(Handle, *const Buffer, *mut Buffer, *mut c_int, *mut u32);
    gss_wrap(Handle, c_int, u32, *const Buffer, *mut c_int, *mut Buffer);
    gss_display_status(u32, c_int, Handle, *mut u32, *mut Buffer);
    gss_release_buffer(*mut Buffer);
    gss_release_name(*mut Handle);
    gss_release_cred(*mut Handle);
    gss_delete_sec_context(*mut Handle, *mut Buffer);
}

/// What the library reports.
#[derive(Debug)]
pub(super) struct Error {
    pub text: String,
    pub is_kdc_unreachable: bool,
}

impl Error {
    fn new(text: impl ToString) -> Self {
        Self {
            text: text.to_string(),
            is_kdc_unreachable: false,
        }
    }
}

/// Returns the library, or what to do about its lack.
pub(super) fn api() -> Result<&'static Api, String> {
    static API: LazyLock<Result<Api, String>> = LazyLock::new(|| {
        // SAFETY: the function does not unwind. It is registered after the library's own, so it runs before them.
        load(IS_STATIC, LIBRARIES).inspect(|_| _ = unsafe { libc::atexit(close) })
    });
    API.as_ref().map_err(String::clone)
}

/// At exit, the library destroys its locks, and aborts the process if another thread then takes one.
static IN_USE: RwLock<()> = RwLock::new(());

/// Every call of the library goes through this.
fn enter(call: impl FnOnce() -> u32) -> u32 {
    let _in_use = IN_USE.read();
    call()
}

/// Lets running calls end, and no others begin. One that takes longer waits for a KDC, and holds up nothing.
extern "C" fn close() {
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
    fn check(&self, call: impl FnOnce(*mut u32) -> u32) -> Result<u32, Error> {
        let mut minor = 0;
        let major = enter(|| call(&raw mut minor));
        if major & ERROR_BITS == 0 {
            return Ok(major);
        }
        // The major status mostly says "Unspecified GSS failure".
        let (status, kind) = if minor == 0 { (major, 1) } else { (minor, 2) };
        let mut text = Buffer::empty();
        // SAFETY: all pointers are to local variables.
        enter(|| unsafe { (self.gss_display_status)(&mut 0, status, kind, null_mut(), &mut 0, &raw mut text) });
        Err(Error {
            text: String::from_utf8_lossy(&self.take(text))
                .trim_end_matches('\0')
                .to_owned(),
            is_kdc_unreachable: minor == KDC_UNREACHABLE,
        })
    }

    /// Copies and frees what the library has put into a buffer.
    fn take(&self, mut buffer: Buffer) -> Vec<u8> {
        if buffer.value.is_null() {
            return Vec::new();
        }
        // SAFETY: the library allocated this many bytes, and they are not used after their release.
        unsafe {
            let bytes = std::slice::from_raw_parts(buffer.value.cast(), buffer.length).to_vec();
            enter(|| (self.gss_release_buffer)(&mut 0, &raw mut buffer));
            bytes
        }
    }

    /// Parses `name/instance@REALM`. The realm is the default one if it is missing.
    pub fn principal(&'static self, name: &str) -> Result<Name, Error> {
        self.name(name, "GSS_KRB5_NT_PRINCIPAL_NAME")
    }

    /// Leaves it to krb5.conf to find the host's canonical name and its realm.
    pub fn service(&'static self, service: &str, host: &str) -> Result<Name, Error> {
        self.name(&format!("{service}@{host}"), "GSS_C_NT_HOSTBASED_SERVICE")
    }

    fn name(&'static self, text: &str, kind: &str) -> Result<Name, Error> {
        let (text, kind) = (Buffer::of(text.as_bytes()), self.constant(kind)?);
        let mut name = Name(self, null_mut());
        // SAFETY: the library copies the text.
        self.check(|minor| unsafe { (self.gss_import_name)(minor, &text, kind, &raw mut name.1) })?;
        Ok(name)
    }

    /// Gets a ticket-granting ticket from where `store` says, such as `ccache` and `client_keytab`.
    pub fn credential(&'static self, principal: Option<&Name>, store: &[(&str, &str)]) -> Result<Credential, Error> {
        let c_strings = store
            .iter()
            .map(|(key, value)| Ok([CString::new(*key)?, CString::new(*value)?]));
        let c_strings = c_strings
            .collect::<Result<Vec<_>, std::ffi::NulError>>()
            .map_err(Error::new)?;
        let entry = |[key, value]: &[CString; 2]| StoreEntry {
            key: key.as_ptr(),
            value: value.as_ptr(),
        };
        let entries: Vec<_> = c_strings.iter().map(entry).collect();
        let store = Store {
            count: entries.len() as u32,
            entries: entries.as_ptr(),
        };
        let store = if entries.is_empty() { null() } else { &raw const store };
        let (name, mechanisms) = (
            principal.map_or(null_mut(), |name| name.1),
            self.constant("gss_mech_set_krb5")?,
        );
        let (mut credential, mut seconds_left) = (Credential(self, null_mut()), 0);
        // SAFETY: the name and the strings outlive the call.
        self.check(|minor| unsafe {
            let (out, left) = (&raw mut credential.1, &raw mut seconds_left);
            (self.gss_acquire_cred_from)(minor, name, 0, mechanisms, INITIATE, store, out, null_mut(), left)
        })?;
        match seconds_left {
            0 => Err(Error::new("Ticket expired")),
            _ => Ok(credential),
        }
    }
}

pub(super) struct Name(&'static Api, Handle);

pub(super) struct Credential(&'static Api, Handle);

/// A login to one service.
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

    /// Takes the server's token, which is empty at first, and returns the next one. The first step may ask the KDC.
    pub fn step(&mut self, token: &[u8]) -> Result<Vec<u8>, Error> {
        let (api, credential, service) = (self.credential.0, self.credential.1, self.service.1);
        let (mechanism, input, mut output) = (api.constant("gss_mech_krb5")?, Buffer::of(token), Buffer::empty());
        // SAFETY: the handles are ours, and the optional results are null.
        let status = api.check(|minor| unsafe {
            let (own, out) = (&raw mut self.handle, &raw mut output);
            (api.gss_init_sec_context)(
                minor,
                credential,
                own,
                service,
                mechanism,
                FLAGS,
                0,
                null_mut(),
                &input,
                null_mut(),
                out,
                null_mut(),
                null_mut(),
            )
        });
        let output = api.take(output);
        self.is_established = status? & CONTINUE_NEEDED == 0;
        Ok(output)
    }

    /// Checks the server's signature of a message, and returns the message.
    pub fn unwrap(&mut self, token: &[u8]) -> Result<Vec<u8>, Error> {
        let (api, input, mut output) = (self.credential.0, Buffer::of(token), Buffer::empty());
        // SAFETY: the handle is ours, and the optional results are null.
        let status = api.check(|minor| unsafe {
            (api.gss_unwrap)(minor, self.handle, &input, &raw mut output, null_mut(), null_mut())
        });
        status.and(Ok(api.take(output)))
    }

    /// Signs a message.
    pub fn wrap(&mut self, message: &[u8]) -> Result<Vec<u8>, Error> {
        let (api, input, mut output) = (self.credential.0, Buffer::of(message), Buffer::empty());
        // SAFETY: the handle is ours, and the optional result is null.
        let status =
            api.check(|minor| unsafe { (api.gss_wrap)(minor, self.handle, 0, 0, &input, null_mut(), &raw mut output) });
        status.and(Ok(api.take(output)))
    }
}

impl Drop for Name {
    fn drop(&mut self) {
        // SAFETY: the handle is ours, or null, which the library accepts.
        enter(|| unsafe { (self.0.gss_release_name)(&mut 0, &raw mut self.1) });
    }
}

impl Drop for Credential {
    fn drop(&mut self) {
        // SAFETY: as for a name.
        enter(|| unsafe { (self.0.gss_release_cred)(&mut 0, &raw mut self.1) });
    }
}

impl Drop for Context {
    fn drop(&mut self) {
        // SAFETY: as for a name.
        enter(|| unsafe { (self.credential.0.gss_delete_sec_context)(&mut 0, &raw mut self.handle, null_mut()) });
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
