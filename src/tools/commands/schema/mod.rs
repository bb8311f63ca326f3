//! `kt schema`: looks at and changes the schemas in a registry, and checks schemas without one.

mod changes;
mod check;
pub mod file;

/// Which registry a command talks to.
pub mod registry {
    pub use kt_frame::records::registry::*;
}

use kt_frame::args::tool::Purpose;
use kt_frame::cluster::Session;
use kt_frame::definition::{self, Effect, Runtime, Subcommand, Verb};
use kt_frame::ui::table::{self, Shape, Sheet};
use kt_frame::{CliResult, Ui};
use kt_lines::format::proto;
use kt_records::subjects;
use kt_schemas::SchemaType;
use kt_schemas::client::{Client, SchemaText, Setting};
use kt_schemas::framing::SchemaId;
use kt_schemas::protobuf::is_descriptor;
use serde_json::json;

pub use self::check::FAULTS;
use self::file::SchemaArgs;
use self::registry::RegistryArgs;

pub(crate) static COMMAND: definition::Command = definition::Command {
    name: "schema",
    aliases: &["schemas", "subjects"],
    about: "Manage schemas in a registry, and check their compatibility",
    purpose: Purpose::Schemas,
    examples: &[
        ("kt schema list", "List the subjects"),
        ("kt schema register orders-value FILE", "Register a schema"),
        (
            "kt schema get SUBJECT --version 1",
            "Print the first version of a subject",
        ),
        (
            "kt schema check NEW --against OLD",
            "Check two files, without a registry",
        ),
        (
            "kt schema config --set FULL",
            "Set the compatibility level of all subjects",
        ),
        ("kt schema mode", "Show whether the registry accepts changes"),
        ("kt schema contexts", "List the contexts of the registry"),
        ("kt schema delete SUBJECT --version 1", "Delete a version"),
    ],
    subcommands: &[
        Subcommand {
            exit_codes: ["The schema is compatible.", "It is not, or the check failed."],
            ..Subcommand::printing("schema check", &[&FAULTS])
        },
        Subcommand::printing("schema config", &[&SETTING]),
        Subcommand::printing("schema contexts", &[&CONTEXTS]),
        Subcommand::printing("schema delete", &[&DELETED]),
        Subcommand::printing("schema get", &[&SCHEMA]),
        Subcommand::printing("schema list", &[&SUBJECTS]),
        Subcommand::printing("schema mode", &[&SETTING]),
        Subcommand::printing("schema register", &[&REGISTERED]),
    ],
    effect: Effect::Other,
    ..definition::Command::of::<CommandLine>()
};

#[derive(Debug, clap::Args)]
struct CommandLine {
    #[command(subcommand)]
    command: Command,
    #[command(flatten)]
    registry: registry::RegistryArgs,
}

impl Verb for CommandLine {
    type Request = Self;

    const CONNECTS: bool = false;
    const RUNTIME: Runtime = Runtime::None;

    fn request(self, _: &Ui) -> CliResult<Self> {
        Ok(self)
    }

    async fn run(ui: &mut Ui, session: &Session, args: Self) -> CliResult {
        run(ui, session, args.command, &args.registry)
    }
}

