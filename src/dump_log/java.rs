//! Java behaviour that shows in the output.

/// Normalizes a path like `java.io.File`: no doubled and no trailing slashes.
pub(super) fn normalize(path: &str) -> String {
    let mut out = String::with_capacity(path.len());
    for c in path.chars() {
        if c != '/' || !out.ends_with('/') {
            out.push(c);
        }
    }
    if out.len() > 1 && out.ends_with('/') {
        out.pop();
    }
    out
}

/// `File.getAbsolutePath`: prepends the working directory and resolves nothing.
pub(super) fn absolute(path: &str) -> String {
    if path.starts_with('/') {
        return path.to_owned();
    }
    let dir = std::env::current_dir()
        .map(|d| d.display().to_string())
        .unwrap_or_default();
    if path.is_empty() {
        dir
    } else {
        normalize(&format!("{dir}/{path}"))
    }
}

/// `String.split(",")`: drops trailing empty words, even if no others remain. Text without a comma is one word.
pub fn split_commas(list: &str) -> Vec<String> {
    let mut words: Vec<String> = list.split(',').map(str::to_owned).collect();
    while list.contains(',') && words.last().is_some_and(String::is_empty) {
        words.pop();
    }
    words
}

/// `Long.parseLong`.
pub(super) fn parse_long(text: &str) -> Option<i64> {
    match text.strip_prefix('+') {
        Some(rest) if rest.starts_with(['+', '-']) => None,
        Some(rest) => rest.parse().ok(),
        None => text.parse().ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_lists_and_numbers_parse_as_in_java() {
        assert_eq!(normalize("a//b/"), "a/b");
        assert_eq!(normalize("/"), "/");
        assert_eq!(absolute("/x/y"), "/x/y");
        assert_eq!(split_commas("a, b,,"), ["a", " b"]);
        assert_eq!(split_commas(""), [""]);
        assert_eq!(split_commas(",a"), ["", "a"]);
        assert_eq!(
            (parse_long("+5"), parse_long("+-5"), parse_long("5x")),
            (Some(5), None, None)
        );
    }
}
