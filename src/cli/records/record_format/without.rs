//! Stands in for the formats in a `kt` that was built without the feature `schemas`.

use super::options;
use crate::{CliError, CliResult, Parsed};

/// Refuses options that ask for a format, and Confluent's classes.
fn refuse(options: &Parsed, class: &str) -> CliResult {
    let is_confluent = options::format_of_formatter(class)
        .or(options::format_of_line_reader(class))
        .is_some();
    match is_confluent || options::has_format(options) {
        true => Err(CliError::failed("this kt was built without the feature 'schemas'")),
        false => Ok(()),
    }
}

pub mod reader {
    use std::borrow::Cow;

    use super::refuse;
    use crate::scripts::console_consumer::formatter::{FormatError, Received};
    use crate::{CliResult, Parsed, Ui};
    use kt_client::props::Properties;

    #[derive(Debug)]
    pub struct Reader;

    #[derive(Debug)]
    pub struct Texts;

    impl Texts {
        pub fn replace_in<'a>(&'a self, r: &'a Received<'a>) -> Cow<'a, Received<'a>> {
            Cow::Borrowed(r)
        }
    }

    impl Reader {
        /// # Errors
        /// The options ask for a format.
        pub fn new(_: &Ui, options: &Parsed, _: &Properties, _: &Properties, class: &str) -> CliResult<Self> {
            refuse(options, class).map(|()| Self)
        }

        pub(crate) fn as_for_people(_: &Ui, options: &Parsed, _: &Properties) -> CliResult<Self> {
            refuse(options, "").map(|()| Self)
        }

        pub fn is_passthrough(&self) -> bool {
            true
        }

        /// # Errors
        /// None.
        pub fn read(&self, _: &Received<'_>) -> Result<Texts, FormatError> {
            Ok(Texts)
        }

        pub fn take_warning(&self) -> Option<String> {
            None
        }

        pub(crate) fn into_decoder(self) -> Option<Box<dyn kt_ops::records::Decoder>> {
            None
        }
    }
}

pub mod writer {
    use super::refuse;
    use crate::records::record_format::Target;
    use crate::scripts::console_producer::reader::Record;
    use crate::{CliResult, Parsed};

    #[derive(Debug)]
    pub struct Writer;

    impl Writer {
        /// # Errors
        /// The options ask for a format.
        pub fn new(options: &Parsed, target: Target<'_>) -> CliResult<Self> {
            refuse(options, target.class).map(|()| Self)
        }

        pub fn warnings(&self) -> &[String] {
            &[]
        }

        pub(crate) fn append(
            &self,
            _: kt_ops::records::path::Part,
            text: &str,
            out: &mut Vec<u8>,
        ) -> Result<(), String> {
            out.extend_from_slice(text.as_bytes());
            Ok(())
        }

        pub fn takes_json(&self) -> (bool, bool) {
            (false, false)
        }

        /// # Errors
        /// None.
        pub fn write(&self, _: &mut Record) -> Result<(), String> {
            Ok(())
        }
    }
}
