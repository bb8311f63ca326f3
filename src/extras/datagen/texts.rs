//! Chooses the strings of a field. They are made up once, so that a record only has to pick one.

use base64::prelude::{BASE64_STANDARD, Engine};
use fancy_regex::Regex;
use kt_schemas::blueprint::{Size, Text, Time, quoted};
use rand::RngExt;
use regex_syntax::hir::{Class, ClassUnicode, ClassUnicodeRange, Hir, HirKind};

use crate::Random;
use crate::maker::{self, Maker};
use crate::meaning::{self, Invent, Meaning};

const MAX_LENGTH: usize = 1 << 20;
/// The strings of one field take no more than this, and one more string.
const MAX_POOL_BYTES: usize = 1 << 20;
/// A source that has not fitted by then is given up.
const FIRST_TRIES: usize = 300;

/// What a string must be like.
pub struct Demands<'a> {
    text: &'a Text,
    patterns: Vec<Regex>,
}

impl<'a> Demands<'a> {
    pub fn new(text: &'a Text) -> Result<Self, String> {
        if text.length.min > MAX_LENGTH {
            return Err(format!("kt generates at most {MAX_LENGTH} characters"));
        }
        let compile =
            |pattern: &String| Regex::new(pattern).map_err(|e| format!("its pattern {pattern} cannot be read: {e}"));
        Ok(Self {
            text,
            patterns: text.patterns.iter().map(compile).collect::<Result<_, _>>()?,
        })
    }

    pub fn are_met_by(&self, string: &str) -> bool {
        let Size { min, max } = self.text.length;
        (min..=max).contains(&string.chars().count())
            && self
                .patterns
                .iter()
                .all(|pattern| pattern.is_match(string).unwrap_or(false))
    }

    /// `strings of at least 3 characters that match ^a`
    pub fn described(&self) -> String {
        let mut text = match self.text.length {
            Size {
                min: 0,
                max: usize::MAX,
            } => "strings".to_owned(),
            Size { min, max: usize::MAX } => format!("strings of at least {min} characters"),
            Size { min, max } => format!("strings of {min} to {max} characters"),
        };
        text.extend(self.text.format.iter().map(|format| format!(" in the format {format}")));
        if !self.patterns.is_empty() {
            text += &format!(" that match {}", self.text.patterns.join(" and "));
        }
        text
    }

    /// Up to `size` strings of a source that meet them.
    pub fn pool(&self, size: usize, mut source: impl FnMut() -> String) -> Option<Maker> {
        let (mut all, mut bytes) = (Vec::new(), 0);
        for tries in 0..FIRST_TRIES + 4 * size {
            if all.len() == size || bytes > MAX_POOL_BYTES || all.is_empty() && tries == FIRST_TRIES {
                break;
            }
            let string = source();
            if self.are_met_by(&string) {
                bytes += string.len();
                all.push(quoted(&string));
            }
        }
        (!all.is_empty()).then_some(Maker::Listed(all))
    }

    pub fn by_pattern(&self, pattern: &str, size: usize, random: &mut Random) -> Option<Maker> {
        let source = source_of(pattern, self.text.length.min.max(8) as u32)?;
        // A pattern need not match the whole string.
        self.pool(size, || random.sample(&source))
            .or_else(|| self.pool(size, || padded(random.sample(&source), self.text.length, random)))
    }

    /// The most telling source that can meet them: the format, the field's name, an example, a pattern, or any words.
    pub fn plausible(&self, by_name: Option<Invent>, size: usize, random: &mut Random) -> Option<Maker> {
        let Text {
            length,
            format,
            patterns,
            example,
        } = self.text;
        if format.as_deref() == Some("bytes") {
            return self.pool(size, || {
                (0..8.max(length.min).min(length.max))
                    .map(|_| char::from(random.random::<u8>()))
                    .collect()
            });
        }
        let by_format = format.as_deref().and_then(of_format);
        // An example with digits or in capitals is a code, whatever its field is called.
        let code = example.as_ref().filter(|example| {
            by_format.is_none()
                && !example.is_empty()
                && (!example.contains(char::is_lowercase)
                    || by_name.is_none() && example.contains(|letter: char| letter.is_ascii_digit()))
        });
        if let Some(code) = code {
            return self.pool(size, || with_other_digits(code, random));
        }
        let named = by_format
            .or(by_name)
            .and_then(|invent| self.pool(size, || invent(random)));
        let found = named.or_else(|| {
            patterns
                .iter()
                .find_map(|pattern| self.by_pattern(pattern, size, random))
        });
        if found.is_some() || by_format.is_some() {
            return found;
        }
        self.pool(size, || padded(meaning::word(random), *length, random))
    }
}

