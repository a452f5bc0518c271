//! Amounts of an asset, as people type and read them. No floating point is involved.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// The most decimals that an asset may have.
pub const MAX_DECIMALS: u8 = 30;

/// An amount in an asset's smallest unit, such as wei. In JSON it is a decimal string.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Units(pub u128);

/// A text is not an amount that can be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AmountError {
    /// Not a plain decimal number.
    #[error("that isn't an amount: write a number like 0.5")]
    Form,
    /// Zero or negative.
    #[error("the amount must be greater than zero")]
    NotPositive,
    /// `1,000` is one in some countries and a thousand in others. This is the larger reading.
    #[error("the amount can mean {0} or {small}: write one of those", small = Units(u128::from(*.0)).format(3))]
    Ambiguous(u32),
    /// It names a currency other than the asset.
    #[error("the amount names another currency than the asset that is sent")]
    Currency,
    /// More decimals than the asset has.
    #[error("the amount has too many decimals: this asset has at most {0}")]
    Decimals(u8),
    /// More than 2^128 - 1 units.
    #[error("the amount is too large")]
    TooLarge,
}

impl Units {
    /// Parses a positive amount of an asset with so many decimals, as people write numbers in any country.
    pub fn parse(text: &str, decimals: u8) -> Result<Self, AmountError> {
        Self::of_asset(text, decimals, "")
    }

    /// The same for a text that may name the asset's symbol.
    pub fn of_asset(text: &str, decimals: u8, symbol: &str) -> Result<Self, AmountError> {
        let Typed {
            whole,
            fraction,
            currency,
        } = split(text, false)?;
        if !currency.is_empty() && !currency.eq_ignore_ascii_case(symbol) {
            return Err(AmountError::Currency);
        }
        let padding = usize::from(decimals).checked_sub(fraction.len());
        let padding = "0".repeat(padding.ok_or(AmountError::Decimals(decimals))?);
        let units = format!("{whole}{fraction}{padding}").parse();
        units.map(Self).map_err(|_| AmountError::TooLarge)
    }

    /// Checks everything that [`parse`](Self::parse) can tell without knowing the asset.
    pub fn check(text: &str) -> Result<(), AmountError> {
        split(text, false).map(drop)
    }

    /// Like [`check`](Self::check), for a language that writes a thousand as `1.000`.
    pub fn check_with_decimal_comma(text: &str) -> Result<(), AmountError> {
        split(text, true).map(drop)
    }

    /// The exact amount as a decimal number, without trailing zeros.
    #[must_use]
    pub fn format(self, decimals: u8) -> String {
        let decimals = usize::from(decimals);
        let digits = format!("{:0>1$}", self.0, decimals + 1);
        let (whole, fraction) = digits.split_at(digits.len() - decimals);
        match fraction.trim_end_matches('0') {
            "" => whole.to_owned(),
            fraction => format!("{whole}.{fraction}"),
        }
    }

    /// The amount rounded up to three significant digits.
    #[must_use]
    pub fn rounded_up(self) -> Self {
        let step = 10_u128.pow(self.0.checked_ilog10().unwrap_or(0).saturating_sub(2));
        Self(self.0.div_ceil(step).saturating_mul(step))
    }

    /// The sum, or the largest amount if it overflows.
    #[must_use]
    pub fn saturating_add(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }
}

/// An amount as it was typed.
struct Typed {
    whole: String,
    /// Without trailing zeros.
    fraction: String,
    /// What stands before or after the number; may be empty.
    currency: String,
}

fn split(text: &str, has_decimal_comma: bool) -> Result<Typed, AmountError> {
    let text = String::from_iter(text.chars().filter_map(to_ascii));
    let is_sign = |c: char| c.is_alphabetic() || "$€£¥₹".contains(c);
    let number = text.trim().trim_matches(is_sign);
    let currency = text.trim().replacen(number, "", 1);
    let unsigned = number.trim().strip_prefix('-');
    let number = unsigned.unwrap_or(number).trim();
    // The last mark is the decimal one, unless it occurs twice.
    let last = number.rfind(['.', ',']).map(|at| number.split_at(at));
    let (grouped, fraction) = last
        .filter(|(before, rest)| !before.contains(&rest[..1]))
        .unwrap_or((number, ""));
    let (mark, fraction) = fraction.split_at(fraction.len().min(1));
    let whole = ungrouped(grouped).ok_or(AmountError::Form)?;
    let digits = whole.clone() + fraction;
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(AmountError::Form);
    }
    if unsigned.is_some() || digits.bytes().all(|digit| digit == b'0') {
        return Err(AmountError::NotPositive);
    }
    let may_group = whole == grouped && (mark == "," || has_decimal_comma);
    if may_group && fraction.len() == 3 && (1..=3).contains(&whole.trim_start_matches('0').len()) {
        return Err(digits
            .parse()
            .map_or(AmountError::Form, AmountError::Ambiguous));
    }
    let fraction = fraction.trim_end_matches('0').to_owned();
    Ok(Typed {
        whole,
        fraction,
        currency,
    })
}

