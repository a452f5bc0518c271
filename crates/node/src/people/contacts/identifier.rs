//! Email addresses and phone numbers in canonical form (spec 14.1).

use std::{fmt, str::FromStr};

use rlibphonenumber::{
    NumberLengthType, PHONE_NUMBER_UTIL as NUMBERS, ParseError, PhoneNumber, PhoneNumberFormat,
    PhoneNumberType, enums,
};
use serde::{Deserialize, Serialize};
use url::Host;

use super::error::IdentifierError;

/// The longest email address (RFC 5321), and the longest text that is parsed.
const MAX_EMAIL_BYTES: usize = 254;
const MAX_TEXT_BYTES: usize = 1_024;

/// A country or territory, for phone numbers without a country code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Region(enums::Region);

impl FromStr for Region {
    type Err = IdentifierError;

    fn from_str(text: &str) -> Result<Self, IdentifierError> {
        let code = text.trim().to_ascii_uppercase().replace("UK", "GB");
        let region = NUMBERS
            .get_supported_regions()
            .find(|region| region.to_string() == code);
        region.map(Self).ok_or(IdentifierError::Region)
    }
}

impl fmt::Display for Region {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// An email address in lower case, or a phone number in E.164 form. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Identifier(pub(super) String);

impl fmt::Debug for Identifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Identifier(..)")
    }
}

impl fmt::Display for Identifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(without_scheme(&self.0))
    }
}

impl Identifier {
    /// Parses an identifier as people write it.
    pub fn parse(text: &str, region: Option<Region>) -> Result<Self, IdentifierError> {
        if text.len() > MAX_TEXT_BYTES {
            return Err(IdentifierError::Unrecognized);
        }
        match plain(text) {
            text if text.contains('@') => email(&text).ok_or(IdentifierError::Email),
            text if text.contains(char::is_numeric) => number(&text, region),
            _ => Err(IdentifierError::Unrecognized),
        }
    }

    /// Whether a text is meant as an identifier, and not as a handle, a name, a URL or a date.
    #[must_use]
    pub fn is_meant(text: &str) -> bool {
        text.len() <= MAX_TEXT_BYTES && (email(&plain(text)).is_some() || looks_like_number(text))
    }

    /// The `mailto:` or `tel:` URI, which is what is hashed.
    #[must_use]
    pub fn uri(&self) -> &str {
        &self.0
    }

    /// Whether it is an email address.
    #[must_use]
    pub fn is_email(&self) -> bool {
        self.0.starts_with("mailto:")
    }

    /// Whether a stored URI is this identifier, perhaps in the form that release 0.2.0 gave it.
    pub(super) fn is_stored_as(&self, uri: &str) -> bool {
        uri == self.0 || uri.starts_with("tel:+5") && Self::parse(uri, None).as_ref() == Ok(self)
    }

    /// The region of a phone number.
    pub(super) fn region(&self) -> Option<Region> {
        let number = NUMBERS.parse(self.0.strip_prefix("tel:")?, None).ok()?;
        let region = NUMBERS.get_region_for_country_code(number.country_code)?;
        region.to_string().parse().ok()
    }
}

pub(super) fn without_scheme(uri: &str) -> &str {
    uri.split_once(':').map_or(uri, |(_, rest)| rest)
}

/// Removes what copying and spreadsheets add: direction marks, quotes and a formula's `=`.
fn plain(text: &str) -> String {
    let is_mark = |c: &char| matches!(c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
    let spaced = text
        .chars()
        .filter(|c| !is_mark(c))
        .map(|c| if c.is_whitespace() { ' ' } else { c });
    spaced
        .collect::<String>()
        .trim_matches([' ', '"', '\'', '='])
        .to_owned()
}

fn strip_scheme<'t>(text: &'t str, scheme: &str) -> &'t str {
    match text.split_at_checked(scheme.len()) {
        Some((start, rest)) if start.eq_ignore_ascii_case(scheme) => rest,
        _ => text,
    }
}

