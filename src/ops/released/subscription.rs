//! A member of a consumer group that yields the events of a [`crate::records::Reader`]. Kept for earlier releases.

use kt_client::ApiError;
use kt_client::consumer::{Consumer, GroupSettings, Settings};
use kt_client::props::Properties;

use crate::records::{Chunk, Delivery, Event, Reader, Sink, Topics};

#[derive(Debug)]
pub struct Subscription {
    reader: Reader,
    delivery: Delivery,
}

impl Subscription {
    pub fn join(props: &Properties, topics: Topics, is_private: bool) -> Result<Self, ApiError> {
        let group = GroupSettings {
            is_private,
            ..GroupSettings::default()
        };
        Ok(Self {
            reader: Reader::of(Consumer::in_group(Settings::new(props), &[topics], group)?),
            delivery: Delivery::new(props),
        })
    }

    pub async fn next(&mut self) -> Result<Event, ApiError> {
        self.reader.next().await
    }

    pub fn deliver(&mut self, chunk: &Chunk, sink: &mut dyn Sink) -> Result<(), ApiError> {
        self.delivery.deliver(&self.reader.consumer, chunk, sink)
    }

    pub fn close(self) -> Result<(), ApiError> {
        self.reader.consumer.close_at_exit()
    }
}
