//! The texts of `BigInteger` and `BigDecimal`.

/// `magnitude` is big-endian. The time is quadratic in its length.
pub fn integer(is_negative: bool, magnitude: &[u8]) -> String {
    // The least significant digit is first.
    let mut digits = vec![0_u8];
    for byte in magnitude {
        let mut carry = u32::from(*byte);
        for digit in &mut digits {
            carry += u32::from(*digit) * 256;
            *digit = (carry % 10) as u8;
            carry /= 10;
        }

        while carry > 0 {
            digits.push((carry % 10) as u8);
            carry /= 10;
        }
    }

    let sign = is_negative.then_some('-');
    let digits = digits.iter().rev().map(|digit| char::from(b'0' + digit));
    sign.into_iter().chain(digits).collect()
}

/// `unscaled` comes from [`integer`].
pub fn decimal(unscaled: &str, scale: i32) -> String {
    let (sign, digits) = unscaled.split_at(usize::from(unscaled.starts_with('-')));
    let exponent = digits.len() as i64 - 1 - i64::from(scale);

    if scale == 0 {
        unscaled.to_owned()
    } else if scale < 0 || exponent < -6 {
        let (first, rest) = digits.split_at(1);
        let point = if rest.is_empty() { "" } else { "." };
        format!("{sign}{first}{point}{rest}E{exponent:+}")
    } else if exponent < 0 {
        let zeros = "0".repeat((-exponent - 1) as usize);
        format!("{sign}0.{zeros}{digits}")
    } else {
        let (whole, fraction) = digits.split_at(exponent as usize + 1);
        format!("{sign}{whole}.{fraction}")
    }
}
