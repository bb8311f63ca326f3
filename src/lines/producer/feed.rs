//! Shows the gate for writes the input beyond the block in hand.

use std::sync::Arc;

use futures_util::stream::{self, BoxStream};
use kt_changes::writes::{Admission, Block, Feed, Input, InputError, Skimmed, TopicState};
use kt_client::producer;

use super::{Blocks, Parser, Sender};

pub(super) struct LineFeed<'a> {
    pub sender: &'a mut Sender,
    pub blocks: &'a mut Blocks,
    pub parser: Arc<Parser>,
}

impl Feed for LineFeed<'_> {
    fn input(&self) -> Input {
        Input {
            is_import: self.parser.is_json,
            keeps_partitions: self.parser.keeps_partitions(),
            fixed_timestamp: self.parser.fixed.timestamp,
            file_bytes: self.sender.file.as_ref().map(|file| file.bytes()),
            may_find_harms: self.parser.writer.has_raw_ids(),
        }
    }

    async fn read_ahead(&mut self) -> Option<&mut Block> {
        Some(&mut self.blocks.read_ahead().await?.block)
    }

    async fn skim(&mut self) -> Result<Skimmed, InputError> {
        match &self.sender.file {
            Some(file) => Ok(file.skim().await?),
            None => Ok(Skimmed::default()),
        }
    }

    fn reread(&self) -> Result<BoxStream<'static, Block>, InputError> {
        let Some(file) = &self.sender.file else {
            return Ok(Box::pin(stream::empty()));
        };
        let blocks = file.open()?.spawn(self.parser.clone(), None);

        Ok(Box::pin(stream::unfold(blocks, |mut blocks| async move {
            let (mut records, _) = blocks.next().await?.ok()?;
            records.block.harms.extend(blocks.parser().writer.harms());

            Some((records.block, blocks))
        })))
    }

    /// The first record reports a failure.
    async fn create_topic(&mut self, admission: &Admission) -> Result<(), producer::Error> {
        self.sender.prepare_topic(admission).await;
        Ok(())
    }

    fn topic_state(&self) -> TopicState {
        self.sender.topic_state()
    }
}
