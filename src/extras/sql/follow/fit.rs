//! Gives a result the type of the column that it is written to, without changing a number.

use std::sync::Arc;

use datafusion::arrow::array::{Array, ArrayRef, AsArray, ListArray, StructArray, new_null_array};
use datafusion::arrow::compute::kernels::cmp::distinct;
use datafusion::arrow::compute::{CastOptions, cast, cast_with_options};
use datafusion::arrow::datatypes::{DataType, Fields};
use datafusion::arrow::util::display::array_value_to_string;

use crate::decode::number::Number;
use crate::error::{Result, refuse};

pub fn fit(column: &ArrayRef, to: &DataType) -> Result<ArrayRef> {
    match (column.data_type(), to) {
        (from, _) if from == to => Ok(column.clone()),
        (DataType::Struct(_), DataType::Struct(fields)) => fit_fields(column.as_struct(), fields),
        (DataType::List(_), DataType::List(item)) => {
            let (_, ends, items, nulls) = column.as_list::<i32>().clone().into_parts();
            Ok(Arc::new(ListArray::try_new(
                item.clone(),
                ends,
                fit(&items, item.data_type())?,
                nulls,
            )?))
        }
        (from, _) => {
            // Not DataFusion's options: they spell a duration in words, not in ISO 8601.
            let fitted = cast_with_options(
                column,
                to,
                &CastOptions {
                    safe: false,
                    ..CastOptions::default()
                },
            )?;
            // A fraction has no exact float.
            let must_be_same = from.is_numeric() && to.is_numeric() && (from.is_integer() || !to.is_floating());
            if must_be_same {
                for row in distinct(column, &cast(&fitted, from)?)?.values().set_indices() {
                    let (old, new) = (
                        array_value_to_string(column, row)?,
                        array_value_to_string(&fitted, row)?,
                    );
                    if Number::parse(&old) != Number::parse(&new) {
                        refuse!("{old} would become {new}; ROUND or CAST it, or declare a wider type");
                    }
                }
            }
            Ok(fitted)
        }
    }
}

/// By their names in any case. If none matches, by their order.
fn fit_fields(objects: &StructArray, fields: &Fields) -> Result<ArrayRef> {
    let names = objects.column_names();
    let find = |name: &str| {
        names
            .iter()
            .position(|own| *own == name)
            .or_else(|| names.iter().position(|own| own.eq_ignore_ascii_case(name)))
    };
    let mut places = Vec::from_iter(fields.iter().map(|field| find(field.name())));
    if places.len() == names.len() && places.iter().all(Option::is_none) {
        places = (0..names.len()).map(Some).collect();
    }
    if let Some(extra) = (0..names.len()).find(|n| !places.contains(&Some(*n))) {
        refuse!("there is no field {}", names[extra]);
    }
    let columns = fields.iter().zip(places).map(|(field, place)| match place {
        Some(place) => fit(objects.column(place), field.data_type()),
        None => Ok(new_null_array(field.data_type(), objects.len())),
    });
    Ok(Arc::new(StructArray::try_new_with_length(
        fields.clone(),
        columns.collect::<Result<_>>()?,
        objects.nulls().cloned(),
        objects.len(),
    )?))
}
