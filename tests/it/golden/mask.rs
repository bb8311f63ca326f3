//! Masks everything that varies from run to run, so that two runs can be compared.

use std::sync::LazyLock;

use fancy_regex::{Captures, Regex};
use kt_tools::DEBUG_BUILD;

use super::scenario::Case;
use crate::support::Outcome;

/// An [`Outcome`] after masking, as it is recorded and compared.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MaskedOutput {
    pub exit: i32,
    pub stdout: String,
    pub stderr: String,
}

static RULES: LazyLock<Vec<(Regex, &str)>> = LazyLock::new(|| {
    [
        // Times: of log lines, of perf-test, and ISO.
        (r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d(:\d\d([.,:]\d{1,3})?Z?)?", "<time>"),
        // Milliseconds since 1970, from 2020 on.
        (r"(?<![\w.])1[6-9]\d{11}(?![\w.])", "<ms>"),
        (
            r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}",
            "<uuid>",
        ),
        (r"\b(console-consumer|perf-consumer)-\d+\b", "$1-<n>"),
        // A random UUID in either alphabet of base64. Its version, variant and padding limit three characters.
        (
            r"(?<![\w./+-])[\w/+-]{8}[Q-T][\w/+-][CGKOSWaeimquy26+-][\w/+-]{10}[AQgw](?![\w./+-])",
            "<id>",
        ),
        // Other ids: 22 characters of base64 that do not look like a word.
        (
            r"(?<![A-Za-z0-9_./-])(?=[a-z_-]*[A-Z0-9])(?=[^a-z]*[a-z])[A-Za-z0-9_-]{22}(?![A-Za-z0-9_./-])",
            "<id>",
        ),
        (r"(?<=clientId=)[\w-]+", "<client>"),
        // When Kafka denies a request, it prints its internal request object. kt broker sends the error's default
        // message.
        (
            r"Request Request\(.*\) needs \w+ permission\.",
            "Cluster authorization failed.",
        ),
        // Object identities of the JVM.
        (r"(?<=\[B@)[0-9a-f]+", "<hash>"),
        (r"after \d+ attempt\(s\)", "after <n> attempt(s)"),
        // Doubles with as many digits as they need: verifiable-producer's rate, e2e-latency's first line.
        (r#"(?<="avg_throughput":)[\d.]+(E-?\d+)?"#, "<n>"),
        (r"(?m)^(\d+)\t\d+\.\d+(E-?\d+)?$", "$1\t<n>"),
        // The offset of the metadata record that last changed a feature.
        (r"(?<= Epoch: )\d+", "<n>"),
        (r"(?<=deadlineMs=|tries=|nextAllowedTryMs=)\d+", "<n>"),
    ]
    .into_iter()
    .map(|(regex, name)| (Regex::new(regex).expect("a valid rule"), name))
    .collect()
});

/// The times of log lines, from log4j and from the JDK's own logger.
static LOG_TIME: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?m)^(\[?)(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}(?=\])|[A-Z][a-z]{2} \d\d, \d{4} [\d:]+ [AP]M)")
        .expect("a regex")
});
static FIGURE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"-?\b\d+(\.\d+)?(E-?\d+)?|NaN|Infinity").expect("a regex"));
/// The two timeout messages of Java's Admin: while waiting for a node, and while waiting for its response.
static DEADLINE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(
        r"Timed out waiting for a node assignment\. Call: (\S+)|Call\(callName=([^,]+), .* timed out at .* attempt\(s\)",
    )
    .expect("a regex")
});
static BLANKS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"[ \t]+").expect("a regex"));
static STACK: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?m)(^\s+at [\w.$/<>]+\(.*\n?|^\s*\.\.\. \d+ (more|common frames omitted)\n?)+").expect("a regex")
});

/// Names for the addresses and directories of one cluster, longest first.
#[derive(Clone, Debug, Default)]
pub struct Placeholders(pub Vec<(String, String)>);

impl Placeholders {
    pub fn mask(&self, text: &str) -> String {
        self.0
            .iter()
            .fold(text.to_owned(), |text, (place, name)| text.replace(place, name))
    }

    /// Replaces names by their values, for command lines.
    pub fn fill(&self, text: &str) -> String {
        self.0.iter().rev().fold(text.to_owned(), |text, (place, name)| {
            if name.starts_with('$') {
                text.replace(name.as_str(), place)
            } else {
                text
            }
        })
    }
}

