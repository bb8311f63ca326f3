//! The makers of single values: by the user's rule, or by type and name. An error is the reason alone.

use std::ops::RangeInclusive;

use kt_records::path::{Part, Step};
use kt_schemas::blueprint::{Form, Numbers, ONE, Size, Spelling, Text, Time, digits_of, quoted};
use kt_schemas::value;

use super::Compiler;
use crate::maker::{DAY_MS, Maker, push_time};
use crate::meaning::{self, Meaning};
use crate::texts::{self, Demands};
use crate::{Rule, numbers, time_format};

/// From 1950 to 2005.
const BIRTHS: RangeInclusive<i64> = -20 * 365 * DAY_MS..=35 * 365 * DAY_MS;
/// The lengths of a time or a UUID, and of a number.
const LONG: Size = Size { min: 10, max: 36 };
const SHORT: Size = Size { min: 1, max: 20 };

impl Compiler<'_> {
    /// How many strings a field has. Those of a huge schema have fewer.
    fn variety(&self) -> usize {
        if self.values < 200 { 4096 } else { 64 }
    }

    fn names(&self) -> (&str, &str) {
        let mut names = self.path.iter().rev().filter_map(|step| {
            if let Step::Field(name) = step {
                Some(name.as_str())
            } else {
                None
            }
        });
        (names.next().unwrap_or_default(), names.next().unwrap_or(self.task.name))
    }

    pub(super) fn scalar(&mut self, form: &Form) -> Result<Maker, String> {
        let tells_key = if self.task.part == Part::Key {
            !self.is_numbered
        } else {
            self.is_id()
        };
        let has_example = matches!(form, Form::Text(Text { example: Some(_), .. }));
        if tells_key
            && !has_example
            && let Some(spelling) = self.counts_from(form, 1)
        {
            self.is_numbered = true;
            return Ok(Maker::KeyNumber(spelling));
        }
        if tells_key && let Some(code) = self.key_code(form) {
            self.is_numbered = true;
            return Ok(code);
        }

        let (name, around) = self.names();
        let maker = self.meant(form, meaning::of(name, around))?;

        if tells_key && self.task.part == Part::Value && matches!(maker, Maker::Listed(_) | Maker::Number { .. }) {
            self.notes
                .push(format!("{} may repeat, because {}", self.field(), takes(form)));
        }
        Ok(maker)
    }

    /// Numbers a string that has an example, such as `ord-1`, or limits on its length.
    fn key_code(&self, form: &Form) -> Option<Maker> {
        const MAX_WIDTH: usize = 1000;

        let Form::Text(text) = form else { return None };
        let example = text.example.as_deref().unwrap_or_default();

        let end = example
            .rfind(|letter: char| letter.is_ascii_digit())
            .map_or(example.len(), |at| at + 1);
        let (head, suffix) = example.split_at(end);
        let prefix = head.trim_end_matches(|letter: char| letter.is_ascii_digit());

        let letters = prefix.chars().count() + suffix.chars().count();
        let width = (head.len() - prefix.len()).max(text.length.min.saturating_sub(letters));
        let longest = letters + width.max(self.task.count.to_string().len());

        let fits =
            text.format.is_none() && text.patterns.is_empty() && longest <= text.length.max && width <= MAX_WIDTH;
        (fits && time_format_of(form).is_none()).then(|| Maker::KeyCode {
            prefix: prefix.to_owned(),
            width,
            suffix: suffix.to_owned(),
        })
    }

    fn meant(&mut self, form: &Form, meaning: Option<Meaning>) -> Result<Maker, String> {
        let births = matches!(meaning, Some(Meaning::Birth)).then_some(BIRTHS);
        if let Some(format) = time_format_of(form) {
            return Ok(Maker::FormattedTime(format, births));
        }

        if (matches!(meaning, Some(Meaning::Time | Meaning::Birth)) || matches!(form, Form::Time(_)))
            && let Some(kind) = time_in(form)
        {
            let is_day =
                matches!(form, Form::Text(_)) && (births.is_some() || self.names().0.to_lowercase().ends_with("date"));
            self.needs_check |= births.is_some() && matches!(form, Form::Number(_));
            return Ok(Maker::Time(if is_day { Time::IsoDate } else { kind }, births));
        }
        let span = if let Some(Meaning::Number(span)) = meaning {
            Some(span)
        } else {
            None
        };
        match form {
            Form::Impossible(why) => Err(why.clone()),
            Form::Null => Ok(Maker::constant("null")),
            Form::Listed(all) if all.is_empty() => Err("its enum leaves no value".to_owned()),
            Form::Listed(all) => {
                // Protobuf's enums begin with a value that nobody sets.
                let is_unset = all.len() > 1 && all[0].ends_with("UNSPECIFIED\"");
                Ok(Maker::Listed(all[usize::from(is_unset)..].to_vec()))
            }
            Form::Number(allowed) => {
                numbers::plausible(allowed, span).ok_or_else(|| format!("there are no {}", numbers::described(allowed)))
            }
            Form::Text(text) => {
                let is_uuid = text.format.as_ref().map_or(
                    matches!(meaning, Some(Meaning::Uuid)) && text.example.is_none(),
                    |format| format == "uuid",
                );
                if is_uuid && texts::takes_any(text, Size { min: 36, max: 36 }) {
                    return Ok(Maker::Uuid);
                }
                let as_digits = numbers_in(form).filter(|_| text.example.is_none()).zip(span);
                if let Some(maker) = as_digits.and_then(|(allowed, span)| numbers::within(&allowed, span)) {
                    return Ok(maker);
                }
                let (demands, invent) = (
                    Demands::new(text)?,
                    if let Some(Meaning::Text(invent)) = meaning {
                        Some(invent)
                    } else {
                        None
                    },
                );
                let found = demands.plausible(invent, self.variety(), &mut self.random);
                found.ok_or_else(|| format!("kt finds no {}; give it values with --set", demands.described()))
            }
            _ => Err(takes(form)),
        }
    }

    /// How to write the numbers from `first` on, if the form takes all that are needed.
    fn counts_from(&self, form: &Form, first: i64) -> Option<Spelling> {
        let allowed = numbers_in(form)?;
        let last = i128::from(first) + i128::from(self.task.count.saturating_sub(1));
        (ONE % allowed.step == 0 && allowed.allows(i128::from(first) * ONE) && allowed.allows(last * ONE))
            .then_some(allowed.spelling)
    }

    pub(super) fn by_rule(&mut self, form: &Form, rule: &Rule) -> Result<Maker, String> {
        let made = match (rule, form) {
            (Rule::Null, Form::Null) => Some(Maker::constant("null")),
            (Rule::Sequence(first), _) => self.counts_from(form, *first).map(|spelling| Maker::Sequence {
                first: *first,
                spelling,
            }),
            (Rule::Range(span), _) if span.min > span.max => {
                return Err("the first number is greater than the second".to_owned());
            }
            (Rule::Range(span), _) => {
                let allowed = numbers_in(form).filter(|allowed| allowed.min <= span.min && span.max <= allowed.max);
                self.needs_check |= matches!(form, Form::Text(_));
                allowed.and_then(|allowed| numbers::within(&allowed, *span))
            }
            (Rule::Time(range), _) => {
                self.needs_check |= matches!(form, Form::Number(_)) && range.is_some();
                let formatted = time_format_of(form).map(|format| Maker::FormattedTime(format, range.clone()));
                formatted.or_else(|| time_in(form).map(|kind| Maker::Time(kind, range.clone())))
            }
            (Rule::Key, _) => {
                self.needs_check = true;
                match form {
                    Form::Number(allowed) if allowed.spelling != Spelling::Digits => None,
                    Form::Null => None,
                    _ => Some(Maker::Key {
                        is_text: matches!(form, Form::Text(_) | Form::Listed(_)),
                    }),
                }
            }
            (Rule::Choice(texts), _) => Some(self.listed(form, texts)?),
            (Rule::Pattern(pattern), Form::Text(text)) => {
                self.needs_check |= !texts::takes_any(text, Size::default());
                Some(Maker::Pattern(texts::source_of(pattern, 8).ok_or(
                    "it is not a regular expression, or has look-around or back-references",
                )?))
            }
            (Rule::Like(Meaning::Text(invent)), Form::Text(text)) => {
                Demands::new(text)?.pool(self.variety(), || invent(&mut self.random))
            }
            (Rule::Like(Meaning::Uuid), Form::Text(text)) => {
                texts::takes_any(text, Size { min: 36, max: 36 }).then_some(Maker::Uuid)
            }
            (Rule::Like(Meaning::Number(span)), _) => return self.by_rule(form, &Rule::Range(*span)),
            (Rule::Like(Meaning::Time), _) => return self.by_rule(form, &Rule::Time(None)),
            (Rule::Like(Meaning::Birth), _) => return self.by_rule(form, &Rule::Time(Some(BIRTHS))),
            (Rule::Null | Rule::Pattern(_) | Rule::Like(_) | Rule::KeysOf(_), _) => None,
        };
        made.ok_or_else(|| takes(form))
    }

    fn listed(&mut self, form: &Form, texts: &[String]) -> Result<Maker, String> {
        self.needs_check |= matches!(form, Form::Object(_) | Form::List(_) | Form::Map { .. });
        let demands = if let Form::Text(text) = form {
            Some(Demands::new(text)?)
        } else {
            None
        };
        let json_of = |text: &String| {
            let json = match &demands {
                Some(demands) => demands.are_met_by(text).then(|| quoted(text)),
                None => literal(form, text),
            };
            json.ok_or_else(|| format!("'{text:.80}' does not fit: {}", takes(form)))
        };
        texts.iter().map(json_of).collect::<Result<_, _>>().map(Maker::Listed)
    }
}

