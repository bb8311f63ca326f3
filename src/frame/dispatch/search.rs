//! `kt help WORDS`: searches the manual, which is built into the binary.

use std::sync::OnceLock;

use super::line::{Meaning, meaning};
use super::markdown::{self, Block};
use super::tokens::{self, Token};
use super::tree;
use crate::{CliError, CliResult, Ui};

/// The name and the Markdown of each page. The binary sets them, so that a change to the manual does not rebuild this crate.
pub static PAGES: OnceLock<&[(&str, &str)]> = OnceLock::new();

const SHOWN_SECTIONS: usize = 6;
/// The width of the results in a pipe, and the widest that prose gets on a terminal.
const PIPE_WIDTH: usize = 80;
const MAX_WIDTH: usize = 120;
/// The pages of the nine tools.
const TOOLS: &str = "tools/";
/// A section of a tool's page comes first if it has at least this share of the best score.
const TOOL_SHARE: f64 = 0.6;
/// A word in a heading counts as much as this many in the text.
const HEADING_WEIGHT: usize = 4;
const OPTIONS_OF_HELP: &[&str] = &["--all", "--help", "--json", "--version"];
const STOP_WORDS: &[&str] = &[
    "a", "an", "apache", "can", "do", "for", "how", "i", "in", "is", "kafka", "of", "the", "to", "with",
];

struct Section {
    page: &'static str,
    title: String,
    heading: String,
    blocks: Vec<Block>,
}

impl Section {
    /// Its prose, and each row of a table as a sentence.
    fn sentences(&self) -> Vec<String> {
        let mut sentences = Vec::new();

        for block in &self.blocks {
            match block {
                Block::Paragraph(text) | Block::Item { text, .. } => sentences.extend(split_sentences(text)),
                Block::Table(rows) => sentences.extend(rows.iter().skip(1).map(|row| row.join(": "))),
                Block::Heading(_) | Block::Code(_) => {}
            }
        }
        sentences
    }

    fn code(&self) -> impl Iterator<Item = &str> {
        self.blocks.iter().filter_map(|block| match block {
            Block::Code(text) => Some(text.as_str()),
            _ => None,
        })
    }

    /// The first sentence that has the most of the wanted terms. A section without prose has a command instead.
    fn excerpt(&self, wanted: &[String]) -> Option<String> {
        let mut candidates = self.sentences();
        if candidates.is_empty() {
            let lines = self
                .code()
                .flat_map(str::lines)
                .map(|line| line.trim_start_matches("$ "));
            candidates.extend(lines.filter(|line| line.starts_with("kt ")).map(str::to_owned));
        }

        let best = candidates.into_iter().rev().max_by_key(|sentence| {
            let found: Vec<String> = terms(sentence).collect();
            let matches = wanted.iter().filter(|term| found.contains(term)).count();

            // A sentence that ends with a colon leads to an example, which the results do not show.
            (matches, !sentence.ends_with(':'))
        })?;

        Some(match best.strip_suffix(':') {
            Some(sentence) => format!("{sentence}."),
            None => best,
        })
    }
}

/// A sentence may begin with a command, in lower case, so only the full stop marks its end. The manual has no "e.g.".
fn split_sentences(text: &str) -> impl Iterator<Item = String> {
    text.split_inclusive(". ").map(|sentence| sentence.trim().to_owned())
}

/// Whether the words after `kt help` are something other than the name of a command.
pub(super) fn is_query(words: &[String]) -> bool {
    if words.first().is_some_and(|first| first == "--search") {
        return true;
    }
    if let Some(option) = words.iter().find(|word| word.starts_with('-')) {
        // `kt help --from-beginning` asks about that option, but `kt help --all` and `kt help topics -v` do not.
        return words.len() == 1
            && option.starts_with("--")
            && !OPTIONS_OF_HELP.contains(&option.as_str())
            && tokens::find(&[&tree::global_options()], option).is_none();
    }

    let asking = [words, &["--help".to_owned()]].concat();
    match meaning(&asking) {
        Ok(Meaning::Command(line)) => line.tokens.iter().any(|token| matches!(token, Token::Word(_))),
        Ok(_) => false,
        Err(_) => true,
    }
}

/// Prints the page that the words name, or else the sections that match them best.
pub(super) fn run(ui: &mut Ui, words: &[String]) -> CliResult {
    let pages = PAGES.get().copied().unwrap_or_default();
    let query = words.join(" ");
    let query = query.trim_start_matches("--search").trim();

    let width = ui.screen_width().map_or(PIPE_WIDTH, |width| width.min(MAX_WIDTH));

    if let Some((_, text)) = pages.iter().find(|(name, _)| *name == query) {
        return ui.paged(|ui| print_page(ui, text, width));
    }

    let wanted: Vec<String> = terms(query).collect();
    let sections: Vec<Section> = pages.iter().flat_map(|(name, text)| sections(name, text)).collect();
    let found = rank(&sections, &wanted);
    let Some(best) = found.first() else {
        return Err(CliError::usage(format!(
            "no command and no page of the manual matches '{query}'; see 'kt help --all'"
        )));
    };

    for section in found.iter().take(SHOWN_SECTIONS) {
        let heading = markdown::wrapped("", &format!("{}: {}", section.page, section.heading), width);
        let excerpt = section.excerpt(&wanted);
        let excerpt = excerpt.map(|text| markdown::wrapped("    ", &text, width));

        writeln!(ui.out(), "{heading}{}", excerpt.unwrap_or_default())?;
    }
    Ok(writeln!(ui.out(), "To read a page: kt help {}", best.page)?)
}

