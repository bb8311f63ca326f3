//! `--undo-file`: saves the offsets from before a reset, as a plan for `--reset-offsets --from-file`.

use std::fs::File;
use std::io::{self, Write};
use std::path::PathBuf;

use kt_formats::files::{Access, replace_file};
use kt_formats::{TopicPartition, text};
use kt_frame::{CliError, CliResult, Ui};

use super::reset::NewOffsets;
use super::{ResetRequest, csv};

/// The undo file. It is written before each group's reset, so it is complete even if the command dies halfway.
#[derive(Debug)]
pub struct UndoFile {
    path: PathBuf,
    /// Plans for a single group do not contain its name.
    one_group: bool,
    /// Open once the first group is saved.
    file: Option<File>,
}

impl UndoFile {
    /// Starts the undo file that the request asks for. It has the form that `--from-file` expects for the same groups,
    /// also in Kafka's script.
    pub(crate) fn of(request: &ResetRequest) -> CliResult<Option<Self>> {
        let one_group = request.reset.groups.single().is_some();

        request
            .undo_file
            .as_ref()
            .map(|path| Self::new(path, one_group))
            .transpose()
    }

    /// Starts an undo file.
    ///
    /// # Errors
    /// The file exists already. It may be the only way to undo an earlier reset.
    pub fn new(path: &str, one_group: bool) -> CliResult<Self> {
        let path = PathBuf::from(path);
        if text::stdin::is_named_by(&path) {
            return Err(CliError::usage(
                "--undo-file needs the name of a file; for one called -, write ./-",
            ));
        }
        if path.exists() {
            return Err(CliError::failed(format!(
                "{} already exists, so nothing was reset; choose another --undo-file",
                path.display()
            )));
        }
        Ok(Self {
            path,
            one_group,
            file: None,
        })
    }

    /// Saves a group's old offsets. Warns about partitions that had none, because a plan cannot restore that.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn save(&mut self, ui: &mut Ui, new: &NewOffsets) -> CliResult {
        let group = (!self.one_group).then_some(new.group.as_str());
        let mut lines = String::new();
        let mut without = Vec::new();
        for (tp, _) in &new.offsets {
            match new.old.get(tp).filter(|offset| **offset >= 0) {
                Some(offset) => lines.push_str(&line(group, tp, *offset)),
                None => without.push(tp.to_string()),
            }
        }
        if !without.is_empty() {
            let names = without.join(", ");
            let undo = "to undo their reset, use --delete-offsets";
            ui.print_err(&format!("group '{}' had no offsets for {names}; {undo}", new.group))?;
        }
        let is_text = text::decode_keeping_line_ends(lines.as_bytes()).is_ok_and(|read| read == lines);
        let saved = match is_text && (lines.is_empty() || group != Some("")) {
            true => self.append(&lines),
            false => Err(io::Error::other("a plan cannot hold the id of this group")),
        };
        saved.map_err(|e| {
            CliError::failed(format!(
                "{}: {e}; group '{}' was not reset",
                self.path.display(),
                new.group
            ))
        })
    }

    fn append(&mut self, lines: &str) -> io::Result<()> {
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(replace_file(&self.path, Access::Private, |_| Ok(()))?),
        };
        let len = file.metadata()?.len();
        if let Err(e) = file.write_all(lines.as_bytes()) {
            // Half a line could pass for a smaller offset.
            file.set_len(len)?;
            return Err(e);
        }
        file.sync_all()
    }
}

/// Like [`csv::line`], with quotes around a group that starts like a byte order mark.
pub(super) fn line(group: Option<&str>, tp: &TopicPartition, offset: i64) -> String {
    match group.filter(|group| group.starts_with('\u{feff}')) {
        Some(group) => format!("\"{}\",{}", group.replace('"', "\"\""), csv::line(None, tp, offset)),
        None => csv::line(group, tp, offset),
    }
}
