//! Collects the head of an HTML page from a stream, without its scripts, styles and comments.

use encoding_rs::{Encoding, UTF_8};
use ourspace_text::{
    charset,
    html::{self, Token},
};

/// The most bytes that are kept.
const MAX_KEPT: usize = 1 << 20;
/// The starts and ends of what is skipped. Each end has at most eight bytes.
const SKIPPED: [(&[u8], &[u8]); 3] = [
    (b"<script", b"</script"),
    (b"<style", b"</style"),
    (b"<!--", b"-->"),
];
const ENDS: [&[u8]; 3] = [b"</head>", b"<body>", b"<body "];

/// The part of a page that has been read.
#[derive(Debug, Default)]
pub(super) struct PageHead {
    kept: Vec<u8>,
    /// The last eight bytes, in lowercase.
    recent: u64,
    /// The end of what is being skipped.
    skip_until: Option<&'static [u8]>,
}

impl PageHead {
    /// Reads a chunk, and returns whether more is needed.
    pub(super) fn read(&mut self, chunk: &[u8]) -> bool {
        for &byte in chunk {
            self.recent = self.recent << 8 | u64::from(byte.to_ascii_lowercase());
            let recent = self.recent.to_be_bytes();
            if let Some(end) = self.skip_until {
                self.skip_until = Some(end).filter(|end| !recent.ends_with(end));
                continue;
            }
            self.kept.push(byte);
            if let Some((start, end)) = SKIPPED.iter().find(|(start, _)| recent.ends_with(start)) {
                self.kept
                    .truncate(self.kept.len().saturating_sub(start.len()));
                self.skip_until = Some(end);
            } else if self.kept.len() >= MAX_KEPT || ENDS.iter().any(|end| recent.ends_with(end)) {
                return false;
            }
        }
        true
    }

    /// The text, in the encoding of its byte order mark, of the response's `charset` or of a `meta` element.
    /// Without any, the encoding is guessed. `None` if the declared one is unknown, and the page is not UTF-8.
    pub(super) fn decode(&self, charset: Option<&str>) -> Option<String> {
        if let Some((encoding, _)) = Encoding::for_bom(&self.kept) {
            return Some(encoding.decode(&self.kept).0.into_owned());
        }
        let known = |label: &str| Encoding::for_label_no_replacement(label.as_bytes());
        let meta = meta_charset(&String::from_utf8_lossy(&self.kept));
        // A `meta` element that can be read as ASCII is not in UTF-16, whatever it says.
        let own = meta
            .as_deref()
            .and_then(known)
            .map(Encoding::output_encoding);
        let declared = charset.and_then(known).or(own);
        let is_unknown = declared.is_none() && (charset.is_some() || meta.is_some());
        if is_unknown && str::from_utf8(&self.kept).is_err() {
            return None;
        }
        let declared = declared.filter(|one| *one != UTF_8).or(own);
        Some(
            charset::detect(&self.kept, declared, None)
                .decode(&self.kept)
                .0
                .into_owned(),
        )
    }
}

/// The label of `<meta charset>`, or of `<meta http-equiv="content-type">`.
fn meta_charset(page: &str) -> Option<String> {
    html::tokens(page).find_map(|(token, _)| match token {
        Token::Start(tag) if tag.name == "meta" => {
            let content = tag.get("http-equiv").and(tag.get("content"));
            let content = content.unwrap_or_default().to_ascii_lowercase();
            let parameter = content.split_once("charset=").map(|(_, label)| label);
            let label = tag.get("charset").or(parameter)?;
            Some(label.trim_matches(['"', '\'', ';', ' ']).to_owned())
        }
        _ => None,
    })
}

#[cfg(test)]
mod tests {
    use encoding_rs::{SHIFT_JIS, WINDOWS_1251};

    use super::*;

    fn decoded(page: &[u8], charset: Option<&str>) -> Option<String> {
        let mut head = PageHead::default();
        page.chunks(3).all(|chunk| head.read(chunk));
        head.decode(charset)
    }

    #[test]
    fn reading_skips_scripts_and_stops_at_the_end_of_the_head() {
        let page = b"<SCRIPT>'</head>'</Script><!-- <body> ---><title>A</title></head>B";
        assert_eq!(decoded(page, None).unwrap(), "><title>A</title></head>");
    }

    #[test]
    fn the_declared_encoding_is_used() {
        let japanese = "<meta http-equiv=Content-Type content='text/html; charset=Shift_JIS'>庭";
        assert_eq!(
            decoded(&SHIFT_JIS.encode(japanese).0, None).unwrap(),
            japanese
        );
        let russian = "<meta charset=latin1>Дуб";
        let bytes = WINDOWS_1251.encode(russian).0;
        assert_eq!(decoded(&bytes, Some("windows-1251")).unwrap(), russian);
        assert_eq!(decoded(b"\xff\xfe\xe4\0", Some("utf-8")).unwrap(), "ä");
        assert_eq!(decoded(b"Gr\xf6\xdfe", None).unwrap(), "Größe");
        assert_eq!(decoded(b"Gr\xf6\xdfe", Some("x-unknown")), None);
        assert_eq!(
            decoded("Größe".as_bytes(), Some("x-unknown")).unwrap(),
            "Größe"
        );
    }
}
