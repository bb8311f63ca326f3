//! One file that starts `kt` as a script.
//!
//! On Unix it is a shell script, because people also run `bash kafka-topics.sh`, which fails on a link to a binary.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use kt_common::words::shell_word;
use kt_frame::args::argv::SCRIPT_OPTION;
use kt_frame::process::system;
use kt_java::output::{self, Release};

/// Git Bash finds `.sh.exe` by `.sh`, and `.bat` is what Kafka has in `bin\windows`.
const ENDINGS: &[&str] = if cfg!(windows) {
    &[".sh.exe", ".exe", ".bat"]
} else {
    &[".sh", ""]
};

/// A file that begins so may be replaced.
const HEADER: &str = "#!/bin/sh\n# Written by 'kt install-links'.\n";

const CUB: &str = include_str!("../../../support/image/root/usr/bin/cub");

pub(super) struct Link {
    pub path: PathBuf,
    binary: PathBuf,
    /// `None` for a link of the file system.
    script: Option<String>,
}

impl Link {
    /// One for each ending of the script's name.
    pub fn of_script(dir: &Path, script: &str, binary: &Path, release: Option<Release>) -> Vec<Self> {
        let program = quoted(binary);
        let variable = release.map(|release| format!("export {}={release}\n", output::VARIABLE));
        let variable = variable.unwrap_or_default();

        let mut links = Vec::new();
        for ending in ENDINGS {
            let name = format!("{script}{ending}");
            let text = format!("{HEADER}{variable}exec {program} {SCRIPT_OPTION} {name} \"$@\"\n");

            links.push(Self {
                path: dir.join(name),
                binary: binary.to_owned(),
                script: cfg!(unix).then_some(text),
            });
        }
        links
    }

    /// `None` without a shell.
    pub fn of_cub(dir: &Path, binary: &Path) -> Option<Self> {
        let (_interpreter, body) = CUB.split_once('\n')?;

        cfg!(unix).then(|| Self {
            path: dir.join("cub"),
            binary: binary.to_owned(),
            script: Some(format!("{HEADER}KT={}\n{body}", quoted(binary))),
        })
    }

    /// Whether somebody else's file is in its place.
    pub fn is_taken(&self) -> bool {
        let exists = self.path.symlink_metadata().is_ok();
        let leads_here = fs::read_link(&self.path).is_ok_and(|target| target == self.binary);

        exists && !leads_here && !has_header(&self.path)
    }

    /// Replaces the file in one step, because another job may be running or installing it. `staging` is this process's own
    /// directory on the same file system.
    pub fn install(&self, staging: &Path) -> io::Result<()> {
        let draft = staging.join(self.path.file_name().unwrap_or_default());

        match &self.script {
            Some(text) => write_executable(&draft, text)?,
            None => system::link(&self.binary, &draft)?,
        }
        fs::rename(draft, &self.path)
    }
}

fn quoted(path: &Path) -> String {
    shell_word(&path.to_string_lossy()).into_owned()
}

fn has_header(path: &Path) -> bool {
    let mut start = [0; HEADER.len()];

    path.is_file()
        && fs::File::open(path).is_ok_and(|mut file| file.read_exact(&mut start).is_ok())
        && start == HEADER.as_bytes()
}

fn write_executable(path: &Path, text: &str) -> io::Result<()> {
    let mut options = fs::OpenOptions::new();
    options.write(true).create_new(true);

    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o777);

    io::Write::write_all(&mut options.open(path)?, text.as_bytes())
}
