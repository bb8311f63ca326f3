//! Finds the schema that keys or values are written with, and registers one that is given in full.

use kt_records::path::Part;
use kt_schemas::SchemaType;
use kt_schemas::client::{Client, Reference, SchemaText};
use kt_schemas::framing::SchemaId;
use kt_schemas::record;

use super::codec::{Serializer, Target};
use super::description::WithSchema;
use super::{Error, Framing, Result, SchemaFile, Setup, proto, schema_file};

pub(super) struct Registration<'a> {
    pub part: Part,
    pub described: WithSchema<'a>,
    pub setup: Setup<'a>,
    pub topic: &'a str,
    pub serializer: &'a Serializer,
}

impl Registration<'_> {
    fn property(&self, name: &str) -> Option<&str> {
        self.setup.of_part(self.part, name)
    }

    fn given_id(&self) -> Option<&str> {
        let shared = self
            .setup
            .get("use.schema.id")
            .filter(|id| self.part == Part::Value && id.trim() != "-1");

        self.property("schema.id")
            .or(shared.filter(|_| self.property("schema.version").is_none()))
    }

    fn given_version(&self) -> Option<&str> {
        let wants_latest = self.setup.any_flag(&["use.latest.version", "latest"]) == Some(true);

        self.property("schema.version").or(wants_latest.then_some("latest"))
    }

    /// Whether the user has chosen one schema, and not only a format.
    pub fn is_pinned(&self) -> bool {
        let settings = [
            self.given_id(),
            self.given_version(),
            self.property("schema"),
            self.property("schema.file"),
        ];

        self.described.file.is_some() || settings.iter().any(Option::is_some)
    }

    pub fn target(&self) -> Result<Target> {
        let formats = self.setup.formats;
        let registry = self.serializer.registry.as_ref();
        self.serializer.check_given_rules(self.property("rule.set"))?;

        if let Some(file) = self.described.file
            && (registry.is_none() || formats.framing == Some(Framing::None))
        {
            let kind = self.described.schema_type.unwrap_or_default();
            let schema = schema_file::parse_lenient(file, kind, &proto::directories(&formats.proto_path))?;
            return Ok(Target {
                schema,
                id: None,
                guid: None,
            });
        }

        let registry = registry.expect("a part without a file has a registry");
        let (id, text) = self.find(registry)?;
        if self.described.schema_type.is_some_and(|kind| kind != text.kind) {
            return Err(Error::Schema(format!(
                "schema {id} of the {}s is of type {}, not of the requested type",
                self.part.name(),
                text.kind
            )));
        }

        let subject = self.subject(registry, Some(&text)).ok();
        self.serializer.admit(
            registry,
            &SchemaId::Id(id),
            registry.parse(&id.to_string(), &text)?,
            subject.as_deref(),
        )
    }

    /// The schema and its id in the registry.
    fn find(&self, registry: &Client) -> Result<(u32, SchemaText)> {
        if let Some(id) = self.given_id() {
            let wrong = || Error::Setting(format!("{}.schema.id={id} is not a number", self.part.name()));
            let id: u32 = id.trim().parse().map_err(|_| wrong())?;
            let subject = self.subject(registry, None).ok();
            return Ok((id, registry.text_of(&SchemaId::Id(id), subject.as_deref())?));
        }

        let file = match (self.described.file, self.property("schema")) {
            (Some(file), _) => Some(file.clone()),
            (None, Some(_)) => None,
            (None, None) => self.property("schema.file").map(SchemaFile::read).transpose()?,
        };

        match (self.text(file.as_ref())?, self.given_version()) {
            (Some(schema), None) => self.register(registry, schema, file.as_ref()),
            (schema, version) => {
                let subject = self.subject(registry, schema.as_ref())?;
                let found = registry.version(&subject, version.unwrap_or("latest").trim())?;
                Ok((found.id, found.schema))
            }
        }
    }

    fn register(
        &self,
        registry: &Client,
        mut schema: SchemaText,
        file: Option<&SchemaFile>,
    ) -> Result<(u32, SchemaText)> {
        let may_register = self.setup.any_flag(&["auto.register", "auto.register.schemas"]) != Some(false);
        let normalize = self.setup.any_flag(&["normalize", "normalize.schemas"]) == Some(true);

        match (schema.kind, file) {
            (SchemaType::Json, Some(file)) if schema.references.is_empty() => {
                schema.references = schema_file::references(registry, &file.path, &schema.text, may_register)?;
            }
            // A file in Confluent's property goes to the registry as it is.
            (SchemaType::Protobuf, Some(file)) if self.described.file.is_some() => {
                let directories = proto::directories(&self.setup.formats.proto_path);
                schema = proto::for_registry(registry, file, &directories, &schema.references, may_register)?;
            }
            _ => {}
        }

        let subject = self.subject(registry, Some(&schema))?;
        if may_register {
            // A mistyped message must not leave a new version behind.
            if schema.kind == SchemaType::Protobuf
                && let Some(name) = self.described.message
            {
                record::message(&registry.parse("given", &schema)?, Some(name))
                    .map_err(|e| Error::Schema(format!("the schema of the {}s: {e}", self.part.name())))?;
            }

            self.serializer.warn_of(&registry.admit_subject(&subject)?.rules);
            return Ok((registry.register(&subject, &schema, normalize)?, schema));
        }

        match registry.look_up(&subject, &schema, normalize) {
            Err(e) if e.is_not_found() => Err(Error::Schema(format!(
                "{e}; auto.register.schemas is false, so register the schema under {subject} first"
            ))),
            found => Ok((found?.id, schema)),
        }
    }

    /// The schema given on the command line, as a file or in full.
    fn text(&self, file: Option<&SchemaFile>) -> Result<Option<SchemaText>> {
        let kind = self.described.schema_type.unwrap_or_default();
        let text = match (file, self.property("schema")) {
            (Some(file), _) => {
                schema_file::check_json(file, kind)?;
                file.text.clone()
            }
            (None, Some(text)) => text.to_owned(),
            (None, None) => return Ok(None),
        };
        let references = match self.property("refs").filter(|refs| !refs.trim().is_empty()) {
            Some(refs) => {
                let read = serde_json::from_str(refs)
                    .ok()
                    .and_then(|json| Reference::read_all(&json));
                read.ok_or_else(|| {
                    Error::Setting(format!(
                        "{}.refs must look like [{{\"name\":\"a.proto\",\"subject\":\"a\",\"version\":1}}]",
                        self.part.name()
                    ))
                })?
            }
            None => Vec::new(),
        };
        Ok(Some(SchemaText { kind, text, references }))
    }

    fn subject(&self, registry: &Client, schema: Option<&SchemaText>) -> Result<String> {
        let topic = self.topic;
        let strategy = self
            .property("subject.name.strategy")
            .unwrap_or("TopicNameStrategy")
            .trim();
        let name = || -> Result<String> {
            let needs = || {
                Error::Schema(format!(
                    "{strategy} needs a schema with a name in {}.schema",
                    self.part.name()
                ))
            };
            let schema = registry.parse("given", schema.ok_or_else(needs)?)?;
            let message = record::message(&schema, self.described.message).unwrap_or_default();
            record::name(&schema, &message).ok_or_else(needs)
        };
        match strategy.rsplit('.').next() {
            Some("TopicNameStrategy") => Ok(format!("{topic}-{}", self.part.name())),
            Some("RecordNameStrategy") => name(),
            Some("TopicRecordNameStrategy") => Ok(format!("{topic}-{}", name()?)),
            _ => Err(Error::Setting(format!(
                "{}.subject.name.strategy={strategy} is not supported: use TopicNameStrategy, RecordNameStrategy or \
                 TopicRecordNameStrategy",
                self.part.name()
            ))),
        }
    }
}
