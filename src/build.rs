//! Makes release binaries smaller with linker options.

use std::env;
use std::path::Path;
use std::process::Command;

const TARGET: &str = "x86_64-unknown-linux-gnu";

fn main() {
    println!("cargo:rerun-if-changed=src/build.rs");
    println!("cargo:rerun-if-changed=src/no_unwinding.ld");
    let is = |name: &str, value: &str| env::var(name).is_ok_and(|v| v == value);
    if !is("PROFILE", "release") {
        return;
    }
    // A C compiler passes options with `-Wl,` on to the linker.
    let prefix = if is("TARGET", TARGET) && !has_chosen_linker() && has_lld() {
        "-Wl,"
    } else if is("CARGO_CFG_TARGET_ENV", "musl") && is("RUSTC_LINKER", "rust-lld") {
        ""
    } else {
        return;
    };
    let root = env::var("CARGO_MANIFEST_DIR").expect("cargo sets it");
    // Keeps one copy of identical functions.
    println!("cargo:rustc-link-arg-bins={prefix}--icf=all");
    println!("cargo:rustc-link-arg-bins={prefix}--no-eh-frame-hdr");
    println!("cargo:rustc-link-arg-bins={prefix}--script={root}/src/no_unwinding.ld");
    if !prefix.is_empty() && glibc_reads_packed_relocations() {
        println!("cargo:rustc-link-arg-bins={prefix}-zpack-relative-relocs");
    }
}

/// Whether somebody chose a linker. Linkers other than lld may not know these options.
fn has_chosen_linker() -> bool {
    // All linkers know `-z now`, which comes from .cargo/config.toml.
    let is_choice = |flag: &str| flag.contains("link") && flag != "link-arg=-Wl,-z,now";
    env::var_os("RUSTC_LINKER").is_some()
        || env::var("CARGO_ENCODED_RUSTFLAGS").is_ok_and(|flags| flags.split('\x1f').any(is_choice))
}

/// Whether Rust comes with its own copy of lld, and so links with it. Linux distributions leave it out.
fn has_lld() -> bool {
    let rustc = env::var_os("RUSTC").expect("cargo sets it");
    let Ok(output) = Command::new(rustc).args(["--print", "sysroot"]).output() else {
        return false;
    };
    let sysroot = String::from_utf8_lossy(&output.stdout).trim_end().to_owned();
    let lld = format!("lib/rustlib/{TARGET}/bin/gcc-ld/ld.lld");
    Path::new(&sysroot).join(lld).exists()
}

/// Whether this machine's glibc is 2.36 or later. An older one refuses to start a binary with packed relocations.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
fn glibc_reads_packed_relocations() -> bool {
    unsafe extern "C" {
        safe fn gnu_get_libc_version() -> *const std::ffi::c_char;
    }
    // SAFETY: The version is a static string.
    let version = unsafe { std::ffi::CStr::from_ptr(gnu_get_libc_version()) };
    let version = version.to_string_lossy();
    let mut numbers = version.split('.').map(|n| n.parse::<u32>().unwrap_or(0));
    (numbers.next(), numbers.next()) >= (Some(2), Some(36))
}

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
fn glibc_reads_packed_relocations() -> bool {
    false
}