/// The JSON of a value that the user has typed.
fn literal(form: &Form, text: &str) -> Option<String> {
    let mut json = String::new();
    match form {
        Form::Listed(all) => {
            json = [quoted(text), text.to_owned()]
                .into_iter()
                .find(|json| all.contains(json))?
        }
        Form::Number(allowed) => {
            let (digits, scale) = digits_of(numbers::parse(text).filter(|number| allowed.allows(*number))?);
            allowed.spelling.push(&mut json, digits, scale);
        }
        Form::Time(kind) => push_time(
            &mut json,
            *kind,
            kt_common::time::parse_time(text, chrono::Utc::now()).ok()?,
        ),
        Form::Object(_) | Form::List(_) | Form::Map { .. } => json = value::read_exact(text).ok()?.exact_text(),
        Form::Impossible(_) | Form::Null | Form::Text(_) | Form::Choice(_) => return None,
    }
    Some(json)
}

/// A plain string takes digits, too.
fn numbers_in(form: &Form) -> Option<Numbers> {
    match form {
        Form::Number(allowed) => Some(*allowed),
        Form::Text(text) if text.format.is_none() && texts::takes_any(text, SHORT) => Some(Numbers {
            spelling: Spelling::Quoted,
            ..Numbers::ANY
        }),
        _ => None,
    }
}

