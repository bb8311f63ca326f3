//! Runs the command line, and exits with the code it returns.

// The crate that is loaded first is linked last. One of kt's dependencies links musl, whose `malloc` must come after mimalloc's.
#[cfg(target_env = "musl")]
extern crate kt;

mod manual;

use std::process::ExitCode;

#[cfg(target_env = "musl")]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    if let Some((name, value)) = kt::client::security::kerberos_variable() {
        // SAFETY: there is no other thread yet.
        #[allow(unsafe_code)]
        unsafe {
            std::env::set_var(name, value)
        };
    }

    if let Some(commit) = option_env!("KT_COMMIT") {
        kt_frame::COMMIT.get_or_init(|| commit);
    }
    kt_frame::dispatch::search::PAGES.get_or_init(|| manual::PAGES);
    ExitCode::from(kt::cli::main(std::env::args_os().collect()))
}
