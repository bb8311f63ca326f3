//! The names that argparse4j suggests after an unknown one (`Did you mean:`).

/// Returns those of `names` that are most similar to `word`, sorted, or none if all differ too much.
pub fn similar(word: &str, names: impl Iterator<Item = String>) -> Vec<String> {
    let body = |name: &str| name.trim_start_matches('-').to_owned();
    let word = body(word);
    let rated = names.map(|name| {
        let known = body(&name);
        let distance = if known.starts_with(&word) {
            0
        } else {
            distance(&word, &known)
        };
        (distance, name)
    });
    let mut rated: Vec<(usize, String)> = rated.collect();
    rated.sort();
    let best = rated.first().map_or(0, |(distance, _)| *distance);
    let chosen = rated
        .into_iter()
        .filter(|(distance, _)| *distance == best && best < TOO_FAR);
    chosen.map(|(_, name)| name).collect()
}

const TOO_FAR: usize = 7;

/// Damerau-Levenshtein distance with the weights of `git`: letters may be swapped for free, and it is cheaper to add a
/// letter (1) than to change (2) or drop one (4).
fn distance(from: &str, to: &str) -> usize {
    let (from, to): (Vec<char>, Vec<char>) = (from.chars().collect(), to.chars().collect());
    let (mut earlier, mut last) = (Vec::new(), (0..=to.len()).collect::<Vec<usize>>());
    for i in 1..=from.len() {
        let mut row = vec![i; to.len() + 1];
        for j in 1..=to.len() {
            let same = from[i - 1] == to[j - 1];
            row[j] = (last[j - 1] + if same { 0 } else { 2 })
                .min(last[j] + 4)
                .min(row[j - 1] + 1);
            if !same && i > 1 && j > 1 && from[i - 2] == to[j - 1] && from[i - 1] == to[j - 2] {
                row[j] = row[j].min(earlier[j - 2]);
            }
        }
        earlier = std::mem::replace(&mut last, row);
    }
    last[to.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_most_similar_names_are_suggested() {
        let suggest = |word: &str| similar(word, ["--topic", "--partition", "--id"].map(String::from).into_iter());
        assert_eq!(suggest("--topics"), ["--topic"]);
        assert_eq!(suggest("--tpoic=5"), Vec::<String>::new());
        assert_eq!(suggest("--tpoic"), ["--topic"]);
        assert_eq!(suggest("--frobnicate"), Vec::<String>::new());
    }
}
