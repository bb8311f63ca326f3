//! Cuts the input into the texts of records. Whatever separates them, they are numbered and passed on as lines.

use std::io::{self, Read};

use kt_formats::text::{Block, Lines};
use memchr::memmem;

use super::csv::{Csv, CsvError, Rows, UnreadRows};
use super::documents::Documents;
use super::{Error, Spool};

type Bytes = Box<dyn Read + Send>;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Splitting {
    #[default]
    Lines,
    /// It is not empty.
    Delimiter(String),
    /// JSON documents, one after the other or in an array.
    Documents,
    /// The whole input is one value.
    Whole,
    Csv(Csv),
}

#[derive(Debug)]
pub enum Piece {
    Lines(Block),
    Value(Vec<u8>),
}

#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SplitError {
    #[error("it has more than {0} bytes; raise max.request.size for such records")]
    TooLong(usize),
    #[error("it is not UTF-8; send bytes with --input-format whole, or as hex or base64 with --value-format")]
    NotUtf8,
    #[error("it is not JSON: {0}")]
    NotJson(#[from] serde_json::Error),
    #[error("unexpected '{}' between the JSON documents", .0.escape_ascii())]
    Unexpected(u8),
    #[error("the input ends inside a JSON array")]
    OpenArray,
    #[error(transparent)]
    Csv(#[from] CsvError),
}

/// Why the first row of CSV seems to be something other than the names of the user's columns.
#[derive(Debug)]
pub enum HeaderDoubt {
    /// They are the columns of `kt consume -o csv`.
    Export,
    /// This cell looks like data.
    Data(String),
}

/// What a source knows about its last piece.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Notes {
    /// The line at which each record begins. Empty if records are known by their numbers.
    pub line_numbers: Vec<u64>,
    pub warnings: Vec<String>,
    pub header_doubt: Option<HeaderDoubt>,
    /// They follow the lines of the piece.
    pub(super) unread_rows: Option<UnreadRows>,
}

pub trait Source: Send {
    /// Waits for the next records, and never holds one back to wait for more. Those before an error come with it. The
    /// input ends with an error, or with an empty block.
    fn next(&mut self) -> (Piece, Option<Error>);

    fn bytes_read(&self) -> u64;

    fn take_notes(&mut self) -> Notes {
        Notes::default()
    }

    /// Lets the source pass most rows of CSV on in its notes, for other threads to read.
    fn leave_rows_unread(&mut self) {}

    /// Copies what the run has not read. Only lines can be saved.
    fn finish(self: Box<Self>, _spool: Spool) {}
}

impl Splitting {
    /// `name` appears in errors, and `limit` is the most bytes of a record's text.
    pub(super) fn source(self, bytes: Bytes, name: String, limit: usize, reads_like_java: bool) -> Box<dyn Source> {
        let splitter: Box<dyn Splitter> = match self {
            Self::Lines => {
                let lines = if reads_like_java {
                    Lines::as_in_java(bytes)
                } else {
                    Lines::new(bytes)
                };
                return Box::new(ByLines {
                    lines: lines.with_limit(limit),
                    name,
                });
            }
            Self::Whole => {
                return Box::new(Whole {
                    bytes: Some(bytes),
                    name,
                    limit,
                    bytes_read: 0,
                });
            }
            Self::Delimiter(delimiter) => Box::new(Delimited {
                delimiter,
                open: Vec::new(),
            }),
            Self::Documents => Box::new(Documents::default()),
            Self::Csv(csv) => Box::new(Rows::new(csv)),
        };

        Box::new(BySplitter {
            input: Lines::new(bytes),
            name,
            limit,
            splitter,
            records: 0,
            has_ended: false,
        })
    }
}

struct ByLines {
    lines: Lines<Bytes>,
    name: String,
}

impl Source for ByLines {
    fn next(&mut self) -> (Piece, Option<Error>) {
        let (block, problem) = self.lines.next_block();

        (
            Piece::Lines(block),
            problem.map(|problem| Error::Input {
                name: self.name.clone(),
                problem,
            }),
        )
    }

    fn bytes_read(&self) -> u64 {
        self.lines.bytes_read()
    }

    fn finish(self: Box<Self>, spool: Spool) {
        spool.finish(self.lines);
    }
}

