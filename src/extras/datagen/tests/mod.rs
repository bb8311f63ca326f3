mod random_schemas;

use std::collections::HashMap;
use std::time::Duration;

use kt_schemas::record::{Dialect, Encoder};
use kt_schemas::{Schema, SchemaType};
use serde_json::{Value, json};

use crate::{Clock, Generator, Model, Options, Result};

const ORDER: &str = include_str!("../demo/order.avsc");

fn model(kind: SchemaType, text: &str) -> Model {
    let schema = Schema::parse(kind, text, &[]).unwrap_or_else(|e| panic!("{e}: {text}"));
    Model::of(Encoder::new(schema, None, None).unwrap()).unwrap()
}

fn options(count: u64, settings: &[&str]) -> Result<Options> {
    Ok(Options {
        count: Some(count),
        clock: Clock::Steps {
            start_ms: Clock::SEEDED_START_MS,
            step: Duration::from_secs(1),
            sets_timestamps: true,
        },
        settings: settings.iter().map(|text| text.parse()).collect::<Result<_>>()?,
        ..Options::default()
    })
}

fn values(model: &Model, settings: &[&str]) -> Result<Vec<Value>> {
    let mut generator = Generator::new(Model::Text, model.clone(), options(40, settings)?)?;
    (0..40)
        .map(|_| Ok(serde_json::from_str(&model.json(generator.make()?.value.unwrap(), Dialect::Readable)?).unwrap()))
        .collect()
}

#[test]
fn settings_choose_the_values_of_fields() {
    let settings = [
        "id=seq:100",
        "value.customer_id=key",
        "status=PAID",
        "total=-0.02..-0.01",
        "items[].quantity=choice:7",
        "city=null",
    ];
    for (n, order) in values(&model(SchemaType::Avro, ORDER), &settings)
        .unwrap()
        .iter()
        .enumerate()
    {
        let found = json!([
            order["id"],
            order["customer_id"],
            order["status"],
            order["items"][0]["quantity"],
            order["city"],
            order["created_at"]
        ]);
        assert_eq!(
            found,
            json!([100 + n, 1 + n, "PAID", 7, null, format!("2026-01-01T00:00:{n:02}.000Z")])
        );
        assert!([json!(-0.02), json!(-0.01)].contains(&order["total"]), "{order}");
    }
}

#[test]
fn what_cannot_be_is_refused_by_name() {
    for (setting, why) in [
        ("totl=1", "there are value.id, value.customer_id"),
        ("status=LOST", r#"takes one of "PLACED""#),
        ("total=0.001", "multiples of 0.01"),
        ("items[].quantity=seq:2147483640", "up to 2147483647"),
        ("id=null", "whole numbers"),
        ("id=9..1", "greater"),
        ("id=rang:1..2", "no rule 'rang'"),
    ] {
        let e = values(&model(SchemaType::Avro, ORDER), &[setting])
            .unwrap_err()
            .to_string();
        assert!(e.contains(setting) && e.contains(why), "{e}");
    }
    for (rules, why) in [
        (
            json!({"type": "integer", "minimum": 1.2, "maximum": 1.8}),
            "value.a: there are no whole numbers from 1.2 up to 1.8",
        ),
        (
            json!({"pattern": "^[0-9]{5}$", "maxLength": 3}),
            "value.a: kt finds no strings of 0 to 3 characters",
        ),
        (json!({"$ref": "#"}), "value.a.a"),
        (
            json!({"items": {"type": "boolean"}, "minItems": 3, "uniqueItems": true}),
            "/a: ",
        ),
    ] {
        let schema = json!({"properties": {"a": rules}, "required": ["a"]}).to_string();
        let e = values(&model(SchemaType::Json, &schema), &[]).unwrap_err().to_string();
        assert!(e.contains(why), "{e}");
    }
}

#[test]
fn records_resemble_their_sample() {
    let sample = r#"{"code":"ORD-123","contactEmail":"a@b.org","age":30,"created_at":1700000000,"currency":"EUR"}"#;
    for (n, made) in values(&Model::Sample(kt_schemas::value::read_exact(sample).unwrap()), &[])
        .unwrap()
        .iter()
        .enumerate()
    {
        assert!(
            made["code"].as_str().unwrap().starts_with("ORD-")
                && made["contactEmail"].as_str().unwrap().contains("@example."),
            "{made}"
        );
        assert!((18..=90).contains(&made["age"].as_i64().unwrap()), "{made}");
        assert_eq!(
            json!([made["created_at"], made["currency"]]),
            json!([1_767_225_600 + n, "EUR"])
        );
    }
}

#[test]
fn shares_and_skew_are_as_asked() {
    let wanted = Options {
        keys: Some(100),
        skew: 1.0,
        tombstones: 0.1,
        duplicates: 0.2,
        late: 0.05,
        late_by: Duration::from_secs(600),
        ..options(10_000, &[]).unwrap()
    };
    let mut generator = Generator::new(Model::Text, Model::Text, wanted).unwrap();
    let own = |made: crate::Made<'_>| (made.key.unwrap().to_vec(), made.value.map(Vec::from), made.timestamp);
    let mut all = Vec::from_iter((0..10_000).map(|_| own(generator.make().unwrap())));
    all.dedup();
    let mut by_key: HashMap<&[u8], usize> = HashMap::new();
    all.iter().for_each(|record| *by_key.entry(&record.0).or_default() += 1);
    let tombstones = all.iter().filter(|record| record.1.is_none()).count();
    let late = all
        .iter()
        .zip(0..)
        .filter(|(record, n)| record.2 < Clock::SEEDED_START_MS + n * 1000)
        .count();
    for (found, expected) in [
        (10_000 - all.len(), 2000),
        (tombstones, 800),
        (late, 400),
        (by_key.len(), 100),
        (by_key[&b"1"[..]], 1200),
    ] {
        assert!(
            found.abs_diff(expected) < expected / 6,
            "{found} is far from {expected}"
        );
    }
}
