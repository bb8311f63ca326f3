//! Reads input of any length line by line.

use std::fmt;
use std::io::{self, ErrorKind, Read, Write};
use std::ops::Range;

use super::encoding::MARK;
use super::stream::{CHUNK_BYTES, Stream};
use super::{MAX_LINE_BYTES, Problem};

/// The lines of a file or a pipe, without their ends (`\n`, `\r\n` or `\r`). The last line may lack its end. A line
/// is returned as soon as it has arrived. Lines are data here, so they may contain zero bytes. An error is the last
/// item.
pub struct Lines<R> {
    input: Stream<R>,
    reads_like_java: bool,
    limit: usize,
    chunk: Vec<u8>,
    /// Input in UTF-8, of which `at` bytes are used.
    ready: Vec<u8>,
    at: usize,
    /// Whether the last line ended with `\r`, so that a `\n` right after it belongs to the same line end.
    skip_line_feed: bool,
    has_ended: bool,
    /// Whether what follows the ready input is broken UTF-16.
    is_damaged: bool,
    has_failed: bool,
    /// What has been taken of a line that is too long or not UTF-8. After other errors, the input cannot be continued.
    refused_line: Option<Vec<u8>>,
    number: u64,
}

/// Lines that arrived together, in one piece of text.
#[derive(Debug, Default)]
pub struct Block {
    text: String,
    lines: Vec<Range<usize>>,
}

impl Block {
    pub fn lines(&self) -> impl ExactSizeIterator<Item = &str> {
        self.lines.iter().map(|line| &self.text[line.clone()])
    }

    /// The text that its lines are slices of.
    #[doc(hidden)]
    pub fn text(&self) -> &str {
        &self.text
    }

    #[doc(hidden)]
    pub fn into_text(self) -> String {
        self.text
    }

    #[doc(hidden)]
    pub fn push(&mut self, line: &str) {
        self.lines.push(self.text.len()..self.text.len() + line.len());
        self.text.push_str(line);
    }
}

impl<R> fmt::Debug for Lines<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Lines")
            .field("number", &self.number)
            .finish_non_exhaustive()
    }
}

impl<R: Read> Lines<R> {
    /// Reads UTF-8, or UTF-16 with a byte order mark.
    pub fn new(input: R) -> Self {
        Self::open(input, false)
    }

    /// Reads as Java's `BufferedReader` does, for scripts: a mark stays, and bytes that are not UTF-8 become U+FFFD.
    pub fn as_in_java(input: R) -> Self {
        Self::open(input, true)
    }

    fn open(input: R, reads_like_java: bool) -> Self {
        Self {
            input: Stream::new(input, reads_like_java),
            reads_like_java,
            limit: MAX_LINE_BYTES,
            chunk: vec![0; CHUNK_BYTES],
            ready: Vec::new(),
            at: 0,
            skip_line_feed: false,
            has_ended: false,
            is_damaged: false,
            has_failed: false,
            refused_line: None,
            number: 0,
        }
    }

    /// Allows lines of this many bytes instead of [`MAX_LINE_BYTES`].
    #[must_use]
    pub fn with_limit(self, limit: usize) -> Self {
        Self { limit, ..self }
    }

    /// The number of the last line, from 1.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// How many bytes were taken from the input.
    pub fn bytes_read(&self) -> u64 {
        self.input.bytes_read()
    }

    /// Whether the next line can be had without waiting for input.
    pub fn has_whole_line(&self) -> bool {
        let ready = &self.ready[self.at..];
        let skipped = usize::from(self.skip_line_feed && ready.starts_with(b"\n"));
        !self.has_failed && memchr::memchr2(b'\n', b'\r', &ready[skipped..]).is_some()
    }

    /// Waits for the next line, and returns it with those that have arrived with it. Does not allocate for each of
    /// them. The lines before an error come with it. Without any of the two, the input has ended.
    pub fn next_block(&mut self) -> (Block, Option<Problem>) {
        let mut block = Block::default();
        loop {
            match self.next() {
                Some(Ok(line)) => block.push(&line),
                end => return (block, end.and_then(Result::err)),
            }
            if block.lines.len() == 1 {
                self.take_plain_lines(&mut block);
            }
            if !self.has_whole_line() {
                return (block, None);
            }
        }
    }

    /// Waits for more input, for a caller that splits it at something other than line ends. UTF-16 is converted, but
    /// nothing is validated. `None` at the end.
    #[doc(hidden)]
    pub fn next_chunk(&mut self) -> Result<Option<&[u8]>, Problem> {
        if !self.refill()? {
            return Ok(None);
        }

        self.at = self.ready.len();
        Ok(Some(&self.ready))
    }