/// Whether any string of this length will do.
pub fn takes_any(text: &Text, length: Size) -> bool {
    text.patterns.is_empty() && text.length.min <= length.min && text.length.max >= length.max
}

fn with_other_digits(example: &str, random: &mut Random) -> String {
    example
        .chars()
        .map(|letter| {
            if letter.is_ascii_digit() {
                random.random_range('0'..='9')
            } else {
                letter
            }
        })
        .collect()
}

fn padded(mut string: String, length: Size, random: &mut Random) -> String {
    while string.len() < length.min {
        string.push(' ');
        string += &meaning::word(random);
    }
    string.chars().take(length.max).collect()
}

fn of_format(format: &str) -> Option<Invent> {
    fn some_time(random: &mut Random, kind: Time) -> String {
        let mut json = String::new();
        maker::push_time(
            &mut json,
            kind,
            crate::Clock::SEEDED_START_MS - random.random_range(0..365 * maker::DAY_MS),
        );
        json.trim_matches('"').to_owned()
    }
    Some(match format.trim_start_matches("idn-").trim_end_matches("-reference") {
        "date-time" => |r| some_time(r, Time::IsoTimestamp),
        "date" => |r| some_time(r, Time::IsoDate),
        "time" => |r| some_time(r, Time::IsoTime),
        "duration" => |r| format!("PT{}M", r.random_range(1..60)),
        "uuid" => |r| maker::uuid(r).to_string(),
        "base64" | "byte" => |r| BASE64_STANDARD.encode(r.random::<[u8; 9]>()),
        "json-pointer" => |r| format!("/{}", meaning::word(r)),
        "relative-json-pointer" => |r| format!("0/{}", meaning::word(r)),
        "regex" | "uri-template" => meaning::word,
        other => match meaning::of(other, "")? {
            Meaning::Text(invent) => invent,
            _ => return None,
        },
    })
}

pub fn source_of(pattern: &str, max_repeat: u32) -> Option<rand_regex::Regex> {
    let parsed = regex_syntax::parse(pattern).ok()?;
    rand_regex::Regex::with_hir(readable(parsed), max_repeat)
        .ok()
        .filter(|source| source.capacity() <= 16 * MAX_LENGTH)
}

/// The expression without anchors. Its classes keep only letters and digits of ASCII, if they have any: `\d` has other
/// digits here than in JavaScript.
fn readable(expression: Hir) -> Hir {
    match expression.into_kind() {
        HirKind::Empty | HirKind::Look(_) => Hir::empty(),
        HirKind::Literal(literal) => Hir::literal(literal.0),
        HirKind::Capture(group) => readable(*group.sub),
        HirKind::Repetition(repetition) => Hir::repetition(repetition.with(readable((*repetition.sub).clone()))),
        HirKind::Concat(parts) => Hir::concat(parts.into_iter().map(readable).collect()),
        HirKind::Alternation(parts) => Hir::alternation(parts.into_iter().map(readable).collect()),
        HirKind::Class(Class::Unicode(class)) => {
            let among = |ranges: &[(char, char)]| {
                let mut common =
                    ClassUnicode::new(ranges.iter().map(|(first, last)| ClassUnicodeRange::new(*first, *last)));
                common.intersect(&class);
                (!common.ranges().is_empty()).then_some(common)
            };
            let narrow = among(&[('0', '9'), ('A', 'Z'), ('a', 'z')]).or_else(|| among(&[(' ', '~')]));
            Hir::class(Class::Unicode(narrow.unwrap_or(class)))
        }
        HirKind::Class(bytes) => Hir::class(bytes),
    }
}
