//! What the tools of `kt` share: command lines as Kafka parses them, connections, output and errors.

pub mod argv;
pub mod compat;
pub mod connect;
pub mod contexts_file;
pub mod error;
pub mod extensions;
pub mod feature_levels;
pub mod files;
pub mod layout;
mod pager;
pub mod patience;
pub mod plan_file;
pub mod properties_file;
pub mod protection;
pub mod runtime;
pub mod shutdown;
pub mod spelling;
pub mod system;
pub mod table;
pub mod terminal;
pub mod tool;
pub mod ui;

pub use compat::opts::{Opt, Parsed};
pub use error::{CliError, CliResult};
pub use tool::Tool;
pub use ui::{Invocation, Ui};