struct Whole {
    bytes: Option<Bytes>,
    name: String,
    limit: usize,
    bytes_read: u64,
}

impl Source for Whole {
    fn next(&mut self) -> (Piece, Option<Error>) {
        let error = match self
            .bytes
            .take()
            .map(|bytes| kt_formats::text::read_to_limit(bytes, self.limit))
        {
            None => None,
            Some(Ok(value)) => {
                self.bytes_read = value.len() as u64;
                return (Piece::Value(value), None);
            }
            Some(Err(e)) if e.kind() == io::ErrorKind::FileTooLarge => Some(Error::Unsplittable {
                number: 1,
                why: SplitError::TooLong(self.limit),
            }),
            Some(Err(e)) => Some(Error::file(&self.name, e)),
        };

        (Piece::Lines(Block::default()), error)
    }

    fn bytes_read(&self) -> u64 {
        self.bytes_read
    }
}

pub(super) trait Splitter: Send {
    /// Adds the records that end within these bytes.
    fn feed(&mut self, bytes: &[u8], block: &mut Block) -> Result<(), SplitError>;

    fn end(&mut self, block: &mut Block) -> Result<(), SplitError>;

    /// The size of the record that has not ended yet.
    fn open_bytes(&self) -> usize;

    fn take_notes(&mut self) -> Notes {
        Notes::default()
    }

    /// See [`Source::leave_rows_unread`].
    fn leave_rows_unread(&mut self) {}

    /// Adds its place in the input to an error in the record with this number.
    fn locate(&self, number: u64, why: SplitError) -> Error {
        Error::Unsplittable { number, why }
    }
}

pub(super) fn as_text(bytes: &[u8]) -> Result<&str, SplitError> {
    std::str::from_utf8(bytes).map_err(|_| SplitError::NotUtf8)
}

struct BySplitter {
    input: Lines<Bytes>,
    name: String,
    limit: usize,
    splitter: Box<dyn Splitter>,
    records: u64,
    has_ended: bool,
}

impl BySplitter {
    fn fill(&mut self, block: &mut Block) -> Result<(), Error> {
        while block.lines().len() == 0 && !self.has_ended {
            let chunk = self.input.next_chunk().map_err(|problem| Error::Input {
                name: self.name.clone(),
                problem,
            })?;
            self.has_ended = chunk.is_none();

            let split = match chunk {
                _ if self.splitter.open_bytes() > self.limit => Err(SplitError::TooLong(self.limit)),
                Some(chunk) => self.splitter.feed(chunk, block),
                None => self.splitter.end(block),
            };

            self.records += block.lines().len() as u64;
            split.map_err(|why| self.splitter.locate(self.records + 1, why))?;
        }
        Ok(())
    }
}

impl Source for BySplitter {
    fn next(&mut self) -> (Piece, Option<Error>) {
        let mut block = Block::default();
        let error = self.fill(&mut block).err();

        (Piece::Lines(block), error)
    }

    fn bytes_read(&self) -> u64 {
        self.input.bytes_read()
    }

    fn take_notes(&mut self) -> Notes {
        self.splitter.take_notes()
    }

    fn leave_rows_unread(&mut self) {
        self.splitter.leave_rows_unread();
    }
}

struct Delimited {
    delimiter: String,
    open: Vec<u8>,
}

impl Splitter for Delimited {
    fn feed(&mut self, bytes: &[u8], block: &mut Block) -> Result<(), SplitError> {
        // A delimiter can begin in the previous bytes.
        let searched = self.open.len().saturating_sub(self.delimiter.len());
        self.open.extend_from_slice(bytes);

        let mut start = 0;
        for found in memmem::find_iter(&self.open[searched..], &self.delimiter) {
            block.push(as_text(&self.open[start..searched + found])?);
            start = searched + found + self.delimiter.len();
        }

        self.open.drain(..start);
        Ok(())
    }

