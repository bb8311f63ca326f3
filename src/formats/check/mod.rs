//! What checks have in common, in the broker and in the tools. This is an internal of `kt`.

pub mod caught_up;

/// The result of a check. It has no conversion to `bool`, so each caller has to decide what an unknown result means.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub enum Truth<Reason = String> {
    Yes,
    No,
    Unknown(Reason),
}

impl<Reason> Truth<Reason> {
    pub fn known(holds: bool) -> Self {
        if holds { Self::Yes } else { Self::No }
    }

    /// One `No` decides the result, even if other parts are unknown. Later parts are not evaluated then.
    pub fn all(parts: impl IntoIterator<Item = Self>) -> Self {
        let mut result = Self::Yes;

        for part in parts {
            match (&result, part) {
                (_, Self::No) => return Self::No,
                (Self::Yes, part) => result = part,
                _ => {}
            }
        }
        result
    }

    /// Whether a check has passed. A finding fails it, even if there are reasons why it is incomplete.
    pub fn nothing_found(findings: impl IntoIterator, unchecked: impl IntoIterator<Item = Reason>) -> Self {
        if findings.into_iter().next().is_some() {
            return Self::No;
        }

        unchecked.into_iter().next().map_or(Self::Yes, Self::Unknown)
    }

    /// One `Yes` decides the result, even if other parts are unknown.
    pub fn any(parts: impl IntoIterator<Item = Self>) -> Self {
        !Self::all(parts.into_iter().map(|part| !part))
    }

    pub fn map_reason<Other>(self, convert: impl FnOnce(Reason) -> Other) -> Truth<Other> {
        match self {
            Self::Yes => Truth::Yes,
            Self::No => Truth::No,
            Self::Unknown(reason) => Truth::Unknown(convert(reason)),
        }
    }
}

impl<Reason> std::ops::Not for Truth<Reason> {
    type Output = Self;

    fn not(self) -> Self {
        match self {
            Self::Yes => Self::No,
            Self::No => Self::Yes,
            unknown @ Self::Unknown(_) => unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Truth::{self, No, Unknown, Yes};

    #[test]
    fn an_unknown_part_matters_unless_another_part_decides() {
        assert_eq!(Truth::all([Yes, Unknown(1), Unknown(2), Yes]), Unknown(1));
        assert_eq!(Truth::all([Unknown(1), No]), No);
        assert_eq!(Truth::any([No, Unknown(1)]), Unknown(1));
        assert_eq!(Truth::any([Unknown(1), Yes]), Yes);
        assert_eq!(!Unknown(1), Unknown(1));
    }
}
