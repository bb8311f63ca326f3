//! All checks of a write in their order, for a writer that knows its records beforehand.

use super::{Needs, Target};
use crate::harm::{Consent, HarmId, Refused};
use crate::records::path::Part;

/// What a writer knows about its records before it sends the first.
#[derive(Clone, Copy, Debug, Default)]
pub struct Intent<'a> {
    /// The parts that are JSON without a schema id. They are checked unless the user has chosen their format.
    pub text_parts: &'a [Part],
    /// `None` if the records get the current time.
    pub oldest_ms: Option<i64>,
}

impl Target {
    /// Refuses a harmful write before anything is changed. A missing topic is created here if the brokers' defaults
    /// would delete the records, and is otherwise left to the producer.
    pub async fn admit(&mut self, intent: Intent<'_>, is_missing: bool, consent: &Consent) -> Result<(), Refused> {
        if is_missing && let Some(harm) = self.check_name().await {
            consent.permit(harm)?;
        }

        for &part in intent.text_parts {
            if let Some(harm) = self.check_text(part).await {
                consent.permit(harm)?;
            }

            let is_json = true;
            if !is_missing && let Some(harm) = self.check_schema_ids(part, is_json).await {
                consent.permit(harm)?;
            }
        }

        let Some(oldest_ms) = intent.oldest_ms else {
            return Ok(());
        };
        if !consent.checks(HarmId::EXPIRED_RECORDS) {
            return Ok(());
        }

        if is_missing {
            let needs = Needs {
                oldest_ms: Some(oldest_ms),
                ..Needs::default()
            };
            self.create_unless_defaults_suit(needs).await;
        } else if let Some(harm) = self.check_oldest(oldest_ms).await {
            consent.permit(harm)?;
        }
        Ok(())
    }
}
