//! `--jq`: passes each JSON value that a command prints through an expression, whichever code prints it.

use std::io::{self, Write};

use kt_ops::jq::{Jq, Json, Nesting};

/// A stream that may have an expression.
#[derive(Debug)]
pub(super) struct Filtered<W> {
    pub inner: W,
    pub jq: Option<Jq>,
    /// Whether results are laid out for people.
    pub is_indented: bool,
    /// The value that is not complete yet. Commands end each one with a line.
    value: Vec<u8>,
    nesting: Nesting,
}

impl<W> Filtered<W> {
    pub fn new(inner: W) -> Self {
        Self {
            inner,
            jq: None,
            is_indented: false,
            value: Vec::new(),
            nesting: Nesting::default(),
        }
    }
}

impl<W: Write> Write for Filtered<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(jq) = &self.jq else {
            return self.inner.write(bytes);
        };
        let failed = |why: String| io::Error::other(format!("--jq: {why}"));
        let Some(end) = bytes
            .iter()
            .position(|byte| self.nesting.take(*byte) == 0 && *byte == b'\n')
        else {
            self.value.extend_from_slice(bytes);
            return Ok(bytes.len());
        };
        self.value.extend_from_slice(&bytes[..end]);
        let input = (!self.value.trim_ascii().is_empty()).then(|| Json::parse(&self.value));
        self.value.clear();
        if let Some(input) = input {
            for result in jq.run(input.map_err(failed)?) {
                result.map_err(failed)?.write(self.is_indented, &mut self.inner)?;
                self.inner.write_all(b"\n")?;
            }
        }
        Ok(end + 1)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}
