//! `key=value` options (Kafka: `CommandLineUtils.parseKeyValueArgs` and `maybeMergeOptions`).

use super::opts::{Opt, OptError, Parsed};
use kt_client::props::Properties;

/// Splits each word at its first `=`. Without one, the value is empty.
pub fn parse<'a>(words: impl Iterator<Item = &'a str>) -> Properties {
    words.map(|w| w.split_once('=').unwrap_or((w, ""))).collect()
}

/// Returns a key that is almost one of `known`, and that one. Other keys may be those of a deserializer or a schema.
pub fn find_typo<'a>(props: &'a Properties, known: &[&'a str]) -> Option<(&'a str, &'a str)> {
    // A file that a producer uses as well has `key.serializer`, which is no slip for `key.deserializer`.
    let is_unknown = |key: &&str| !known.contains(key) && !key.ends_with(".serializer");

    props.iter().map(|(key, _)| key).filter(is_unknown).find_map(|key| {
        let meant = known.iter().find(|name| strsim::damerau_levenshtein(key, name) <= 2)?;

        Some((key, *meant))
    })
}

/// The pairs of several options that mean the same, in the order in which they were given.
pub fn of_options(options: &Parsed, names: &[&Opt]) -> Properties {
    let given = options.given().filter(|(option, _)| names.contains(option));

    parse(given.filter_map(|(_, pair)| pair))
}

/// The value of an option that overrides a property. `None` if it is not given, even if it has a default.
pub fn given<T: std::str::FromStr>(options: &Parsed, option: &Opt) -> Result<Option<T>, OptError> {
    if !options.has(option) {
        return Ok(None);
    }

    options.parsed(option)
}

/// Sets `key` to the option's value if the option was given, or to its default if `key` is not set yet. `T` is the
/// option's type.
///
/// # Errors
/// The option was given twice, or its value does not parse as `T`.
pub fn merge<T: std::str::FromStr>(
    props: &mut Properties,
    key: &str,
    options: &Parsed,
    opt: &Opt,
) -> Result<(), OptError> {
    if options.has(opt) || !props.contains_key(key) {
        options.parsed::<T>(opt)?;
        match options.value(opt)? {
            Some(v) => props.set(key, v),
            None => {
                props.remove(key);
            }
        }
    }
    Ok(())
}
