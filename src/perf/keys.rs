//! `--key-distribution`: chooses the keys of records.

use rand::RngExt;

/// A distribution of keys, which are numbers from 0.
#[derive(Clone, Debug)]
pub enum Keys {
    None,
    /// This many keys, all equally likely.
    Uniform(u64),
    /// Zipf's law with exponent 1: the n-th key gets 1/n as many records as the first. Holds the cumulative shares.
    Zipf(Vec<f64>),
}

/// Limits the size of the table for Zipf's law.
const MAX_ZIPF_KEYS: u64 = 1_000_000;

impl Keys {
    /// # Errors
    /// The text is not a distribution. The message lists the valid ones.
    pub fn parse(text: &str) -> Result<Self, String> {
        let number = |n: &str| n.parse::<u64>().ok().filter(|&n| n > 0);
        let invalid = || Err("must be none, range, random, uniform:N or zipf:N".to_owned());
        match text.split_once(':') {
            None if text == "none" => Ok(Self::None),
            Some(("uniform", n)) => number(n).map_or_else(invalid, |n| Ok(Self::Uniform(n))),
            Some(("zipf", n)) => match number(n) {
                Some(n) if n <= MAX_ZIPF_KEYS => Ok(Self::Zipf(cumulative_shares(n))),
                Some(_) => Err(format!("zipf supports at most {MAX_ZIPF_KEYS} keys")),
                None => invalid(),
            },
            _ => invalid(),
        }
    }

    /// Returns the next record's key, or 0 without keys.
    pub fn next(&self, random: &mut impl RngExt) -> u64 {
        match self {
            Self::None => 0,
            Self::Uniform(n) => random.random_range(0..*n),
            Self::Zipf(sums) => {
                let at = random.random::<f64>() * sums.last().copied().unwrap_or(1.0);
                sums.partition_point(|sum| *sum <= at) as u64
            }
        }
    }
}

fn cumulative_shares(n: u64) -> Vec<f64> {
    let mut sum = 0.0;
    let mut next = |rank: u64| {
        #[allow(clippy::cast_precision_loss)] // at most a million
        let share = 1.0 / rank as f64;
        sum += share;
        sum
    };
    (1..=n).map(&mut next).collect()
}

#[cfg(test)]
mod tests {
    use rand::SeedableRng;
    use rand::rngs::SmallRng;

    use super::*;

    fn counts(text: &str, keys: usize) -> Vec<u32> {
        let mut random = SmallRng::seed_from_u64(1);
        let distribution = Keys::parse(text).expect(text);
        let mut counts = vec![0; keys];
        for _ in 0..100_000 {
            counts[usize::try_from(distribution.next(&mut random)).expect("small")] += 1;
        }
        counts
    }

    #[test]
    fn keys_follow_the_distribution() {
        let even = counts("uniform:10", 10);
        assert!(even.iter().all(|n| (9000..11_000).contains(n)), "{even:?}");
        let zipf = counts("zipf:10", 10);
        // 1 + 1/2 + ... + 1/10 = 2.929: the first key gets 34 % of the records, the tenth 3.4 %.
        assert!(
            (33_000..35_500).contains(&zipf[0]) && (3000..3900).contains(&zipf[9]),
            "{zipf:?}"
        );
    }

    #[test]
    fn invalid_distributions_are_rejected() {
        for text in ["", "uniform", "uniform:0", "zipf:x", "zipf:1000001", "some:3"] {
            assert!(Keys::parse(text).is_err(), "{text}");
        }
    }
}
