//! The only source of producers for users' records.
#![expect(clippy::disallowed_methods, reason = "this is the gate")]

use std::sync::Arc;

use kt_client::ApiError;
use kt_client::acked::{self, AckedProducer};
use kt_client::admin::Admin;
use kt_client::bulk::BulkProducer;
use kt_client::produce::{self, Destination};
use kt_client::producer::burst::Reports;
use kt_client::producer::native::NativeProducer;
use kt_client::producer::stream::Stream;
use kt_client::producer::{self, Producer};
use kt_client::props::Properties;

/// Shows that records have passed the [gate](super::WriteGate). Each method starts one kind of producer.
#[derive(Clone, Debug)]
pub struct Admission(pub(super) ());

impl Admission {
    /// Kafka's scripts check nothing.
    pub fn of_script() -> Self {
        Self(())
    }

    /// For a test that writes only to topics which it creates, under random names.
    pub fn of_own_topics() -> Self {
        Self(())
    }

    pub async fn start_producer(&self, admin: &Admin, options: producer::Options) -> Result<Producer, producer::Error> {
        Producer::start(admin.clone(), options).await
    }

    /// Returns the number of the topic's partitions.
    pub async fn connect_stream(&self, stream: &mut Stream) -> Result<usize, ApiError> {
        stream.connect().await
    }

    pub async fn start_native(
        &self,
        props: &Properties,
        topic: &str,
        reports: Arc<dyn Reports>,
    ) -> Result<NativeProducer, ApiError> {
        NativeProducer::connect(props, topic, reports).await
    }

    pub fn start_librdkafka(
        &self,
        props: &Properties,
        destination: Destination,
    ) -> Result<produce::Producer, ApiError> {
        produce::Producer::new(props, destination)
    }

    pub fn start_bulk(
        &self,
        props: &Properties,
        topic: &str,
        destination: Destination,
        reports: Arc<dyn Reports>,
    ) -> Result<BulkProducer, ApiError> {
        BulkProducer::new(props, topic, destination, reports)
    }

    pub fn start_acked(&self, props: &Properties) -> Result<(AckedProducer, acked::Reports), ApiError> {
        AckedProducer::new(props)
    }
}
