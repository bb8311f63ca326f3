//! `file:` URLs, as settings name files with them.

/// Returns the path of a `file:` URL, or `None` for anything else.
pub fn path(url: &str) -> Option<String> {
    let (scheme, path) = url.split_once(':')?;
    if !scheme.eq_ignore_ascii_case("file") {
        return None;
    }
    let path = match path.strip_prefix("//localhost/") {
        Some(_) => &path["//localhost".len()..],
        None => path.strip_prefix("//").unwrap_or(path),
    };
    Some(
        percent_encoding::percent_decode_str(path)
            .decode_utf8_lossy()
            .into_owned(),
    )
}
