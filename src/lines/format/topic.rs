//! What the schemas of a topic mean for the records that are written to it.

use kt_changes::writes::WriteGate;
use kt_records::path::Part;
use kt_schemas::absence::Absence;
use kt_schemas::kind::Kind;
use kt_schemas::record::Encoder;

use super::Setup;
use super::description::{Description, Direction};
use crate::producer::{CellType, EmptyCell, Fields};

/// Has the gate look for subjects of the keys and values for which the user has chosen no format.
pub fn look_for_subjects(setup: Setup<'_>, gate: &mut WriteGate) {
    let is_unspecified = |part: &Part| matches!(setup.describe(*part, Direction::Write), Ok(Description::Unspecified));
    let parts: Vec<_> = [Part::Key, Part::Value].into_iter().filter(is_unspecified).collect();

    if parts.is_empty() {
        return;
    }

    match setup.known_registry() {
        Ok(Some(registry)) => gate.ask_registry(registry, &parts, setup.formats.registry_url.is_some()),
        Ok(None) | Err(_) => gate.expect_no_registry(&parts),
    }
}

/// The types that a schema gives to the columns of CSV. `None` if its records have no fields.
pub(super) fn fields_of(encoder: &Encoder) -> Option<Fields> {
    let Kind::Struct(fields) = Kind::of(encoder.schema(), encoder.message()) else {
        return None;
    };

    let cell_type = |kind| match kind {
        Kind::Bool => CellType::Boolean,
        Kind::Int | Kind::Long => CellType::Integer,
        Kind::Float | Kind::Double | Kind::Decimal { .. } => CellType::Number,
        Kind::Date => CellType::Date,
        Kind::Time => CellType::Time,
        Kind::Timestamp { digits, is_local } => CellType::Timestamp { digits, is_local },
        Kind::List(_) | Kind::Map(_) | Kind::Struct(_) | Kind::Null => CellType::Json,
        Kind::Text | Kind::Bytes | Kind::Any => CellType::Text,
    };
    let empty_cell = |(name, absence)| match absence {
        Absence::Null => (name, EmptyCell::Null),
        _ => (name, EmptyCell::Omitted),
    };
    let absences = Absence::of_fields(encoder.schema(), encoder.message());

    Some(Fields {
        types: fields.into_iter().map(|(name, kind)| (name, cell_type(kind))).collect(),
        empty_cells: absences.into_iter().map(empty_cell).collect(),
    })
}
