//! Isolates tests from the developer's environment. A test binary links it with `use kt_test_env as _`.
//!
//! Before the first test starts, it removes the variables that change what `kt` does, and points contexts, the journal
//! and caches at an empty directory. Child processes inherit that.
//!
//! It also has the [`HttpServer`] that the tests of all packages use.
#![allow(unsafe_code, reason = "it changes the environment")]

mod http_server;

use std::path::PathBuf;
use std::{env, fs, process};

pub use http_server::{HttpServer, Request};

/// The variables that control the tests themselves. docs/development.md explains them.
pub const TEST_VARIABLES: &[&str] = &[
    "KT_FUZZ_ROUNDS",
    "KT_GOLDEN",
    "KT_GOLDEN_DIFFERENT",
    "KT_GOLDEN_PENDING",
    "KT_GOLDEN_RECORD",
    "KT_KAFKA_JIT",
    "KT_KAFKA_VERSION",
    "KT_MANUAL",
    "KT_MANUAL_REFRESH",
    "KT_NIGHTLY",
    "KT_RELEASE",
    "KT_SEED",
    "KT_SIM_SEED",
    "KT_SOAK_SECONDS",
    "KT_TEST_BINARY",
    "KT_TEST_BOOTSTRAP",
    "KT_TEST_CACHE",
    "KT_TEST_DENIED",
    "KT_WINE",
];

const REMOVED_PREFIXES: &[&str] = &[
    "AWS_",
    "AZURE_",
    "CONNECT_",
    "GOOGLE_",
    "KAFKA_",
    "KRB5",
    "KT_",
    "OAUTH_",
    "SCHEMA_REGISTRY_",
];

const REMOVED_NAMES: &[&str] = &[
    "ALL_PROXY",
    "CI",
    "CLICOLOR_FORCE",
    "CLUSTER_ID",
    "COLUMNS",
    "HTTPS_PROXY",
    "HTTP_PROXY",
    "JAVA_TOOL_OPTIONS",
    "JDK_JAVA_OPTIONS",
    "LESS",
    "LOG_DIR",
    "NO_COLOR",
    "NO_PROXY",
    "PAGER",
    "SIGNAL",
    "TZ",
];

fn is_removed(name: &str) -> bool {
    // The variables for proxies also exist in lower case.
    let name = name.to_ascii_uppercase();
    let has_prefix = REMOVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
    let affects_kt = has_prefix || REMOVED_NAMES.contains(&name.as_str());

    affects_kt && !TEST_VARIABLES.contains(&name.as_str())
}

/// Beside the test binary, so that `cargo clean` removes what a killed test leaves behind.
fn state_directory() -> PathBuf {
    let binary = env::current_exe().expect("the path of the test binary");
    binary.with_extension(format!("state-{}", process::id()))
}

#[ctor::ctor(unsafe)]
fn isolate() {
    for (name, _) in env::vars_os() {
        if name.to_str().is_some_and(is_removed) {
            // SAFETY: this runs before `main`, so there is no other thread.
            unsafe { env::remove_var(name) };
        }
    }

    for name in ["XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"] {
        // SAFETY: as above.
        unsafe { env::set_var(name, state_directory()) };
    }
}

#[dtor::dtor(unsafe)]
fn clean_up() {
    // The directory exists only if a test has stored something.
    fs::remove_dir_all(state_directory()).ok();
}
