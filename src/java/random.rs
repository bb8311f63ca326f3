//! The numbers of Java's `SplittableRandom` (SplitMix64), so that a seed means the same as to Kafka's tools.

#[derive(Clone, Debug)]
pub struct SplittableRandom {
    state: u64,
}

impl SplittableRandom {
    pub fn new(seed: i64) -> Self {
        Self {
            state: seed.cast_unsigned(),
        }
    }

    /// `nextInt(bound)`, for a bound from 1 to `i32::MAX`.
    #[inline]
    pub fn below(&mut self, bound: u32) -> u32 {
        if bound.is_power_of_two() {
            return self.next_bits() & (bound - 1);
        }
        // Beyond the last whole multiple, small results would be more likely.
        let limit = (1 << 31) / bound * bound;
        loop {
            let drawn = self.next_bits() >> 1;
            if drawn < limit {
                return drawn % bound;
            }
        }
    }

    #[inline]
    fn next_bits(&mut self) -> u32 {
        self.state = self.state.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.state ^ (self.state >> 33)).wrapping_mul(0x62a9_d9ed_7997_05f5);
        let mixed = (mixed ^ (mixed >> 28)).wrapping_mul(0xcb24_d0a5_c88c_35b3);
        (mixed >> 32) as u32
    }
}
