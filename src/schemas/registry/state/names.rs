//! Names of subjects and contexts.
//!
//! `:.eu:orders` is the subject `orders` in the context `.eu`. A name without such a prefix belongs to the default
//! context, which is called `.`. Inside the registry, a context is its prefix: `:.eu:`, or nothing for the default one.

use super::Refusal;

/// Stands for the subjects of all contexts.
pub const ALL_CONTEXTS: &str = ":*:";

/// The context of a subject, as a prefix.
pub fn context_of(subject: &str) -> &str {
    let end = subject.strip_prefix(":.").and_then(|rest| rest.find(':'));
    end.map_or("", |end| &subject[..end + 3])
}

/// Whether a name begins like a context but lacks the closing colon: `:.eu`.
pub fn is_open_context(name: &str) -> bool {
    name.starts_with(":.") && context_of(name).is_empty()
}

/// Returns the prefix of a context that a URL names as `.eu`, `eu` or `:.eu:`.
pub fn context_named(name: &str) -> String {
    match name.trim_matches(':').trim_start_matches('.') {
        "" => String::new(),
        bare => format!(":.{bare}:"),
    }
}

/// The name of a context in lists: `.eu`.
pub fn context_name(context: &str) -> &str {
    match context.trim_matches(':') {
        "" => ".",
        name => name,
    }
}

/// Adds the context to a name, unless it has its own.
pub fn within(context: &str, name: &str) -> String {
    match context_of(name) {
        "" => format!("{context}{name}"),
        ":.:" => name[3..].to_owned(),
        _ => name.to_owned(),
    }
}

/// # Errors
/// The name is reserved, or contains control characters.
pub fn check_subject(subject: &str) -> Result<(), Refusal> {
    let name = &subject[context_of(subject).len()..];
    if matches!(name, "__GLOBAL" | "__EMPTY") || name.chars().any(char::is_control) {
        return Err(Refusal::new(
            42208,
            format!("The specified subject '{subject}' is not a valid."),
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_context_has_three_spellings() {
        for name in [".eu", "eu", ":.eu:"] {
            assert_eq!(context_named(name), ":.eu:");
        }
        assert_eq!(context_name(":.eu:"), ".eu");
        for name in [".", ":.:"] {
            assert_eq!(context_named(name), "");
        }
        assert_eq!(context_name(""), ".");
    }

    #[test]
    fn a_name_keeps_its_own_context() {
        assert_eq!(within(":.eu:", "orders"), ":.eu:orders");
        assert_eq!(within(":.eu:", ":.us:orders"), ":.us:orders");
        assert_eq!(within(":.eu:", ":.:orders"), "orders");
        assert_eq!(context_of(":.eu:orders"), ":.eu:");
        assert_eq!(context_of(":orders"), "");
    }

    #[test]
    fn reserved_names_and_control_characters_are_refused() {
        assert!(check_subject(" ").is_ok());
        for name in ["__GLOBAL", ":.eu:__EMPTY", "a\nb"] {
            assert_eq!(check_subject(name).unwrap_err().code, 42208);
        }
    }
}
