//! Makes the keys or the values, and encodes them.

use std::sync::Arc;

use kt_records::path;
use kt_schemas::Schema;
use kt_schemas::blueprint::{Blueprint, Form};
use kt_schemas::record::{self, Dialect, Encoder, Framed};
use kt_schemas::value::{self, Value};
use rand::SeedableRng;

use crate::compile::{Task, compile};
use crate::maker::{MAX_BYTES, Maker, Occasion};
use crate::{Error, Options, Random, Result, invalid, sample};

/// What keys or values are like.
#[derive(Clone, Debug)]
pub enum Model {
    Text,
    Sample(Value),
    Schema(Arc<Encoder>),
}

impl Model {
    /// # Errors
    /// A JSON Schema cannot check records.
    pub fn of(encoder: Encoder) -> Result<Self> {
        Ok(Self::Schema(Arc::new(
            encoder.with_dialect(Dialect::Exact).validating().map_err(invalid)?,
        )))
    }

    /// Whether the schema was written for kafka-connect-datagen.
    fn has_generator_hints(&self) -> bool {
        let Self::Schema(encoder) = self else { return false };
        matches!(encoder.schema(), Schema::Avro(schema) if schema.text().contains(r#""arg.properties""#))
    }

    /// The JSON of bytes that were made for this.
    ///
    /// # Errors
    /// They were not.
    pub fn json(&self, bytes: &[u8], dialect: Dialect) -> Result<String> {
        let text = |bytes| std::str::from_utf8(bytes).map_err(invalid);
        let encoder = match self {
            Self::Text => return text(bytes).map(kt_schemas::blueprint::quoted),
            Self::Sample(_) => return text(bytes).map(str::to_owned),
            Self::Schema(encoder) => encoder,
        };
        let read = match (
            encoder.schema(),
            Framed::read(bytes, None).filter(|_| !encoder.prefix().is_empty()),
        ) {
            (Schema::Json(_), framed) => return text(framed.map_or(bytes, |framed| framed.data())).map(str::to_owned),
            (schema, Some(framed)) => framed.decode(schema, dialect),
            (schema, None) => record::decode(schema, encoder.message(), bytes, dialect),
        };
        Ok(read.map_err(invalid)?.json)
    }
}

#[derive(Clone, Debug)]
pub struct Part {
    name: &'static str,
    model: Model,
    maker: Arc<Maker>,
    needs_check: bool,
    /// How often a record is tried.
    tries: usize,
    pub is_numbered: bool,
    pub notes: Vec<String>,
    pub json: String,
    /// The last one that was made.
    pub bytes: Vec<u8>,
}

impl Part {
    pub fn new(part: path::Part, model: Model, options: &Options) -> Result<Self> {
        let name = if part == path::Part::Key { "key" } else { "value" };
        let (blueprint, title) = match &model {
            Model::Text => (
                Blueprint {
                    forms: vec![Form::text()],
                    ..Blueprint::default()
                },
                None,
            ),
            Model::Sample(json) => (sample::blueprint(json), None),
            Model::Schema(encoder) => {
                let blueprint =
                    Blueprint::of(encoder.schema(), encoder.message()).map_err(|e| Error::Unsatisfiable {
                        field: name.to_owned(),
                        why: e.0,
                    })?;
                (blueprint, record::name(encoder.schema(), encoder.message()))
            }
        };
        let settings = options.settings.iter().filter(|setting| setting.part == part).collect();
        // A run without an end is taken to stay within an `int`.
        let count = options.count.unwrap_or(1 << 30).max(options.keys.unwrap_or(0));
        let key_field = match part {
            path::Part::Value => options.key_field.as_ref(),
            path::Part::Key => None,
        };
        let task = Task {
            blueprint: &blueprint,
            part,
            name: title.as_deref().unwrap_or_default(),
            settings,
            required: key_field.map(|field| &field.steps[..]),
            count,
        };
        let mut compiled = compile(&task, Random::seed_from_u64(!options.seed))?;

        if model.has_generator_hints() {
            compiled.notes.push(format!(
                "the arg.properties in the schema of the {name} are ignored; use --set with choice:, MIN..MAX, pattern: or seq"
            ));
        }

        Ok(Self {
            name,
            model,
            maker: Arc::new(compiled.maker),
            needs_check: compiled.needs_check,
            tries: 20_000,
            is_numbered: compiled.is_numbered,
            notes: compiled.notes,
            json: String::new(),
            bytes: Vec::new(),
        })
    }

    /// Checks everything, and gives up so much sooner that a run which passes will hardly fail.
    pub fn be_strict(&mut self) {
        (self.needs_check, self.tries) = (true, 500);
    }

    pub fn make(&mut self, now: &mut Occasion<'_>) -> Result {
        let mut why = String::new();
        for _ in 0..self.tries {
            self.json.clear();
            self.bytes.clear();
            self.maker.write(now, &mut self.json);
            if self.json.len() > MAX_BYTES {
                why = format!("it would have more than {} MiB", MAX_BYTES >> 20);
                break;
            }
            match self.encode() {
                Ok(()) => return Ok(()),
                Err(e) => {
                    why = format!(
                        "none of {} tries fits: {e}; choose that field's values with --set",
                        self.tries
                    )
                }
            }
        }
        Err(Error::Unsatisfiable {
            field: self.name.to_owned(),
            why,
        })
    }

    /// Encodes a field of the value as the key.
    pub fn adopt(&mut self, json: String) -> Result {
        self.json = json;
        self.bytes.clear();
        self.needs_check = true;

        self.encode().map_err(|why| {
            invalid(format!(
                "--key-field: {} does not fit the key's schema: {why}",
                self.json
            ))
        })
    }

    fn encode(&mut self) -> Result<(), String> {
        match &self.model {
            Model::Text => self.bytes.extend_from_slice(unquoted(&self.json).as_bytes()),
            Model::Sample(_) => {
                if self.needs_check {
                    value::read_exact(&self.json).map_err(|e| e.0)?;
                }
                self.bytes.extend_from_slice(self.json.as_bytes());
            }
            Model::Schema(encoder) if !self.needs_check && matches!(encoder.schema(), Schema::Json(_)) => {
                self.bytes.extend_from_slice(encoder.prefix());
                self.bytes.extend_from_slice(self.json.as_bytes());
            }
            Model::Schema(encoder) => {
                if !encoder.encode_directly(&self.json, &mut self.bytes) {
                    self.bytes = encoder.encode(&self.json).map_err(|e| e.0)?;
                }
            }
        }
        Ok(())
    }

    /// The last one that was made: a string without its quotes, or JSON.
    pub fn text(&self) -> std::borrow::Cow<'_, str> {
        unquoted(&self.json)
    }
}

fn unquoted(json: &str) -> std::borrow::Cow<'_, str> {
    if json.contains('\\')
        && let Ok(Value::String(text)) = value::read_exact(json)
    {
        return text.into();
    }
    json.trim_matches('"').into()
}
