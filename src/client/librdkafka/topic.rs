//! Hands many records of a topic to librdkafka in one call, which rust-rdkafka does not offer.

use std::ffi::CString;
use std::ptr::NonNull;

use kt_formats::wire::ErrorCode;
use rdkafka::client::{Client, ClientContext};
use rdkafka::types::RDKafkaRespErr;
use rdkafka_sys::rd_kafka_message_t;

use crate::error::ApiError;

/// A librdkafka topic handle.
pub(crate) struct NativeTopic(NonNull<rdkafka_sys::rd_kafka_topic_t>);

// SAFETY: librdkafka's topic handles may be used by any thread; they are reference-counted and locked inside.
unsafe impl Send for NativeTopic {}
// SAFETY: as above.
unsafe impl Sync for NativeTopic {}

impl Drop for NativeTopic {
    fn drop(&mut self) {
        // SAFETY: the handle came from rd_kafka_topic_new, and this is its only reference.
        unsafe { rdkafka_sys::rd_kafka_topic_destroy(self.0.as_ptr()) }
    }
}

impl NativeTopic {
    pub fn new<C: ClientContext>(client: &Client<C>, name: &str) -> Result<Self, ApiError> {
        let invalid = || ApiError::with_text(ErrorCode::INVALID_TOPIC_EXCEPTION, format!("Invalid topics: [{name}]"));
        let c_name = CString::new(name).map_err(|_| invalid())?;
        // SAFETY: the client is alive, the name is null-terminated, and a null configuration means the defaults.
        let topic =
            unsafe { rdkafka_sys::rd_kafka_topic_new(client.native_ptr(), c_name.as_ptr(), std::ptr::null_mut()) };
        NonNull::new(topic).map(NativeTopic).ok_or_else(invalid)
    }

    /// Queues the messages in one call, and sets the error of those that it does not take. Returns whether it took all.
    ///
    /// # Safety
    /// Their keys are valid during the call. So are their payloads with `RD_KAFKA_MSG_F_COPY` in `flags`, and otherwise
    /// until they are delivered.
    pub unsafe fn produce(&self, partition: i32, flags: i32, messages: &mut [rd_kafka_message_t]) -> bool {
        let count = i32::try_from(messages.len()).unwrap_or(i32::MAX);
        // SAFETY: the topic lives as long as `self`, and `messages` holds at least `count` messages. librdkafka only
        // reads their keys and payloads, and writes only to the messages' own fields.
        let queued = unsafe {
            rdkafka_sys::rd_kafka_produce_batch(self.0.as_ptr(), partition, flags, messages.as_mut_ptr(), count)
        };

        queued == count
    }
}

/// Any partition: the partitioner chooses (`RD_KAFKA_PARTITION_UA`).
pub(crate) const ANY_PARTITION: i32 = -1;

/// A message that points to its key and value. Its delivery report has the `tag`.
pub(crate) fn message(key: Option<&[u8]>, value: Option<&[u8]>, tag: usize) -> rd_kafka_message_t {
    let start = |bytes: Option<&[u8]>| bytes.map_or(std::ptr::null_mut(), |b| b.as_ptr().cast_mut().cast());
    rd_kafka_message_t {
        err: RDKafkaRespErr::RD_KAFKA_RESP_ERR_NO_ERROR,
        rkt: std::ptr::null_mut(),
        partition: ANY_PARTITION,
        payload: start(value),
        len: value.map_or(0, <[u8]>::len),
        key: start(key),
        key_len: key.map_or(0, <[u8]>::len),
        offset: 0,
        _private: std::ptr::without_provenance_mut(tag),
    }
}
