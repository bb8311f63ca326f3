//! The JSON of the produce form, and the schema that encodes it.

#[cfg(feature = "schemas")]
pub use self::with_schemas::{encode, example};
#[cfg(not(feature = "schemas"))]
pub use self::without_schemas::{encode, example};

#[cfg(feature = "schemas")]
mod with_schemas {
    use kt_datagen::{Generator, Model, Options};
    use kt_records::OwnedRecord;
    use kt_records::subjects::{self, LatestWriter};
    use kt_schemas::client::{ClientError, Rule};
    use kt_schemas::record::{self, Dialect, Encoder, Framed};
    use kt_schemas::{Schema, SchemaType, framing};

    use crate::change::encoding::UsedSchema;
    use crate::page::Failure;
    use crate::parts::bytes;
    use crate::visit::Visit;

    /// `None` if there is no such subject.
    fn writer(visit: &Visit, subject: &str, message: Option<&str>) -> Result<Option<LatestWriter>, Failure> {
        let Some(registry) = visit.cluster.registry()? else {
            return Ok(None);
        };

        match ClientError::if_found(subjects::latest_writer(&registry, subject, message)) {
            Err(ClientError::Settings(why) | ClientError::Schema { why, .. }) => Err(Failure::invalid(format!(
                "No record can be written for {subject}: {why}"
            ))),
            found => Ok(found?),
        }
    }

    /// The Protobuf message of the last of these records that has one.
    fn newest_message(schema: &Schema, records: &[OwnedRecord]) -> Option<String> {
        let Schema::Protobuf(schema) = schema else { return None };

        records.iter().rev().find_map(|record| {
            record.with(|record| {
                let received = &record.received;
                let header = received
                    .headers
                    .iter()
                    .rfind(|(name, _)| *name == framing::VALUE_HEADER);
                let framed = Framed::read(received.value?, header.and_then(|(_, id)| *id))?;

                framed.message_name(schema).map(str::to_owned)
            })
        })
    }

    /// Without a `message`, Protobuf gets that of the `newest` records. Returns `None` if there is no such subject.
    pub fn encode(
        visit: &Visit,
        subject: &str,
        message: Option<&str>,
        newest: &[OwnedRecord],
        text: &str,
    ) -> Result<Option<(Vec<u8>, UsedSchema)>, Failure> {
        let mut found = writer(visit, subject, message)?;
        if message.is_none()
            && let Some(usual) = found
                .as_ref()
                .and_then(|first| newest_message(first.encoder.schema(), newest))
        {
            found = writer(visit, subject, Some(&usual))?;
        }
        let Some(LatestWriter { encoder, id, rules, .. }) = found else {
            return Ok(None);
        };

        let (format, message) = match encoder.schema().schema_type() {
            SchemaType::Avro => ("avro", None),
            SchemaType::Protobuf => ("protobuf", record::name(encoder.schema(), encoder.message())),
            SchemaType::Json => ("json-schema", None),
        };
        let bytes = encoder
            .encode_line(text)
            .map_err(|e| Failure::invalid(format!("That does not fit {subject}: {e}")))?;

        let schema = UsedSchema {
            subject: subject.to_owned(),
            id,
            format,
            message,
            warnings: rules.iter().map(Rule::warning).collect(),
        };
        Ok(Some((bytes, schema)))
    }

    /// `None` if there is no such subject, and empty if no record can be made up for it.
    pub fn example(visit: &Visit, subject: &str, part: &str) -> Result<Option<String>, Failure> {
        let message = visit.params.get(&format!("{part}_message"));
        let Some(writer) = writer(visit, subject, message)? else {
            return Ok(None);
        };

        let json = made_up(writer.encoder).unwrap_or_default();
        let indented = if part == "value" { bytes::indented(&json) } else { None };
        Ok(Some(indented.unwrap_or(json)))
    }

    fn made_up(encoder: Encoder) -> Option<String> {
        let model = Model::of(encoder).ok()?;
        let options = Options {
            seed: kt_java::lang::now_ms().unsigned_abs(),
            count: Some(1),
            ..Options::default()
        };

        let mut generator = Generator::new(Model::Text, model.clone(), options).ok()?;
        model.json(generator.make().ok()?.value?, Dialect::Readable).ok()
    }
}

#[cfg(not(feature = "schemas"))]
mod without_schemas {
    use kt_records::OwnedRecord;

    use crate::change::encoding::UsedSchema;
    use crate::page::Failure;
    use crate::visit::Visit;

    pub fn encode(
        _: &Visit,
        _: &str,
        _: Option<&str>,
        _: &[OwnedRecord],
        _: &str,
    ) -> Result<Option<(Vec<u8>, UsedSchema)>, Failure> {
        Ok(None)
    }

    pub fn example(_: &Visit, _: &str, _: &str) -> Result<Option<String>, Failure> {
        Ok(None)
    }
}
