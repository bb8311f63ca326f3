//! `kt ui` over HTTP. tests/console has the journeys in a browser.

mod apache_kafka;
mod details;
mod every_front;
mod guards;
mod moves;
#[cfg(feature = "sql")]
mod query;
mod records;
mod refusals;
mod same;
mod stale;
mod team;
mod team_check;
mod team_config;
mod team_login;
#[cfg(feature = "schemas")]
mod team_masks;
mod verdicts;

use fancy_regex::Regex;
use serde_json::Value;

use crate::support::http::{Answer, ask_with};
use crate::support::running::{Event, Running};
use crate::support::user::{LIMIT, User};

struct Console {
    process: Running,
    url: String,
    token: String,
    /// The path of the cluster's pages.
    root: String,
}

impl Console {
    /// `line` runs a `kt` that prints `ui.url`. Also returns the lines before that.
    fn start(user: &User, line: &str, cluster: &str) -> (Self, Vec<String>) {
        let mut process = user.start(line);
        let (event, mut lines) = process.until(LIMIT, |line| line.starts_with("ui.url="));
        assert_eq!(event, Event::Line, "{lines:?}");
        let last = lines.pop().expect("a line");
        let (url, token) = last["ui.url=".len()..].split_once("/?token=").expect("a token");
        let (url, token, root) = (url.to_owned(), token.to_owned(), format!("/c/{cluster}"));
        (
            Self {
                process,
                url,
                token,
                root,
            },
            lines,
        )
    }

    fn of(user: &User, options: &str) -> Self {
        Self::start(user, &format!("kt ui --port 0 {options}"), "cluster").0
    }

    /// A page says within 2 s that its cluster does not answer, which a busy machine can cause, too.
    fn ask(&self, method: &str, page: &str, form: &str) -> Answer {
        let (request, login) = (
            format!("{method} {}/{page}", self.root),
            format!("Authorization: Bearer {}\r\n", self.token),
        );
        let tries = (0..30).map(|_| ask_with(&self.url, &request, &login, form).expect("an answer"));
        { tries }
            .find(|answer| answer.status != 503)
            .unwrap_or_else(|| panic!("{request}: the cluster is away"))
    }

    #[track_caller]
    fn page(&self, page: &str) -> String {
        let answer = self.ask("GET", page, "");
        assert_eq!(answer.status, 200, "{page}: {}", text(&answer));
        text(&answer)
    }

    #[track_caller]
    fn json(&self, page: &str) -> Value {
        let joint = if page.contains('?') { '&' } else { '?' };
        serde_json::from_str(&self.page(&format!("{page}{joint}format=json"))).expect("JSON")
    }

    /// Returns the status and the page.
    fn post(&self, page: &str, form: &str) -> (u16, String) {
        let answer = self.ask("POST", page, form);
        (answer.status, text(&answer))
    }

    /// Plans a change and applies it. Returns the page of its plan.
    #[track_caller]
    fn change(&self, page: &str, form: &str) -> String {
        let (_, planned) = self.post(page, form);
        let (status, applied) = self.post(page, &plan(&planned));

        assert!(matches!(status, 200 | 303), "{page}: {applied}");
        planned
    }
}

fn text(answer: &Answer) -> String {
    String::from_utf8_lossy(&answer.body).into_owned()
}

/// The first group of each match.
fn all(pattern: &str, text: &str) -> Vec<String> {
    let regex = Regex::new(pattern).expect("a regex");
    regex
        .captures_iter(text)
        .map(|found| found.expect("a match")[1].to_owned())
        .collect()
}

/// The command that a page shows.
#[track_caller]
fn command(page: &str) -> String {
    let shown = all(r#"(?s)as a command"><code>(.*?)</code>"#, page)
        .pop()
        .unwrap_or_else(|| panic!("{page}"));
    shown
        .replace("&quot;", "\"")
        .replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&amp;", "&")
}

/// The form that applies the plan on a page.
#[track_caller]
fn plan(page: &str) -> String {
    format!(
        "plan={}",
        all(r#"name="plan" value="(\w+)""#, page)
            .pop()
            .unwrap_or_else(|| panic!("{page}"))
    )
}
