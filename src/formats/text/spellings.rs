//! The ways in which editors save the same text, for the tests of every reader.

/// Returns the bytes of `text` in each encoding with each line end, and a name for them.
pub fn of(text: &str) -> Vec<(String, Vec<u8>)> {
    let mut all = Vec::new();
    for end in ["\n", "\r\n", "\r"] {
        let plain = text.replace('\n', end);
        let marked = format!("\u{feff}{plain}");
        let utf16 = |bytes: fn(u16) -> [u8; 2]| marked.encode_utf16().flat_map(bytes).collect();
        let encoded = [
            ("UTF-8", plain.into_bytes()),
            ("UTF-8 with a mark", marked.clone().into_bytes()),
            ("UTF-16LE", utf16(u16::to_le_bytes)),
            ("UTF-16BE", utf16(u16::to_be_bytes)),
        ];
        all.extend(encoded.map(|(name, bytes)| (format!("{name}, {end:?}"), bytes)));
    }
    all
}

/// Returns short texts, the same on every run, of characters whose bytes look like line ends and marks.
pub fn texts(count: usize) -> impl Iterator<Item = String> {
    use rand::{RngExt, SeedableRng};
    let alphabet: Vec<char> = "\n\n\n aZ,\"{äÿþ€\u{a0d}\u{d0a}\u{fffd}😀".chars().collect();
    let mut random = rand::rngs::StdRng::seed_from_u64(1);
    let mut next = move || alphabet[random.random_range(0..alphabet.len())];
    (0..count).map(move |n| (0..n % 40).map(|_| next()).collect())
}