/// A pipe gets the Markdown, which other programs can render.
fn print_page(ui: &mut Ui, text: &str, width: usize) -> CliResult {
    if ui.out_is_terminal() {
        return Ok(write!(ui.out(), "{}", markdown::page(&markdown::blocks(text), width))?);
    }

    for line in text.lines().filter(|line| !line.starts_with("<!--")) {
        writeln!(ui.out(), "{line}")?;
    }
    Ok(())
}

/// The page of the manual for a command such as `topics create`. Only the main tools have one.
pub(super) fn page_of(command: &str) -> Option<&'static str> {
    let tool = match command.split(' ').next()? {
        "consume" => "console-consumer",
        "groups" => "consumer-groups",
        "produce" => "console-producer",
        noun => noun,
    };

    let mut names = PAGES.get()?.iter().map(|(name, _)| *name);
    names.find(|name| name.strip_prefix(TOOLS) == Some(tool))
}

/// Each heading with the name of its page, in the order of the pages.
pub(super) fn headings() -> impl Iterator<Item = (&'static str, String)> {
    let pages = PAGES.get().copied().unwrap_or_default();

    pages
        .iter()
        .flat_map(|(name, text)| sections(name, text))
        .map(|section| (section.page, section.heading))
}

fn sections(page: &'static str, text: &str) -> Vec<Section> {
    let mut sections: Vec<Section> = Vec::new();

    for block in markdown::blocks(text) {
        if let Block::Heading(heading) = block {
            sections.push(Section {
                page,
                title: sections.first().map_or(&heading, |first| &first.title).clone(),
                heading,
                blocks: Vec::new(),
            });
        } else if let Some(section) = sections.last_mut() {
            section.blocks.push(block);
        }
    }
    sections
}

/// The stems of the words in a text.
pub(super) fn terms(text: &str) -> impl Iterator<Item = String> {
    let stemmer = frostem::Stemmer::new(frostem::Algorithm::English);

    text.split(|letter: char| !letter.is_alphanumeric())
        .map(str::to_lowercase)
        .filter(|word| !word.is_empty() && !STOP_WORDS.contains(&word.as_str()))
        .map(move |word| stemmer.stem(&word).into_owned())
}

/// The matching sections, ranked by Okapi BM25 with its usual parameters. Good matches on the tools' pages come first.
fn rank<'a>(sections: &'a [Section], wanted: &[String]) -> Vec<&'a Section> {
    const SATURATION: f64 = 1.2;
    const LENGTH_WEIGHT: f64 = 0.75;

    let terms_of = |section: &Section| -> Vec<String> {
        let sentences = section.sentences();
        let headings = [&section.heading; HEADING_WEIGHT].into_iter().chain([&section.title]);

        let prose = headings.chain(&sentences).map(String::as_str);
        prose.chain(section.code()).flat_map(terms).collect()
    };
    let documents: Vec<_> = sections.iter().map(terms_of).collect();
    let total = documents.len() as f64;
    let mean_length = documents.iter().map(Vec::len).sum::<usize>() as f64 / total;

    let mut scored: Vec<_> = sections.iter().map(|section| (0.0, section)).collect();
    for term in wanted {
        let with_term = documents.iter().filter(|document| document.contains(term)).count() as f64;
        let rarity = ((total + 1.0) / (with_term + 0.5)).ln();

        for (document, (score, _)) in documents.iter().zip(&mut scored) {
            let count = document.iter().filter(|found| *found == term).count() as f64;
            let length = 1.0 - LENGTH_WEIGHT + LENGTH_WEIGHT * document.len() as f64 / mean_length;
            *score += rarity * count / (count + SATURATION * length);
        }
    }

    scored.retain(|(score, _)| *score > 0.0);
    scored.sort_by(|a, b| f64::total_cmp(&b.0, &a.0));

    let best = scored.first().map_or(0.0, |(score, _)| *score);
    scored.sort_by_key(|(score, section)| !(section.page.starts_with(TOOLS) && *score >= TOOL_SHARE * best));

    // Errors refer to a section by its whole heading, as in `kt help harms`.
    let is_named = |section: &Section| terms(&section.heading).eq(wanted.iter().cloned());
    if scored.iter().filter(|(_, section)| is_named(section)).count() == 1 {
        scored.sort_by_key(|(_, section)| !is_named(section));
    }
    scored.into_iter().map(|(_, section)| section).collect()
}
