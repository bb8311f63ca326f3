//! Keeps a plan from being half applied.
//!
//! Kafka judges each topic, partition or group of a request by itself. An *all-or-none* plan makes the checks of its
//! dry run first, and sends nothing if they predict a refusal. That is no transaction: the cluster can still change
//! between the check and the request.

use std::borrow::Cow;

use kt_client::ApiError;
use kt_client::admin::Admin;
use kt_formats::wire::ErrorCode;

use super::{Change, Each, Plan};

/// Recognizes the errors that the caller expects, such as that of a missing topic with `--if-exists`.
pub(crate) type IsExpected = fn(&ApiError) -> bool;

impl<C: Change> Plan<C> {
    /// From now on, a predicted refusal of one change stops all of them.
    pub(crate) fn all_or_none(self) -> Self {
        self.all_or_none_except(|_| false)
    }

    /// Like [`Self::all_or_none`], but an expected error stops only its own change.
    pub(crate) fn all_or_none_except(mut self, is_expected: IsExpected) -> Self {
        self.all_or_none = Some(is_expected);
        self
    }

    /// Returns the predicted responses if the plan must not be sent.
    pub(super) async fn check_first(&self, admin: &Admin) -> Option<Each<C::Done>> {
        self.all_or_none?;

        let plan = if self.present.is_empty() {
            Cow::Owned(self.clone().with_present(admin).await)
        } else {
            Cow::Borrowed(self)
        };

        let predicted = plan.predict(admin).await;
        let is_stopped = predicted.iter().all(Result::is_err) && plan.first_refusal(&predicted).is_some();
        is_stopped.then_some(predicted)
    }

    /// Returns the error that would stop the plan, with the name of its resource.
    pub(crate) async fn refusal(&self, admin: &Admin) -> Option<ApiError> {
        let predicted = self.check_first(admin).await?;

        self.first_refusal(&predicted).map(|(_, refusal)| refusal)
    }

    /// Turns all predicted responses into errors, if one is a refusal that stops the plan.
    pub(super) fn hold_back(&self, predicted: Each<C::Done>) -> Each<C::Done> {
        let Some((refused, reason)) = self.first_refusal(&predicted) else {
            return predicted;
        };

        let mut responses = Vec::new();
        for (index, response) in predicted.into_iter().enumerate() {
            responses.push(match response {
                Err(e) => Err(e),
                Ok(_) if index == refused => Err(reason.clone()),
                Ok(_) => Err(not_attempted(&reason)),
            });
        }
        responses
    }

    /// The index of the first change that stops the plan, and its error with the name of the resource.
    fn first_refusal(&self, predicted: &Each<C::Done>) -> Option<(usize, ApiError)> {
        let is_expected = self.all_or_none?;

        for (index, response) in predicted.iter().enumerate() {
            let stops = |error: &ApiError| stops_others(error) && !is_expected(error);

            let refusal = match response {
                Ok(done) => self
                    .refusals_of(index, done)
                    .into_iter()
                    .find(|(_, error)| stops(error)),
                Err(e) if stops(e) => self
                    .edits_of(index)
                    .into_iter()
                    .next()
                    .map(|edit| (edit.thing, e.clone())),
                Err(_) => None,
            };
            let Some((resource, error)) = refusal else { continue };

            // The error of a whole change is about its topic or its group, and not about its first partition.
            let subject = if response.is_ok() {
                resource.to_string()
            } else {
                resource.owner()
            };
            if error.text().contains(&subject) {
                return Some((index, error));
            }
            return Some((
                index,
                ApiError::with_text(error.code, format!("{subject}: {}", error.text())),
            ));
        }
        None
    }
}

/// An outage is no refusal. One offline partition must not keep an operator from freeing the disks of the others.
fn stops_others(error: &ApiError) -> bool {
    !is_outage(error) && !is_not_attempted(error)
}

pub(super) fn is_outage(error: &ApiError) -> bool {
    let is_missing = error.code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;

    super::is_timeout_or_disconnect(error) || (error.is_retriable() && !is_missing)
}

/// The error of a change that was held back because of `refusal`.
pub(crate) fn not_attempted(refusal: &ApiError) -> ApiError {
    let text = format!("not attempted, because another change would fail: {}", refusal.text());

    ApiError::with_text(ErrorCode::OPERATION_NOT_ATTEMPTED, text)
}

/// Whether the change was only held back, so that another error says what is wrong.
pub fn is_not_attempted(error: &ApiError) -> bool {
    error.code == ErrorCode::OPERATION_NOT_ATTEMPTED
}
