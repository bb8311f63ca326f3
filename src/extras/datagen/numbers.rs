//! Chooses the numbers of a field.

use kt_schemas::blueprint::{Fixed, Numbers, ONE, digits_of, fixed, push_decimal};
use kt_schemas::value;

use crate::maker::Maker;

/// The multiples of `step` from `min` to `max`.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    pub min: Fixed,
    pub max: Fixed,
    pub step: Fixed,
}

/// For a field of which nothing is known.
pub const USUAL: Span = Span {
    min: 0,
    max: 1000 * ONE,
    step: ONE / 100,
};

pub fn parse(text: &str) -> Option<Fixed> {
    fixed(value::read_exact(text).ok()?.as_number()?)
}

/// The value of the last digit.
pub fn step_of(text: &str) -> Fixed {
    let decimals = text.trim().split_once('.').map_or(0, |(_, fraction)| fraction.len());
    ONE / 10_i128.pow((decimals as u32).min(ONE.ilog10()))
}

/// `1..100`, `0.50..9.99`
pub fn span(text: &str) -> Option<Span> {
    let (min, max) = text.split_once("..")?;
    Some(Span {
        min: parse(min)?,
        max: parse(max)?,
        step: step_of(min).min(step_of(max)),
    })
}

pub fn shown(number: Fixed) -> String {
    let (mut text, (digits, scale)) = (String::new(), digits_of(number));
    push_decimal(&mut text, digits, scale);
    text
}

/// What a type allows, for errors.
pub fn described(allowed: &Numbers) -> String {
    let mut text = match allowed.step {
        1 => "numbers".to_owned(),
        ONE => "whole numbers".to_owned(),
        step => format!("multiples of {}", shown(step)),
    };
    if allowed.min > Numbers::ANY.min {
        text += &format!(" from {}", shown(allowed.min));
    }
    if allowed.max < Numbers::ANY.max {
        text += &format!(" up to {}", shown(allowed.max));
    }
    text
}

/// The numbers that are both allowed and wanted. They get more digits where that is the only way.
pub fn within(allowed: &Numbers, wanted: Span) -> Option<Maker> {
    let (min, max) = (allowed.min.max(wanted.min), allowed.max.min(wanted.max));
    let finer = std::iter::successors(Some(wanted.step), |step| Some(step / 10).filter(|step| *step > 0));
    let mut steps = finer.filter(|step| step % allowed.step == 0).chain([allowed.step]);
    steps.find_map(|step| {
        let (first, last) = ((min + step - 1).div_euclid(step), max.div_euclid(step));
        let (step, scale) = digits_of(step);
        let more = u64::try_from((last - first).min(u64::MAX.into())).ok()?;
        Some(Maker::Number {
            first,
            more,
            step,
            scale,
            spelling: allowed.spelling,
        })
    })
}

/// Numbers that look usual, as far as the type allows them.
pub fn plausible(allowed: &Numbers, by_name: Option<Span>) -> Option<Maker> {
    let around = |example: Fixed| Span {
        min: (example / 2).min(example * 2),
        max: (example / 2).max(example * 2),
        step: allowed.step,
    };
    let wanted = match (allowed.example.filter(|example| *example != 0), by_name) {
        (Some(example), Some(span)) if (span.min..=span.max).contains(&example) => span,
        (Some(example), _) => around(example),
        (None, Some(span)) => span,
        // Bounds that somebody has chosen.
        (None, None) if allowed.max - allowed.min <= 1_000_000 * ONE => Span {
            min: allowed.min,
            max: allowed.max,
            ..USUAL
        },
        (None, None) => USUAL,
    };
    let reach = allowed.step.saturating_mul(100).clamp(USUAL.max, Numbers::ANY.max);
    let nearest = 0.max(allowed.min).min(allowed.max);
    let varied = within(allowed, wanted).filter(|maker| !matches!(maker, Maker::Number { more: 0, .. }));
    varied.or_else(|| {
        within(
            allowed,
            Span {
                min: nearest - reach,
                max: nearest + reach,
                ..wanted
            },
        )
    })
}
