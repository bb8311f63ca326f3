//! The Avro schema for the columns of a job.

use kt_schemas::kind::Kind;
use serde_json::{Value, json};

/// Every value but the outermost may be null, and every field may be missing, so that columns can be added and removed.
pub fn avro(kind: &Kind, name: &str) -> Value {
    let optional = |kind: &Kind, name: &str| json!(["null", avro(kind, name)]);
    let logical = |base: &str, logical: &str| json!({"type": base, "logicalType": logical});
    match kind {
        Kind::Bool => json!("boolean"),
        Kind::Int => json!("int"),
        Kind::Long => json!("long"),
        Kind::Float => json!("float"),
        Kind::Double => json!("double"),
        Kind::Null | Kind::Text | Kind::Any => json!("string"),
        Kind::Bytes => json!("bytes"),
        Kind::Decimal { precision, scale } => {
            json!({"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": scale})
        }
        Kind::Date => logical("int", "date"),
        Kind::Time => logical("long", "time-micros"),
        Kind::Timestamp { digits, is_local } => {
            let unit = match digits {
                ..=3 => "millis",
                4..=6 => "micros",
                _ => "nanos",
            };
            logical(
                "long",
                &format!("{}timestamp-{unit}", if *is_local { "local-" } else { "" }),
            )
        }
        Kind::List(item) => json!({"type": "array", "items": optional(item, name)}),
        Kind::Map(value) => json!({"type": "map", "values": optional(value, name)}),
        Kind::Struct(fields) => {
            let field = |(own, kind): &(String, Kind)| json!({"name": own, "type": optional(kind, &format!("{name}_{own}")), "default": null});
            json!({"type": "record", "name": name, "fields": Vec::from_iter(fields.iter().map(field))})
        }
    }
}
