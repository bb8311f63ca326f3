//! `--key`: what the typed text is compared with. That depends on how the options say that keys are written.

use kt_frame::{CliError, CliResult};
use kt_lines::format::Format;
use kt_records::Decoder;
use kt_records::decode::Primitive;
use kt_records::key::{DecodedKey, RawKey};

use super::printer::{Formatter, Printing};

const STRING_DESERIALIZER: &str = "org.apache.kafka.common.serialization.StringDeserializer";

#[derive(Debug)]
pub(crate) struct Key {
    text: String,
    /// `None` if keys are compared after decoding.
    raw: Option<RawKey>,
    /// Whether the user has said how keys are written.
    has_format: bool,
    /// Whether that format is a number, whose keys all have the same length.
    is_number: bool,
}

impl Key {
    pub fn new(text: &str) -> Self {
        Self {
            text: text.to_owned(),
            raw: Some(RawKey::new(text.into())),
            has_format: false,
            is_number: false,
        }
    }

    /// Applies the format of the keys. Returns a decoder that hides the other keys, unless bytes can be compared.
    pub fn read_as(&mut self, printing: &Printing) -> CliResult<Option<Box<dyn Decoder>>> {
        if let Some(Formatter::Coordinator(_)) = printing.formatter {
            return Err(CliError::usage(
                "the keys of this formatter have several fields; select by them, as in --filter key.data.group=billing",
            ));
        }

        let format = printing.formats.key;
        let has_schema = match format {
            Some(Format::Text | Format::Primitive(_)) => false,
            Some(_) => true,
            None => printing.formats.key_file.is_some() || matches!(printing.formatter, Some(Formatter::Confluent(_))),
        };
        let deserializer = printing.props.get("key.deserializer");
        self.has_format = format.is_some();

        if has_schema || deserializer.is_some_and(|class| class != STRING_DESERIALIZER) {
            self.raw = None;
            return Ok(Some(Box::new(DecodedKey::new(&self.text))));
        }

        if let Some(Format::Primitive(primitive)) = format {
            let bytes = primitive
                .encode(&self.text)
                .map_err(|why| CliError::usage(format!("--key '{}': {why}", self.text)))?;

            self.raw = Some(RawKey::new(bytes));
            self.is_number = !matches!(primitive, Primitive::Hex | Primitive::Base64);
        }
        Ok(None)
    }

    pub fn raw(&self) -> Option<&RawKey> {
        self.raw.as_ref()
    }

    /// An empty result would claim that the key is absent, although its text could not have matched any record.
    pub fn ensure_judged(&self) -> CliResult {
        if !self.has_format && self.raw().is_some_and(RawKey::has_seen_only_binary_keys) {
            return Err(CliError::failed(format!(
                "these keys are not text, so it is unknown which is '{}'; add --key-format auto for keys with a \
                 schema, or int, long or hex",
                self.text
            )));
        }

        if self.is_number && self.raw().is_some_and(RawKey::has_seen_only_other_lengths) {
            return Err(CliError::failed(format!(
                "no key has the format of --key-format, so it is unknown which is '{}'; correct that option",
                self.text
            )));
        }
        Ok(())
    }
}
