//! Snappy as Java writes it: raw snappy blocks in xerial's framing. Raw snappy without the framing can also be read.

use std::io::{self, BufRead, Read};

use super::limit::{MAX_DECOMPRESSED_BYTES, too_large};

/// Magic, version 1, compatible version 1.
const HEADER: &[u8; 16] = b"\x82SNAPPY\x00\x00\x00\x00\x01\x00\x00\x00\x01";
const BLOCK_SIZE: usize = 32 * 1024;

/// Compresses `data` in blocks of 32 KiB and appends them to `out`.
pub(super) fn compress(data: &[u8], out: &mut Vec<u8>) -> io::Result<()> {
    out.extend_from_slice(HEADER);
    let mut encoder = snap::raw::Encoder::new();
    for block in data.chunks(BLOCK_SIZE) {
        let at = out.len();
        out.resize(at + 4 + snap::raw::max_compress_len(block.len()), 0);
        let written = encoder.compress(block, &mut out[at + 4..]).map_err(io::Error::other)?;
        out[at..at + 4].copy_from_slice(&(written as u32).to_be_bytes());
        out.truncate(at + 4 + written);
    }
    Ok(())
}

/// Decompresses one block at a time.
pub(super) struct Decoder<'a> {
    rest: &'a [u8],
    framed: bool,
    block: Vec<u8>,
    at: usize,
}

fn invalid_data(what: impl std::fmt::Display) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, format!("snappy: {what}"))
}

impl<'a> Decoder<'a> {
    pub(super) fn new(data: &'a [u8]) -> io::Result<Self> {
        let framed = data.starts_with(&HEADER[..8]);
        if framed && data.len() < HEADER.len() {
            return Err(invalid_data("truncated header"));
        }
        Ok(Decoder {
            rest: if framed { &data[HEADER.len()..] } else { data },
            framed,
            block: Vec::new(),
            at: 0,
        })
    }

    fn next_block(&mut self) -> io::Result<()> {
        let mut packed = self.rest;
        if self.framed {
            let (length, rest) = self
                .rest
                .split_first_chunk::<4>()
                .ok_or_else(|| invalid_data("truncated block length"))?;
            let length = u32::from_be_bytes(*length) as usize;
            packed = rest.get(..length).ok_or_else(|| invalid_data("truncated block"))?;
            self.rest = &rest[length..];
        } else {
            self.rest = &[];
        }
        let length = snap::raw::decompress_len(packed).map_err(invalid_data)?;
        // Snappy's densest element encodes 64 bytes in 3. Reject a larger claimed length before allocating it.
        if length > packed.len().saturating_mul(22) {
            return Err(invalid_data(format_args!(
                "a block of {} bytes cannot decompress to {length}",
                packed.len()
            )));
        }
        if length > MAX_DECOMPRESSED_BYTES {
            return Err(too_large(MAX_DECOMPRESSED_BYTES));
        }
        self.block.try_reserve_exact(length)?;
        self.block.resize(length, 0);
        self.at = 0;
        snap::raw::Decoder::new()
            .decompress(packed, &mut self.block)
            .map_err(invalid_data)?;
        Ok(())
    }
}

impl BufRead for Decoder<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        while self.at >= self.block.len() && !self.rest.is_empty() {
            self.block.clear();
            self.next_block()?;
        }
        Ok(&self.block[self.at.min(self.block.len())..])
    }

    fn consume(&mut self, amount: usize) {
        self.at += amount;
    }
}

impl Read for Decoder<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let n = self.fill_buf()?.read(out)?;
        self.consume(n);
        Ok(n)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn raw_snappy_is_readable() {
        let data = b"hello hello hello hello hello".repeat(30);
        let packed = snap::raw::Encoder::new().compress_vec(&data).unwrap();
        let mut out = Vec::new();
        Decoder::new(&packed).unwrap().read_to_end(&mut out).unwrap();
        assert_eq!(out, data);
    }

    #[test]
    fn an_impossible_length_is_rejected_without_allocating() {
        let mut packed = HEADER.to_vec();
        packed.extend_from_slice(&[0, 0, 0, 6, 0xff, 0xff, 0xff, 0xff, 0x0f, 0]);
        let mut out = Vec::new();
        assert!(Decoder::new(&packed).unwrap().read_to_end(&mut out).is_err());
        assert!(out.is_empty());
    }
}
