//! The values of `kt perf-test --sample`.

use kt_datagen::{Generator, Model, Options};
use kt_frame::CliResult;

use super::inputs::read_sample;
use crate::errors::failed;

/// Generates the values before the test, so that the generator's speed does not limit it.
pub(crate) fn generate(sample: &str) -> CliResult<Vec<Vec<u8>>> {
    /// Enough that a batch has few values twice, which would make it compress too well.
    const VALUES: usize = 20_000;
    const MAX_BYTES: usize = 16 << 20;

    let sample = Model::Sample(read_sample(sample)?);
    let mut generator = Generator::new(Model::Text, sample, Options::default()).map_err(failed)?;

    let mut values = Vec::new();
    let mut bytes = 0;
    while values.len() < VALUES && bytes < MAX_BYTES {
        let value = generator.make().map_err(failed)?.value.unwrap_or_default();
        bytes += value.len();
        values.push(value.to_vec());
    }
    Ok(values)
}
