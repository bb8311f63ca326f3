//! Compresses the files of a backup with zstd, and encrypts them with age.
//!
//! A file is a sequence of parts, and each part is a complete zstd frame or a complete age file. So a writer can append
//! to an encrypted file with only the public key.

use std::fmt;
use std::io::{self, BufReader, Read, Write};
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;

use age::{DecryptError, Decryptor, Encryptor, Identity, IdentityFile};
use bytes::{Buf, Bytes, BytesMut};
use serde::{Deserialize, Serialize};

use crate::error::{Result, about};

/// The first line of an age file. It is too long to occur in encrypted bytes by chance.
const AGE_START: &[u8] = b"age-encryption.org/v1\n";
const ZSTD_LEVEL: i32 = 1;
const BLOCK_BYTES: usize = 128 << 10;

/// An age public key, to which files are encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Recipient(String);

impl Recipient {
    #[allow(deprecated, reason = "age-keygen makes X25519 keys unless it is asked for others")]
    fn key(&self) -> Result<Box<dyn age::Recipient>, &'static str> {
        if let Ok(key) = self.0.parse::<age::x25519::Recipient>() {
            return Ok(Box::new(key));
        }
        match self.0.parse::<age::pq::Recipient>() {
            Ok(key) => Ok(Box::new(key)),
            Err(_) => Err("expected a public key such as age1..., which 'age-keygen -y FILE' prints"),
        }
    }
}

impl FromStr for Recipient {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let recipient = Self(text.trim().to_owned());
        recipient.key().map(|_| recipient)
    }
}

/// How new files are written.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Packing {
    pub is_compressed: bool,
    pub recipients: Vec<Recipient>,
}

/// How a file was written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Encoding {
    #[default]
    Plain,
    Zstd,
    Age,
    ZstdAge,
}

impl Encoding {
    pub const ALL: [Self; 4] = [Self::Plain, Self::Zstd, Self::Age, Self::ZstdAge];

    pub fn extension(self) -> &'static str {
        match self {
            Self::Plain => "log",
            Self::Zstd => "log.zst",
            Self::Age => "log.age",
            Self::ZstdAge => "log.zst.age",
        }
    }

    pub fn is_encrypted(self) -> bool {
        matches!(self, Self::Age | Self::ZstdAge)
    }
}

/// Collects output as separate chunks, because a single growing buffer would take twice the memory.
#[derive(Default)]
struct Chunks(Vec<Bytes>);

impl Write for Chunks {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.push(Bytes::copy_from_slice(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Packing {
    pub(super) fn encoding(&self) -> Encoding {
        let is_encrypted = !self.recipients.is_empty();
        match (self.is_compressed, is_encrypted) {
            (false, false) => Encoding::Plain,
            (true, false) => Encoding::Zstd,
            (false, true) => Encoding::Age,
            (true, true) => Encoding::ZstdAge,
        }
    }

    /// Turns the bytes of one part into the bytes to store.
    pub(super) fn pack(&self, mut chunks: Vec<Bytes>) -> io::Result<Vec<Bytes>> {
        if self.is_compressed {
            let mut frame = zstd::Encoder::new(Chunks::default(), ZSTD_LEVEL)?;
            chunks.into_iter().try_for_each(|chunk| frame.write_all(&chunk))?;
            chunks = frame.finish()?.0;
        }

        if !self.recipients.is_empty() {
            let keys: Result<Vec<_>, _> = self.recipients.iter().map(Recipient::key).collect();
            let keys = keys.map_err(io::Error::other)?;
            let encryptor = Encryptor::with_recipients(keys.iter().map(|key| &**key)).map_err(io::Error::other)?;

            let mut file = encryptor.wrap_output(Chunks::default())?;
            chunks.into_iter().try_for_each(|chunk| file.write_all(&chunk))?;
            chunks = file.finish()?.0;
        }
        Ok(chunks)
    }
}

/// The age secret keys that decrypt a backup.
#[derive(Clone, Default)]
pub struct Keys(Arc<Vec<Box<dyn Identity + Send + Sync>>>);

impl fmt::Debug for Keys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} keys", self.0.len())
    }
}

