//! Types for IDs and names that are easily confused.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;

use crate::schema::Kind;
use crate::value::{Nullable, Number};
use crate::{Reader, StrBytes, Value, Writer};

macro_rules! names {
    ($($(#[$about:meta])* $name:ident($inner:ty) $($copy:ident)?;)*) => {
        $(
            $(#[$about])*
            #[derive(Clone, $($copy,)? Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
            pub struct $name(pub $inner);

            impl fmt::Debug for $name {
                fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                    fmt::Debug::fmt(&self.0, f)
                }
            }

            impl fmt::Display for $name {
                fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                    fmt::Display::fmt(&self.0, f)
                }
            }

            impl From<$inner> for $name {
                fn from(inner: $inner) -> Self {
                    Self(inner)
                }
            }

            impl From<$name> for $inner {
                fn from(name: $name) -> Self {
                    name.0
                }
            }

            impl Deref for $name {
                type Target = $inner;

                fn deref(&self) -> &$inner {
                    &self.0
                }
            }

            impl Borrow<$inner> for $name {
                fn borrow(&self) -> &$inner {
                    &self.0
                }
            }

            impl PartialEq<$inner> for $name {
                fn eq(&self, other: &$inner) -> bool {
                    self.0 == *other
                }
            }

            impl Value for $name {
                const KIND: Kind = <$inner>::KIND;

                #[inline]
                fn read(r: &mut Reader<'_>) -> Self {
                    Self(Value::read(r))
                }

                #[inline]
                fn write(&self, w: &mut Writer<'_>) {
                    self.0.write(w);
                }
            }
        )*
    };
}

names! {
    /// The ID of a node.
    BrokerId(i32) Copy;
    GroupId(StrBytes);
    ProducerId(i64) Copy;
    TopicName(StrBytes);
    TransactionalId(StrBytes);
}

macro_rules! nullable {
    ($($name:ident)*) => {
        $(impl Nullable for $name {
            #[inline]
            fn read_nullable(r: &mut Reader<'_>) -> Option<Self> {
                StrBytes::read_nullable(r).map(Self)
            }

            #[inline]
            fn write_null(w: &mut Writer<'_>) {
                StrBytes::write_null(w);
            }
        })*
    };
}

nullable!(GroupId TopicName TransactionalId);

impl Number for BrokerId {
    #[inline]
    fn from_literal(number: i64) -> Self {
        Self(Number::from_literal(number))
    }
}

impl Number for ProducerId {
    #[inline]
    fn from_literal(number: i64) -> Self {
        Self(number)
    }
}
