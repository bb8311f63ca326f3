//! Sessions are files, so they survive a restart. A file is named by the hash of its cookie, so it opens no session.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use kt_java::lang::now_ms;
use ring::digest::{SHA256, digest};
use serde::{Deserialize, Serialize};

use super::Person;
use crate::login::random_text;

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Session {
    version: u32,
    expires_ms: i64,
    person: Person,
}

#[derive(Debug)]
pub struct Sessions {
    dir: PathBuf,
    /// With another one, names would mean other people, so the sessions end.
    realm: String,
}

fn read(path: &Path) -> Option<Session> {
    serde_json::from_slice(&std::fs::read(path).ok()?).ok()
}

impl Sessions {
    pub fn new(dir: PathBuf, realm: String) -> io::Result<Self> {
        kt_changes::journal::create_private_dir(&dir)?;
        Ok(Self { dir, realm })
    }

    fn path(&self, cookie: &str) -> PathBuf {
        let hash = digest(&SHA256, format!("{} {cookie}", self.realm).as_bytes());
        self.dir.join(hex::encode(hash))
    }

    /// Returns its cookie. Removes the sessions that have ended.
    pub fn begin(&self, person: Person, life: Duration) -> io::Result<String> {
        for file in std::fs::read_dir(&self.dir)?.flatten() {
            if read(&file.path()).is_some_and(|session| session.expires_ms <= now_ms()) {
                // Another login may have removed it.
                let _ = std::fs::remove_file(file.path());
            }
        }
        let (cookie, expires_ms) = (
            random_text() + &random_text(),
            now_ms().saturating_add_unsigned(life.as_millis() as u64),
        );
        std::fs::File::create_new(self.path(&cookie))?.write_all(&serde_json::to_vec(&Session {
            version: VERSION,
            expires_ms,
            person,
        })?)?;
        Ok(cookie)
    }

    pub fn person(&self, cookie: &str) -> Option<Person> {
        read(&self.path(cookie))
            .filter(|session| session.version == VERSION && session.expires_ms > now_ms())
            .map(|session| session.person)
    }

    pub fn end(&self, cookie: &str) -> io::Result<()> {
        std::fs::remove_file(self.path(cookie))
    }
}
