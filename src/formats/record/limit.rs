//! The limit on what a compressed batch may expand to. A few kilobytes can hold gigabytes of zeros.

use std::io;

/// The most bytes that the records of one batch may have once they are decompressed. A broker with Kafka's defaults
/// accepts no request above 100 MiB, and producers make batches of at most 1 MiB unless told otherwise.
pub const MAX_DECOMPRESSED_BYTES: usize = 256 << 20;

/// The error for data that decompresses to more than `limit` bytes.
pub(super) fn too_large(limit: usize) -> io::Error {
    let text = format!("the decompressed batch is larger than the limit of {limit} bytes");
    io::Error::new(io::ErrorKind::InvalidData, text)
}

#[cfg(test)]
mod tests {
    use crate::log::tests::memory::bounded;
    use crate::record::validate::{Rules, validate};
    use crate::record::{Batch, BatchHeader, BatchOptions, Compression, RecordBatchBuilder, TimestampType, varint};

    const REFUSAL: &str = "larger than the limit of 268435456 bytes";

    /// A batch with a valid checksum around this compressed stream.
    fn batch(compression: Compression, records: i32, body: &[u8]) -> Vec<u8> {
        let mut builder = RecordBatchBuilder::new(BatchOptions {
            compression,
            ..BatchOptions::default()
        });
        builder.append(0, None, None);
        let small = builder.build();
        let model = Batch::parse(&small).unwrap().unwrap();
        let mut header = BatchHeader {
            batch_length: model.header.batch_length - model.body().len() as i32 + body.len() as i32,
            record_count: records,
            last_offset_delta: records - 1,
            ..model.header
        };
        header.update_crc(body);
        [&header.write()[..], body].concat()
    }

    fn packed(codec: Compression, data: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        codec.compress(data, None, &mut out).unwrap();
        out
    }

    /// Returns how many records are read before the error, and the error.
    fn read(bytes: &[u8]) -> (usize, String) {
        let batch = Batch::parse(bytes).unwrap().unwrap();
        let (mut reader, mut count) = (batch.records().unwrap(), 0);
        loop {
            match reader.next().expect("an error before the end") {
                Ok(_) => count += 1,
                Err(e) => return (count, e.to_string()),
            }
        }
    }

    fn code_for_producer(bytes: Vec<u8>) -> i16 {
        let rules = Rules {
            topic_partition: &crate::TopicPartition::new("t", 0),
            client: true,
            compacted: false,
            timestamp_type: TimestampType::CreateTime,
            timestamp_before_max_ms: i64::MAX,
            timestamp_after_max_ms: i64::MAX,
            compression: None,
            compression_level: None,
            max_message_bytes: 1 << 20,
            first_offset: 0,
            leader_epoch: 0,
            now_ms: 0,
        };
        validate(&bytes.into(), &rules).unwrap_err().code
    }

    #[test]
    fn a_record_beyond_the_limit_is_refused_by_its_length() {
        for codec in &Compression::ALL[1..] {
            let mut start = Vec::new();
            varint::write(&mut start, 2_000_000_000);
            start.resize(10_000, 0);
            let bytes = batch(*codec, 1, &packed(*codec, &start));
            let (count, error) = bounded(|| read(&bytes));
            assert!(count == 0 && error.ends_with(REFUSAL), "{codec}: {error}");
            assert_eq!(code_for_producer(bytes), 10, "{codec}");
        }
    }

    #[test]
    fn the_limit_is_for_all_records_of_a_batch_together() {
        let mut builder = RecordBatchBuilder::new(BatchOptions::default());
        builder.append(0, None, Some(&vec![0; 1 << 20]));
        let plain = builder.build();
        let frame = packed(Compression::Zstd, Batch::parse(&plain).unwrap().unwrap().body());
        let bytes = batch(Compression::Zstd, 300, &frame.repeat(300));
        let (count, error) = bounded(|| read(&bytes));
        assert!(count == 255 && error.ends_with(REFUSAL), "{count}: {error}");
    }

    #[test]
    fn a_snappy_block_beyond_the_limit_is_not_allocated() {
        let block = [&[0x81, 0x80, 0x80, 0x80, 0x01][..], &vec![0; 13 << 20]].concat();
        let bytes = batch(Compression::Snappy, 1, &block);
        assert!(bounded(|| read(&bytes)).1.ends_with(REFUSAL));
    }
}
