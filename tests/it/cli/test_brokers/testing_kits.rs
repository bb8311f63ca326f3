//! The kits in `src/testing`. `src/testing/run` runs their own tests, which need other languages.

use std::path::{Path, PathBuf};

use crate::support::root;

/// The code blocks of a Markdown file that are in one of the kits' languages.
fn examples(readme: &str) -> Vec<&str> {
    let blocks = readme.split("\n```").skip(1).step_by(2);
    blocks
        .filter_map(|block| block.split_once('\n'))
        .filter(|(language, _)| ["python", "js", "go", "java"].contains(language))
        .map(|(_, code)| code)
        .collect()
}

fn files_below(dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(dir).unwrap_or_else(|e| panic!("{}: {e}", dir.display()));
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths
        .flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] })
        .collect()
}

#[test]
fn every_example_in_a_readme_is_part_of_a_test() {
    for (kit, tests) in [
        ("python", "tests"),
        ("node", "test"),
        ("go", "examples"),
        ("java", "src/test"),
    ] {
        let dir = root().join("src/testing").join(kit);
        let readme = std::fs::read_to_string(dir.join("README.md")).expect("a README");
        let tests: String = files_below(&dir.join(tests))
            .iter()
            .filter_map(|file| std::fs::read_to_string(file).ok())
            .collect();
        let examples = examples(&readme);
        assert!(examples.len() >= 3, "{kit}");
        for paragraph in examples.iter().flat_map(|code| code.split("\n\n")) {
            assert!(tests.contains(paragraph.trim_end()), "{kit}: no test has\n{paragraph}");
        }
    }
}
