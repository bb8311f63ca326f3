//! The result of a read that ACLs can filter or refuse.

/// What a user can see of something. It has no plain accessor, so each caller has to decide what a part is worth.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Visible<T, Reason = String> {
    All(T),
    /// More may exist, or a detail may be wrong, for this reason.
    Part(T, Reason),
}

impl<T, Reason> Visible<T, Reason> {
    /// Returns the value, and passes the reason to `decide` if it is incomplete.
    pub fn or_report(self, decide: impl FnOnce(Reason)) -> T {
        match self {
            Self::All(value) => value,
            Self::Part(value, reason) => {
                decide(reason);
                value
            }
        }
    }
}