/// Masks everything that varies in the outcome of a case.
pub fn mask_output(case: &Case, placeholders: &Placeholders, outcome: &Outcome) -> MaskedOutput {
    let side = |bytes: &[u8]| {
        let mut text = placeholders.mask(&String::from_utf8_lossy(bytes).replace("\r\n", "\n"));
        text = STACK.replace_all(&text, "\t(stack)\n").into_owned();
        text = LOG_TIME.replace_all(&text, "$1<time>").into_owned();
        let rules = if case.exact { &[] } else { RULES.as_slice() };
        for (regex, name) in rules {
            text = regex.replace_all(&text, *name).into_owned();
        }
        if case.numbers {
            text = FIGURE.replace_all(&text, figure).into_owned();
        }
        if case.deadline {
            text = DEADLINE.replace_all(&text, "timed out: $1$2").into_owned();
        }
        if case.blanks || case.numbers {
            text = BLANKS.replace_all(&text, " ").into_owned();
        }
        text
    };
    MaskedOutput {
        exit: outcome.exit,
        stdout: side(&outcome.stdout),
        stderr: side(outcome.err().replacen(&format!("{DEBUG_BUILD}\n"), "", 1).as_bytes()),
    }
}

/// Masks a number but keeps its format: the number of decimals.
fn figure(found: &Captures<'_, str>) -> String {
    let decimals = found.get(1).map_or(0, |d| d.as_str().len() - 1);
    if decimals == 0 {
        return "N".to_owned();
    }
    format!("N.{}", "n".repeat(decimals))
}

/// Returns how `ours` differs from Kafka's output, or `None` if it does not.
///
/// The exit code and standard output must be the same, except for exception traces, which `kt` never prints (the
/// exception's own line is compared), and help texts. Of standard error, only the message must match: the first line
/// that is not a log line of Kafka's network client, a stack trace or an exception's class name. `@ errors` compares all.
pub fn difference(case: &Case, kafka: &MaskedOutput, ours: &MaskedOutput) -> Option<String> {
    if kafka.exit != ours.exit {
        return Some(format!(
            "exit {}, Kafka {}; stderr {:?}",
            ours.exit,
            kafka.exit,
            shorten(&ours.stderr)
        ));
    }
    let (theirs, mine) = (lines(case, &kafka.stdout), lines(case, &ours.stdout));
    if theirs != mine {
        let missing = theirs.iter().find(|line| !mine.contains(line));
        let extra = mine.iter().find(|line| !theirs.contains(line));
        return Some(format!(
            "stdout: Kafka has {missing:?}, ours has {extra:?}; stderr {:?}",
            shorten(&ours.stderr)
        ));
    }
    if case.errors && kafka.stderr != ours.stderr {
        return Some(format!(
            "stderr: Kafka has {:?}, ours has {:?}",
            kafka.stderr, ours.stderr
        ));
    }
    if kafka.stderr.is_empty() {
        return message_of(&ours.stderr).map(|message| format!("stderr: Kafka has nothing, ours has {message:?}"));
    }
    let message = message_of(&kafka.stderr)?;
    let is_printed = if case.words {
        let message = sort_words(&message);
        let mut ours = ours.stderr.lines().chain(ours.stdout.lines());
        ours.any(|line| sort_words(line).contains(&message))
    } else {
        let words = |text: &str| BLANKS.replace_all(&text.replace('\n', " "), " ").into_owned();
        words(&format!("{} {}", ours.stderr, ours.stdout)).contains(&words(&message))
    };
    if is_printed {
        return None;
    }
    Some(format!(
        "stderr: Kafka has {message:?}, ours has {:?}",
        shorten(&ours.stderr)
    ))
}

/// Whether two runs of Kafka's tool differ at most in the order of hash tables, and in the warnings of its clients.
pub fn differs_only_by_chance(case: &Case, old: &MaskedOutput, new: &MaskedOutput) -> bool {
    let words = |output: &MaskedOutput| {
        let lines = output.stdout.lines().chain(output.stderr.lines());
        sort_words(&Vec::from_iter(lines.filter(|line| !line.contains("] WARN ["))).join(" "))
    };
    difference(case, old, new).is_none() && words(old) == words(new)
}

/// The part of standard output that is compared. `kt` prints no traces and has its own help texts.
fn lines(case: &Case, text: &str) -> Vec<String> {
    static TRACE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)^(\t\(stack\)|Caused by: .*)\n").expect("a regex"));
    static HELP: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"(?sm)^(>> )?(usage: |Option  ).*").expect("a regex"));
    // How many of these a performance test prints depends only on how fast the machine is.
    static WINDOW: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"(?m)^N records sent, .* ms max latency\.\n").expect("a regex"));
    let text = TRACE.replace_all(text, "");
    let text = if case.numbers {
        WINDOW.replace_all(&text, "")
    } else {
        text
    };
    let text = HELP.replace(&text, "(help)");
    let words = |line: &str| if case.words { sort_words(line) } else { line.to_owned() };
    let mut lines: Vec<String> = text.lines().map(words).collect();
    if case.unordered {
        lines.retain(|line| !line.is_empty());
        lines.sort();
    }
    lines
}

