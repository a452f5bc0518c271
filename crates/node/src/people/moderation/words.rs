//! Matches a muted word against text, in scripts with and without spaces between words.

/// Whether a text contains a lowercase word, not counting parts of longer words.
pub(crate) fn has(text: &str, word: &str) -> bool {
    let text = text.to_lowercase();
    let (Some(first), Some(last)) = (word.chars().next(), word.chars().next_back()) else {
        return false;
    };
    let joined = |edge: char, next: Option<char>| is_spaced(edge) && next.is_some_and(is_spaced);
    text.match_indices(word).any(|(at, _)| {
        let (before, rest) = text.split_at(at);
        let after = rest.get(word.len()..).unwrap_or_default();
        let begins = !joined(first, before.chars().next_back()) || is_article(before);
        begins && !joined(last, after.chars().next())
    })
}

/// Whether `c` is a letter or digit of a script that separates words with spaces. Chinese,
/// Japanese, Thai and some others do not, and Korean attaches particles to the preceding word.
fn is_spaced(c: char) -> bool {
    let without = [
        '\u{e00}'..='\u{eff}',
        '\u{1000}'..='\u{11ff}',
        '\u{1780}'..='\u{17ff}',
        '\u{3040}'..='\u{318f}',
        '\u{3400}'..='\u{9fff}',
        '\u{ac00}'..='\u{d7af}',
        '\u{f900}'..='\u{faff}',
        '\u{20000}'..='\u{3ffff}',
    ];
    c.is_alphanumeric() && !without.iter().any(|range| range.contains(&c))
}

/// Whether `text` ends with an Arabic prefix that attaches to the next word: "the", "and", "for".
fn is_article(text: &str) -> bool {
    const ARTICLES: [&str; 9] = ["ال", "و", "وال", "ب", "بال", "ل", "لل", "ف", "ك"];
    let mut parts = text.rsplit(|c: char| !c.is_alphanumeric());
    parts.next().is_some_and(|last| ARTICLES.contains(&last))
}

#[cfg(test)]
mod tests {
    use super::has;

    #[test]
    fn muted_words_match_on_word_boundaries() {
        for (text, word, expected) in [
            ("No SPOILERS, please", "spoilers", true),
            ("No spoilers", "spoiler", false),
            ("#spoiler", "spoiler", true),
            ("Straße", "straße", true),
            ("the cat; concat", "cat", true),
            ("concat", "cat", false),
            ("anything", "", false),
            ("没有剧透的评论", "剧透", true),
            ("boo🎃", "🎃", true),
            ("스포일러를 조심", "스포일러", true),
            ("شاهدت الفيلم والرواية", "رواية", true),
            ("شاهدت الفيلم والرواية", "لم", false),
        ] {
            assert_eq!(has(text, word), expected, "{text}");
        }
    }
}
