//! Finds the name that somebody meant.

pub use kt_common::spelling::corrected;

/// The option that `typed` is a typo of. It is none if other options have all its words: `--payload-size` is no typo
/// of `--payload-file`, and another subcommand may have just that option.
pub(crate) fn corrected_option<'a>(typed: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let names: Vec<_> = names.collect();
    let is_known = |word: &str| names.iter().any(|name| name.split('-').any(|other| other == word));

    if names.contains(&typed) || (typed.contains('-') && typed.split('-').all(is_known)) {
        return None;
    }
    corrected(typed, names.into_iter())
}

/// The name that looks most like `word`, if one is close. It is for the names of topics, groups and configs.
pub fn closest<'a>(word: &str, names: impl Iterator<Item = &'a str>) -> Option<&'a str> {
    let likeness = |name: &str| strsim::jaro_winkler(word, name);
    names
        .map(|name| (likeness(name), name))
        .filter(|(likeness, _)| *likeness > 0.8)
        .max_by(|a, b| a.0.total_cmp(&b.0))
        .map(|(_, name)| name)
}