fn time_format_of(form: &Form) -> Option<String> {
    match form {
        Form::Text(text) if text.format.is_none() && texts::takes_any(text, Size::default()) => {
            time_format::of(text.example.as_ref()?)
        }
        _ => None,
    }
}

fn time_in(form: &Form) -> Option<Time> {
    let reaches = |allowed: &Numbers, number: i128| {
        allowed.spelling == Spelling::Digits && allowed.step == ONE && allowed.min <= 0 && allowed.max >= number * ONE
    };
    match form {
        Form::Time(kind) => Some(*kind),
        Form::Text(text) if text.format.is_none() && text.example.is_none() && texts::takes_any(text, LONG) => {
            Some(Time::IsoTimestamp)
        }
        // The size of an example tells its unit.
        Form::Number(Numbers {
            example: Some(example), ..
        }) => (example / ONE)
            .checked_ilog10()?
            .checked_sub(9)
            .filter(|digits| digits % 3 == 0)
            .map(Time::SinceEpoch),
        Form::Number(allowed) if reaches(allowed, 1 << 48) => Some(Time::SinceEpoch(3)),
        Form::Number(allowed) if reaches(allowed, i32::MAX.into()) => Some(Time::SinceEpoch(0)),
        _ => None,
    }
}

fn takes(form: &Form) -> String {
    let what = match form {
        Form::Impossible(why) => return why.clone(),
        Form::Null => "only null".to_owned(),
        Form::Listed(all) => format!("one of {:.300}", all.join(", ")),
        Form::Number(allowed) => numbers::described(allowed),
        Form::Text(text) => Demands::new(text).map_or_else(|_| "strings".to_owned(), |demands| demands.described()),
        Form::Time(_) => "times".to_owned(),
        Form::List(_) => "a list; add [] for its items".to_owned(),
        Form::Map { .. } | Form::Object(_) | Form::Choice(_) => "an object".to_owned(),
    };
    format!("the field takes {what}")
}
