//! Output to a file in whole blocks: the kernel caches large aligned writes in large pages.

use std::collections::VecDeque;
use std::fs::File;
use std::io::{self, IoSlice, Seek, Write};

/// Writes end at multiples of this.
const BLOCK_BYTES: u64 = 1 << 20;

#[derive(Debug)]
pub struct OutFile {
    pub file: File,
    /// Whether all writes go to its end.
    pub is_append_mode: bool,
}

/// A buffer of text for a file.
#[derive(Debug)]
pub(super) struct Blocks {
    file: File,
    is_append_mode: bool,
    /// Whether to allocate file space before writing.
    preallocates: bool,
    pending: VecDeque<Vec<u8>>,
    pending_bytes: u64,
    /// How much of the first pending text is already written.
    first_written: usize,
}

impl Blocks {
    pub(super) fn new(OutFile { file, is_append_mode }: OutFile) -> Self {
        Blocks {
            is_append_mode,
            preallocates: reserve::is_cheap(&file),
            file,
            pending: VecDeque::new(),
            pending_bytes: 0,
            first_written: 0,
        }
    }

    /// Buffers the next text and writes all whole blocks.
    pub(super) fn push(&mut self, text: Vec<u8>) -> io::Result<()> {
        self.pending_bytes += text.len() as u64;
        self.pending.push_back(text);
        if self.pending_bytes < BLOCK_BYTES {
            return Ok(());
        }
        let position = self.position()?;
        let end = (position + self.pending_bytes) / BLOCK_BYTES * BLOCK_BYTES;
        self.write(position, end.saturating_sub(position))
    }

    /// Writes the rest.
    pub(super) fn finish(mut self) -> io::Result<()> {
        let position = self.position()?;
        self.write(position, self.pending_bytes)
    }

    /// The position of the next write. Looked up every time, as other processes may write to the same file.
    fn position(&self) -> io::Result<u64> {
        Ok(match self.is_append_mode {
            true => self.file.metadata()?.len(),
            false => (&self.file).stream_position()?,
        })
    }

    /// Writes the first `bytes` pending bytes.
    fn write(&mut self, position: u64, mut bytes: u64) -> io::Result<()> {
        if self.preallocates && bytes > 0 {
            self.preallocates = reserve::reserve(&self.file, position, bytes);
        }
        while bytes > 0 {
            let mut left_to_write = bytes;
            let mut skipped = self.first_written;
            let mut slices = Vec::with_capacity(self.pending.len());
            for text in &self.pending {
                let text = &text[std::mem::take(&mut skipped)..];
                let part =
                    usize::try_from(left_to_write).map_or(text.len(), |left_to_write| left_to_write.min(text.len()));
                slices.push(IoSlice::new(&text[..part]));
                left_to_write -= part as u64;
            }
            let written = match self.file.write_vectored(&slices) {
                Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
                Ok(written) => written,
                Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
                Err(e) => return Err(e),
            };
            bytes -= written as u64;
            self.drop_written(written);
        }
        Ok(())
    }

    /// Drops `written` bytes from the front of the buffer.
    fn drop_written(&mut self, mut written: usize) {
        self.pending_bytes -= written as u64;
        while let Some(first) = self.pending.front() {
            let left = first.len() - self.first_written;
            if written < left {
                self.first_written += written;
                return;
            }
            written -= left;
            self.first_written = 0;
            self.pending.pop_front();
        }
    }
}

#[cfg(target_os = "linux")]
mod reserve {
    use super::File;
    use rustix::fs::{FallocateFlags, fallocate, fstatfs};

    /// `f_type` of ext4.
    const EXT4: u64 = 0xef53;

    /// Whether allocating space only changes memory. Network file systems write everything out first.
    pub(super) fn is_cheap(file: &File) -> bool {
        fstatfs(file).is_ok_and(|fs| u64::try_from(fs.f_type) == Ok(EXT4))
    }

    /// Allocates space without changing the file size. Returns false if there is no point in trying again.
    ///
    /// Without it, closing a file that was truncated earlier makes ext4 allocate the space right then, and the closing
    /// process waits for the disk.
    pub(super) fn reserve(file: &File, position: u64, bytes: u64) -> bool {
        fallocate(file, FallocateFlags::KEEP_SIZE, position, bytes).is_ok()
    }
}

#[cfg(not(target_os = "linux"))]
mod reserve {
    use super::File;

    pub(super) fn is_cheap(_: &File) -> bool {
        false
    }

    pub(super) fn reserve(_: &File, _: u64, _: u64) -> bool {
        false
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    /// Texts of sizes around multiples of the block size, and empty ones.
    fn texts() -> impl Iterator<Item = Vec<u8>> {
        let block = BLOCK_BYTES as usize;
        let sizes = [0, 1, 300_001, 270_000, block, 0, block - 1, 3 * block + 7, 1, 999_999];
        let sizes = sizes.into_iter().cycle().take(25).enumerate();
        sizes.map(|(i, size)| (0..size).map(|at| (at * 31 + i * 7) as u8).collect())
    }

    fn written(mut file: File) -> Vec<u8> {
        let mut all = Vec::new();
        file.rewind().unwrap();
        file.read_to_end(&mut all).unwrap();
        all
    }

    fn blocks_of(file: File) -> Blocks {
        Blocks::new(OutFile {
            file,
            is_append_mode: false,
        })
    }

    #[test]
    fn texts_are_written_in_order_from_any_position() {
        for begin in [0, 5, BLOCK_BYTES, BLOCK_BYTES + 1] {
            let mut file = tempfile::tempfile().unwrap();
            let mut expected = vec![b'-'; begin as usize];
            file.write_all(&expected).unwrap();
            let mut blocks = blocks_of(file.try_clone().unwrap());
            for text in texts() {
                expected.extend_from_slice(&text);
                blocks.push(text).unwrap();
                let in_file = file.metadata().unwrap().len();
                assert!(in_file.is_multiple_of(BLOCK_BYTES) || in_file == begin, "{in_file}");
                assert!(expected.len() as u64 - in_file < BLOCK_BYTES * 2);
            }
            blocks.finish().unwrap();
            assert!(written(file) == expected);
        }
    }

    #[test]
    fn appending_keeps_the_existing_content() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("out");
        std::fs::write(&path, "before\n").unwrap();
        let mut expected = b"before\n".to_vec();
        for _ in 0..2 {
            let file = File::options().append(true).open(&path).unwrap();
            let mut blocks = Blocks::new(OutFile {
                file,
                is_append_mode: true,
            });
            for text in texts() {
                expected.extend_from_slice(&text);
                blocks.push(text).unwrap();
            }
            blocks.finish().unwrap();
        }
        assert!(std::fs::read(&path).unwrap() == expected);
    }

    #[test]
    fn no_allocated_space_is_left_unused() {
        /// Allowance for the file system's own metadata.
        const METADATA_BYTES: u64 = 64 << 10;
        let file = tempfile::tempfile().unwrap();
        let mut blocks = blocks_of(file.try_clone().unwrap());
        texts().try_for_each(|text| blocks.push(text)).unwrap();
        blocks.finish().unwrap();
        file.sync_all().unwrap();
        let stat = rustix::fs::fstat(&file).unwrap();
        assert!(
            stat.st_blocks as u64 * 512 < stat.st_size as u64 + METADATA_BYTES,
            "{stat:?}"
        );
    }

    #[test]
    fn writing_to_a_read_only_file_fails() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let mut blocks = blocks_of(File::open(file.path()).unwrap());
        assert!(texts().try_for_each(|text| blocks.push(text)).is_err());
    }
}
