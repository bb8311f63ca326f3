//! The `-Dname=value` options that a JVM would get from the environment. They name the JAAS file, trust and key stores,
//! and `krb5.conf`.

use std::collections::HashMap;

/// The variables with options, from the weakest to the strongest.
const VARIABLES: [&str; 3] = ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_OPTS"];

/// Java's system properties.
#[derive(Clone, Default)]
pub struct SystemProperties(HashMap<String, String>);

/// Omits the values, as some are passwords.
impl std::fmt::Debug for SystemProperties {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl SystemProperties {
    /// Reads the variables of this process, and adds the `user.*` properties that every JVM has.
    pub fn from_env() -> Self {
        let variable = |name: &str| std::env::var(name).ok();
        let mut properties = Self::default();
        let user = [
            ("user.home", std::env::home_dir().map(|dir| dir.display().to_string())),
            (
                "user.dir",
                std::env::current_dir().ok().map(|dir| dir.display().to_string()),
            ),
            (
                "user.name",
                ["USER", "LOGNAME", "USERNAME"].into_iter().find_map(variable),
            ),
        ];
        let user = user
            .into_iter()
            .filter_map(|(name, value)| Some((name.to_owned(), value?)));
        properties.0.extend(user);
        for options in VARIABLES.into_iter().filter_map(variable) {
            properties.0.extend(Self::parse(&options).0);
        }
        properties
    }

    /// Reads the `-D` options among a JVM's options. The last one of a name wins.
    pub fn parse(options: &str) -> Self {
        let property = |word: &String| {
            let definition = word.strip_prefix("-D")?;
            let (name, value) = definition.split_once('=').unwrap_or((definition, ""));
            Some((name.to_owned(), value.to_owned()))
        };
        Self(words(options).iter().filter_map(property).collect())
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Replaces each `${name}` with its property, and `${/}` with the separator of paths.
    ///
    /// # Errors
    /// The name of a property that is not set.
    pub fn expand(&self, text: &str) -> Result<String, String> {
        let (mut expanded, mut rest) = (String::new(), text);
        while let Some((before, after)) = rest.split_once("${") {
            let Some((name, after)) = after.split_once('}') else {
                break;
            };
            expanded.push_str(before);
            match name {
                "/" => expanded.push(std::path::MAIN_SEPARATOR),
                // Java leaves `${{...}}` to others.
                _ if name.starts_with('{') => expanded.extend(["${", name, "}"]),
                _ => expanded.push_str(self.get(name).ok_or(name)?),
            }
            rest = after;
        }
        Ok(expanded + rest)
    }
}

/// Splits at white space. Quotes keep an option or its value together. Elsewhere, as in a password, they are text.
fn words(options: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut rest = options.trim_start();
    while !rest.is_empty() {
        let end = rest.find(char::is_whitespace).unwrap_or(rest.len());
        let quoted = |start: usize| {
            let quote = rest[start..].chars().next().filter(|c| matches!(c, '"' | '\''))?;
            let (inside, after) = rest[start + 1..].split_once(quote)?;
            let ends_word = after.chars().next().is_none_or(char::is_whitespace);
            ends_word.then(|| (format!("{}{inside}", &rest[..start]), after))
        };
        let word = quoted(0).or_else(|| quoted(rest[..end].find('=')? + 1));
        let (word, after) = word.unwrap_or_else(|| (rest[..end].to_owned(), &rest[end..]));
        words.push(word);
        rest = after.trim_start();
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_are_split_and_the_last_one_wins() {
        let options = "-Xmx1G -Da=1\r\n\t-Da=x=2 -Dflag -Db=\"c d\" '-De=f g' -Dpassword=it's -Dopen='x -Dempty=";
        let properties = SystemProperties::parse(options);
        let values = ["a", "flag", "b", "e", "password", "open", "empty"].map(|name| properties.get(name).unwrap());
        assert_eq!(values, ["x=2", "", "c d", "f g", "it's", "'x", ""]);
        assert_eq!(properties.get("mx1G"), None);
    }

    #[test]
    fn references_are_expanded() {
        let properties = SystemProperties::parse("-Duser.home=/home/a");
        let expanded = properties.expand("${user.home}/k $x ${{self}} ${open");
        assert_eq!(expanded.unwrap(), "/home/a/k $x ${{self}} ${open");
        assert_eq!(properties.expand("${other}").unwrap_err(), "other");
    }
}