    fn end(&mut self, block: &mut Block) -> Result<(), SplitError> {
        // Editors add line ends after the last delimiter.
        let mut last = as_text(&self.open)?;
        if last.trim_matches(['\r', '\n']).is_empty() {
            return Ok(());
        }

        // A delimiter such as `\n---\n` may lack its own line end here, or be only the line end of the last record.
        if self.delimiter.starts_with(['\r', '\n']) {
            let without_line_end = self.delimiter.trim_end_matches(['\r', '\n']);
            last = last.trim_end_matches(['\r', '\n']);
            last = last.strip_suffix(without_line_end).unwrap_or(last);
        }

        block.push(last);
        Ok(())
    }

    fn open_bytes(&self) -> usize {
        self.open.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The records and then any error, which must not depend on how the input arrives.
    fn split(splitting: &Splitting, input: &'static str) -> Vec<String> {
        let mut results = (0..input.len()).map(|at| {
            let (first, second) = input.as_bytes().split_at(at);
            let mut source = splitting
                .clone()
                .source(Box::new(first.chain(second)), String::new(), 100, false);

            let mut all = Vec::new();
            while let (Piece::Lines(block), error) = source.next() {
                all.extend(block.lines().map(str::to_owned));
                all.extend(error.as_ref().map(ToString::to_string));
                if error.is_some() || block.lines().len() == 0 {
                    break;
                }
            }
            all
        });

        let first = results.next().unwrap();
        assert!(results.all(|other| other == first), "{input}");
        first
    }

    #[test]
    fn a_delimiter_can_have_several_bytes() {
        let splitting = Splitting::Delimiter("--".to_owned());

        assert_eq!(split(&splitting, "ä\nb----c---d--\n"), ["ä\nb", "", "c", "-d"]);
    }

    #[test]
    fn the_end_of_a_file_adds_nothing_to_the_last_record() {
        let splitting = Splitting::Delimiter("\n---\n".to_owned());

        for input in ["a\n---\nb", "a\n---\nb\n", "a\n---\nb\n---", "a\n---\nb\n---\n\n\n"] {
            assert_eq!(split(&splitting, input), ["a", "b"], "{input:?}");
        }
    }

    #[test]
    fn csv_means_the_same_as_spreadsheets_save_it() {
        let expected = [r#"{"id":"007","note":"a,;\"b\""}"#, r#"{"id":"2","note":""}"#];

        for input in [
            "id,note\n007,\"a,;\"\"b\"\"\"\n2,",
            "\r\n;;\r\nid; note ;\r\n007;\"a,;\"\"b\"\"\";\r\n;;\r\n2;;\r\n",
            "sep=|\nid|note\n007|\"a,;\"\"b\"\"\"\nid|note\n2|\n",
            "id, note\n007, \"a,;\"\"b\"\"\"\n2, \n",
            "Orders,\n,\nid,note\n007,\"a,;\"\"b\"\"\"\n2,",
            "Orders, March 2026\r\nby 5\" disk\r\nid;note\r\n007;\"a,;\"\"b\"\"\"\r\n2;",
            "Orders\nid,note\n007,\"a,;\"\"b\"\"\"\n2,",
            "id\tnote\r007\t\"a,;\"\"b\"\"\"\r2\t\r",
        ] {
            assert_eq!(split(&Splitting::Csv(Csv::default()), input), expected, "{input:?}");
        }
    }

    /// Each record with its line, and then any error. The input arrives in pieces of `size` bytes.
    fn numbered_rows(input: &str, size: usize, leaves_rows: bool) -> Vec<String> {
        let mut rows = Rows::new(Csv::default());
        if leaves_rows {
            rows.leave_rows_unread();
        }

        let mut all = Vec::new();
        for chunk in input.as_bytes().chunks(size) {
            let mut block = Block::default();
            let fed = rows.feed(chunk, &mut block);
            let mut error = fed.err().map(|why| rows.locate(0, why).to_string());

            let mut notes = rows.take_notes();
            if let Some(unread) = notes.unread_rows
                && let Err((number, why)) = unread.read(&mut block, &mut notes.line_numbers)
            {
                error = Some(format!("line {number}: {why}"));
            }

            let numbered = notes.line_numbers.iter().zip(block.lines());
            all.extend(numbered.map(|(number, line)| format!("{number} {line}")));
            if let Some(error) = error {
                all.push(error);
                break;
            }
        }
        all
    }

    #[test]
    fn rows_are_the_same_whichever_thread_reads_them() {
        let rows = "1,a\n2,\"b\n\n3,\"\"c\"\n\n4,5\" disk\r\n\u{feff}5,e\r6,f\r\nid,note\n7,g\n".repeat(3);

        for end in ["8,h\n", "8\n9,i\n10,j\n", "8,\"h\"x\n9,i\n"] {
            let input = format!("id,note\n{rows}{end}");
            let expected = numbered_rows(&input, 1, false);
            assert_eq!(expected.len(), 19);

            for size in 1..input.len() {
                assert_eq!(numbered_rows(&input, size, true), expected, "{size}");
            }
        }
    }

    #[test]
    fn a_header_is_not_taken_for_a_title() {
        for (input, first) in [
            ("Full name,age\nAnn,n/a\nBob,3\n", r#"{"Full name":"Ann","age":"n/a"}"#),
            (
                "Full name,city\n\nAnn,Oslo\n\nBob,Rome\n",
                r#"{"Full name":"Ann","city":"Oslo"}"#,
            ),
            ("id,value\na,x\nb,1\nc,2\n", r#"{"id":"a","value":"x"}"#),
            ("id,tags\na,x;y;z\nb,1;2;3\n", r#"{"id":"a","tags":"x;y;z"}"#),
            (",name\n0,Ann\n1,Bob\n", r#"{"name":"Ann"}"#),
            ("id,note\n1, x\n", r#"{"id":"1","note":" x"}"#),
            ("id, note\n1, \" x\"\n", r#"{"id":"1","note":" x"}"#),
        ] {
            assert_eq!(split(&Splitting::Csv(Csv::default()), input)[0], first, "{input:?}");
        }
    }

    #[test]
    fn a_named_column_shows_the_header() {
        let input = "Orders, March 2026\nid,count\n1,2\n";
        let naming = |column: &str| {
            Splitting::Csv(Csv {
                types: vec![(column.to_owned(), crate::producer::CellType::Text)],
                ..Csv::default()
            })
        };

        assert_eq!(split(&naming("id"), input), [r#"{"id":"1","count":"2"}"#]);
        assert_eq!(
            split(&naming("Orders"), input)[0],
            r#"{"Orders":"id","March 2026":"count"}"#
        );
    }

    #[test]
    fn unclear_csv_is_named() {
        for (input, text) in [
            ("Orders\nid,note\n", "is a title"),
            ("Orders\nid;note\n", "is a title"),
            ("name\nSmith, John\nDoe, Jane\n", "is a title"),
            (
                "Orders, March 2026\nid,count\n1,2\n3,4\n",
                "or a title above the header 'id,count'",
            ),
            (
                "Report,March\n\nsku,count\n1,2\n",
                "or a title above the header 'sku,count'",
            ),
            ("Orders of March\nid\n1\n2\n", "or a title above the header 'id'"),
            ("\nid,\"note\n1,x\n", "line 2: a quote in this row is not closed"),
            ("1,tea\n2,milk\n", "add a row of names"),
            ("id,id\n", "'id' twice"),
            ("id,note\n1\n", "ends before the column 'note'"),
            ("id,note\n1,\"open\n2,x\n", "line 2: a quote in this row is not closed"),
        ] {
            let all = split(&Splitting::Csv(Csv::default()), input);

            assert!(all.len() == 1 && all[0].contains(text), "{input:?}: {all:?}");
        }
    }

    #[test]
    fn documents_keep_their_strings_and_digits() {
        let expected = [r#"{"a":"} \" ","n":1.10}"#, "7", r#""x y""#];

        assert_eq!(
            split(&Splitting::Documents, "{\"a\": \"} \\\" \",\n \"n\": 1.10}7 \"x y\""),
            expected
        );
        assert_eq!(
            split(
                &Splitting::Documents,
                "[{\"a\": \"} \\\" \", \"n\": 1.10}, 7][][\"x y\"]\n"
            ),
            expected
        );
    }

    #[test]
    fn broken_documents_are_named() {
        for input in ["[{}, 12", "[{} {}]", "[{},]", "{} {\"a\": 1 2}", "{} {", "{}, {}"] {
            let all = split(&Splitting::Documents, input);

            assert!(
                all.len() == 2 && all[1].starts_with("record 2 of the input"),
                "{input}: {all:?}"
            );
        }
    }
}