    /// Writes what has not been returned as a line, in UTF-8 if the input is in UTF-16. That includes a line that was
    /// refused. Returns false if the input cannot be read to its end.
    ///
    /// # Errors
    /// Writing fails.
    #[doc(hidden)]
    pub fn copy_rest(mut self, out: &mut impl Write) -> io::Result<bool> {
        match self.refused_line.take() {
            Some(line) => out.write_all(&line)?,
            None if self.has_failed => return Ok(false),
            None => {}
        }

        loop {
            let mut ready = &self.ready[self.at..];
            if !ready.is_empty() && std::mem::take(&mut self.skip_line_feed) {
                ready = ready.strip_prefix(b"\n").unwrap_or(ready);
            }
            out.write_all(ready)?;

            match self.refill() {
                Ok(true) => {}
                end => return Ok(end.is_ok()),
            }
        }
    }

    /// Takes all whole lines that are ready, unless one of them needs a closer look.
    fn take_plain_lines(&mut self, block: &mut Block) {
        let ready = &self.ready[self.at..];
        let skipped = usize::from(self.skip_line_feed && ready.starts_with(b"\n"));
        let Some(last) = memchr::memrchr2(b'\n', b'\r', ready).filter(|last| (skipped..=self.limit).contains(last))
        else {
            return;
        };
        let bytes = &ready[skipped..=last];
        let Some(text) = simdutf8::basic::from_utf8(bytes)
            .ok()
            .filter(|text| text.is_ascii() || !text.contains(MARK))
        else {
            return;
        };
        let (base, before) = (block.text.len(), block.lines.len());
        block.text.push_str(text);
        let mut start = 0;
        for end in memchr::memchr2_iter(b'\n', b'\r', bytes) {
            if !(end == start && bytes[..=end].ends_with(b"\r\n")) {
                block.lines.push(base + start..base + end);
            }
            start = end + 1;
        }
        self.number += (block.lines.len() - before) as u64;
        self.skip_line_feed = ready[last] == b'\r';
        self.at += last + 1;
    }

    fn next_line(&mut self) -> Result<Option<String>, Problem> {
        let mut line = Vec::new();
        loop {
            let ready = &self.ready[self.at..];
            if ready.is_empty() {
                if self.refill()? {
                    continue;
                }
                // A file that has only a mark has no line.
                let last = self.text(line)?;
                return Ok(Some(last).filter(|last| !last.is_empty()));
            }
            if std::mem::take(&mut self.skip_line_feed) && ready[0] == b'\n' {
                self.at += 1;
                continue;
            }
            let end = memchr::memchr2(b'\n', b'\r', ready);
            let part = &ready[..end.unwrap_or(ready.len())];
            if line.len() + part.len() > self.limit {
                self.refused_line = Some(line);
                return Err(Problem::LongLine {
                    line: self.number + 1,
                    limit: self.limit,
                });
            }
            line.try_reserve(part.len()).map_err(io::Error::from)?;
            line.extend_from_slice(part);
            self.at += part.len();
            if let Some(end) = end {
                self.skip_line_feed = ready[end] == b'\r';
                self.at += 1;
                return self.text(line).map(Some);
            }
        }
    }

    fn text(&mut self, line: Vec<u8>) -> Result<String, Problem> {
        match String::from_utf8(line) {
            Ok(text) if self.reads_like_java => Ok(text),
            Err(e) if self.reads_like_java => Ok(String::from_utf8_lossy(e.as_bytes()).into_owned()),
            // Files that were joined have marks further down, too.
            Ok(text) if text.starts_with(MARK) => Ok(text.trim_start_matches(MARK).to_owned()),
            Ok(text) => Ok(text),
            Err(e) => {
                let byte = e.as_bytes()[e.utf8_error().valid_up_to()];
                self.refused_line = Some([e.as_bytes(), b"\n"].concat());
                Err(Problem::NotUtf8 {
                    line: self.number + 1,
                    byte,
                })
            }
        }
    }

    /// Replaces the ready input. Returns false at the end.
    fn refill(&mut self) -> Result<bool, Problem> {
        if self.is_damaged {
            return Err(Problem::NotUtf16 { line: self.number + 1 });
        }
        if self.has_ended {
            return Ok(false);
        }

        let mut len = self.read_chunk()?;
        self.has_ended = len == 0;
        if let Some(at) = self.input.find_damage(&self.chunk[..len]) {
            self.is_damaged = true;
            len = at;
        }

        self.at = 0;
        if len == self.chunk.len() && len == self.ready.len() {
            std::mem::swap(&mut self.ready, &mut self.chunk);
        } else {
            self.ready.clear();
            self.ready.extend_from_slice(&self.chunk[..len]);
        }
        Ok(true)
    }

    fn read_chunk(&mut self) -> io::Result<usize> {
        loop {
            match self.input.read(&mut self.chunk) {
                Err(e) if e.kind() == ErrorKind::Interrupted => {}
                result => return result,
            }
        }
    }
}

impl<R: Read> Iterator for Lines<R> {
    type Item = Result<String, Problem>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_failed {
            return None;
        }

        let line = self.next_line().transpose()?;
        self.number += 1;
        self.has_failed = line.is_err();
        Some(line)
    }
}

#[cfg(test)]
mod tests {
    use super::super::spellings;
    use super::*;

