//! The tools that describe and change topics, groups, configs and logs.

mod delete_records;
mod dump_log_file;
mod dump_log_options;
mod groups;
mod next_line;
mod nouns;
mod reassign;
mod settings;
