//! Deletes subjects, versions and contexts. Whatever is soft-deleted can still be read on request, until it is deleted
//! permanently.

use serde_json::{Value, json};

use super::record::SchemaValue;
use super::{Planned, Record, Refusal, State, Version, VersionFilter, VersionName, names};

impl State {
    /// Plans to delete a subject. The answer is the list of its versions.
    ///
    /// # Errors
    /// There is no such subject, it is in the wrong state, or another schema refers to it.
    pub fn delete_subject(&self, subject: &str, is_permanent: bool) -> Result<Planned, Refusal> {
        if !self.has_subject(subject, VersionFilter::All) {
            return Err(Refusal::no_subject(subject));
        }
        self.check_writable(subject)?;
        match (is_permanent, self.has_subject(subject, VersionFilter::Live)) {
            (false, false) => {
                let text = format!("Subject '{subject}' was soft deleted.Set permanent=true to delete permanently");
                return Err(Refusal::new(40404, text));
            }
            (true, true) => {
                let text = format!("Subject '{subject}' was not deleted first before being permanently deleted");
                return Err(Refusal::new(40405, text));
            }
            _ => {}
        }
        let which = if is_permanent {
            VersionFilter::All
        } else {
            VersionFilter::Live
        };
        let versions: Vec<i32> = self.versions(subject, which).map(|v| v.version).collect();
        for version in &versions {
            // Versions that refer to each other are deleted together.
            let mut users = self.users(subject, *version, which);
            if users.any(|user| user.subject.as_ref() != subject) {
                return Err(still_used(subject, *version));
            }
        }
        let records = match is_permanent {
            true => self.removal(subject, &versions),
            false => vec![Record::DeleteSubject {
                subject: subject.to_owned(),
                version: versions.last().copied().unwrap_or_default(),
            }],
        };
        let answer = json!(versions);
        Ok(Planned { records, answer })
    }

    /// The records that remove a subject, and its settings.
    fn removal(&self, subject: &str, versions: &[i32]) -> Vec<Record> {
        let mut records: Vec<Record> = versions.iter().map(|version| tombstone(subject, *version)).collect();
        if self.configs.contains_key(subject) {
            records.push(Record::Config {
                subject: Some(subject.to_owned()),
                value: None,
            });
        }
        if self.modes.contains_key(subject) {
            records.push(Record::Mode {
                subject: Some(subject.to_owned()),
                value: None,
            });
        }
        records
    }

    /// The records that remove all versions of a subject, but not its settings.
    ///
    /// # Errors
    /// A schema refers to one of the versions.
    pub(super) fn tombstones(&self, subject: &str) -> Result<Vec<Record>, Refusal> {
        let versions = self.versions(subject, VersionFilter::All).map(|v| v.version);
        let removed = versions.map(|version| {
            self.check_unused(subject, version, VersionFilter::All)?;
            Ok(tombstone(subject, version))
        });
        removed.collect()
    }

    /// Plans to delete a version. The answer is its number.
    ///
    /// # Errors
    /// There is no such version, it is in the wrong state, or another schema refers to it.
    pub fn delete_version(&self, subject: &str, name: VersionName, is_permanent: bool) -> Result<Planned, Refusal> {
        let version = self.version(subject, name, VersionFilter::All)?;
        self.check_writable(subject)?;
        let number = version.version;
        let records = match (is_permanent, version.is_deleted) {
            (false, true) => {
                let text = format!(
                    "Subject '{subject}' Version {number} was soft deleted.Set permanent=true to delete permanently"
                );
                return Err(Refusal::new(40406, text));
            }
            (true, false) => {
                let text = format!(
                    "Subject '{subject}' Version {number} was not deleted first before being permanently deleted"
                );
                return Err(Refusal::new(40407, text));
            }
            (true, true) if self.versions(subject, VersionFilter::All).count() == 1 => self.removal(subject, &[number]),
            (true, true) => vec![tombstone(subject, number)],
            (false, false) => vec![deleted(version)],
        };
        let which = if is_permanent {
            VersionFilter::All
        } else {
            VersionFilter::Live
        };
        self.check_unused(subject, number, which)?;
        Ok(Planned {
            records,
            answer: json!(number),
        })
    }

    /// Plans to delete an empty context.
    ///
    /// # Errors
    /// The context has subjects.
    pub fn delete_context(&self, context: &str) -> Result<Planned, Refusal> {
        let name = names::context_name(context);
        if !self.subjects(context, VersionFilter::All).is_empty() {
            let text = format!("The specified context '{context}' is not empty.");
            return Err(Refusal::new(42211, text));
        }
        let is_known = !context.is_empty() && self.contexts.contains_key(context);
        let record = || Record::Context {
            name: name.to_owned(),
            exists: false,
        };
        Ok(Planned {
            records: is_known.then(record).into_iter().collect(),
            answer: Value::Null,
        })
    }

    /// # Errors
    /// A schema refers to the version. Deleted schemas count only for `VersionFilter::All`.
    fn check_unused(&self, subject: &str, version: i32, which: VersionFilter) -> Result<(), Refusal> {
        match self.users(subject, version, which).next() {
            None => Ok(()),
            Some(_) => Err(still_used(subject, version)),
        }
    }
}

fn still_used(subject: &str, version: i32) -> Refusal {
    Refusal::new(
        42206,
        format!(
            "One or more references exist to the schema {{magic=1,keytype=SCHEMA,subject={subject},version={version}}}."
        ),
    )
}

fn tombstone(subject: &str, version: i32) -> Record {
    Record::Schema {
        subject: subject.to_owned(),
        version,
        value: None,
    }
}

fn deleted(version: &Version) -> Record {
    Record::Schema {
        subject: version.subject.to_string(),
        version: version.version,
        value: Some(SchemaValue::deleted(version)),
    }
}
