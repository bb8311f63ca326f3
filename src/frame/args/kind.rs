//! What the checks of a command line must know about an option, beyond what clap says: `#[arg(add = OptionKind::Duration)]`.

use clap::builder::ArgExt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionKind {
    /// Its value needs a unit. An option whose unit is in its name, or is defined by Kafka, is not of this kind.
    Duration,
    /// Its value is a point in time, and gets a note if it has no zone.
    Time,
    /// It names a resource of another type than the command's words do, so a word after it may be a stray one.
    Resource,
    /// Its parser takes all values as one text, with this separator. The option may be repeated nevertheless.
    List(&'static str),
    /// Its value is a file to write, or `-` for stdout. See [`super::output`].
    Output,
    /// Kafka's script takes it with this action, but it has no effect.
    Ignored,
}

/// A second value replaces the first, with a warning, so that a wrapper can put its defaults before its user's options.
#[derive(Clone, Copy, Debug)]
pub struct LastWins;

impl ArgExt for OptionKind {}

impl ArgExt for LastWins {}
