//! The record types of a topic, and the macro that lists them.

use crate::schema::Schema;

/// A type of record in one of Kafka's own topics.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct RecordType {
    pub number: i16,
    /// `None` in topics whose records have no keys.
    pub key: Option<&'static Schema>,
    pub value: &'static Schema,
}

macro_rules! records {
    ($($name:ident = $number:literal: $value:ident $(, key $key:ident)?;)*) => {
        /// The numbers of the record types.
        pub mod record_type {
            $(pub const $name: i16 = $number;)*
        }

        pub static TYPES: &[crate::RecordType] = &[
            $(crate::RecordType {
                number: $number,
                key: crate::define::first(&[$(&<$key as crate::Message>::SCHEMA)?]),
                value: &<$value as crate::Message>::SCHEMA,
            }),*
        ];

        #[cfg(test)]
        pub const CODECS: &[crate::tests::Codec] = &[
            $($(crate::tests::Codec::of::<$key>(),)? crate::tests::Codec::of::<$value>(),)*
        ];
    };
}
