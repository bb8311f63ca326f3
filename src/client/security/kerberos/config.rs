//! Reads `krb5.conf` as Java does, for the settings that kt resolves itself.
//!
//! Java trims every line. MIT's library skips everything before the first section header that is not indented, so it
//! gets a trimmed copy of a file that begins with an indented header.

use std::ffi::OsStr;
use std::io::Write;
use std::path::{Path, PathBuf};

use super::super::Environment;

/// The system property that names the file for Java.
pub(super) const PROPERTY: &str = "java.security.krb5.conf";
/// The variable that lists the files for MIT's library.
pub(super) const VARIABLE: &str = "KRB5_CONFIG";
const DEFAULT_FILE: &str = "/etc/krb5.conf";
/// Stops at files that include each other. The library reports those.
const MAX_INCLUDE_DEPTH: usize = 5;

#[derive(Debug, Default)]
pub(super) struct Config {
    /// The trimmed lines of all files, with included files in their place, and without comments.
    lines: Vec<String>,
    /// A file whose first section the library would skip.
    pub indented_file: Option<PathBuf>,
}

impl Config {
    /// Reads the files that the library uses. Like the library, it skips a file that it cannot read.
    pub fn of(environment: &Environment) -> Self {
        // `kerberos_variable` has replaced the property with the variable, unless kt runs inside another program.
        let files = environment.variable(VARIABLE).or(environment.system.get(PROPERTY));
        Self::read(files.map(OsStr::new))
    }

    /// Reads a list of files in the form of [`VARIABLE`], or else the default file.
    pub fn read(files: Option<&OsStr>) -> Self {
        let mut config = Self::default();
        for path in std::env::split_paths(files.unwrap_or(DEFAULT_FILE.as_ref())) {
            config.add_file(&path, 0);
        }
        config
    }

    fn add_file(&mut self, path: &Path, depth: usize) {
        // Reading a pipe would leave nothing for the library.
        if depth > MAX_INCLUDE_DEPTH || !path.is_file() {
            return;
        }
        let Ok(bytes) = std::fs::read(path) else { return };
        let text = String::from_utf8_lossy(&bytes);

        let mut section = None;
        for untrimmed in text.lines() {
            let line = untrimmed.trim();

            if let Some(included) = included_files(line) {
                for file in included {
                    self.add_file(&file, depth + 1);
                }
                // The section of this file continues after the included files.
                self.lines.extend(section.map(str::to_owned));
                continue;
            }

            if line.starts_with('[') {
                if section.is_none() && !untrimmed.starts_with('[') {
                    self.indented_file = Some(path.to_owned());
                }
                section = Some(line);
            }

            let is_comment = line.is_empty() || line.starts_with(['#', ';']);
            if section.is_some() && !is_comment {
                self.lines.push(line.to_owned());
            }
        }
    }

    /// Returns the first value of a key that is directly in a section, and not in braces.
    fn get(&self, section: &str, key: &str) -> Option<&str> {
        let mut is_in_section = false;
        let mut depth = 0_usize;

        for line in &self.lines {
            if let Some(header) = line.strip_prefix('[') {
                let name = header.split(']').next().unwrap_or_default();
                is_in_section = name.trim().eq_ignore_ascii_case(section);
                depth = 0;
            } else if line.ends_with('{') {
                depth += 1;
            } else if line.starts_with('}') {
                depth = depth.saturating_sub(1);
            } else if is_in_section
                && depth == 0
                && let Some((name, value)) = line.split_once('=')
                && name.trim() == key
            {
                return Some(value.trim().trim_matches(['"', '\'']));
            }
        }
        None
    }

    /// Looks a host up in `[domain_realm]`: first its name, then each of its domains with and without a leading dot.
    pub fn realm_of(&self, host: &str) -> Option<&str> {
        let mut names = vec![host];
        for (dot, _) in host.match_indices('.') {
            names.extend([&host[dot..], &host[dot + 1..]]);
        }

        names.into_iter().find_map(|name| self.get("domain_realm", name))
    }

    pub fn canonicalizes_host_names(&self) -> bool {
        let value = self.get("libdefaults", "dns_canonicalize_hostname").unwrap_or_default();

        !matches!(value.to_ascii_lowercase().as_str(), "false" | "no")
    }

