//! Formats of keys and values that need no schema. Integers are big-endian, as Kafka's serializers write them.

use std::borrow::Cow;

use data_encoding::{BASE64, DecodeError, HEXLOWER_PERMISSIVE};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Primitive {
    Hex,
    Base64,
    Short,
    Int,
    Long,
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum PrimitiveError {
    #[error("it has {found} bytes, but the format {format} has {expected}; the format hex shows them")]
    Size {
        format: &'static str,
        expected: usize,
        found: usize,
    },
    #[error("it is not a whole number in the range of the format {0}")]
    Number(&'static str),
    #[error("it is not {0}: {1}")]
    Encoding(&'static str, DecodeError),
}

impl Primitive {
    pub fn name(self) -> &'static str {
        match self {
            Self::Hex => "hex",
            Self::Base64 => "base64",
            Self::Short => "short",
            Self::Int => "int",
            Self::Long => "long",
        }
    }

    pub fn named(name: &str) -> Option<Self> {
        [Self::Hex, Self::Base64, Self::Short, Self::Int, Self::Long]
            .into_iter()
            .find(|format| format.name() == name)
    }

    pub fn is_number(self) -> bool {
        matches!(self, Self::Short | Self::Int | Self::Long)
    }

    /// Converts the bytes of a key or value to text.
    pub fn decode(self, data: &[u8]) -> Result<String, PrimitiveError> {
        Ok(match self {
            Self::Hex => HEXLOWER_PERMISSIVE.encode(data),
            Self::Base64 => BASE64.encode(data),
            Self::Short => i16::from_be_bytes(self.sized(data)?).to_string(),
            Self::Int => i32::from_be_bytes(self.sized(data)?).to_string(),
            Self::Long => i64::from_be_bytes(self.sized(data)?).to_string(),
        })
    }

    /// Converts text to the bytes of a key or value.
    pub fn encode(self, text: &str) -> Result<Vec<u8>, PrimitiveError> {
        let text = text.trim();
        let no_number = |_| PrimitiveError::Number(self.name());
        let undecodable = |e| PrimitiveError::Encoding(self.name(), e);

        Ok(match self {
            Self::Hex => HEXLOWER_PERMISSIVE.decode(&unwrapped(text)).map_err(undecodable)?,
            Self::Base64 => BASE64.decode(&unwrapped(text)).map_err(undecodable)?,
            Self::Short => text.parse::<i16>().map_err(no_number)?.to_be_bytes().into(),
            Self::Int => text.parse::<i32>().map_err(no_number)?.to_be_bytes().into(),
            Self::Long => text.parse::<i64>().map_err(no_number)?.to_be_bytes().into(),
        })
    }

    fn sized<const N: usize>(self, data: &[u8]) -> Result<[u8; N], PrimitiveError> {
        data.try_into().map_err(|_| PrimitiveError::Size {
            format: self.name(),
            expected: N,
            found: data.len(),
        })
    }
}

/// The id that data seems to begin with: a magic byte of 0 and a small number. A small binary number has more zeros.
pub fn plausible_schema_id(data: &[u8]) -> Option<u32> {
    let &[0, 0, high, middle, low, _, ..] = data else {
        return None;
    };

    let id = u32::from_be_bytes([0, high, middle, low]);
    (id > 0).then_some(id)
}

/// Removes the blanks and line ends with which tools lay out hex and Base64.
fn unwrapped(text: &str) -> Cow<'_, [u8]> {
    if !text.bytes().any(|byte| byte.is_ascii_whitespace()) {
        return Cow::Borrowed(text.as_bytes());
    }

    text.bytes().filter(|byte| !byte.is_ascii_whitespace()).collect()
}
