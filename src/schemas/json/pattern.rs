//! Regular expressions.

use crate::InvalidSchema;

/// Rejects what is not a regular expression in any dialect. Java's dialect has features that our library lacks, so the
/// library cannot decide this.
pub fn check_pattern(pattern: &str) -> Result<(), InvalidSchema> {
    match is_valid(pattern, false) || is_valid(pattern, true) {
        true => Ok(()),
        false => Err(InvalidSchema(format!("Invalid regular expression: {pattern}"))),
    }
}

/// In JavaScript, `[]` and `[^]` are whole classes.
fn is_valid(pattern: &str, is_javascript: bool) -> bool {
    let (mut groups, mut in_class, mut may_repeat) = (0_usize, false, false);
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        let is_valid = match letter {
            '\\' => letters.next().is_some(),
            ']' if in_class => {
                in_class = false;
                true
            }
            _ if in_class => true,
            '[' => {
                in_class = true;
                // A closing bracket that comes first stands for itself.
                let rest = letters.as_str().trim_start_matches('^');
                letters = rest
                    .strip_prefix(']')
                    .filter(|_| !is_javascript)
                    .unwrap_or(rest)
                    .chars();
                true
            }
            '(' => {
                groups += 1;
                let rest = letters.as_str();
                letters = rest.strip_prefix('?').unwrap_or(rest).chars();
                true
            }
            ')' => {
                groups = groups.wrapping_sub(1);
                groups != usize::MAX
            }
            '*' | '+' | '?' => may_repeat,
            _ => true,
        };
        if !is_valid {
            return false;
        }
        may_repeat = !matches!(letter, '(' | '|');
    }
    groups == 0 && !in_class
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn broken_patterns_are_refused() {
        for pattern in [
            "^a+$",
            "[]a]",
            "[^]]",
            "[^]*",
            r"\(",
            "(?:a|b)*",
            r"\p{Alpha}++",
            "a{2,3}",
            "[a-z&&[^b]]",
            "",
        ] {
            assert!(check_pattern(pattern).is_ok(), "{pattern}");
        }
        for pattern in ["(", ")", "[", "[a", "*a", "a|+", "(*)", "a\\", "((a)"] {
            assert!(check_pattern(pattern).is_err(), "{pattern}");
        }
    }
}