fn email(text: &str) -> Option<Identifier> {
    let bracketed = text
        .strip_suffix('>')
        .and_then(|rest| rest.rsplit_once('<'));
    let text = strip_scheme(
        bracketed.map_or(text, |(_, address)| address).trim(),
        "mailto:",
    );
    let (local, domain) = text.split_once('@')?;
    let is_special = |c: char| c.is_control() || " \"(),/:;<>@[\\]".contains(c);
    let Ok(Host::Domain(domain)) = Host::parse(domain.trim_end_matches('.')) else {
        return None;
    };
    let is_label = |label: &str| {
        !label.is_empty()
            && label
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_valid = !local.is_empty()
        && !local.contains(is_special)
        && domain.contains('.')
        && domain.split('.').all(is_label)
        && local.len() + domain.len() < MAX_EMAIL_BYTES;
    is_valid.then(|| Identifier(format!("mailto:{}@{domain}", local.to_lowercase())))
}

/// Whether a text has the digits and punctuation of a phone number, and is no date.
pub(super) fn looks_like_number(text: &str) -> bool {
    let text = plain(text);
    let text = strip_scheme(&text, "tel:");
    let groups: Vec<usize> = text.split(['-', '.', '/']).map(str::len).collect();
    let is_date =
        matches!(groups[..], [4, 1..=2, 1..=2] | [1..=2, 1..=2, 4]) && !text.starts_with('+');
    let is_allowed = |c: char| c.is_numeric() || "+＋ ()-./\u{2010}\u{2011}\u{2013}".contains(c);
    let digits = text.chars().filter(|c| c.is_numeric()).count();
    (7..=20).contains(&digits) && text.chars().all(is_allowed) && !is_date
}

fn number(text: &str, region: Option<Region>) -> Result<Identifier, IdentifierError> {
    if text.to_ascii_uppercase().contains("E+") && text.replace(',', ".").parse::<f64>().is_ok() {
        return Err(IdentifierError::Rounded);
    }
    let is_digits = |text: &&str| text.bytes().all(|byte| byte.is_ascii_digit());
    let text = without_extension(text);
    let text = without_label(text.strip_suffix(".0").filter(is_digits).unwrap_or(text));
    // A spreadsheet stores a number as a numeric value, and drops its plus sign or leading zero.
    let bare = Some(text).filter(|text| is_digits(text) && text.len() > 10);
    let number = match NUMBERS.parse(text, region.map(|region| region.0)) {
        Err(ParseError::InvalidCountryCode) if region.is_none() && !text.contains(['+', '＋']) => {
            text.strip_prefix("00")
                .and_then(international)
                .ok_or(IdentifierError::NoRegion)?
        }
        Ok(national) if let Some(other) = bare.and_then(international) => {
            likelier(national, other)?
        }
        Ok(number) => number,
        Err(_) => bare
            .and_then(international)
            .ok_or(IdentifierError::Number)?,
    };
    let number = current_form(&number).unwrap_or(number);
    if lacks_area_code(text, &number) {
        return Err(IdentifierError::Number);
    }
    // Numbers in ranges that the library does not know yet are accepted, but not with a stray zero.
    let is_plausible = NUMBERS.is_valid_number(&number)
        || NUMBERS.is_possible_number_with_reason(&number) == Ok(NumberLengthType::IsPossible)
            && !number.italian_leading_zero();
    let uri = || Identifier(format!("tel:{}", number.format_as(PhoneNumberFormat::E164)));
    is_plausible.then(uri).ok_or(IdentifierError::Number)
}

/// The form that a mobile number has today. Address books keep the one from when it was saved.
fn current_form(number: &PhoneNumber) -> Option<PhoneNumber> {
    let digits = number.national_number.to_string();
    let current = match (number.country_code, digits.as_bytes()) {
        // Argentina's 9 is dialed only from abroad, so every geographic number gets it.
        (54, [b'1'..=b'3', ..]) if digits.len() == 10 => format!("9{digits}"),
        // Mexico dropped the prefixes 1, 044 and 045.
        (52, [b'1', ..]) if digits.len() == 11 => digits[1..].to_owned(),
        (52, [b'4', b'4' | b'5', ..]) if digits.len() == 12 => digits[2..].to_owned(),
        // Brazil added a ninth digit.
        (55, [_, _, b'6'..=b'9', ..]) if digits.len() == 10 => {
            format!("{}9{}", &digits[..2], &digits[2..])
        }
        _ => return None,
    };
    international(&format!("{}{current}", number.country_code))
}

/// Whether a number was saved as it is dialed within its town. It would be read as somebody else's.
fn lacks_area_code(text: &str, number: &PhoneNumber) -> bool {
    let digits: Vec<char> = text.chars().filter(|c| c.is_numeric()).collect();
    if text.contains(['+', '＋']) || digits.first() == Some(&'0') || digits.len() > 9 {
        return false;
    }
    let needs_zero = number
        .format_as(PhoneNumberFormat::National)
        .trim_start_matches('(')
        .starts_with('0');
    // A spreadsheet drops the zero, but only from bare digits.
    let shortest = if digits.len() == text.len() { 8 } else { 9 };
    !NUMBERS.is_valid_number(number) || needs_zero && digits.len() < shortest
}

/// Removes a pause or an extension in any language: a word between a whole number and more digits.
fn without_extension(text: &str) -> &str {
    let mut digits = 0;
    let end = text.find(|c: char| {
        digits += usize::from(c.is_numeric());
        digits >= 7 && c.is_alphabetic()
    });
    match end.map(|end| text.split_at(end)) {
        Some((number, rest))
            if rest.contains(char::is_numeric) && !rest.contains("phone-context") =>
        {
            number
        }
        _ => text,
    }
}

/// Removes words such as "(home)" after a whole number, which the library would dial as letters.
fn without_label(text: &str) -> &str {
    match text.chars().filter(|c| c.is_numeric()).count() {
        7.. => text.trim_end_matches(|c: char| !c.is_numeric()),
        _ => text,
    }
}

/// The valid number that has these digits after its plus sign.
fn international(digits: &str) -> Option<PhoneNumber> {
    NUMBERS
        .parse(format!("+{digits}"), None)
        .ok()
        .filter(|number| NUMBERS.is_valid_number(number))
}

/// Chooses between the two readings of bare digits: without a leading zero, or without a plus sign.
fn likelier(
    national: PhoneNumber,
    international: PhoneNumber,
) -> Result<PhoneNumber, IdentifierError> {
    match NUMBERS.get_number_type(&national) {
        _ if national.country_code == international.country_code => Ok(international),
        PhoneNumberType::Unknown => Ok(international),
        PhoneNumberType::Mobile => Ok(national),
        _ => Err(IdentifierError::Ambiguous),
    }
}
