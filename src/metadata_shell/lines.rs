//! Splits command lines into words and keeps a history of them, as the line reader of Kafka's shell does (JLine's
//! `DefaultParser`, `DefaultHistory` and `DefaultExpander`).

/// Splits a line into words. Quotes preserve spaces, and are removed if a word begins with them. A backslash makes
/// the next character an ordinary one. A missing closing quote is ignored.
pub fn words(line: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    // The quote that is open, and whether the word begins with it.
    let mut quote: Option<(char, bool)> = None;
    let mut escaped = false;
    for c in line.chars() {
        if std::mem::take(&mut escaped) {
            word.push(c);
            continue;
        }
        match quote {
            _ if c == '\\' => escaped = true,
            Some((open, is_first)) if c == open => {
                quote = None;
                if !is_first {
                    word.push(c);
                }
            }
            Some(_) => word.push(c),
            None if c == '\'' || c == '"' => {
                quote = Some((c, word.is_empty()));
                if !word.is_empty() {
                    word.push(c);
                }
            }
            None if c.is_whitespace() => {
                if !word.is_empty() {
                    words.push(std::mem::take(&mut word));
                }
            }
            None => word.push(c),
        }
    }
    if !word.is_empty() {
        words.push(word);
    }
    words
}

/// How many lines the history keeps.
const MAX_LINES: usize = 500;

/// The lines that were entered, numbered from 0.
#[derive(Debug, Default)]
pub struct History(Vec<String>);

impl History {
    /// Adds a line, unless it is empty, begins with a space or is the same as the last one.
    pub fn add(&mut self, line: &str) {
        if !line.is_empty() && !line.starts_with(' ') && self.0.last().is_none_or(|last| last != line.trim()) {
            self.0.push(line.trim().to_owned());
        }
    }

    /// The last `count` lines with their numbers.
    pub fn last(&self, count: usize) -> impl Iterator<Item = (usize, &str)> {
        let skipped = self.0.len().saturating_sub(count.min(MAX_LINES));
        let lines = self.0.iter().map(String::as_str).enumerate();
        lines.skip(skipped)
    }

    /// Replaces `!!` with the last line, `!-N` with the Nth last one, `!N` with line N counted from 1, and `!TEXT` with
    /// the last line that begins with the text. If a reference matches no line, the text stays as it is.
    pub fn expand(&self, line: &str) -> String {
        self.try_expand(line).unwrap_or_else(|| line.to_owned())
    }

    fn try_expand(&self, line: &str) -> Option<String> {
        let mut expanded = String::new();
        let (mut escaped, mut quoted) = (false, false);
        let mut rest = line.chars();
        while let Some(c) = rest.next() {
            if std::mem::take(&mut escaped) || quoted && c != '\'' {
                expanded.push(c);
                continue;
            }
            let after = rest.as_str();
            match c {
                '!' if !after.is_empty() && !after.starts_with([' ', '\t']) => {
                    let (found, used) = self.event(after)?;
                    expanded.push_str(found);
                    rest = after[used..].chars();
                    continue;
                }
                '\\' => escaped = true,
                '\'' => quoted = !quoted,
                _ => {}
            }
            expanded.push(c);
        }
        Some(expanded)
    }

    /// Finds the line that the text after a `!` refers to. Also returns the length of the reference.
    fn event(&self, text: &str) -> Option<(&str, usize)> {
        let lines = &self.0;
        let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
        let (at, used) = if text.starts_with('!') {
            (lines.len().checked_sub(1)?, 1)
        } else if let Some(number) = text.strip_prefix('-') {
            let end = digits(number);
            let back: usize = number[..end].parse().ok().filter(|n| *n > 0)?;
            (lines.len().checked_sub(back)?, end + 1)
        } else if digits(text) > 0 {
            let end = digits(text);
            (text[..end].parse::<usize>().ok()?.checked_sub(1)?, end)
        } else {
            (lines.iter().rposition(|line| line.starts_with(text))?, text.len())
        };
        Some((lines.get(at)?, used))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_split_as_in_jline() {
        for (line, split) in [
            ("  ls  a\tb ", vec!["ls", "a", "b"]),
            (r#"cat "a b" 'c "d'"#, vec!["cat", "a b", r#"c "d"#]),
            (r"cat a\ b c\nd e\\", vec!["cat", "a b", "cnd", r"e\"]),
            (r#"cat "a b"#, vec!["cat", "a b"]),
            (r#"cat a"b c"d"#, vec!["cat", r#"a"b c"d"#]),
            (r#"ls "" \"#, vec!["ls"]),
        ] {
            assert_eq!(words(line), split, "{line}");
        }
    }

    #[test]
    fn the_history_has_no_blank_or_repeated_lines() {
        let mut history = History::default();
        for line in ["pwd", "", " ls", "pwd ", "ls /", "pwd"] {
            history.add(line);
        }
        let all: Vec<_> = history.last(usize::MAX).collect();
        assert_eq!(all, [(0, "pwd"), (1, "ls /"), (2, "pwd")]);
        assert_eq!(history.last(1).collect::<Vec<_>>(), [(2, "pwd")]);
    }

    #[test]
    fn earlier_lines_can_be_run_again() {
        let history = History(["ls a", "cat b", "pwd"].map(str::to_owned).into());
        for (line, expanded) in [
            ("!!", "pwd"),
            ("!2 c", "cat b c"),
            ("!-3", "ls a"),
            ("!c", "cat b"),
            ("x !!", "x pwd"),
            ("!9", "!9"),
            ("!x", "!x"),
            ("ls ! '!!' \\!!", "ls ! '!!' \\!!"),
        ] {
            assert_eq!(history.expand(line), expanded, "{line}");
        }
        assert_eq!(History::default().expand("!!"), "!!");
    }
}