    /// Returns the first file of `default_keytab_name` that exists, or else the last.
    pub fn default_keytab(&self) -> Option<String> {
        let names = self.get("libdefaults", "default_keytab_name")?;
        let paths: Vec<&str> = names.split_whitespace().map(super::keytab::path_of).collect();

        let existing = paths.iter().find(|path| Path::new(path).exists());
        existing.or(paths.last()).map(ToString::to_string)
    }

    /// Writes the trimmed lines to a file without a name, which lasts as long as the process. Returns a path that leads
    /// to it, or `None` on a system without `/proc`.
    pub fn trimmed_copy(&self) -> Option<String> {
        let mut file = tempfile::tempfile().ok()?;
        writeln!(file, "{}", self.lines.join("\n")).ok()?;

        let path = path_in_proc(&file)?;
        std::mem::forget(file);
        Some(path)
    }
}

/// The path has the process id, because child processes such as ssh inherit it in [`VARIABLE`].
#[cfg(unix)]
fn path_in_proc(file: &std::fs::File) -> Option<String> {
    use std::os::fd::AsRawFd;

    let process = std::fs::canonicalize("/proc/self").ok()?;
    Some(format!("{}/fd/{}", process.display(), file.as_raw_fd()))
}

#[cfg(not(unix))]
fn path_in_proc(_: &std::fs::File) -> Option<String> {
    None
}

/// Returns the files that a line includes, or `None` if it is neither `include` nor `includedir`.
fn included_files(line: &str) -> Option<Vec<PathBuf>> {
    let (directive, path) = line.split_once(char::is_whitespace)?;
    let path = Path::new(path.trim());

    match directive {
        "include" => Some(vec![path.to_owned()]),
        "includedir" => {
            let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
            let included = entries.filter(|entry| is_included(&entry.file_name().to_string_lossy()));

            let mut files: Vec<PathBuf> = included.map(|entry| entry.path()).collect();
            files.sort();
            Some(files)
        }
        _ => None,
    }
}

/// Whether `includedir` reads a file of this name. It skips backups such as `realms.conf.orig`.
fn is_included(name: &str) -> bool {
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c));

    is_plain || (name.ends_with(".conf") && !name.starts_with('.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads the first of these files. `DIR` stands for their directory.
    fn read(files: &[(&str, &str)]) -> Config {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("conf.d")).unwrap();
        for (name, text) in files {
            let text = text.replace("DIR", dir.path().to_str().unwrap());
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        Config::read(Some(dir.path().join(files[0].0).as_os_str()))
    }

    #[test]
    fn the_most_specific_domain_names_the_realm() {
        let text = "[realms]\nA = {\nkafka.other = no\n}\n[domain_realm]\n# .other = OLD\n.test = WIDE\n\
                    .data.test = DATA\nlab.test = \"LAB\"\none.data.test = ONE\n";
        let config = read(&[("krb5.conf", text)]);

        for (host, realm) in [
            ("one.data.test", Some("ONE")),
            ("two.eu.data.test", Some("DATA")),
            ("kafka.lab.test", Some("LAB")),
            ("data.test", Some("WIDE")),
            ("kafka.other", None),
        ] {
            assert_eq!(config.realm_of(host), realm, "{host}");
        }
        assert_eq!(config.indented_file, None);
    }

    #[test]
    fn included_files_count_and_may_be_indented() {
        let config = read(&[
            ("krb5.conf", "[domain_realm]\nincludedir DIR/conf.d\n.b = B\n"),
            ("conf.d/a.conf.orig", "[domain_realm]\n.a = OLD\n"),
            (
                "conf.d/b.conf",
                "  [domain_realm]\n  .a = A\n  [libdefaults]\n  default_keytab_name = FILE:/missing WRFILE:/ /last\n",
            ),
        ]);

        assert_eq!(config.realm_of("kafka.a"), Some("A"));
        assert_eq!(config.realm_of("kafka.b"), Some("B"));
        assert_eq!(config.default_keytab().as_deref(), Some("/"));
        assert!(config.indented_file.unwrap().ends_with("b.conf"));
    }
}
