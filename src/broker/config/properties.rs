//! The text of a server.properties as [`Props`]. The reader is [`kt_formats::properties`].

use super::Props;

/// Parses a properties file. As in Java, the last value of a repeated key wins. A malformed escape becomes U+FFFD.
pub fn parse(text: &str) -> Props {
    kt_formats::properties::parse_lossy(text).into_iter().collect()
}

#[cfg(test)]
mod tests {
    use super::parse;

    #[test]
    fn parses_like_java() {
        let props = parse("# c\n a = 1 \nb:two\nc three\nlong=x,\\\n   y\nesc=\\u0041\\n\\=\nempty\na=2\n");
        let got: Vec<_> = props.iter().map(|(k, v)| (k.as_str(), v.as_str())).collect();
        let want = [
            ("a", "2"),
            ("b", "two"),
            ("c", "three"),
            ("empty", ""),
            ("esc", "A\n="),
            ("long", "x,y"),
        ];
        assert_eq!(got, want);
    }
}
