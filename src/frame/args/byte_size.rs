//! Sizes on a command line: `512`, `64KiB`, `1.5MB`.

use bytesize::ByteSize;

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidSize {
    #[error("it is not a size; use bytes, or a unit as in 64KiB or 1MB")]
    Malformed,
    #[error("it is out of range")]
    OutOfRange,
}

/// The value parser of an option that takes a number of bytes. If `T` is signed, a plain number may be negative,
/// because -1 has a meaning in some of Kafka's sizes.
pub fn parse<T: TryFrom<i128>>(text: &str) -> Result<T, InvalidSize> {
    let bytes = match text.parse::<i128>() {
        Ok(bytes) => bytes,
        // `ByteSize` would round a fraction without a unit.
        Err(_) if !text.ends_with(|letter: char| letter.is_ascii_alphabetic()) => return Err(InvalidSize::Malformed),
        Err(_) => text.parse::<ByteSize>().map_err(|_| InvalidSize::Malformed)?.0.into(),
    };

    T::try_from(bytes).map_err(|_| InvalidSize::OutOfRange)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_has_bytes_or_a_unit() {
        assert_eq!(parse::<i32>("-1"), Ok(-1));
        assert_eq!(parse::<i32>("1KiB"), Ok(1024));
        assert_eq!(parse::<i32>("1.5MB"), Ok(1_500_000));
        assert_eq!(parse::<i32>("2GiB"), Err(InvalidSize::OutOfRange));
        assert_eq!(parse::<u64>("-1"), Err(InvalidSize::OutOfRange));
        assert_eq!(parse::<i32>("1.5"), Err(InvalidSize::Malformed));
        assert_eq!(parse::<i32>("large"), Err(InvalidSize::Malformed));
    }
}
