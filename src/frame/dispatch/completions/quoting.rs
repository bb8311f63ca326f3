//! Reads an unfinished command line as a shell does, and quotes what is added to it. Bash inserts candidates as they
//! are, so a name like `$(reboot)` would run. Zsh and fish quote by themselves.

/// What surrounds the end of a line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Quote {
    #[default]
    None,
    Single,
    Double,
}

/// An unfinished command line without its quotes. Nothing in it is expanded.
#[derive(Debug, Default)]
pub struct Line {
    /// The words before the last.
    pub finished: Vec<String>,
    /// The word at the end, which may be empty.
    pub last: String,
    open: Quote,
}

impl Line {
    pub fn parse(text: &str) -> Self {
        let (mut line, mut is_in_word) = (Self::default(), false);
        let mut chars = text.chars().peekable();
        while let Some(c) = chars.next() {
            match (line.open, c) {
                (Quote::None, ' ' | '\t' | '\n') => {
                    if std::mem::take(&mut is_in_word) {
                        line.finished.push(std::mem::take(&mut line.last));
                    }
                    continue;
                }
                (Quote::None, '\\') if chars.next_if_eq(&'\n').is_some() => continue,
                (Quote::None, '\\') => line.last.extend(chars.next()),
                (Quote::Double, '\\') => line.last.push(chars.next_if(|c| "$`\"\\".contains(*c)).unwrap_or(c)),
                (Quote::None, '\'') => line.open = Quote::Single,
                (Quote::None, '"') => line.open = Quote::Double,
                (Quote::Single, '\'') | (Quote::Double, '"') => line.open = Quote::None,
                _ => line.last.push(c),
            }
            is_in_word = true;
        }
        line
    }

    /// What to add to the line so that its last word becomes `word`. `None` if the word starts differently, or cannot
    /// be written inside the open quotes.
    pub fn continuation(&self, word: &str) -> Option<String> {
        let rest = word.strip_prefix(&self.last)?;
        let mut quoted = String::new();
        for (at, c) in rest.char_indices() {
            let is_home = at == 0 && word.starts_with("~/");
            match (self.open, c) {
                (Quote::Single, '\'') | (Quote::Double, '"' | '!') => return None,
                (Quote::Double, '$' | '`' | '\\') => quoted.push('\\'),
                (Quote::None, _)
                    if c.is_ascii() && !c.is_ascii_alphanumeric() && !"-_./:,+=%".contains(c) && !is_home =>
                {
                    quoted.push('\\');
                }
                _ => {}
            }
            quoted.push(c);
        }
        Some(quoted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_lose_their_quotes() {
        let line = Line::parse("kt  'a b' \"c\\$\\d\" '' \\\n host:9092 x\\$\\(t\\");
        assert_eq!(line.finished, ["kt", "a b", "c$\\d", "", "host:9092"]);
        assert_eq!(line.last, "x$(t");
        assert_eq!(Line::parse("kt topics ").last, "");
    }

    #[test]
    fn a_continuation_is_quoted_for_its_place() {
        let added = |typed: &str, word: &str| Line::parse(typed).continuation(word);
        assert_eq!(added("kt ", "x$(a b);*").as_deref(), Some(r"x\$\(a\ b\)\;\*"));
        assert_eq!(added("kt '", "x$(a b)").as_deref(), Some("x$(a b)"));
        assert_eq!(added("kt \"", "x$(a) `b`").as_deref(), Some(r"x\$(a) \`b\`"));
        assert_eq!(added("kt --group=", "--group=a&b").as_deref(), Some(r"a\&b"));
        assert_eq!(added("kt ", "~/a b").as_deref(), Some(r"~/a\ b"));
        assert_eq!(added("kt ", "~root").as_deref(), Some(r"\~root"));
        assert_eq!(added("kt '", "x';id;'"), None);
        assert_eq!(added("kt \"", "x!!"), None);
    }
}
