//! The sizes of batches, and what each codec would make of a sample of them.

use std::io::Read;
use std::sync::Arc;

use kt_formats::record::batch::RECORD_BATCH_OVERHEAD;
use kt_formats::record::{Batch, Compression};

use super::Sizes;
use super::report::{Analysis, Codec};

/// At this number of samples, every other one is dropped.
const MAX_SAMPLES: usize = 24;
/// Of a larger batch, only the start is compressed.
const MAX_SAMPLE_BYTES: u64 = 96 << 10;

#[derive(Debug)]
struct Sample {
    /// Where in the stored bytes it was taken.
    position: u64,
    batch: Arc<[u8]>,
}

/// Samples are taken at equal distances in bytes, so each stands for the same part of the topic.
#[derive(Debug, Default)]
pub struct Batches {
    bytes: Sizes,
    records: Sizes,
    stored: u64,
    by_codec: [u64; Compression::ALL.len()],
    samples: Vec<Sample>,
    /// The distance is 2 to the power of this.
    doublings: u32,
}

impl Batches {
    pub fn add(&mut self, bytes: &[u8]) {
        let Ok(Some(batch)) = Batch::parse(bytes) else { return };
        self.bytes.add(bytes.len());
        self.records.add(batch.header.record_count as usize);
        self.by_codec[usize::from(batch.header.compression().unwrap_or_default().id())] += 1;
        let start = self.stored;
        self.stored += bytes.len() as u64;
        while (self.stored >> self.doublings) as usize >= MAX_SAMPLES {
            self.doublings += 1;
            self.samples
                .retain(|sample| sample.position.trailing_zeros() >= self.doublings);
        }
        let mut copy: Option<Arc<[u8]>> = None;
        for position in (start.next_multiple_of(1 << self.doublings)..self.stored).step_by(1 << self.doublings) {
            self.samples.push(Sample {
                position,
                batch: copy.get_or_insert_with(|| Arc::from(bytes)).clone(),
            });
        }
    }

    pub fn report(&self, all: &mut Analysis) {
        (all.stored_bytes, all.batch_bytes, all.batch_records) =
            (self.stored, self.bytes.percentiles(), self.records.percentiles());
        let ratios = Vec::from_iter(self.samples.iter().filter_map(|sample| ratios(&sample.batch)));
        if ratios.is_empty() {
            return;
        }
        for (index, codec) in Compression::ALL.into_iter().enumerate() {
            let ratio = ratios.iter().map(|of_sample| of_sample[index]).sum::<f64>() / ratios.len() as f64;
            all.codecs.push(Codec {
                codec: codec.name(),
                batches: self.by_codec[index],
                stored_bytes: (self.stored as f64 * ratio).round() as u64,
            });
        }
        all.estimated.push("codecs");
    }
}

/// For each codec, the size that a batch would have divided by the one it has.
fn ratios(bytes: &[u8]) -> Option<Vec<f64>> {
    let batch = Batch::parse(bytes).ok()??;
    let own = batch.header.compression().ok()?;
    let (mut plain, mut start) = (own.decoder(batch.body()).ok()?, Vec::new());
    plain.by_ref().take(MAX_SAMPLE_BYTES).read_to_end(&mut start).ok()?;
    let rest = std::io::copy(&mut plain, &mut std::io::sink()).ok()?;
    let whole = 1.0 + rest as f64 / start.len().max(1) as f64;
    let ratio = |codec: Compression| {
        if codec == own {
            return Some(1.0);
        }
        let mut packed = Vec::new();
        codec.compress(&start, None, &mut packed).ok()?;
        Some((RECORD_BATCH_OVERHEAD as f64 + packed.len() as f64 * whole) / bytes.len() as f64)
    };
    Compression::ALL.into_iter().map(ratio).collect()
}
