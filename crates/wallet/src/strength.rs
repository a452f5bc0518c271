//! Password strength, as estimated by zxcvbn.

use zxcvbn::{Score, zxcvbn};

use crate::TEST_PASSWORD;

/// The shortest acceptable password, in characters.
pub const MIN_CHARS: usize = 8;

/// How well a password resists guessing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Strength {
    /// Shorter than [`MIN_CHARS`], or found within a thousand guesses.
    TooWeak,
    /// Found within 10^8 guesses.
    Weak,
    /// Found within 10^10 guesses.
    Fair,
    /// Takes more guesses than that.
    Strong,
}

impl Strength {
    /// Rates a password by its first 100 characters.
    #[must_use]
    pub fn of(password: &str) -> Self {
        if password.chars().nth(MIN_CHARS - 1).is_none() {
            return Self::TooWeak;
        }
        if password == TEST_PASSWORD {
            return Self::Weak;
        }
        match zxcvbn(password, &["ourspace"]).score() {
            Score::Zero => Self::TooWeak,
            Score::One | Score::Two => Self::Weak,
            Score::Three => Self::Fair,
            _ => Self::Strong,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_public_test_password_is_weak() {
        assert_eq!(Strength::of(TEST_PASSWORD), Strength::Weak);
        assert_eq!(Strength::of("insecure best password"), Strength::Strong);
    }
}