/// The digits of a whole number whose groups have one kind of separator, and three digits or, as in India, two.
fn ungrouped(text: &str) -> Option<String> {
    let Some(mark) = text.chars().find(|c| " ',.".contains(*c)) else {
        return Some(text.to_owned());
    };
    let lengths = Vec::from_iter(text.split(mark).map(str::len));
    let [1..=3, ref middle @ .., 3] = lengths[..] else {
        return None;
    };
    let is_regular = [2, 3]
        .iter()
        .any(|size| middle.iter().all(|length| length == size));
    (is_regular && !text.starts_with('0')).then(|| text.replace(mark, ""))
}

/// The ASCII form of an Arabic, Persian, Devanagari or full-width digit. Anything else stays.
#[must_use]
pub fn ascii_digit(c: char) -> char {
    let value = |zero: u32| char::from_digit(u32::from(c).checked_sub(zero)?, 10);
    [0x660, 0x6f0, 0x966, 0xff10]
        .into_iter()
        .find_map(value)
        .unwrap_or(c)
}

/// `None` for an invisible character.
fn to_ascii(c: char) -> Option<char> {
    Some(match c {
        '\u{200b}'..='\u{200f}' | '\u{feff}' => return None,
        '\u{66b}' | '．' | '。' => '.',
        '，' | '、' => ',',
        '’' | '\u{66c}' => '\'',
        '−' => '-',
        c if c.is_whitespace() => ' ',
        c => ascii_digit(c),
    })
}

impl fmt::Display for Units {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Serialize for Units {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Units {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let units = String::deserialize(deserializer)?.parse();
        units.map(Self).map_err(serde::de::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn amounts_are_read_as_people_write_them() {
        for (text, units) in [
            ("1", 1_000_000),
            (" 0.5\r\n", 500_000),
            ("0,5", 500_000),
            ("0,500", 500_000),
            (",5", 500_000),
            ("2.", 2_000_000),
            ("1,50", 1_500_000),
            ("1234,567", 1_234_567_000),
            ("0.000001000", 1),
            ("٠٫٥", 500_000),
            ("1,000.50", 1_000_500_000),
            ("1.000,50", 1_000_500_000),
            ("1'000.50", 1_000_500_000),
            ("1\u{202f}000,500", 1_000_500_000),
            ("1 000", 1_000_000_000),
            ("1,000,000", 1_000_000_000_000),
            ("10,00,000", 1_000_000_000_000),
            ("1.000.000", 1_000_000_000_000),
            ("0.5 ETH", 500_000),
            ("eth0.5", 500_000),
            ("５．５", 5_500_000),
            ("0。5", 500_000),
        ] {
            assert_eq!(Units::of_asset(text, 6, "ETH"), Ok(Units(units)), "{text}");
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (error, texts) in [
            (AmountError::NotPositive, &["0", "0,0", "-1", "−0.5"][..]),
            (AmountError::Ambiguous(12_500), &["12,500", "12,500 ETH"]),
            (AmountError::Currency, &["$5", "5 €", "5 USDC", "5k"]),
            (AmountError::Decimals(6), &["0.0000001"]),
            (AmountError::TooLarge, &[&"9".repeat(33)]),
            (
                AmountError::Form,
                &[
                    "",
                    ".",
                    "+1",
                    "1e3",
                    "0x10",
                    "1 00",
                    "1,00.5",
                    "1.2.3",
                    "1,000.000,5",
                    "0.500.000",
                    "NaN",
                ],
            ),
        ] {
            for text in texts {
                assert_eq!(Units::parse(text, 6), Err(error), "{text}");
            }
        }
    }

    proptest! {
        #[test]
        fn formatting_is_exact(units in 1..=u128::MAX, decimals in 0..=MAX_DECIMALS) {
            let text = Units(units).format(decimals);
            prop_assert_eq!(Units::parse(&text, decimals), Ok(Units(units)));
        }
    }
}
