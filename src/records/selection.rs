//! A [`Selection`] runs a record through a chain of [`Decoder`]s, and tests the result with the user's filters.
//!
//! Decoders pass their result to a callback instead of returning it, so that the decoded record can borrow from their
//! local buffers.
//!
//! An Avro record has two JSON forms, called *spellings*: `{"city":"Oslo"}` and Avro's own
//! `{"city":{"string":"Oslo"}}`. Only one is printed, but each filter is tested against the one that it is written for.

use kt_formats::check::Truth;

use super::Received;
use super::filter::{Filter, Pass};
use super::path::Part;

/// A decoder's warning for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DecodingWarning {
    pub text: String,
    /// False if the records only seem to begin with a schema id. Binary data can do that by chance, and is then
    /// correctly shown undecoded.
    pub is_failure: bool,
}

impl DecodingWarning {
    pub fn failure(text: String) -> Self {
        Self { text, is_failure: true }
    }

    pub fn look_alike(text: String) -> Self {
        Self {
            text,
            is_failure: false,
        }
    }
}

/// Turns the bytes of keys, values or headers into text.
pub trait Decoder: std::fmt::Debug + Send + Sync {
    /// Calls `then` with the decoded record, or not at all if this decoder does not show such records.
    ///
    /// # Errors
    /// The record is not what the decoder expects. The text says where and why.
    fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String>;

    /// Decodes a record again in the other of Avro's two JSON [`Spelling`]s, and calls `then` with the result. Does
    /// nothing if the spellings cannot differ.
    fn respell(&self, _record: &Received<'_>, _then: &mut dyn FnMut(&Received<'_>, Spelling)) {}

    /// Appends the JSON fields that name the formats of a record's key and value, each after a comma.
    fn write_labels(&self, _raw: &Received<'_>, _decoded: &Received<'_>, _out: &mut Vec<u8>) {}

    /// Whether a decoding error was caused by a failure of the schema registry. Skipping such records would skip valid
    /// records.
    fn has_lost_registry(&self) -> bool {
        false
    }

    /// Returns a pending warning for the user. Each warning is returned once.
    fn take_warning(&self) -> Option<String> {
        None
    }

    /// Like [`Self::take_warning`], and says whether the warning is a failure.
    fn take_decoding_warning(&self) -> Option<DecodingWarning> {
        self.take_warning().map(DecodingWarning::failure)
    }

    /// Compares a key or value with its schema. `validates` also applies the rules of a JSON Schema.
    fn fit(&self, _record: &Received<'_>, _part: Part, _validates: bool) -> Fit {
        Fit::NoSchema
    }

    /// Whether the value has none of the fields of the given Protobuf message. It then decodes to that message's
    /// defaults.
    fn is_other_message(&self, _record: &Received<'_>) -> bool {
        false
    }
}

/// One of the two ways to write an Avro record as JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Spelling {
    /// Readable values: decimals and dates in their usual notation, and unions without wrapper objects.
    Logical,
    /// Avro's own JSON encoding.
    Standard,
}

