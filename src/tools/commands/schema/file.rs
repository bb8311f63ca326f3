//! Schemas in files.

use std::path::{Path, PathBuf};

pub use kt_lines::format::schema_file::kind_of;
use kt_lines::format::{SchemaFile, proto, schema_file};

use kt_frame::{CliError, CliResult};
use kt_schemas::client::{Reference, SchemaText};
use kt_schemas::{Dependency, Schema, SchemaType};

#[derive(Debug, clap::Args)]
pub struct SchemaArgs {
    /// File with the schema.
    #[arg(value_name = "FILE", value_hint = clap::ValueHint::FilePath)]
    file: PathBuf,
    /// Type of the schema: avro, json or protobuf. By default, detected from the file.
    #[arg(long = "type", value_name = "TYPE")]
    kind: Option<String>,
    /// Directory with files that a .proto file imports. Its own directory and that one's parents are searched after
    /// it. Repeatable.
    #[arg(short = 'I', long = "proto-path", value_name = "DIR", value_hint = clap::ValueHint::DirPath)]
    proto_path: Vec<PathBuf>,
}

impl SchemaArgs {
    pub fn path(&self) -> &Path {
        &self.file
    }

    /// Where the imports of `.proto` files are looked for first.
    pub(super) fn directories(&self) -> Vec<PathBuf> {
        proto::directories(&self.proto_path)
    }

    /// # Errors
    /// The file cannot be read, or there is no such type.
    pub fn read(&self) -> CliResult<SchemaText> {
        let text = read(&self.file)?;
        let kind = match &self.kind {
            Some(name) => kind_by_name(name)?,
            None => kind_of(&self.file, &text),
        };
        Ok(SchemaText {
            kind,
            text,
            references: Vec::new(),
        })
    }
}

/// Reads a file, with its name in the error.
///
/// # Errors
/// The file cannot be read.
pub fn read(path: &Path) -> CliResult<String> {
    kt_formats::text::read_file(path).map_err(|e| CliError::failed(e.to_string()))
}

/// Parses the schema in a file. The imports of a `.proto` file are looked for among `imports`, then beside it.
///
/// # Errors
/// The file cannot be read, or the schema is invalid.
pub fn parse(path: &Path, kind: SchemaType, imports: &[Dependency]) -> CliResult<Schema> {
    Ok(schema_file::parse(&SchemaFile::read(path)?, kind, imports, &[])?)
}

/// # Errors
/// There is no such type.
pub fn kind_by_name(name: &str) -> CliResult<SchemaType> {
    match name.to_ascii_lowercase().as_str() {
        "avro" => Ok(SchemaType::Avro),
        "json" | "json-schema" | "jsonschema" => Ok(SchemaType::Json),
        "protobuf" | "proto" => Ok(SchemaType::Protobuf),
        _ => Err(CliError::usage(format!(
            "there is no schema type '{name}': use avro, json or protobuf"
        ))),
    }
}

/// Reads `NAME=SUBJECT:VERSION`. Subjects may contain colons.
///
/// # Errors
/// The text has another form.
pub fn reference(text: &str) -> CliResult<Reference> {
    let read = || {
        let (name, place) = text.split_once('=')?;
        let (subject, version) = place.rsplit_once(':')?;
        Some(Reference {
            name: name.to_owned(),
            subject: subject.to_owned(),
            version: version.parse().ok()?,
        })
    };
    read().ok_or_else(|| CliError::usage(format!("--reference '{text}': expected NAME=SUBJECT:VERSION")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_name_a_version() {
        let r = reference("a.proto=:.c:x:3").unwrap();
        assert_eq!(
            (r.name.as_str(), r.subject.as_str(), r.version),
            ("a.proto", ":.c:x", 3)
        );
        assert!(reference("a.proto=x").is_err());
    }
}
