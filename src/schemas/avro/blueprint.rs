//! The [`Blueprint`] of Avro's types. Each form has the index of its type.

use super::Schema;
use super::logical::Logical;
use super::model::{Shape, TypeId};
use crate::blueprint::{Blueprint, Branch, Field, Form, Numbers, Presence, Size, Spelling, Text, Time};

impl Schema {
    pub(crate) fn blueprint(&self) -> Blueprint {
        let forms = (0..self.types.len()).map(|id| self.form(id));
        // The last one is for the keys of maps.
        Blueprint {
            forms: forms.chain([Form::text()]).collect(),
            root: self.root,
            is_partial: false,
        }
    }

    fn form(&self, id: TypeId) -> Form {
        match (&self.types[id].shape, self.logical[id]) {
            (Shape::Fixed(fixed), Some(Logical::Decimal { precision, scale })) if (1..=1000).contains(&fixed.size) => {
                Form::Number(Numbers::decimals(precision, scale as u32, Some(fixed.size)))
            }
            (Shape::Bytes, Some(Logical::Decimal { precision, scale })) => {
                Form::Number(Numbers::decimals(precision, scale as u32, None))
            }
            (_, Some(Logical::BigDecimal)) => Form::Number(Numbers {
                spelling: Spelling::BigDecimal,
                ..Numbers::ANY
            }),
            (_, Some(Logical::Date)) => Form::Time(Time::Days),
            (_, Some(Logical::Time(digits))) => Form::Time(Time::SinceMidnight(digits)),
            (_, Some(Logical::Timestamp(digits) | Logical::LocalTimestamp(digits))) => {
                Form::Time(Time::SinceEpoch(digits))
            }
            (Shape::String, Some(Logical::Uuid)) => Form::formatted("uuid"),
            (Shape::Null, _) => Form::Null,
            (Shape::Boolean, _) => Form::boolean(),
            (Shape::Int, _) => Form::Number(Numbers::integers(i32::MIN, i32::MAX)),
            (Shape::Long, _) => Form::Number(Numbers::integers(i64::MIN, i64::MAX)),
            (Shape::Float | Shape::Double, _) => Form::Number(Numbers::ANY),
            (Shape::String, _) => Form::text(),
            (Shape::Bytes, _) => Form::formatted("bytes"),
            (Shape::Fixed(fixed), _) => Form::Text(Text {
                length: Size {
                    min: fixed.size,
                    max: fixed.size,
                },
                format: Some("bytes".to_owned()),
                ..Text::default()
            }),
            (Shape::Enum(all), _) => Form::symbols(all.symbols.iter().map(String::as_str)),
            (Shape::Array(items), _) => Form::list(*items),
            (Shape::Map(values), _) => Form::Map {
                keys: self.types.len(),
                values: *values,
                size: Size::default(),
            },
            (Shape::Record(record), _) => {
                let fields = record.fields.iter().map(|field| Field {
                    name: field.name.clone(),
                    form: field.schema,
                    presence: Presence::Required,
                });
                Form::Object(fields.collect())
            }
            (Shape::Union(branches), _) => {
                let branch = |&form: &TypeId| Branch {
                    name: (!matches!(self.types[form].shape, Shape::Null)).then(|| self.branches[form].clone()),
                    form,
                };
                Form::Choice(branches.iter().map(branch).collect())
            }
        }
    }
}
