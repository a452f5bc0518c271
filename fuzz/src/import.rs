//! Fuzz target for imported feeds and archives.

use ourspace_node::{
    blog::articles::{self, Article, ArticleFile},
    publishing::{
        compose,
        import::{Source, preview},
        polls,
    },
};
use ourspace_protocol::{account::Account, feed::check};

/// A fixed current time.
const NOW: u64 = 1_764_000_000_000;

/// A feed or archive. Every imported item must pass validation.
pub fn import(mut bytes: &[u8]) {
    let account = Account([0x42; 20]);
    let source = Source::Pipe(&mut bytes);
    if let Ok(items) = preview((account, NOW), source, &std::env::temp_dir()) {
        for item in &items {
            assert_eq!(check::item(item), Ok(()), "an item came past the check");
        }
    }
}

/// Another service's archive, without the checksums that would stop a mutation early. The files are
/// separated by form feeds, and each starts with a line that names it.
pub fn archive(bytes: &[u8]) {
    let mut tar = tar::Builder::new(Vec::new());
    for file in bytes.split(|byte| *byte == 0x0c).take(16) {
        let mut parts = file.splitn(2, |byte| *byte == b'\n');
        let name = parts.next().unwrap_or_default();
        let content = parts.next().unwrap_or_default();
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        if tar
            .append_data(&mut header, &*String::from_utf8_lossy(name), content)
            .is_err()
        {
            return;
        }
    }
    import(&tar.into_inner().unwrap_or_default());
}

/// The typed text of a short post, and the published text of one that is edited.
pub fn short_text(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    for typed in [compose::as_typed(&text), text.into_owned()] {
        if let Ok(item) = compose::preview(typed, NOW) {
            let is_valid = check::forms::is_text_char;
            assert!(item.text.chars().all(is_valid));
            assert!(!compose::as_typed(&item.text).is_empty());
        }
    }
}

/// An article's file, and a remote item with this text and extension fields.
pub fn article(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes).into_owned();
    let body = ArticleFile::parse(bytes).map_or_else(|_| text.clone(), |file| file.content.text);
    let Ok(mut item) = compose::preview(body, NOW) else {
        return;
    };
    item.title = Some("Title".to_owned());
    item.more = ["article", "poll"]
        .map(|name| (name.to_owned(), text.clone()))
        .into();
    let html = articles::render(&item);
    let fields = Article::of(&item).unwrap_or_default();
    assert_eq!(html.matches('<').count(), html.matches('>').count());
    assert!(!html.contains("<script") && !fields.slug.contains(['/', '.']));
    assert!(fields.teaser(&item).len() <= 1_000 && item.text.starts_with(polls::question(&item)));
}