impl Keys {
    /// Reads the keys from identity files.
    ///
    /// # Errors
    /// A file cannot be read, or is not an identity file from `age-keygen`.
    pub fn read(files: &[PathBuf]) -> Result<Self> {
        const EXPECTED: &str = "expected an identity file from age-keygen, with a line AGE-SECRET-KEY-...";
        let mut keys = Vec::new();
        for path in files {
            let text = kt_formats::text::read_settings_or_windows_1252(path).map_err(about(path))?;
            let text = text.lines().map(str::trim).collect::<Vec<_>>().join("\n");

            let file =
                IdentityFile::from_buffer(text.as_bytes()).map_err(|e| about(path)(format!("{e}; {EXPECTED}")))?;
            let found = file.into_identities().map_err(about(path))?;
            if found.is_empty() {
                return Err(about(path)(EXPECTED));
            }
            keys.extend(found);
        }
        Ok(Self(Arc::new(keys)))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Calls `visit_part` with a reader of the unpacked bytes, until `visit_part` returns `false`. An encrypted file
    /// takes one call per part, and any other file a single call.
    pub(super) fn unpack(
        &self,
        encoding: Encoding,
        mut file: impl Read,
        visit_part: &mut dyn FnMut(&mut dyn Read) -> io::Result<bool>,
    ) -> io::Result<()> {
        let mut decompress = |part: &mut dyn Read| match encoding {
            Encoding::Plain | Encoding::Age => visit_part(part),
            Encoding::Zstd | Encoding::ZstdAge => visit_part(&mut zstd::Decoder::new(part)?),
        };
        if !encoding.is_encrypted() {
            return decompress(&mut file).map(drop);
        }

        let mut parts = AgeParts {
            file,
            buffer: BytesMut::new(),
            readable: 0,
        };
        while parts.next_part()? {
            let keys = self.0.iter().map(|key| &**key as &dyn Identity);
            let opened = Decryptor::new_buffered(BufReader::new(&mut parts)).and_then(|part| part.decrypt(keys));
            let mut part = opened.map_err(|e| match e {
                DecryptError::NoMatchingKeys => {
                    io::Error::other("it is encrypted to another key; pass the file with that key to --identity")
                }
                other => io::Error::other(other),
            })?;
            if !decompress(&mut part)? {
                break;
            }
        }
        Ok(())
    }
}

/// Splits concatenated age files, because age decrypts only one file at a time. It reports the end of input wherever
/// the next [`AGE_START`] begins.
struct AgeParts<R> {
    file: R,
    /// The bytes that have been read from the file, but not yet returned.
    buffer: BytesMut,
    /// How many bytes at the start of the buffer are known to belong to the current part.
    readable: usize,
}

impl<R: Read> AgeParts<R> {
    /// Fills the buffer. Returns whether the file may have more bytes.
    fn fill(&mut self) -> io::Result<bool> {
        let mut block = Vec::new();
        let free = BLOCK_BYTES - self.buffer.len();
        (&mut self.file).take(free as u64).read_to_end(&mut block)?;
        self.buffer.extend_from_slice(&block);
        Ok(block.len() == free)
    }

    /// Moves on to the next part. Returns `false` at the end of the file.
    fn next_part(&mut self) -> io::Result<bool> {
        self.fill()?;
        // The part's own first line must not be mistaken for the start of the next part.
        self.readable = self.buffer.len().min(AGE_START.len());
        Ok(self.readable > 0)
    }
}

impl<R: Read> Read for AgeParts<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        if self.readable == 0 {
            // The end of the buffer may be the beginning of an `AGE_START`, so those bytes wait for the next fill.
            let may_have_more = self.fill()?;
            let undecided = if may_have_more { AGE_START.len() } else { 0 };

            let next_part_start = memchr::memmem::find(&self.buffer, AGE_START);
            self.readable = next_part_start.unwrap_or(self.buffer.len() - undecided);
        }

        let count = self.readable.min(out.len());
        self.buffer.copy_to_slice(&mut out[..count]);
        self.readable -= count;
        Ok(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_ends_wherever_the_next_one_starts_in_a_block() {
        for size in (BLOCK_BYTES - 50..BLOCK_BYTES + 30).chain([0, 1]) {
            let wanted = [size, 3].map(|size| [AGE_START, &vec![b'a'; size]].concat());
            let file = wanted.concat();
            let mut parts = AgeParts {
                file: &file[..],
                buffer: BytesMut::new(),
                readable: 0,
            };
            for part in wanted {
                let mut read = Vec::new();
                assert!(parts.next_part().unwrap());
                parts.read_to_end(&mut read).unwrap();
                assert!(read == part, "{size}");
            }
            assert!(!parts.next_part().unwrap());
        }
    }

    #[test]
    #[allow(deprecated, reason = "age-keygen makes X25519 keys unless it is asked for others")]
    fn parts_of_each_encoding_are_read_as_one_file() {
        let secret = age::x25519::Identity::generate();
        let public: Recipient = secret.to_public().to_string().parse().unwrap();
        let keys = Keys(Arc::new(vec![Box::new(secret)]));
        for (is_compressed, count) in [(false, 0), (true, 0), (false, 1), (true, 1)] {
            let packing = Packing {
                is_compressed,
                recipients: vec![public.clone(); count],
            };
            let parts = [AGE_START, b"second"];
            let file = parts
                .map(|part| packing.pack(vec![part.into()]).unwrap().concat())
                .concat();
            let mut plain = Vec::new();
            keys.unpack(packing.encoding(), &file[..], &mut |part| {
                part.read_to_end(&mut plain).map(|_| true)
            })
            .unwrap();
            assert_eq!(plain, parts.concat());
        }
    }
}