#[derive(Debug, clap::Subcommand)]
pub enum Command {
    /// List the subjects
    List {
        /// Also soft-deleted ones.
        #[arg(long)]
        deleted: bool,
    },
    /// Print a schema
    Get {
        /// Subject of the schema.
        #[arg(required_unless_present = "id")]
        subject: Option<String>,
        /// Version of the subject.
        #[arg(long, default_value = "latest")]
        version: String,
        /// The schema's id, instead of a subject. Records begin with it.
        #[arg(long, conflicts_with_all = ["subject", "version"])]
        id: Option<u32>,
    },
    /// Register a schema and print its id
    ///
    /// The files that a .proto file imports are registered first, each under the name of its import.
    Register {
        /// Subject to register it for: TOPIC-value or TOPIC-key.
        subject: String,
        #[command(flatten)]
        schema: SchemaArgs,
        /// Schema in the registry that this one refers to. Repeatable.
        #[arg(long = "reference", value_name = "NAME=SUBJECT:VERSION")]
        references: Vec<String>,
        /// Register the schema in its normal form, so that it equals others with the same meaning.
        #[arg(long)]
        normalize: bool,
    },
    /// Check whether a new schema is compatible (exit code 0 or 1)
    ///
    /// Prints a line for each incompatibility. With --against, it needs no registry: 'kt schema check new.avsc
    /// --against v1.avsc v2.avsc --level FULL_TRANSITIVE'. A .proto file that protoc refuses fails, too.
    Check(check::Args),
    /// Delete a subject or a version of it
    Delete {
        /// Subject to delete.
        subject: String,
        /// Delete only this version.
        #[arg(long)]
        version: Option<String>,
        /// Delete it permanently. It must have been soft-deleted first.
        #[arg(long)]
        permanent: bool,
    },
    /// Show or set the compatibility level
    Config {
        /// Subject whose level to show or set. The default is that of all subjects without their own.
        subject: Option<String>,
        /// New level: NONE, BACKWARD, FORWARD, FULL, or one of the last three with _TRANSITIVE.
        #[arg(long, value_name = "LEVEL")]
        set: Option<String>,
        /// Remove the subject's own level.
        #[arg(long, conflicts_with = "set")]
        unset: bool,
    },
    /// Show or set the mode
    Mode {
        /// Subject whose mode to show or set. The default is that of all subjects without their own.
        subject: Option<String>,
        /// New mode: READWRITE, READONLY, READONLY_OVERRIDE or IMPORT.
        #[arg(long, value_name = "MODE")]
        set: Option<String>,
        /// Remove the subject's own mode.
        #[arg(long, conflicts_with = "set")]
        unset: bool,
    },
    /// List the contexts, which are registries within the registry
    Contexts,
}

pub static SUBJECTS: Shape = Shape {
    action: "",
    columns: &[
        table::text("subject", "the subject"),
        table::number("version", "its latest version"),
        table::number("id", "id of the schema"),
        table::text("type", "AVRO, JSON or PROTOBUF"),
    ],
};

pub static SCHEMA: Shape = Shape {
    action: "",
    columns: &[
        table::text("subject", "the subject, if it was asked for by one"),
        table::number("version", "version of the subject"),
        table::number("id", "id of the schema"),
        table::text("type", "AVRO, JSON or PROTOBUF"),
        table::text("schema", "text of the schema"),
        table::list(
            "references",
            "schemas that it refers to: objects with name, subject and version",
        ),
    ],
};

pub static REGISTERED: Shape = Shape {
    action: "",
    columns: &[
        table::text("subject", "the subject"),
        table::number("id", "id of the schema"),
    ],
};

pub static DELETED: Shape = Shape {
    action: "",
    columns: &[
        table::text("subject", "the subject"),
        table::number("version", "the version that was deleted"),
    ],
};

pub static SETTING: Shape = Shape {
    action: "",
    columns: &[
        table::text("subject", "the subject, null for all"),
        table::text("value", "the value that applies to it"),
    ],
};

pub static CONTEXTS: Shape = Shape {
    action: "",
    columns: &[table::text("context", "name of the context")],
};

