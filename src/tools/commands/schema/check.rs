//! `kt schema check`: whether a new schema can replace older ones.

use std::path::{Path, PathBuf};

use kt_frame::cluster::Session;
use kt_frame::records::registry::RegistryArgs;
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::ui::terminal::shell_word;
use kt_frame::{CliError, CliResult, Ui};
use kt_lines::format::proto::{self, Imports};
use kt_lines::format::{SchemaFile, schema_file};
use kt_records::subjects;
use kt_schemas::client::{Client, Setting, incompatibility};
use kt_schemas::protobuf::{Sources, is_descriptor};
use kt_schemas::registry::Level;
use kt_schemas::{Dependency, Schema, SchemaType};
use serde_json::json;

use super::file::{SchemaArgs, kind_of, parse, read, reference};

#[derive(Debug, clap::Args)]
pub struct Args {
    #[command(flatten)]
    schema: SchemaArgs,
    /// Files with the older schemas, the newest last. Needs no registry.
    #[arg(long, value_name = "FILE", num_args = 1.., required_unless_present = "subject")]
    against: Vec<PathBuf>,
    /// BACKWARD: the new schema reads old records. FORWARD: the old schemas read new records. FULL: both. These levels
    /// compare with the newest old schema. Add `_TRANSITIVE` to compare with all.
    #[arg(long, default_value = "BACKWARD", conflicts_with = "subject")]
    level: String,
    /// File that the schemas refer to, with the name they use for it if that differs. Imports of .proto files are
    /// found without it. Repeatable.
    #[arg(long = "import", value_name = "[NAME=]FILE", conflicts_with = "subject")]
    imports: Vec<String>,
    /// Ask the registry whether the schema is compatible with this subject.
    #[arg(long, conflicts_with = "against")]
    subject: Option<String>,
    /// Schema in the registry that the new one refers to, as for 'kt schema register'. Repeatable.
    #[arg(long = "reference", value_name = "NAME=SUBJECT:VERSION", requires = "subject")]
    references: Vec<String>,
    /// Compare it only with this version of the subject.
    #[arg(long, requires = "subject")]
    version: Option<String>,
}

pub static FAULTS: Shape = Shape {
    action: "",
    columns: &[
        table::text("against", "the older schema: a file, or a subject"),
        table::text("error", "why the new schema is not compatible with it"),
    ],
};

fn level(name: &str) -> CliResult<Level> {
    name.parse().map_err(|_| {
        CliError::usage(format!(
            "there is no level '{name}': use NONE, BACKWARD, FORWARD, FULL, BACKWARD_TRANSITIVE, FORWARD_TRANSITIVE or \
             FULL_TRANSITIVE"
        ))
    })
}

/// # Errors
/// The schemas are not compatible, cannot be read, or the registry does not answer.
pub fn run(ui: &mut Ui, session: &Session, args: &Args, registry: &RegistryArgs) -> CliResult {
    let found = match &args.subject {
        Some(subject) => {
            let registry = registry.client(ui, session)?;
            let found = against_subject(&registry, subject, args)?;
            explain(ui, &registry, subject, args, &found)?;
            found
        }
        None => against_files(args)?,
    };
    report(ui, &found)
}

/// Says what the registry's answer leaves out: that there was nothing to compare with, or that references are missing.
fn explain(ui: &mut Ui, registry: &Client, subject: &str, args: &Args, found: &[(String, String)]) -> CliResult {
    let is_invalid = found.iter().any(|(_, fault)| fault.starts_with("Invalid schema"));
    let may_lack_references = is_invalid && args.references.is_empty();
    if !found.is_empty() && !may_lack_references {
        return Ok(());
    }

    match registry.version(subject, "latest") {
        Err(e) if e.is_not_found() && found.is_empty() => {
            if let Some(harm) = subjects::misspelled(registry, subject)? {
                ui.consent().permit(harm)?;
            }
            ui.warn(&format!(
                "note: there is no subject {subject} yet, so any valid schema passes"
            ))
        }
        Ok(latest) if may_lack_references && !latest.schema.references.is_empty() => {
            let references = latest.schema.references.iter();
            let options =
                references.map(|one| shell_word(&format!("{}={}:{}", one.name, one.subject, one.version)).to_string());
            ui.warn(&format!(
                "version {} refers to other subjects; if the new schema does, add --reference {}",
                latest.version,
                options.collect::<Vec<_>>().join(" --reference ")
            ))
        }
        _ => Ok(()),
    }
}

fn against_subject(registry: &Client, subject: &str, args: &Args) -> CliResult<Vec<(String, String)>> {
    let mut schema = args.schema.read()?;
    for text in &args.references {
        schema.references.push(reference(text)?);
    }

    if schema.kind == SchemaType::Protobuf && !is_descriptor(&schema.text) {
        let given = schema.references.clone();
        let sources = match given.is_empty() {
            true => checked_proto(args, &[])?,
            // Only the registry has the imported files, so it does the checking.
            false => proto::load(
                args.schema.path(),
                &args.schema.directories(),
                &proto::stand_ins(&given),
            )?,
        };
        let imports = Imports {
            registry,
            subject,
            given: &given,
            may_register: false,
        };

        schema = match imports.schema(&sources)? {
            Ok(resolved) => resolved,
            Err(_) if !given.is_empty() => schema,
            // A check changes nothing, and the registry cannot judge a schema whose imports it lacks.
            Err(_) => {
                let new = Schema::Protobuf(sources.schema().map_err(proto::failed)?);
                return against_versions(registry, subject, args.version.as_deref(), &new);
            }
        };
    }
    let faults = registry.incompatibilities(subject, args.version.as_deref(), &schema)?;
    Ok(faults
        .map(|messages| registry_faults(subject, messages))
        .unwrap_or_default())
}

