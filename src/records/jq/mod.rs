//! Compiles and runs expressions in jq's language, with qj's port of jq 1.8.
//!
//! `machine` runs them, and `reads` finds the parts of the input that need to be built. `comparisons`, `binary`,
//! `recursion` and `growth` notice mistakes that jq passes over or dies of. `records` applies an expression to a record, and
//! `query` prints its results.

mod binary;
pub(crate) mod comparisons;
mod growth;
mod json;
mod machine;
mod query;
mod reads;
pub mod records;
mod recursion;
mod syntax;

use std::sync::Arc;

pub use self::json::{Json, Nesting};
use self::machine::Machine;
pub use self::query::{Applied, Query};
use self::reads::Reads;
pub use self::syntax::NamedFields;

/// An error may quote a value, which can be a whole topic.
const MAX_ERROR_CHARS: usize = 400;

/// A compiled expression.
#[derive(Debug)]
pub struct Jq {
    /// qj's values cannot move between threads, so each thread compiles this again.
    code: Arc<str>,
    reads: Reads,
}

impl Jq {
    /// # Errors
    /// Says what is wrong with the expression, and where.
    pub fn compile(code: &str) -> Result<Self, String> {
        let mut tree = syntax::parse(code)?;

        // The position in an error refers to the expression as it was typed.
        let typed: Arc<str> = Arc::from(code);
        Machine::lend(&typed)?;

        let reads = tree.as_ref().map_or(Reads::Whole, Reads::of);

        let mut limited = typed;
        for limit in [growth::limited, recursion::limited] {
            if let Some(rewritten) = tree.as_ref().and_then(|tree| limit(&limited, tree)) {
                tree = syntax::parse(&rewritten)?;
                limited = rewritten.into();
            }
        }

        Ok(Self { code: limited, reads })
    }

    /// Parses JSON as jq does, but leaves out what the expression cannot see.
    ///
    /// # Errors
    /// The bytes are not one JSON value.
    pub fn parse_input(&self, bytes: &[u8]) -> Result<Json, String> {
        json::parse(bytes, &self.reads)
            .map(Json)
            .map_err(|e| describe(e.value()))
    }

    /// Runs the expression on one input, and yields its results. An error is the last result.
    pub fn run(&self, input: Json) -> impl Iterator<Item = Result<Json, String>> + use<> {
        let results = self.results(input);

        results.map(|result| result.map_err(|stop| stop.to_string()))
    }

    fn results(&self, input: Json) -> impl Iterator<Item = Result<Json, machine::Stop>> + use<> {
        let mut machine = Machine::lend(&self.code).map_err(machine::Stop::Error);
        if let Ok(machine) = &mut machine {
            machine.start(input.0);
        }

        let mut running = Some(machine);
        std::iter::from_fn(move || match running.take()? {
            Ok(mut machine) => {
                let result = machine.next_result()?;
                if result.is_ok() {
                    running = Some(Ok(machine));
                }
                Some(result.map(Json))
            }
            Err(stop) => Some(Err(stop)),
        })
    }
}

/// The message of an error. It may be any value.
fn describe(error: &qj::jq::value::Value) -> String {
    match error.as_str() {
        Some(text) => shortened(text),
        None => shortened(&error.to_json()),
    }
}

/// Cuts the middle, because jq's messages say what is wrong on both sides of a value.
fn shortened(message: &str) -> String {
    let starts = || message.char_indices().map(|(at, _)| at);

    match (
        starts().nth(MAX_ERROR_CHARS / 2),
        starts().nth_back(MAX_ERROR_CHARS / 2),
    ) {
        (Some(end), Some(start)) if end < start => format!("{} ... {}", &message[..end], &message[start..]),
        _ => message.to_owned(),
    }
}