fn sort_words(line: &str) -> String {
    let mut words: Vec<&str> = line
        .split(|c: char| c.is_whitespace() || "[],'\"".contains(c))
        .filter(|word| !word.is_empty())
        .collect();
    words.sort_unstable();
    words.join(" ")
}

fn shorten(text: &str) -> &str {
    text.char_indices().nth(300).map_or(text, |(end, _)| &text[..end])
}

/// The message in Kafka's standard error, without the rest of a log line or an uncaught exception.
fn message_of(stderr: &str) -> Option<String> {
    static DECORATION: LazyLock<[Regex; 4]> = LazyLock::new(|| {
        [
            r"^\[<time>\] (ERROR|FATAL) ?",
            r#"^Exception in thread "[^"]*" "#,
            r"^(Caused by: )?(([a-z]\w*\.)+[A-Z][\w$]*(: |$))+",
            r" \((org\.apache\.)?kafka[\w.$]*\)$",
        ]
        .map(|regex| Regex::new(regex).expect("a regex"))
    });
    // Warnings, and what Kafka's clients log before the tool reports the error itself.
    static NOISE: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"^\[<time>\] (WARN|INFO|ERROR \[(AdminClient|Producer|Consumer) clientId=)").expect("a regex")
    });
    // The exception after such a line.
    static CLASS: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"^([a-z]\w*\.)+[A-Z][\w$]*(: |$)").expect("a regex"));
    let mut logged = false;
    stderr.lines().find_map(|line| {
        let of_log = std::mem::take(&mut logged) && CLASS.is_match(line).unwrap_or(false);
        logged = NOISE.is_match(line).unwrap_or(false);
        let noise = of_log || logged || line.trim().is_empty() || line.starts_with('\t');
        if noise {
            return None;
        }
        let message = DECORATION
            .iter()
            .fold(line.to_owned(), |line, regex| regex.replace(&line, "").into_owned());
        (!message.trim().is_empty()).then_some(message)
    })
}

#[test]
fn varying_parts_are_masked() {
    let outcome = Outcome {
        exit: 0,
        stdout: b"TopicId: pbXNe5mYSM2gz9sFYvaxqg at 127.0.0.1:1234 2026-11-21 10:00:00,123 12.50 ms".to_vec(),
        stderr: Vec::new(),
    };
    let placeholders = Placeholders(vec![("127.0.0.1:1234".to_owned(), "$B".to_owned())]);
    let case = Case {
        numbers: true,
        ..Case::default()
    };
    assert_eq!(
        mask_output(&case, &placeholders, &outcome).stdout,
        "TopicId: <id> at $B <time> N.nn ms"
    );
}

#[test]
fn an_id_is_masked_whichever_characters_it_has() {
    use base64::prelude::{BASE64_STANDARD_NO_PAD, BASE64_URL_SAFE_NO_PAD, Engine};

    let masked = |text: &str| {
        let outcome = Outcome {
            exit: 0,
            stdout: text.into(),
            stderr: Vec::new(),
        };
        mask_output(&Case::default(), &Placeholders::default(), &outcome).stdout
    };
    let mut ids = vec!["6U05VOQLRRG6WH500H/YEA".to_owned()];
    for byte in 0..=u8::MAX {
        let id = uuid::Builder::from_random_bytes([byte; 16]).into_uuid();
        ids.extend([BASE64_STANDARD_NO_PAD.encode(id), BASE64_URL_SAFE_NO_PAD.encode(id)]);
    }
    for id in ids {
        assert_eq!(masked(&format!("g {id} /127.0.0.1")), "g <id> /127.0.0.1");
    }
    for constant in ["AAAAAAAAAAAAAAAAAAAAAA", "NOT_LEADER_OR_FOLLOWER"] {
        assert_eq!(masked(constant), constant);
    }
}

#[test]
fn the_message_is_found_without_its_decoration() {
    let text = "\n[<time>] WARN x\nException in thread \"main\" joptsimple.UnrecognizedOptionException: frob is bad\n";
    assert_eq!(message_of(text).as_deref(), Some("frob is bad"));
    let logged =
        "[<time>] ERROR [AdminClient clientId=<client>] no (org.apache.X)\norg.apache.XException: no\n\t(stack)\n";
    assert_eq!(message_of(logged), None);
    assert_eq!(
        message_of(&format!("{logged}java.lang.YException: yes\n")).as_deref(),
        Some("yes")
    );
}
