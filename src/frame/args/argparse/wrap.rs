//! Wraps and justifies text as argparse4j does: lines break where Java's `BreakIterator` allows it, which is also after
//! a dash or a full stop, and spaces are widened until every line but the last is full.

/// argparse4j's width if it cannot determine the terminal's.
const WIDTH: usize = 75;

/// Wraps a text that ends with a line feed, which counts towards the width of its line.
pub fn wrap(text: &str) -> String {
    let (mut out, mut line, mut width) = (String::new(), String::new(), 0);
    for part in unbreakable(text) {
        let part_width = part.encode_utf16().count();
        if width + part_width > WIDTH {
            out.push_str(&justify(&line, width));
            out.push('\n');
            line.clear();
            width = 0;
        }
        line.push_str(part);
        width += part_width;
        if part.ends_with('\n') {
            out.push_str(&line);
            line.clear();
            width = 0;
        }
    }
    out + &line
}

/// Widens the gaps between words evenly. What is left over goes to the gaps in the middle.
fn justify(line: &str, width: usize) -> String {
    let text = line.trim_matches(' ');
    let missing = WIDTH.saturating_sub(width - (line.len() - text.len()));
    let is_gap = |at: usize| text[at..].starts_with(' ') && !text[..at].ends_with(' ');
    let gaps = text.char_indices().filter(|(at, _)| is_gap(*at)).count();
    if gaps == 0 {
        return text.to_owned();
    }
    let (each, left_over) = (missing / gaps, missing % gaps);
    let first_wider = (gaps - left_over).div_ceil(2);
    let (mut out, mut gap) = (String::new(), 0);
    for (at, c) in text.char_indices() {
        if is_gap(at) {
            let wider = (first_wider..first_wider + left_over).contains(&gap);
            out.push_str(&" ".repeat(each + usize::from(wider)));
            gap += 1;
        }
        out.push(c);
    }
    out
}

/// Splits text at all places where Java's `BreakIterator.getLineInstance()` allows a line to end. Only ASCII is treated
/// as in Java; other characters count as letters.
fn unbreakable(text: &str) -> Vec<&str> {
    let (mut parts, mut rest) = (Vec::new(), text);
    while !rest.is_empty() {
        let (part, after) = rest.split_at(longest_part(rest));
        parts.push(part);
        rest = after;
    }
    parts
}

/// A part is the longest match of a regular expression: words joined by `$` or `'`, spaces, and perhaps `()`. A word
/// has opening characters, then letters or a number, then dashes or closing characters. This runs its automaton.
fn longest_part(text: &str) -> usize {
    let mut states = vec![State::Opened];
    let mut end = text.chars().next().map_or(0, char::len_utf8);
    for (at, c) in text.char_indices() {
        let can_end = states.iter().any(|state| state.can_end());
        if "\t\n\r".contains(c) {
            return if can_end { at + 1 } else { end };
        }
        let mut next: Vec<State> = states.iter().flat_map(|state| state.after(c)).collect();
        next.sort_unstable();
        next.dedup();
        if next.iter().any(|state| state.can_end()) {
            end = at + c.len_utf8();
        }
        if next.is_empty() {
            break;
        }
        states = next;
    }
    end
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum State {
    /// At the start of a word, perhaps after opening characters.
    Opened,
    /// Before a number, after a sign.
    Sign,
    Digits,
    /// Within a number, after a point or comma.
    Point,
    Letters,
    Dashes,
    /// After closing characters.
    Closed,
    Spaces,
    /// After the opening bracket of `()`.
    Bracket,
    /// After `()` and perhaps closing characters.
    Brackets,
}

impl State {
    fn can_end(self) -> bool {
        !matches!(self, Self::Sign | Self::Point | Self::Bracket)
    }

    /// The possible states after the next character, which may be several, as `"` both opens and closes.
    fn after(self, c: char) -> Vec<Self> {
        let (opens, closes) = ("$'\"([{".contains(c), "!%),.:;?]}\"".contains(c));
        let letter = !opens && !closes && c != '-' && c != ' ';
        let word = matches!(self, Self::Opened | Self::Digits | Self::Letters);
        let ended = word || matches!(self, Self::Dashes | Self::Closed);
        let signed = matches!(self, Self::Opened | Self::Sign);
        let possible = [
            (Self::Opened, self == Self::Opened && opens || ended && "$'".contains(c)),
            (Self::Sign, signed && (opens || c == '-')),
            (
                Self::Digits,
                c.is_ascii_digit() && (signed || matches!(self, Self::Digits | Self::Point)),
            ),
            (Self::Point, self == Self::Digits && ".,".contains(c)),
            (Self::Letters, letter && matches!(self, Self::Opened | Self::Letters)),
            (Self::Dashes, c == '-' && (word || self == Self::Dashes)),
            (Self::Closed, closes && (word || self == Self::Closed)),
            (Self::Spaces, c == ' ' && (ended || self == Self::Spaces)),
            (Self::Bracket, c == '(' && (ended || self == Self::Spaces)),
            (
                Self::Brackets,
                self == Self::Bracket && c == ')' || self == Self::Brackets && closes,
            ),
        ];
        possible
            .into_iter()
            .filter_map(|(state, is)| is.then_some(state))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_where_java_allows_it() {
        for line in [
            "one |of |the |arguments |--|bootstrap-|server/-|b |is |required",
            "kraft.|version=1 |3.3-|IV3 |'a','b' |(choose |from |'list', |'x-|y')",
        ] {
            assert_eq!(unbreakable(&line.replace('|', "")).join("|"), line);
        }
    }

    #[test]
    fn text_is_wrapped_and_justified_like_argparse4js() {
        let choices = "'list', 'describe', 'describe-producers', 'abort', 'find-hanging', 'forceTerminateTransaction'";
        for (text, wrapped) in [
            (
                format!("kafka-transactions.sh: error: invalid choice: '@args.txt' (choose from {choices})\n"),
                "kafka-transactions.sh: error:  invalid  choice:  '@args.txt'  (choose  from\n\
                 'list',   'describe',   'describe-producers',    'abort',   'find-hanging',\n\
                 'forceTerminateTransaction')\n",
            ),
            (
                "kafka-cluster: error: one of the arguments --bootstrap-server/-b --bootstrap-controller/-C is required\n"
                    .to_owned(),
                "kafka-cluster:  error:  one  of   the  arguments  --bootstrap-server/-b  --\n\
                 bootstrap-controller/-C is required\n",
            ),
        ] {
            assert_eq!(wrap(&text), wrapped);
        }
    }
}
