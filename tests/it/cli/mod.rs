//! Tests by tool: the binary, from arguments to exit code, stdout and stderr.

mod admin;
#[cfg(feature = "extra-tests")]
mod chaos;
mod connecting;
mod container;
mod on_call;
mod perf;
mod printing;
mod records;
mod scripts;
mod test_brokers;
mod words;
