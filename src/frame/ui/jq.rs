//! `--jq`: passes each JSON value that a command prints through an expression, whichever code prints it.

use std::io::{self, Write};
use std::sync::Arc;

use kt_records::jq::records::Failure;
use kt_records::jq::{Applied, Nesting, Query};

/// Parsed, an array takes about ten times as much memory.
const MAX_ARRAY_MIB: usize = 64;

fn failed(why: String) -> io::Error {
    io::Error::other(format!("--jq: {why}"))
}

/// A stream that may have an expression.
#[derive(Debug)]
pub(super) struct Filtered<W> {
    pub inner: W,
    pub jq: Option<Arc<Query>>,
    /// The value that is not complete yet. Commands end each one with a line.
    value: Vec<u8>,
    nesting: Nesting,
    /// Whether an array was too large. The rest of it is refused too, so that the expression does not run on a part.
    has_overflowed: bool,
}

impl<W> Filtered<W> {
    pub fn new(inner: W) -> Self {
        Self {
            inner,
            jq: None,
            value: Vec::new(),
            nesting: Nesting::default(),
            has_overflowed: false,
        }
    }
}

impl<W: Write> Write for Filtered<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let Some(jq) = &self.jq else {
            return self.inner.write(bytes);
        };
        let end = bytes
            .iter()
            .position(|byte| self.nesting.take(*byte) == 0 && *byte == b'\n');
        self.value.extend_from_slice(&bytes[..end.unwrap_or(bytes.len())]);

        self.has_overflowed |= self.value.len() > MAX_ARRAY_MIB << 20 && self.value.starts_with(b"[");
        if self.has_overflowed {
            self.value = Vec::new();
            return Err(failed(format!(
                "with '-o json', the expression gets the output as one array, which is limited to {MAX_ARRAY_MIB} MiB; \
                 with '-o jsonl', it gets one element at a time, so omit the leading '.[] |'"
            )));
        }

        let Some(end) = end else {
            return Ok(bytes.len());
        };
        let applied = match self.value.trim_ascii() {
            [] => Ok(Applied::default()),
            json => jq.apply(json, &mut self.inner),
        };
        self.value.clear();

        match applied {
            Ok(applied) => {
                jq.keep(&applied);
                Ok(end + 1)
            }
            Err(Failure::Output(e)) => Err(e),
            Err(other) => Err(failed(other.to_string())),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.inner.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_expression_does_not_run_on_a_part_of_a_large_array() {
        let mut stream = Filtered::new(Vec::<u8>::new());
        stream.jq = Some(Arc::new(Query::compile("length", false).unwrap()));

        stream.write_all(b"[\n").unwrap();
        stream.value.resize(MAX_ARRAY_MIB << 20, b' ');

        for rest in ["1", "\n]\n"] {
            let refusal = stream.write_all(rest.as_bytes()).unwrap_err();
            assert!(refusal.to_string().contains("limited to 64 MiB"), "{refusal}");
        }
        assert!(stream.inner.is_empty());
    }
}
