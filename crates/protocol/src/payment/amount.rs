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
    #[error("that isn't an amount: write a number like 0.5, without a currency or separators")]
    Form,
    /// Zero or negative.
    #[error("the amount must be greater than zero")]
    NotPositive,
    /// `1,000` is one in some countries and a thousand in others.
    #[error(
        "the amount is ambiguous: a comma before three digits can be a thousands separator or a \
         decimal point; write 1000 or 1.0"
    )]
    Ambiguous,
    /// More decimals than the asset has.
    #[error("the amount has too many decimals: this asset has at most {0}")]
    Decimals(u8),
    /// More than 2^128 - 1 units.
    #[error("the amount is too large")]
    TooLarge,
}

impl Units {
    /// Parses a positive amount of an asset with so many decimals. The decimal separator is a
    /// point or a comma; Arabic and Persian digits are accepted.
    pub fn parse(text: &str, decimals: u8) -> Result<Self, AmountError> {
        let (whole, fraction) = split(text)?;
        let padding = usize::from(decimals).checked_sub(fraction.len());
        let padding = "0".repeat(padding.ok_or(AmountError::Decimals(decimals))?);
        let units = format!("{whole}{fraction}{padding}").parse();
        units.map(Self).map_err(|_| AmountError::TooLarge)
    }

    /// Checks everything that [`parse`](Self::parse) can tell without knowing the asset.
    pub fn check(text: &str) -> Result<(), AmountError> {
        split(text).map(drop)
    }

    /// Like [`check`](Self::check), for a language that writes a thousand as `1.000`.
    pub fn check_with_decimal_comma(text: &str) -> Result<(), AmountError> {
        Self::check(&text.replace('.', ","))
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

/// The digits before and after the separator, the latter without trailing zeros.
fn split(text: &str) -> Result<(String, String), AmountError> {
    let text: String = text.trim().chars().map(to_ascii).collect();
    let unsigned = text.strip_prefix(['-', '\u{2212}']);
    let number = unsigned.unwrap_or(&text);
    let (whole, fraction) = number.split_once(['.', ',']).unwrap_or((number, ""));
    let mut digits = whole.bytes().chain(fraction.bytes());
    if whole.is_empty() && fraction.is_empty() || !digits.clone().all(|b| b.is_ascii_digit()) {
        return Err(AmountError::Form);
    }
    if unsigned.is_some() || digits.all(|digit| digit == b'0') {
        return Err(AmountError::NotPositive);
    }
    let leading = whole.trim_start_matches('0').len();
    if number.contains(',') && fraction.len() == 3 && (1..=3).contains(&leading) {
        return Err(AmountError::Ambiguous);
    }
    Ok((whole.to_owned(), fraction.trim_end_matches('0').to_owned()))
}

fn to_ascii(c: char) -> char {
    let zero = match c {
        '\u{660}'..='\u{669}' => 0x660,
        '\u{6f0}'..='\u{6f9}' => 0x6f0,
        '\u{66b}' => return '.',
        _ => return c,
    };
    char::from_digit(u32::from(c) - zero, 10).unwrap_or(c)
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
        ] {
            assert_eq!(Units::parse(text, 6), Ok(Units(units)), "{text}");
        }
    }

    #[test]
    fn mistakes_are_named() {
        for (error, texts) in [
            (AmountError::NotPositive, &["0", "0,0", "-1", "−0.5"][..]),
            (AmountError::Ambiguous, &["1,000", "12,500", "999,999"]),
            (AmountError::Decimals(6), &["0.0000001"]),
            (AmountError::TooLarge, &[&"9".repeat(33)]),
            (
                AmountError::Form,
                &[
                    "", ".", "+1", "1e3", "0x10", "1 000", "1,000.5", "$5", "NaN",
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