    /// A pipe that delivers this many bytes at a time.
    struct Trickle<'a>(&'a [u8], u64);

    impl Read for Trickle<'_> {
        fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
            (&mut self.0).take(self.1).read(buffer)
        }
    }

    fn all(lines: Lines<impl Read>) -> Vec<String> {
        lines.map(|line| line.unwrap_or_else(|e| format!("! {e}"))).collect()
    }

    #[test]
    fn every_spelling_gives_the_same_lines_in_pieces_of_any_size() {
        // In a stream of UTF-16, U+FFFD stands for a broken character.
        for text in spellings::texts(120).map(|text| text.replace('\u{fffd}', "\u{fffc}")) {
            for (name, bytes) in spellings::of(&text) {
                for size in [1, 2, 3, 1000] {
                    let lines = all(Lines::new(Trickle(&bytes, size)));
                    assert_eq!(lines, text.lines().collect::<Vec<_>>(), "{name}, {size}");
                }
            }
        }
    }

    #[test]
    fn the_rest_begins_with_the_line_that_was_refused() {
        for (input, rest) in [
            (&b"a\r\nb\xff\r\nc\n"[..], &b"b\xff\nc\n"[..]),
            (b"a\ntoo long\nc", b"too long\nc"),
            (b"a\r\n", b""),
        ] {
            for size in [1, 3, 1000] {
                let mut lines = Lines::new(Trickle(input, size)).with_limit(4);
                assert_eq!(lines.by_ref().flatten().collect::<Vec<_>>(), ["a"]);

                let mut copied = Vec::new();
                assert!(lines.copy_rest(&mut copied).unwrap());
                assert_eq!(copied, rest, "{size}");
            }
        }
    }

    #[test]
    fn an_error_follows_the_lines_before_it() {
        for (bytes, start) in [
            (&b"a\n\xe4\nb\n"[..], "! line 2 is not UTF-8"),
            (b"\xff\xfea\0\n\0\0\xdcb\0", "! line 2 is not valid UTF-16"),
            (b"\xff\xfea\0\n\0b", "! line 2 is not valid UTF-16"),
            (b"\xff\xfea\0\n\0\0\0", "! line 2 is not valid UTF-16"),
        ] {
            let lines = all(Lines::new(bytes));
            assert!(
                lines.len() == 2 && lines[0] == "a" && lines[1].starts_with(start),
                "{lines:?}"
            );
        }
    }

    #[test]
    fn lines_may_have_zero_bytes() {
        assert_eq!(all(Lines::new(&b"a\0bc\0\n"[..])), ["a\0bc\0"]);
    }

    #[test]
    fn a_short_first_line_does_not_wait_for_more() {
        struct Silent;

        impl Read for Silent {
            fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
                panic!("this would wait")
            }
        }

        let mut lines = Lines::new(b"a\n".chain(Silent));
        assert_eq!(lines.next().unwrap().unwrap(), "a");
        assert_eq!(lines.bytes_read(), 2);
    }

    #[test]
    fn a_line_without_an_end_is_refused() {
        let lines = all(Lines::new(b"abc\n".chain(io::repeat(0))).with_limit(3));
        assert_eq!(
            lines,
            ["abc", "! line 2 is too long: kt reads at most 3 bytes in one line"]
        );
    }

    #[test]
    fn java_keeps_marks_and_replaces_bytes() {
        let lines = all(Lines::as_in_java(&b"\xef\xbb\xbfa\r\nb\xff\r\rc"[..]));
        assert_eq!(lines, ["\u{feff}a", "b\u{fffd}", "", "c"]);
    }

    #[test]
    fn blocks_have_the_same_lines_and_errors() {
        use rand::seq::IndexedRandom;
        use rand::{RngExt, SeedableRng};
        let mut random = rand::rngs::StdRng::seed_from_u64(7);
        let pieces: [&[u8]; 9] = [
            b"a",
            b"bc",
            b"\n",
            b"\n",
            b"\r",
            b"\r\n",
            "é".as_bytes(),
            b"\xef\xbb\xbf",
            b"\xff",
        ];
        for round in 0..3000 {
            let pieces = &pieces[..7 + round % 3];
            let input: Vec<u8> = (0..30)
                .flat_map(|_| pieces.choose(&mut random).unwrap().to_vec())
                .collect();
            let (first, rest) = input.split_at(random.random_range(0..input.len()));
            let open = || match round % 2 {
                0 => Lines::new(first.chain(rest)).with_limit(4 + round % 50),
                _ => Lines::as_in_java(first.chain(rest)),
            };
            let one_by_one: Vec<_> = open().map(|line| line.map_err(|e| e.to_string())).collect();
            let (mut lines, mut in_blocks) = (open(), Vec::new());
            loop {
                let (block, problem) = lines.next_block();
                if block.lines().len() == 0 && problem.is_none() {
                    break;
                }
                in_blocks.extend(block.lines().map(|line| Ok(line.to_owned())));
                in_blocks.extend(problem.map(|e| Err(e.to_string())));
            }
            assert_eq!(in_blocks, one_by_one, "{input:?}");
        }
    }
}
