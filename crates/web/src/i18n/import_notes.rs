//! Translates the notes of an import. The importer words them in English, and the `import-why-` messages repeat those words.

use super::Locale;

/// Each message's key and English text.
fn messages() -> impl Iterator<Item = (&'static str, &'static str)> {
    let lines = (Locale::english().0.source)().lines();
    lines
        .filter(|line| line.starts_with("import-why-"))
        .filter_map(|line| line.split_once(" = "))
}

impl Locale {
    /// A warning or a reason of an import. One that quotes a file's own error stays English.
    pub(crate) fn import_note(self, note: &str) -> String {
        let translated = (self.tag() != "en").then(|| self.translate_note(note));
        translated.flatten().unwrap_or_else(|| note.to_owned())
    }

    fn translate_note(self, note: &str) -> Option<String> {
        if let Some((count, what)) = note
            .split_once(" post")
            .filter(|(count, _)| count.parse::<u64>().is_ok())
        {
            let what = self.translate_note(what.split_once(' ')?.1)?;
            return Some(self.with("import-count", &[what, count.to_owned()]));
        }
        if let Some(why) = note.strip_prefix("held back: ") {
            return Some(self.x("import-held-why", &self.import_note(why)));
        }
        messages().find_map(|(key, english)| {
            let (start, end) = english.split_once("{ $x }").unwrap_or((english, ""));
            let name = note.strip_prefix(start)?.strip_suffix(end)?;
            (name.is_empty() || !end.is_empty()).then(|| self.x(key, name))
        })
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::*;

    fn sources(folder: &Path) -> String {
        let paths = fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().path());
        paths
            .map(|path| fs::read_to_string(&path).unwrap_or_else(|_| sources(&path)))
            .collect()
    }

    #[test]
    fn every_message_repeats_the_importers_words() {
        let importer = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../import/src"));
        for (key, english) in messages() {
            assert!(
                english.split("{ $x }").all(|part| importer.contains(part)),
                "{key}"
            );
        }
    }

    #[test]
    fn counts_and_names_survive_and_unknown_notes_stay() {
        let german = Locale::of("de").unwrap();
        assert_eq!(
            german.import_note("12 posts held back: the field `secret` may limit who can read it"),
            "zurückgehalten: das Feld „secret“ könnte einschränken, wer ihn lesen darf (Beiträge: 12)"
        );
        assert_eq!(
            german.import_note("1 post skipped: empty"),
            "übersprungen: leer (Beiträge: 1)"
        );
        assert_eq!(german.import_note("it is empty, too"), "it is empty, too");
    }
}
