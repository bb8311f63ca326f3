//! Commands ask the dialect for a named difference.

use std::fs;

/// The compiler cannot check this, because `Ui::invocation` is public.
#[test]
fn no_command_asks_how_it_was_called() {
    let root = crate::support::root().join("src");
    let mut paths = Vec::from(
        [
            "frame/cluster",
            "frame/process",
            "frame/records",
            "frame/server",
            "frame/definition.rs",
            "tools",
            "extras/commands",
        ]
        .map(|d| root.join(d)),
    );
    let mut asking = Vec::new();
    while let Some(path) = paths.pop() {
        assert!(path.exists(), "{}", path.display());
        if path.is_dir() {
            paths.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path.extension().is_some_and(|e| e == "rs") && !path.ends_with("tests.rs") {
            let text = fs::read_to_string(&path).unwrap();
            let code = text.lines().take_while(|line| *line != "mod tests {");
            let questions = ["Invocation", ".invocation", "worded(true", "worded(false"];
            let found = code.filter(|line| questions.iter().any(|q| line.contains(q)));
            asking.extend(found.map(|line| format!("{}: {}", path.display(), line.trim())));
        }
    }
    assert!(
        asking.is_empty(),
        "use ui::voice or ask the dialect instead: {asking:#?}"
    );
}
