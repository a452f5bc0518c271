//! Domain and ENS names for accounts, their DNS record, and look-alike detection (spec, chapter
//! 10).

use std::{fmt, str::FromStr};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use unicode_normalization::UnicodeNormalization as _;
use unicode_security::{RestrictionLevel, RestrictionLevelDetection as _, skeleton};

use crate::{
    account::{Account, AccountError},
    feed::check::forms,
};

/// The label of the TXT record, before the domain.
const RECORD_LABEL: &str = "_ourspace";
/// The longest text that is parsed as a name, in bytes.
const MAX_BYTES: usize = 1_024;
/// Shorter names differ by one letter too often for that to be suspicious.
const TYPO_LENGTH: usize = 8;

/// A domain in lowercase ASCII (punycode), or a lowercase ENS name that ends in `.eth`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Name(String);

/// A text is not a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("that isn't a domain or ENS name, like example.org or example.eth")]
pub struct NameError;

impl FromStr for Name {
    type Err = NameError;

    /// Accepts any letter case, international domains, a leading `@` and a trailing dot.
    fn from_str(text: &str) -> Result<Self, NameError> {
        let text = text.trim();
        let text = text.strip_prefix('@').unwrap_or(text);
        let text = text.strip_suffix('.').unwrap_or(text);
        if text.len() > MAX_BYTES {
            return Err(NameError);
        }
        let lower = text.to_lowercase();
        let name = match lower.ends_with(".eth") {
            true => lower.replace('\u{fe0f}', "").nfc().collect(),
            false => idna::domain_to_ascii_strict(text).map_err(|_| NameError)?,
        };
        forms::name(&name).map_err(|_| NameError)?;
        // An IPv4 address, a version or a price.
        let top = name.rsplit('.').next().unwrap_or_default();
        match top.len() > 1 && top.starts_with(|c: char| c.is_ascii_alphabetic()) {
            true => Ok(Self(name)),
            false => Err(NameError),
        }
    }
}

impl Name {
    /// Parses a name, or the URL of a domain's home page.
    pub fn pasted(text: &str) -> Result<Self, NameError> {
        let text = text.split_once("://").map_or(text, |(_, rest)| rest);
        text.trim().trim_end_matches('/').parse()
    }

    /// The canonical form, as used in profiles and queries.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether it is resolved on Ethereum instead of by DNS.
    #[must_use]
    pub fn is_ens(&self) -> bool {
        self.0.ends_with(".eth")
    }

    /// The host of its TXT record.
    #[must_use]
    pub fn record_host(&self) -> String {
        format!("{RECORD_LABEL}.{self}")
    }

    /// The form for display. A domain stays in punycode if a label mixes scripts or could pass for
    /// an ASCII one (UTS 39).
    #[must_use]
    pub fn display(&self) -> String {
        let unicode = self.unicode();
        let safe = |label: &str| {
            label.is_ascii()
                || label.check_restriction_level(RestrictionLevel::HighlyRestrictive)
                    && !skeleton(label).all(|c| c.is_ascii())
        };
        match unicode.split('.').all(safe) {
            true => unicode,
            false => self.0.clone(),
        }
    }

    /// Whether this is another name that is easily mistaken for `other`: it has confusable
    /// characters, other accents or hyphens, or one typo.
    #[must_use]
    pub fn looks_like(&self, other: &Self) -> bool {
        let one = self.outline();
        let two = other.outline();
        let typo = || {
            self.0.len().min(other.0.len()) >= TYPO_LENGTH
                && (strsim::osa_distance(&self.0, &other.0) == 1
                    || strsim::osa_distance(&one, &two) == 1)
        };
        self != other && (one == two || typo())
    }

    fn unicode(&self) -> String {
        match self.is_ens() {
            true => self.0.clone(),
            false => idna::domain_to_unicode(&self.0).0,
        }
    }

    fn outline(&self) -> String {
        let unicode = self.unicode();
        let letters = skeleton(&unicode).filter(|c| c.is_alphanumeric() || *c > '\u{2fff}');
        let letters: String = letters.flat_map(char::to_lowercase).collect();
        letters.replace('i', "l").replace("vv", "w")
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Serialize for Name {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0)
    }
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?.parse();
        name.map_err(serde::de::Error::custom)
    }
}