/// # Errors
/// The registry does not answer or refuses, or the schemas are not compatible.
pub fn run(ui: &mut Ui, session: &Session, command: Command, registry: &RegistryArgs) -> CliResult {
    let is_change = match &command {
        Command::Config { set, unset, .. } | Command::Mode { set, unset, .. } => set.is_some() || *unset,
        command => matches!(command, Command::Register { .. } | Command::Delete { .. }),
    };
    session.begin_action(ui, is_change, registry.dry_run);
    match command {
        Command::List { deleted } => {
            let latest = registry.client(ui, session)?.latest(deleted)?;
            Sheet::of(&SUBJECTS, latest.iter().map(subjects::subject_row)).print(ui)
        }
        Command::Get { subject, version, id } => {
            get(ui, &registry.client(ui, session)?, subject.as_deref(), &version, id)
        }
        Command::Register {
            subject,
            schema,
            references,
            normalize,
        } => {
            let (args, mut schema) = (&schema, schema.read()?);
            schema.references = references
                .iter()
                .map(|r| file::reference(r))
                .collect::<CliResult<_>>()?;
            let client = registry.client_for_change(ui, session)?;
            if schema.kind == SchemaType::Protobuf && !is_descriptor(&schema.text) {
                schema = with_imports(ui, session, &client, &subject, args, schema)?;
            }
            let id = changes::register(ui, session, &client, &subject, &schema, normalize)?;
            print_result(ui, &REGISTERED, vec![json!(subject), json!(id)], &id.to_string())
        }
        Command::Check(args) => check::run(ui, session, &args, registry),
        Command::Delete {
            subject,
            version,
            permanent,
        } => {
            let deleted = changes::delete(
                ui,
                session,
                &registry.client_for_change(ui, session)?,
                &subject,
                version.as_deref(),
                permanent,
            )?;
            let mut sheet = Sheet::new(&DELETED);
            for version in deleted {
                sheet.push(vec![json!(subject), json!(version)]);
            }
            sheet.print(ui)
        }
        Command::Config { subject, set, unset } => {
            let change = Change { subject, set, unset };
            change.run(ui, session, registry, Setting::Compatibility)
        }
        Command::Mode { subject, set, unset } => {
            Change { subject, set, unset }.run(ui, session, registry, Setting::Mode)
        }
        Command::Contexts => {
            let mut sheet = Sheet::new(&CONTEXTS);
            for context in registry.client(ui, session)?.contexts()? {
                sheet.push(vec![json!(context)]);
            }
            sheet.print(ui)
        }
    }
}

/// Registers the files that a `.proto` file imports. What `protoc` refuses is only a warning: the registry decides.
fn with_imports(
    ui: &Ui,
    session: &Session,
    registry: &Client,
    subject: &str,
    args: &SchemaArgs,
    schema: SchemaText,
) -> CliResult<SchemaText> {
    let given = schema.references.as_slice();
    let warn = |why: &dyn std::fmt::Display| ui.warn(&format!("warning: protoc refuses this schema: {why}"));
    let sources = match proto::load(args.path(), &args.directories(), &proto::stand_ins(given)) {
        Ok(sources) => sources,
        Err(e) => return warn(&e).map(|()| schema),
    };
    // The types of given references are known only to the registry.
    if given.is_empty()
        && let Err(e) = sources.check()
    {
        warn(&e)?;
    }
    let imports = proto::Imports {
        registry,
        subject,
        given,
        may_register: !session.is_dry_run(),
    };
    Ok(imports.whole_schema(&sources)?)
}

/// Prints a single result: as data if `-o` asks for it, otherwise as a line.
fn print_result(ui: &mut Ui, shape: &'static Shape, row: Vec<serde_json::Value>, line: &str) -> CliResult {
    if ui.wants_data() {
        let mut sheet = Sheet::new(shape);
        sheet.push(row);
        return sheet.print(ui);
    }
    Ok(writeln!(ui.out(), "{line}")?)
}

fn get(ui: &mut Ui, client: &Client, subject: Option<&str>, version: &str, id: Option<u32>) -> CliResult {
    let (row, schema) = match id {
        Some(id) => {
            let schema = client.text(&SchemaId::Id(id))?;
            (subjects::schema_row(None, id, &schema), schema)
        }
        None => {
            let found = client.version(subject.unwrap_or_default(), version)?;
            (
                subjects::schema_row(Some(&found), found.id, &found.schema),
                found.schema,
            )
        }
    };
    let row = table::values(row);
    print_result(ui, &SCHEMA, row, schema.text.trim_end())
}

/// `config` and `mode`.
struct Change {
    subject: Option<String>,
    set: Option<String>,
    unset: bool,
}

impl Change {
    fn run(&self, ui: &mut Ui, session: &Session, registry: &RegistryArgs, setting: Setting) -> CliResult {
        let subject = self.subject.as_deref();
        let value = match self.set.as_deref().map(str::to_ascii_uppercase) {
            None if !self.unset => registry.client(ui, session)?.setting(setting, subject)?,
            value => changes::set(
                ui,
                session,
                &registry.client_for_change(ui, session)?,
                setting,
                subject,
                value.as_deref(),
            )?,
        };
        print_result(ui, &SETTING, vec![json!(subject), json!(value)], &value)
    }
}
