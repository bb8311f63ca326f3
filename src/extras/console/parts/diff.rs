//! How two texts differ, line by line. JSON gets a line for each value.

use kt_formats::printable;
use maud::{Html, html};
use similar::{ChangeTag, TextDiff};

use super::bytes::spread;

/// `None` if they are equal.
pub fn diff(name: &str, old: &str, new: &str) -> Option<Html> {
    let (old, new) = (spread(old), spread(new));
    let diff = TextDiff::configure()
        .timeout(std::time::Duration::from_secs(1))
        .diff_lines(&old, &new);
    let hunks = Some(diff.grouped_ops(4)).filter(|hunks| !hunks.is_empty())?;
    Some(html! {
        pre.block.diff tabindex="0" role="group" aria-label=(name) {
            @for (n, hunk) in hunks.iter().enumerate() {
                @if n > 0 { span.dim { "  …\n" } }
                @for change in hunk.iter().flat_map(|op| diff.iter_changes(op)) {
                    @let line = printable::text(change.value());
                    @match change.tag() {
                        ChangeTag::Delete => del { "- " (line) },
                        ChangeTag::Insert => ins { "+ " (line) },
                        ChangeTag::Equal => span { "  " (line) },
                    }
                }
            }
        }
    })
}