/// The text of the TXT record that names an account.
#[must_use]
pub fn record(account: Account) -> String {
    format!("v=1; a=eip155:1:{account}")
}

/// Parses a TXT record. `None` if it is not a record of version 1. Unknown keys are ignored, and
/// so are the quotes that some DNS providers keep.
#[must_use]
pub fn parse_record(text: &str) -> Option<Result<Account, AccountError>> {
    let text = text.trim().trim_matches(['"', '“', '”']);
    let values = |key: &'static str| {
        let pairs = text.split(';').filter_map(|pair| pair.split_once('='));
        let named = pairs.filter(move |(name, _)| name.trim().eq_ignore_ascii_case(key));
        named.map(|(_, value)| value.trim().trim_end_matches('\\'))
    };
    values("v").next().filter(|version| *version == "1")?;
    let mut addresses = values("a");
    Some(match (addresses.next(), addresses.next()) {
        (Some(address), None) => address.parse(),
        _ => Err(AccountError::Form),
    })
}

/// Whether a display name could pass for a different one (UTS 39): it has invisible characters, or a
/// word that mixes scripts, or Latin letters and accents that are not what they seem.
#[must_use]
pub fn may_imitate(name: &str) -> bool {
    let is_symbol = |c: char| matches!(c, '\u{2600}'..='\u{27bf}' | '\u{1f300}'..='\u{1faff}');
    let mut words = name.split(|c: char| c.is_ascii() && !c.is_alphabetic() || is_symbol(c));
    let is_accent = |c: char| matches!(c, '\u{300}'..='\u{36f}');
    let looks_latin = skeleton(name).all(|c| c.is_ascii() || is_accent(c) || is_symbol(c));
    let is_disguised =
        |c: char| is_accent(c) || !c.is_ascii() && skeleton(&c.to_string()).all(|c| c.is_ascii());
    !name.is_ascii()
        && (looks_latin && name.contains(is_disguised)
            || words.any(|word| !word.check_restriction_level(RestrictionLevel::HighlyRestrictive)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn name(text: &str) -> Name {
        text.parse().unwrap()
    }

    #[test]
    fn names_have_one_form() {
        for (text, canonical, shown) in [
            (" @Ada.Example.ORG. ", "ada.example.org", "ada.example.org"),
            ("Bücher.example", "xn--bcher-kva.example", "bücher.example"),
            ("аda.org", "xn--da-6kc.org", "xn--da-6kc.org"),
            ("Ada.ETH", "ada.eth", "ada.eth"),
        ] {
            assert_eq!(name(text).as_str(), canonical);
            assert_eq!(name(text).display(), shown);
            assert_eq!(name(canonical), name(text));
        }
        for text in [
            "", "ada", "a..org", "1.2.3.4", "a b.org", "a.org/x", "a@b.org", ".eth",
        ] {
            assert_eq!(text.parse::<Name>(), Err(NameError), "{text}");
        }
    }

    #[test]
    fn look_alikes_are_recognized() {
        let real = name("william.org");
        for fake in [
            "wiIliarn.org",
            "wіlliam.org",
            "vvi11iam.org",
            "wíl-liam.org",
            "willaim.org",
        ] {
            assert!(name(fake).looks_like(&real), "{fake}");
        }
        for other in ["william.org", "wilma.org", "gillian.net"] {
            assert!(!name(other).looks_like(&real), "{other}");
        }
        assert!(!name("a.org").looks_like(&name("b.org")));
    }

    #[test]
    fn records_are_read_as_people_enter_them() {
        let ada: Account = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359"
            .parse()
            .unwrap();
        for text in [
            record(ada),
            record(ada).to_lowercase(),
            format!("\"{}\" ", record(ada)),
            format!("A = {ada};x=y;V=1;"),
            format!("v=1\\; a={ada}"),
        ] {
            assert_eq!(parse_record(&text), Some(Ok(ada)), "{text}");
        }
        for text in ["", "v=spf1 -all", "v=2; a=x"] {
            assert_eq!(parse_record(text), None, "{text}");
        }
        let typo = record(ada).replace("fB", "fb");
        assert_eq!(parse_record(&typo), Some(Err(AccountError::Checksum)));
        let twice = format!("{0}; {0}", record(ada));
        assert_eq!(parse_record(&twice), Some(Err(AccountError::Form)));
    }
}
