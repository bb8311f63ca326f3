//! Rates as people write them: `20000`, `20k/s`, `50MB/s`.

use std::str::FromStr;

use bytesize::ByteSize;

/// Per second.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Rate {
    Records(f64),
    Bytes(f64),
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidRate {
    #[error("it is not a rate; use records per second as in 5000 or 20k, or bytes as in 50MB/s")]
    Malformed,
    #[error("a lower-case b would mean bits; write bytes, as in 50MB/s")]
    Bits,
}

impl FromStr for Rate {
    type Err = InvalidRate;

    fn from_str(text: &str) -> Result<Self, InvalidRate> {
        let amount = text.trim();
        let amount = amount.strip_suffix("/s").unwrap_or(amount);

        // Links are measured in Mb/s, and a load of eight times that would be a bad surprise.
        if amount.ends_with('b') {
            return Err(InvalidRate::Bits);
        }
        if amount.ends_with('B') {
            let bytes = amount.parse::<ByteSize>().map_err(|_| InvalidRate::Malformed)?;
            return Ok(Self::Bytes(bytes.0 as f64));
        }

        parse_count(amount).map(Self::Records).ok_or(InvalidRate::Malformed)
    }
}

/// Reads `20000`, `20k` or `1.5M`.
pub(crate) fn parse_count(text: &str) -> Option<f64> {
    let (digits, factor) = if let Some(digits) = text.strip_suffix(['k', 'K']) {
        (digits, 1e3)
    } else if let Some(digits) = text.strip_suffix('M') {
        (digits, 1e6)
    } else {
        (text, 1.0)
    };

    let count = digits.parse::<f64>().ok()? * factor;
    (count.is_finite() && count >= 0.0).then_some(count)
}

impl Rate {
    pub fn records_per_second(self, record_bytes: f64) -> f64 {
        match self {
            Self::Records(records) => records,
            Self::Bytes(bytes) => bytes / record_bytes.max(1.0),
        }
    }

    pub fn is_zero(self) -> bool {
        self.records_per_second(1.0) == 0.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_counts_records_or_bytes() {
        for (text, rate) in [
            ("5000", Rate::Records(5000.0)),
            ("0.5/s", Rate::Records(0.5)),
            ("20k", Rate::Records(20e3)),
            ("1.5M/s", Rate::Records(1.5e6)),
            ("50MB/s", Rate::Bytes(50e6)),
            ("1KiB", Rate::Bytes(1024.0)),
        ] {
            assert_eq!(text.parse(), Ok(rate), "{text}");
        }

        assert_eq!("100Mb/s".parse::<Rate>(), Err(InvalidRate::Bits));
        for text in ["", "fast", "-5", "NaN", "inf", "5/min", "5m", "MB/s"] {
            assert_eq!(text.parse::<Rate>(), Err(InvalidRate::Malformed), "{text}");
        }
    }
}