/// Whether an expression may loop or recurse for ever. It must then only see the records that the user has asked for,
/// and not those after an error.
pub(crate) fn may_not_end(code: &str) -> bool {
    const UNBOUNDED: [&str; 7] = ["combinations", "def", "range", "recurse", "repeat", "until", "while"];

    code.split(|c: char| !c.is_ascii_alphanumeric() && c != '_')
        .any(|word| UNBOUNDED.contains(&word))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn results(code: &str, input: &str) -> Result<String, String> {
        let jq = Jq::compile(code)?;

        let mut out = Vec::new();
        for result in jq.run(jq.parse_input(input.as_bytes())?) {
            result?.write(false, &mut out);
            out.push(b' ');
        }
        Ok(String::from_utf8(out).unwrap())
    }

    #[test]
    fn strings_lose_their_quotes_and_numbers_keep_their_digits() {
        let input = r#"["a b", {"n": 9007199254740993}, 1.10, 100000000000000000001]"#;

        assert_eq!(
            results(".[]", input).unwrap(),
            r#"a b {"n":9007199254740993} 1.10 100000000000000000001 "#
        );
    }

    #[test]
    fn mistakes_are_named() {
        for (code, message) in [
            ("lenght", "lenght/0 is not defined at line 1, column 1"),
            (".a | (", "syntax error"),
            ("halt", "it has halted"),
            ("{a: 1} | halt_error", r#"it has halted: {"a":1}"#),
            ("[inputs]", "-o json"),
            (r#"include "a"; ."#, "modules are not supported"),
        ] {
            let error = results(code, "1").unwrap_err();
            assert!(error.contains(message), "{code}: {error}");
        }
    }

    #[test]
    fn endless_recursion_and_large_values_give_short_messages() {
        for code in [
            "def f: 1 + f; f",
            "[def f($n): [f($n + 1)]; f(0)]",
            r#""\(def f(g): def h: f(g); h | .; f(.))""#,
        ] {
            assert!(results(code, "1").unwrap_err().contains("too deep"), "{code}");
        }

        let error = results("[range(100000)] | error", "1").unwrap_err();
        assert!(
            error.len() < 2 * MAX_ERROR_CHARS && error.ends_with("99999]"),
            "{error}"
        );
    }

    #[test]
    fn a_large_number_in_the_input_does_not_take_all_memory() {
        for code in [
            ". as $n | null | .[$n] = 1",
            ". as $n | {} | .a[$n] += 1",
            ". as $n | null | getpath([$n]) |= 1",
            ". as $n | null | setpath([$n]; 1)",
            r#""abc" * ."#,
            r#"reduce range(.) as $_ ("a"; . + .)"#,
            "reduce range(.) as $_ ([1]; . + .)",
        ] {
            let error = results(code, "412345678").unwrap_err();
            assert!(error.contains("would have more than"), "{code}: {error}");
        }
    }

    #[test]
    fn the_limits_on_sizes_keep_small_results() {
        for (code, result) in [
            (". as $n | null | .[$n] = (1, 2)", "[null,null,1] [null,null,2] "),
            ("[range(.)] | .[1] += 5 | (.[] | select(. == 0)) |= 9", "[9,6] "),
            ("[[range(.) | [.]], [], [1 # one\n]]", "[[[0],[1]],[],[1]] "),
            (r#""ab" * ., . * 3"#, "abab 6 "),
        ] {
            assert_eq!(results(code, "2").unwrap(), result, "{code}");
        }
    }

    #[test]
    fn recursion_that_ends_keeps_its_results() {
        let factorial = "def f($n; step): if $n < 2 then 1 else $n * f($n | step; step) end; f(.; . - 1)";
        let paths = "def leaves: if type == \"array\" then .[] | leaves else . end; leaves += 1";

        assert_eq!(results(factorial, "5").unwrap(), "120 ");
        assert_eq!(results(paths, "[1,[2]]").unwrap(), "[2,[3]] ");
    }

    /// A test's thread has a stack of only 2 MiB.
    #[test]
    fn no_input_ends_the_process() {
        let nested = |depth: usize| "[".repeat(depth) + &"]".repeat(depth);

        for depth in [1000, 9000] {
            let input = format!(r#"{{"a":{}}}"#, nested(depth));
            assert_eq!(results(".a", &input).unwrap().trim(), nested(depth));
            assert_eq!(
                results("walk(.) == . and ([..] | length > 0)", &input).unwrap(),
                "true "
            );
        }
        assert!(results(".", &"[".repeat(1 << 20)).is_err());
        assert!(results("fromjson", &format!("\"{}\"", "[".repeat(1 << 20))).is_err());

        let pattern = format!("\"{}a{}\"", "(".repeat(300), ")+".repeat(300));
        assert_eq!(
            results(". as $pattern | \"a\" | test($pattern)", &pattern).unwrap(),
            "true "
        );

        let deep_paths = "reduce range(.) as $_ ([[], []]; map([.])) | . as $paths | {} | delpaths($paths)";
        assert!(results(deep_paths, "20000").unwrap_err().contains("too deep"));
    }

    #[test]
    fn a_long_list_is_searched() {
        let keys: Vec<_> = (0..6000).map(|n| format!("\"k{n}\"")).collect();

        assert_eq!(results(&format!("IN({})", keys.join(",")), r#""k7""#).unwrap(), "true ");
    }
}
