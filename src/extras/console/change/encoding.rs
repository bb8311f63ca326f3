//! Keys and values of the produce form. A topic with a schema gets plain text only if that is asked for.

use kt_ops::records::{LeaderTimeouts, Partitions, Received, Selection, last};
use maud::{Markup, html};

use crate::cluster::QUESTION_LIMIT;
use crate::page::Failure;
use crate::parts::form;
use crate::visit::Visit;

/// The bytes, and the format of their schema if they have one.
type Encoded = (Option<Vec<u8>>, Option<&'static str>);

/// `part` is `key` or `value`.
pub fn is_plain(visit: &Visit, part: &str) -> bool {
    visit.params.get(&format!("{part}_plain")).is_some()
}

/// What the form has below the field.
pub fn choice(visit: &Visit, topic: &str, part: &str) -> Markup {
    let (subject, plain) = (
        format!("{topic}-{part}"),
        form::check(
            visit,
            &format!("{part}_plain"),
            &format!("Send the {part} as text, without a schema"),
        ),
    );
    match example(visit, &subject) {
        Ok(Some(example)) => html! {
            div.about {
                span.hint { "JSON for the latest schema of " a href=(visit.url("subject", &[("subject", &subject)])) { (subject) } }
                @if !example.is_empty() { button type="button" data-fill=(part) data-text=(example) { "Fill in an example" span.unseen { " of a " (part) } } }
            }
            (plain)
        },
        // A form that has come back may have been refused for the topic's other records.
        Ok(None) => html! { @if part == "value" && visit.params.exact(part).is_some() { (plain) } },
        Err(_) => plain,
    }
}

pub async fn encode(visit: &Visit, topic: &str, part: &str, text: Option<&str>) -> Result<Encoded, Failure> {
    let Some(text) = text.filter(|_| !is_plain(visit, part)) else {
        return Ok((text.map(Into::into), None));
    };
    let subject = format!("{topic}-{part}");
    if let Some(encoded) = by_schema(visit, &subject, text)? {
        return Ok(encoded);
    }
    if visit.params.get(&format!("{part}_schema")).is_some() {
        return Err(Failure::invalid(format!(
            "No configured schema registry has {subject}."
        )));
    }
    if part == "value" && names_schemas(visit, topic).await == Some(true) {
        return Err(Failure::invalid(format!(
            "The newest values of {topic} name a schema, but the console knows no subject {subject}. To send \
             text anyway, tick the box."
        )));
    }
    Ok((Some(text.into()), None))
}

/// `None` if the topic cannot be read.
async fn names_schemas(visit: &Visit, topic: &str) -> Option<bool> {
    let patience = LeaderTimeouts {
        silent: QUESTION_LIMIT,
        ..LeaderTimeouts::default()
    };
    let partitions = Partitions::with(
        &visit.cluster.admin().await.ok()?,
        &visit.cluster.consumer_props(),
        topic,
        patience,
    )
    .await
    .ok()?;
    let newest = tokio::time::timeout(QUESTION_LIMIT, last::find(partitions, 3, &Selection::default()))
        .await
        .ok()?
        .ok()?;
    let has_id = |r: &Received<'_>| {
        r.value.and_then(kt_pipeline::schema_id).is_some()
            || r.headers.iter().any(|(name, _)| *name == "__value_schema_id")
    };
    Some(
        newest
            .records
            .iter()
            .any(|record| record.with(|record| has_id(&record.received))),
    )
}

#[cfg(feature = "schemas")]
fn encoder(visit: &Visit, subject: &str) -> Result<Option<kt_schemas::record::Encoder>, Failure> {
    let Some(registry) = visit.cluster.registry()? else {
        return Ok(None);
    };
    Ok(kt_schemas::client::ClientError::if_found(kt_ops::subjects::encoder(
        &registry, subject,
    ))?)
}

/// `None` if there is no such subject.
#[cfg(feature = "schemas")]
fn by_schema(visit: &Visit, subject: &str, text: &str) -> Result<Option<Encoded>, Failure> {
    use kt_schemas::SchemaType;
    let Some(encoder) = encoder(visit, subject)? else {
        return Ok(None);
    };
    let format = match encoder.schema().schema_type() {
        SchemaType::Avro => "avro",
        SchemaType::Protobuf => "protobuf",
        SchemaType::Json => "json-schema",
    };
    let bytes = encoder
        .encode_line(text)
        .map_err(|e| Failure::invalid(format!("That does not fit {subject}: {e}")))?;
    Ok(Some((Some(bytes), Some(format))))
}

/// `None` if there is no such subject, and empty if no record can be made up for it.
#[cfg(feature = "schemas")]
fn example(visit: &Visit, subject: &str) -> Result<Option<String>, Failure> {
    use kt_datagen::{Generator, Model, Options};
    let make = |encoder| {
        let (model, seed) = (Model::of(encoder).ok()?, kt_java::lang::now_ms().unsigned_abs());
        let mut generator = Generator::new(
            Model::Text,
            model.clone(),
            Options {
                seed,
                count: Some(1),
                ..Options::default()
            },
        )
        .ok()?;
        let json = model
            .json(generator.make().ok()?.value?, kt_schemas::record::Dialect::Readable)
            .ok()?;
        Some(
            crate::parts::bytes::indented(&json)
                .filter(|_| subject.ends_with("-value"))
                .unwrap_or(json),
        )
    };
    Ok(encoder(visit, subject)?.map(|encoder| make(encoder).unwrap_or_default()))
}

#[cfg(not(feature = "schemas"))]
fn by_schema(_: &Visit, _: &str, _: &str) -> Result<Option<Encoded>, Failure> {
    Ok(None)
}

#[cfg(not(feature = "schemas"))]
fn example(_: &Visit, _: &str) -> Result<Option<String>, Failure> {
    Ok(None)
}
