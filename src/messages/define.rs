//! The macro that defines messages.

use crate::VersionRange;

/// Defines the structs of a message, the first of which is the message itself. Everything else follows from their
/// fields: defaults, `with_` methods, reading, writing, and the field table.
///
/// ```text
/// messages! { VERSIONS, flexible SINCE;
///     STRUCT {
///         FIELD with_FIELD: TYPE = DEFAULT, VERSIONS ignorable, tag TAG;
/// ```
/// Most fields have only a name and a type. `= empty` is the default of a nullable field whose default is not null.
/// VERSIONS are `3+` or `0-2`, and SINCE is the first flexible version or `never`. Versions without a field silently
/// drop it if it is tagged or `ignorable`; otherwise it is an error to set it. `flexible never` is for the client ID,
/// whose length is never compact.
macro_rules! messages {
    ($min:literal - $max:literal, flexible $flexible:tt;
        $($name:ident {
            $($field:ident $with:ident: $kind:ty $(= $default:tt)?
                $(, $from:literal $(+)? $(- $to:literal)? $($ignorable:ident)?)?
                $(, tag $tag:literal)?
                $(, flexible $never:ident)?
            ;)*
        })*
    ) => {
        $(
            #[derive(Debug, Clone, PartialEq)]
            pub struct $name {
                $(pub $field: $kind,)*
            }

            impl Default for $name {
                fn default() -> Self {
                    Self { $($field: default_of!($kind $(, $default)?),)* }
                }
            }

            impl $name {
                $(#[inline]
                pub fn $with(mut self, value: $kind) -> Self {
                    self.$field = value;
                    self
                })*
            }

            impl Value for $name {
                const KIND: Kind = Kind::Struct(<Self as Message>::SCHEMA.fields);

                #[inline(never)]
                fn read(r: &mut Reader<'_>) -> Self {
                    let message = Self {
                        $($field: read_field!(
                            r, default_of!($kind $(, $default)?),
                            [$($from $($to)?)?] [$($tag)?] [$($never)?]
                        ),)*
                    };
                    read_tagged!(r, message, [$($($tag)?)*], $($field [$($from $($to)?)?] [$($tag)?])*)
                }

                #[inline(never)]
                fn write(&self, w: &mut Writer<'_>) {
                    $(write_field!(
                        w, self.$field, $field, default_of!($kind $(, $default)?),
                        [$($from $($to)?)?] [$($($ignorable)?)?] [$($tag)?] [$($never)?]
                    );)*
                    write_tagged!(
                        w, self, [$($($tag)?)*],
                        $($field [default_of!($kind $(, $default)?)] [$($from $($to)?)?] [$($tag)?])*
                    );
                }
            }

            impl Message for $name {
                const SCHEMA: Schema = Schema {
                    name: stringify!($name),
                    versions: VersionRange { min: $min, max: $max },
                    flexible_since: since!($flexible),
                    fields: &[$(Field {
                        name: stringify!($field),
                        kind: <$kind>::KIND,
                        versions: define::versions(&[$($from $(, $to)?)?]),
                        nullable: <$kind>::NULLABLE,
                        tag: define::first(&[$($tag)?]),
                        default: default_value!($kind $(, $default)?),
                        ignorable: !define::is_empty(&[$($(stringify!($ignorable))?)?]),
                    }),*],
                };
            }
        )*
    };
}

pub(crate) const fn first<T: Copy>(items: &[T]) -> Option<T> {
    match items {
        [first, ..] => Some(*first),
        [] => None,
    }
}

pub(crate) const fn is_empty(items: &[&str]) -> bool {
    items.is_empty()
}

/// `[]` stands for all versions, `[min]` for those from `min` on, and `[min, max]` for a range.
pub(crate) const fn versions(bounds: &[i16]) -> VersionRange {
    match bounds {
        [] => VersionRange::ALL,
        [min] => VersionRange {
            min: *min,
            max: i16::MAX,
        },
        [min, max, ..] => VersionRange { min: *min, max: *max },
    }
}

pub(crate) const fn sorted<const N: usize>(mut tags: [u8; N]) -> [u8; N] {
    let mut sorted = 1;
    while sorted < N {
        let mut at = sorted;
        while at > 0 && tags[at - 1] > tags[at] {
            tags.swap(at - 1, at);
            at -= 1;
        }
        sorted += 1;
    }
    tags
}

// The macros below take the properties of a field in square brackets, which are empty if a property is not given.

macro_rules! since {
    (never) => {
        None
    };
    ($version:literal) => {
        Some($version)
    };
}

/// The default of a field, as a value of its type.
macro_rules! default_of {
    ($kind:ty) => {
        <$kind>::default()
    };
    ($kind:ty, empty) => {
        Some(Default::default())
    };
    ($kind:ty, true) => {
        true
    };
    ($kind:ty, $number:tt) => {
        <$kind as Number>::from_literal($number)
    };
}

