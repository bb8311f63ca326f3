//! How long work reports to a front end.

/// Shows the progress of a copy to the user.
pub trait Watcher {
    /// Reports that this many more offsets of the source are done.
    fn advance(&self, offsets: u64);
    /// Shows a note or a warning.
    fn tell(&self, line: &str);
}