/// Whether a key or value conforms to its schema.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Fit {
    /// The key or value is null, or has no schema id.
    NoSchema,
    Yes,
    No(String),
    /// The schema is not available, for example because the registry does not respond.
    Unknown(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SelectionError {
    /// A decoder refused the record.
    Undecodable(String),
    /// It is unknown whether the record passes, for example because a regular expression gave up.
    Undecided(String),
}

/// A chain of decoders, each of which gets the result of the previous one, and the filters for the final result.
#[derive(Debug, Default)]
pub struct Selection {
    pub decoders: Vec<Box<dyn Decoder>>,
    pub filters: Vec<Filter>,
}

impl Selection {
    /// Calls `then` with the decoded record if it passes.
    ///
    /// # Errors
    /// See [`SelectionError`].
    pub fn apply(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), SelectionError> {
        self.apply_in(Pass::Final, record, then)
    }

    /// Like [`Self::apply`], ahead of the record's turn. Returns false if there is something to report about the
    /// record, which is left to `apply`.
    pub fn apply_ahead(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> bool {
        self.apply_in(Pass::Ahead, record, then).is_ok()
    }

    /// Whether [`Self::apply_ahead`] is safe.
    pub fn always_ends(&self) -> bool {
        let may_not_end = |filter: &Filter| filter.has_code() && crate::jq::may_not_end(filter.text());

        !self.filters.iter().any(may_not_end)
    }

    /// Whether a record takes much longer to select than to copy.
    pub fn is_costly(&self) -> bool {
        !self.decoders.is_empty() || self.filters.iter().any(Filter::parses_json)
    }

    #[inline]
    fn apply_in(
        &self,
        pass: Pass,
        record: &Received<'_>,
        then: &mut dyn FnMut(&Received<'_>),
    ) -> Result<(), SelectionError> {
        decode(&self.decoders, record, &mut |decoded| {
            if self.is_shown(record, decoded, pass)? {
                then(decoded);
            }
            Ok(())
        })
    }

    /// Appends a record as a JSON object, with the labels by which an import encodes it again. `decoded` is what
    /// [`Self::apply`] has made of `raw`.
    pub fn export(&self, raw: &super::Record<'_>, decoded: &Received<'_>, out: &mut Vec<u8>) {
        super::json::write(raw, decoded, out);

        let closing_brace = out.pop();
        for decoder in &self.decoders {
            decoder.write_labels(&raw.received, decoded, out);
        }
        out.extend(closing_brace);
    }

    /// Whether to keep a record for a later [`Self::apply`]. A record that is kept is not counted in the filters' notes
    /// yet, because `apply` counts it.
    pub(super) fn preselects(&self, record: &Received<'_>) -> Result<bool, SelectionError> {
        let mut is_kept = false;
        decode(&self.decoders, record, &mut |decoded| {
            is_kept = self.is_shown(record, decoded, Pass::Preselection)?;
            Ok(())
        })?;

        Ok(is_kept)
    }

    #[inline]
    fn is_shown(&self, raw: &Received<'_>, decoded: &Received<'_>, pass: Pass) -> Result<bool, SelectionError> {
        if self.filters.is_empty() {
            return Ok(true);
        }

        let test = |filter: &Filter, record: &Received<'_>| Filter::shows(std::slice::from_ref(filter), record, pass);
        let result = match self.test_in_preferred_spellings(raw, decoded, test) {
            // The first rejection or error decides.
            Some(results) => results
                .into_iter()
                .find(|result| *result != Ok(true))
                .unwrap_or(Ok(true)),
            None => Filter::shows(&self.filters, decoded, pass),
        };
        result.map_err(SelectionError::Undecided)
    }

    /// Tests each filter against the spelling of an Avro record that the filter is written for, whichever spelling is
    /// printed. Returns `None` if the record has only one spelling.
    fn test_in_preferred_spellings<T>(
        &self,
        raw: &Received<'_>,
        decoded: &Received<'_>,
        test: impl Fn(&Filter, &Received<'_>) -> T,
    ) -> Option<Vec<T>> {
        let (first, later) = self.decoders.split_first()?;

        // The first decoder is the one that reads the raw bytes. It calls back only if it has a second spelling.
        let mut results = None;
        first.respell(raw, &mut |respelled, other_spelling| {
            // Errors are ignored, because the later decoders have just accepted this record in its printed spelling.
            let _ = decode(later, respelled, &mut |other| {
                // `decoded` is the record in the printed spelling, and `other` is the same record in `other_spelling`.
                let (logical, standard) = match other_spelling {
                    Spelling::Logical => (other, decoded),
                    Spelling::Standard => (decoded, other),
                };
                let test_preferred = |filter: &Filter| {
                    if filter.prefers_standard(logical, standard) {
                        test(filter, standard)
                    } else {
                        test(filter, logical)
                    }
                };
                results = Some(self.filters.iter().map(test_preferred).collect());
                Ok(())
            });
        });
        results
    }

    /// Whether a filter on keys rejects the key of this record, whatever its value and headers are.
    #[doc(hidden)]
    pub fn rejects_key(&self, record: &Received<'_>) -> bool {
        if !self.filters.iter().any(Filter::is_about_key) {
            return false;
        }

        let rejects =
            |filter: &Filter, record: &Received<'_>| filter.is_about_key() && filter.evaluate(record) == Truth::No;
        let without_value = Received {
            value: None,
            ..record.clone()
        };

        // A key that cannot be decoded is not known to be rejected, so the error is ignored.
        let mut is_rejected = false;
        let _ = decode(&self.decoders, &without_value, &mut |decoded| {
            is_rejected = match self.test_in_preferred_spellings(&without_value, decoded, rejects) {
                Some(results) => results.contains(&true),
                None => self.filters.iter().any(|filter| rejects(filter, decoded)),
            };
            Ok(())
        });
        is_rejected
    }

    /// Whether a record passes, for commands that write. Unlike [`Self::apply`], it does not guess if a filter cannot
    /// be evaluated.
    pub fn evaluate(&self, record: &Received<'_>) -> Truth {
        if self.filters.is_empty() {
            return Truth::Yes;
        }

        let evaluate = |filters: &[Filter], record: &Received<'_>| {
            Filter::evaluate_all(filters, record).map_reason(|(filter, reason)| filter.explain(record, &reason))
        };

        // A record that a decoder hides never reaches the callback, and so does not pass.
        let mut passes = Truth::No;
        let decoding_result = decode(&self.decoders, record, &mut |decoded| {
            let results = self.test_in_preferred_spellings(record, decoded, |filter, record| {
                evaluate(std::slice::from_ref(filter), record)
            });
            passes = results.map_or_else(|| evaluate(&self.filters, decoded), Truth::all);
            Ok(())
        });

        match decoding_result {
            Ok(()) => passes,
            // The raw record is tested instead, because the filters may not need the part that cannot be decoded. If
            // they do, the decoder's error is the reason why the result is unknown.
            Err(SelectionError::Undecodable(why) | SelectionError::Undecided(why)) => {
                evaluate(&self.filters, record).map_reason(|_| why)
            }
        }
    }

    /// Checks a key or value against its schema, with the first decoder that finds a schema for it.
    pub fn fit(&self, record: &Received<'_>, part: Part, validates: bool) -> Fit {
        let mut fits = self.decoders.iter().map(|decoder| decoder.fit(record, part, validates));
        fits.find(|fit| *fit != Fit::NoSchema).unwrap_or(Fit::NoSchema)
    }

    pub fn is_other_message(&self, record: &Received<'_>) -> bool {
        self.decoders.iter().any(|decoder| decoder.is_other_message(record))
    }
}

/// Runs a record through `decoders` in order, and calls `then` with the result.
fn decode(
    decoders: &[Box<dyn Decoder>],
    record: &Received<'_>,
    then: &mut dyn FnMut(&Received<'_>) -> Result<(), SelectionError>,
) -> Result<(), SelectionError> {
    let Some((decoder, later)) = decoders.split_first() else {
        return then(record);
    };

    let mut result = Ok(());
    let decoded = decoder.decode(record, &mut |record| result = decode(later, record, then));
    decoded.map_err(SelectionError::Undecodable)?;
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Drops the first byte of a value, and hides records without one.
    #[derive(Debug)]
    struct DropFirstByte;

    impl Decoder for DropFirstByte {
        fn decode(&self, record: &Received<'_>, then: &mut dyn FnMut(&Received<'_>)) -> Result<(), String> {
            if let Some(value) = record.value {
                let value = Some(value.get(1..).ok_or("empty")?);
                then(&Received {
                    value,
                    ..record.clone()
                });
            }
            Ok(())
        }
    }

    #[test]
    fn filters_see_what_the_last_decoder_returns() {
        let selection = Selection {
            decoders: vec![Box::new(DropFirstByte), Box::new(DropFirstByte)],
            filters: vec![Filter::parse("value~^c").unwrap()],
        };
        let shown = |value: Option<&[u8]>| {
            let mut shown = None;
            let record = Received {
                value,
                ..Received::default()
            };
            selection
                .apply(&record, &mut |r| shown = r.value.map(<[u8]>::to_vec))
                .map(|()| shown)
        };
        assert_eq!(shown(Some(b"abcd")), Ok(Some(b"cd".to_vec())));
        assert_eq!((shown(Some(b"cxyz")), shown(None)), (Ok(None), Ok(None)));
        assert_eq!(shown(Some(b"a")), Err(SelectionError::Undecodable("empty".to_owned())));
    }
}