/// The default of a field, for the field table.
macro_rules! default_value {
    ($kind:ty) => {
        <$kind>::DEFAULT
    };
    ($kind:ty, empty) => {
        DefaultValue::Zero
    };
    ($kind:ty, true) => {
        DefaultValue::Bool(true)
    };
    ($kind:ty, $number:tt) => {
        DefaultValue::Int($number)
    };
}

/// Whether the message being read or written has one of these versions.
macro_rules! is_version {
    ($codec:ident, $from:literal) => {
        $codec.version() >= $from
    };
    ($codec:ident, $from:literal $to:literal) => {
        ($from..=$to).contains(&$codec.version())
    };
}

macro_rules! read_field {
    // Tagged fields come after all others.
    ($r:ident, $default:expr, $versions:tt [$tag:literal] []) => {
        $default
    };
    ($r:ident, $default:expr, [] [] []) => {
        Value::read($r)
    };
    ($r:ident, $default:expr, [] [] [never]) => {
        $r.inflexible()
    };
    ($r:ident, $default:expr, [$($versions:literal)+] [] []) => {
        if is_version!($r, $($versions)+) {
            Value::read($r)
        } else {
            $default
        }
    };
}

macro_rules! read_tagged {
    ($r:ident, $message:ident, [], $($fields:tt)*) => {{
        $r.skip_tagged();
        $message
    }};
    ($r:ident, $message:ident, $tags:tt, $($field:ident $versions:tt $tag:tt)*) => {{
        let mut message = $message;
        let mut left = $r.tagged();
        while let Some(tagged) = $r.next_tagged(&mut left) {
            $(read_if_tagged!($r, message.$field, tagged, $versions $tag);)*
            $r.skip(tagged);
        }
        message
    }};
}

macro_rules! read_if_tagged {
    ($r:ident, $field:expr, $tagged:ident, $versions:tt []) => {};
    ($r:ident, $field:expr, $tagged:ident, [$($from:literal)?] [$tag:literal]) => {
        if $tagged.tag == $tag $(&& is_version!($r, $from))? {
            $field = Value::read($r);
            $r.end_tagged($tagged);
            continue;
        }
    };
}

macro_rules! write_field {
    // Tagged fields come after all others.
    ($w:ident, $field:expr, $name:ident, $default:expr, $versions:tt $ignorable:tt [$tag:literal] []) => {
        {}
    };
    ($w:ident, $field:expr, $name:ident, $default:expr, [] [] [] []) => {
        $field.write($w)
    };
    ($w:ident, $field:expr, $name:ident, $default:expr, [] [] [] [never]) => {
        $w.inflexible(&$field)
    };
    ($w:ident, $field:expr, $name:ident, $default:expr, [$($versions:literal)+] [ignorable] [] []) => {
        if is_version!($w, $($versions)+) {
            $field.write($w)
        }
    };
    ($w:ident, $field:expr, $name:ident, $default:expr, [$($versions:literal)+] [] [] []) => {
        if is_version!($w, $($versions)+) {
            $field.write($w)
        } else {
            $w.not_in_version(stringify!($name), $field == $default)
        }
    };
}

macro_rules! write_tagged {
    ($w:ident, $message:ident, [], $($fields:tt)*) => {
        $w.no_tagged_fields()
    };
    ($w:ident, $message:ident, [$($tags:literal)+], $($field:ident $default:tt $versions:tt $tag:tt)*) => {
        let number = $w.no_tagged_fields();
        // Some messages do not list their tagged fields by tag.
        for tag in const { define::sorted([$($tags),+]) } {
            $(write_if_tagged!($w, number, tag, $message.$field, $default $versions $tag);)*
        }
    };
}

macro_rules! write_if_tagged {
    ($w:ident, $number:ident, $current:ident, $field:expr, $default:tt $versions:tt []) => {};
    ($w:ident, $number:ident, $current:ident, $field:expr, [$default:expr] [$($from:literal)?] [$tag:literal]) => {
        if $current == $tag && $field != $default $(&& is_version!($w, $from))? {
            $w.tagged($number, $tag, &$field);
        }
    };
}

/// Lets structs be null in fields. A byte says whether they are.
macro_rules! nullable {
    ($($name:ident)*) => {
        $(impl Nullable for $name {
            fn read_nullable(r: &mut Reader<'_>) -> Option<Self> {
                // -1 is null, and so is 0 in a tagged field.
                (i8::read(r) > 0).then(|| Self::read(r))
            }

            fn write_null(w: &mut Writer<'_>) {
                (-1i8).write(w);
            }

            fn write_present(&self, w: &mut Writer<'_>) {
                1i8.write(w);
                self.write(w);
            }

            fn write_tagged_null(w: &mut Writer<'_>) {
                0i8.write(w);
            }
        })*
    };
}