/// Compares a schema with the versions of a subject here, by the subject's level.
fn against_versions(
    registry: &Client,
    subject: &str,
    only: Option<&str>,
    new: &Schema,
) -> CliResult<Vec<(String, String)>> {
    let level = level(&registry.setting(Setting::Compatibility, Some(subject))?)?;
    let find = |version: &str| match registry.version(subject, version) {
        Err(e) if e.is_not_found() && only.is_none_or(|only| only == "latest") => Ok(None),
        found => found.map(Some),
    };
    let mut versions = Vec::from_iter(find(only.unwrap_or("latest"))?);
    if only.is_none() && level.is_transitive() {
        for number in (1..versions.first().map_or(0, |latest| latest.version)).rev() {
            versions.extend(find(&number.to_string())?);
        }
    }
    let mut found = Vec::new();
    for old in versions {
        let name = format!("{subject} version {}", old.version);
        let (forward, backward) = level.faults(new, &registry.parse(&name, &old.schema)?);
        found.extend(forward.into_iter().chain(backward).map(|fault| (name.clone(), fault)));
    }
    Ok(found)
}

/// Reads the new schema, a `.proto` file that must keep all rules of `protoc`.
fn checked_proto(args: &Args, imports: &[Dependency]) -> CliResult<Sources> {
    let sources = proto::load(args.schema.path(), &args.schema.directories(), imports)?;
    sources.check().map_err(proto::failed)?;
    Ok(sources)
}

/// Returns the faults that a registry found, each with the version that it compared the schema with.
fn registry_faults(subject: &str, messages: Vec<String>) -> Vec<(String, String)> {
    let version = messages
        .iter()
        .find_map(|message| message.strip_prefix("{oldSchemaVersion: ")?.strip_suffix('}'));
    let against = version.map_or_else(|| subject.to_owned(), |version| format!("{subject} version {version}"));
    let mut faults: Vec<String> = messages
        .into_iter()
        .filter(|message| incompatibility::is_fault(message))
        .collect();
    if faults.is_empty() {
        faults.push("not compatible".to_owned());
    }
    faults.into_iter().map(|fault| (against.clone(), fault)).collect()
}

fn against_files(args: &Args) -> CliResult<Vec<(String, String)>> {
    let level = level(&args.level)?;
    let imports = args.imports.iter().map(|i| import(i)).collect::<CliResult<Vec<_>>>()?;
    let new = match args.schema.read()?.kind {
        SchemaType::Protobuf => Schema::Protobuf(checked_proto(args, &imports)?.schema().map_err(proto::failed)?),
        kind => parse(args.schema.path(), kind, &imports)?,
    };
    let skipped = match level.is_transitive() {
        true => 0,
        false => args.against.len().saturating_sub(1),
    };

    // A missing file is an error even if the level would not compare it, because it may be a word in the wrong place.
    let files = args
        .against
        .iter()
        .map(SchemaFile::read)
        .collect::<Result<Vec<_>, _>>()?;

    let mut found = Vec::new();
    for (path, file) in args.against.iter().zip(&files).skip(skipped) {
        let old = schema_file::parse(file, kind_of(path, &file.text), &imports, &args.schema.directories())?;
        let name = path.display().to_string();
        let (forward, backward) = level.faults(&new, &old);
        found.extend(forward.into_iter().chain(backward).map(|fault| (name.clone(), fault)));
    }
    Ok(found)
}

/// Reads `NAME=FILE` or `FILE`.
fn import(text: &str) -> CliResult<Dependency> {
    let (name, file) = text.split_once('=').unwrap_or((text, text));
    Ok(Dependency {
        name: name.to_owned(),
        text: read(Path::new(file))?,
    })
}

fn report(ui: &mut Ui, found: &[(String, String)]) -> CliResult {
    if ui.wants_data() {
        let mut sheet = Sheet::new(&FAULTS);
        for (against, fault) in found {
            sheet.push(vec![json!(against), json!(fault)]);
        }
        sheet.print(ui)?;
    } else {
        for (against, fault) in found {
            writeln!(ui.out(), "{against}: {}", incompatibility::in_words(fault))?;
        }
    }
    match found.is_empty() {
        true => Ok(()),
        false => Err(CliError::reported()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_have_the_registrys_names() {
        let parsed = |name| {
            let level = level(name).unwrap();
            (level.is_backward(), level.is_forward(), level.is_transitive())
        };
        assert_eq!(parsed("backward"), (true, false, false));
        assert_eq!(parsed("FORWARD_TRANSITIVE"), (false, true, true));
        assert_eq!(parsed("FULL"), (true, true, false));
        assert!(level("NONE_TRANSITIVE").is_err() && level("").is_err());
    }

    #[test]
    fn a_registry_tells_the_version() {
        let messages = [
            "{errorType:'A'}",
            "{oldSchemaVersion: 3}",
            "{oldSchema: '\"int\"'}",
            "{validateFields: 'false'}",
        ];
        let faults = registry_faults("s", messages.map(str::to_owned).to_vec());
        assert_eq!(faults, [("s version 3".to_owned(), "{errorType:'A'}".to_owned())]);
        assert_eq!(registry_faults("s", Vec::new()).len(), 1);
    }
}
