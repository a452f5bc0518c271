//! Recovery phrases (BIP-39, English) and Ethereum key derivation (BIP-32, BIP-44).

use std::fmt;

use coins_bip32::{
    path::DerivationPath,
    prelude::{SigningKey, XPriv},
};
use coins_bip39::{English, Wordlist as _};
use ourspace_protocol::hash::sha256;
use sha2::Sha512;
use zeroize::Zeroizing;

use crate::{
    key::SecretKey,
    random::{self, RandomError},
};

/// The path of the first Ethereum account (BIP-44, coin type 60).
pub const ACCOUNT_PATH: &str = "m/44'/60'/0'/0/0";

/// Bits per word index.
const WORD_BITS: usize = 11;
/// PBKDF2-HMAC-SHA512 rounds for deriving the seed, as specified by BIP-39.
const SEED_ROUNDS: u32 = 2048;

/// Number of words in a new phrase.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Length {
    /// 12 words, 128 bits of randomness.
    #[default]
    Twelve,
    /// 24 words, 256 bits of randomness.
    TwentyFour,
}

/// A valid English BIP-39 phrase.
///
/// Zeroized on drop; `Debug` prints only the word count. There is no BIP-39 passphrase, so the user
/// only has to write down the words.
pub struct Mnemonic {
    entropy: Zeroizing<Vec<u8>>,
}

/// Why a phrase could not be parsed, generated or used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum MnemonicError {
    /// Not 12, 15, 18, 21 or 24 words.
    #[error("found {found} words, but a phrase has 12 (or 15, 18, 21 or 24)")]
    Count {
        /// Number of words found.
        found: usize,
    },
    /// A word that is not in the BIP-39 list.
    ///
    /// This is the only error that reveals part of a secret: it suggests the closest word to the
    /// user who mistyped it. It must not be logged.
    #[error("word {position} is not in the BIP-39 word list{}", hint(*.suggestion))]
    UnknownWord {
        /// Position of the word, starting at 1.
        position: usize,
        /// The closest valid word, if any is close enough.
        suggestion: Option<&'static str>,
    },
    /// All words are valid, but the checksum does not match.
    #[error("the phrase's checksum does not match; check for a wrong word or words out of order")]
    Checksum,
    /// The phrase yields no valid key (one in 2^127). Generate another.
    #[error("this phrase does not produce a valid key")]
    NoKey,
    #[error(transparent)]
    Random(#[from] RandomError),
}

/// A line without a label such as `Seed phrase:`.
fn unlabelled(line: &str) -> &str {
    let is_label = |text: &str| !text.trim_end().ends_with(|c: char| c.is_ascii_digit());
    let split = line.split_once(':').filter(|(label, _)| is_label(label));
    split.map_or(line, |(_, rest)| rest)
}

/// The words of a phrase, without labels, numbers and punctuation. If all are numbered, as in a table that
/// is read by columns, the numbers give their order.
pub(crate) fn words(text: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut number = None;
    let lines = text.split(['\n', '\r']).map(unlabelled);
    for piece in lines.flat_map(|line| line.split(|c: char| !c.is_alphanumeric())) {
        let word = piece.trim_start_matches(|c: char| c.is_ascii_digit());
        if let Ok(value) = piece[..piece.len() - word.len()].parse::<usize>() {
            number = Some(value);
        }
        if !word.is_empty() {
            words.push((number.take(), word));
        }
    }
    let mut sorted = words.clone();
    sorted.sort_by_key(|(number, _)| *number);
    if sorted
        .iter()
        .zip(1..)
        .all(|((number, _), at)| *number == Some(at))
    {
        words = sorted;
    }
    words.into_iter().map(|(_, word)| word).collect()
}

fn hint(suggestion: Option<&str>) -> String {
    suggestion.map_or_else(String::new, |word| format!(" (did you mean \"{word}\"?)"))
}

impl Mnemonic {
    /// Generates a phrase with the system RNG, and counts up until its hash has the marker of the mode, as Electrum
    /// does for a seed's version.
    ///
    /// # Errors
    /// [`MnemonicError::Random`] if the RNG fails.
    pub fn generate(length: Length, tor_only: bool) -> Result<Self, MnemonicError> {
        let random = random::bytes::<32>()?;
        let bytes = match length {
            Length::Twelve => 16,
            Length::TwentyFour => 32,
        };
        let mut phrase = Self {
            entropy: Zeroizing::new(random[..bytes].to_vec()),
        };
        while phrase.is_tor_only() != Some(tor_only) {
            for byte in phrase.entropy.iter_mut() {
                *byte = byte.wrapping_add(1);
                if *byte != 0 {
                    break;
                }
            }
        }
        Ok(phrase)
    }

    /// Whether the phrase was made for a Tor-only account; `None` for one from a wallet or from before 0.6.0.
    #[must_use]
    pub fn is_tor_only(&self) -> Option<bool> {
        // The checksum is the first byte of the same hash.
        match sha256(&self.entropy) {
            [_, b'O', b'T', ..] => Some(true),
            [_, b'O', b'D', ..] => Some(false),
            _ => None,
        }
    }

    /// Parses a phrase of 12, 15, 18, 21 or 24 words. Accepts any letter case, numbering and
    /// punctuation.
    ///
    /// # Errors
    /// [`MnemonicError`], with the problem and its position.
    pub fn parse(text: &str) -> Result<Self, MnemonicError> {
        let words = words(text);
        let found = words.len();
        if !matches!(found, 12 | 15 | 18 | 21 | 24) {
            return Err(MnemonicError::Count { found });
        }
        let mut bits = Bits::new();
        for (at, word) in words.into_iter().enumerate() {
            let word = Zeroizing::new(word.to_lowercase());
            let index = English::get_all()
                .binary_search(&word.as_str())
                .map_err(|_| MnemonicError::UnknownWord {
                    position: at + 1,
                    suggestion: nearest(&word),
                })?;
            bits.push(index, WORD_BITS);
        }
        let entropy_bytes = found / 3 * 4;
        let check = bits.bytes.split_off(entropy_bytes);
        let entropy = bits.bytes;
        if check[0] != checksum(&entropy) {
            return Err(MnemonicError::Checksum);
        }
        Ok(Self { entropy })
    }

    /// The phrase for 16, 20, 24, 28 or 32 bytes of entropy.
    #[must_use]
    pub fn from_entropy(entropy: Zeroizing<Vec<u8>>) -> Option<Self> {
        matches!(entropy.len(), 16 | 20 | 24 | 28 | 32).then_some(Self { entropy })
    }

    /// The secret that the words encode.
    #[must_use]
    pub fn entropy(&self) -> &[u8] {
        &self.entropy
    }

    /// The words, in order.
    #[must_use]
    pub fn words(&self) -> Vec<&'static str> {
        let mut padded = Zeroizing::new(Vec::with_capacity(self.entropy.len() + 2));
        padded.extend_from_slice(&self.entropy);
        padded.push(checksum(&self.entropy));
        // Padding for the last word's window.
        padded.push(0);
        let word_at = |word: usize| {
            let first = word * WORD_BITS;
            let window = padded[first / 8..].iter().take(3);
            let window = window.fold(0_usize, |sum, byte| sum << 8 | usize::from(*byte));
            English::get_all()[(window >> (24 - WORD_BITS - first % 8)) & 0x7ff]
        };
        (0..self.len()).map(word_at).collect()
    }

    /// The space-separated words, to be shown once and zeroized.
    #[must_use]
    pub fn phrase(&self) -> Zeroizing<String> {
        let words = self.words();
        let mut phrase = Zeroizing::new(String::with_capacity(words.len() * 9));
        for word in words {
            if !phrase.is_empty() {
                phrase.push(' ');
            }
            phrase.push_str(word);
        }
        phrase
    }

    /// Number of words.
    #[must_use]
    #[expect(clippy::len_without_is_empty, reason = "a word list is never empty")]
    pub fn len(&self) -> usize {
        self.entropy.len() / 4 * 3
    }

    /// Derives the key of the first Ethereum account, [`ACCOUNT_PATH`], which other wallets also
    /// show first for this phrase.
    ///
    /// # Errors
    /// [`MnemonicError::NoKey`], with negligible probability.
    pub fn account_key(&self) -> Result<SecretKey, MnemonicError> {
        let path: DerivationPath = ACCOUNT_PATH.parse().map_err(|_| MnemonicError::NoKey)?;
        let key = XPriv::root_from_seed(self.seed("").as_slice(), None)
            .and_then(|root| root.derive_path(path))
            .map_err(|_| MnemonicError::NoKey)?;
        let key: &SigningKey = key.as_ref();
        let bytes = Zeroizing::new(<[u8; 32]>::from(key.to_bytes()));
        SecretKey::from_bytes(&bytes).map_err(|_| MnemonicError::NoKey)
    }

    /// Derives the BIP-39 seed.
    fn seed(&self, passphrase: &str) -> Zeroizing<[u8; 64]> {
        let mut seed = Zeroizing::new([0; 64]);
        pbkdf2::pbkdf2_hmac::<Sha512>(
            self.phrase().as_bytes(),
            format!("mnemonic{passphrase}").as_bytes(),
            SEED_ROUNDS,
            seed.as_mut_slice(),
        );
        seed
    }
}

impl fmt::Debug for Mnemonic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Mnemonic({} words)", self.len())
    }
}

/// The BIP-39 checksum, left-aligned: one leading bit of SHA-256 per four bytes of entropy.
fn checksum(entropy: &[u8]) -> u8 {
    let bits = entropy.len() / 4;
    sha256(entropy)[0] & (0xff_u16 << (8 - bits)) as u8
}

/// A bit buffer, most significant bit first. The last byte is zero-padded.
struct Bits {
    bytes: Zeroizing<Vec<u8>>,
    len: usize,
}

impl Bits {
    fn new() -> Self {
        // Capacity for 24 words: reallocating would leave unwiped copies.
        Self {
            bytes: Zeroizing::new(Vec::with_capacity(33)),
            len: 0,
        }
    }

    fn push(&mut self, value: usize, bits: usize) {
        for bit in (0..bits).rev() {
            if self.len.is_multiple_of(8) {
                self.bytes.push(0);
            }
            if let Some(last) = self.bytes.last_mut() {
                *last |= ((value >> bit & 1) as u8) << (7 - self.len % 8);
            }
            self.len += 1;
        }
    }
}

/// Suggests a BIP-39 word with the same first four letters (which are unique in the list), or
/// within edit distance two.
fn nearest(word: &str) -> Option<&'static str> {
    let list = English::get_all();
    let start: String = word.chars().take(4).collect();
    if start.len() >= 4
        && let Some(found) = list.iter().find(|known| known.starts_with(&start))
    {
        return Some(found);
    }
    // Too long to be within two edits of any word.
    if word.len() > 16 {
        return None;
    }
    let (distance, found) = list
        .iter()
        .map(|known| (distance(word, known), *known))
        .min_by_key(|pair| pair.0)?;
    (distance <= 2 && distance < word.chars().count()).then_some(found)
}

/// Restricted Damerau-Levenshtein distance: the number of insertions, deletions, substitutions and
/// adjacent transpositions.
fn distance(a: &str, b: &str) -> usize {
    let a: Vec<char> = a.chars().collect();
    let b: Vec<char> = b.chars().collect();
    let mut rows = vec![vec![0; b.len() + 1]; a.len() + 1];
    for i in 0..=a.len() {
        for j in 0..=b.len() {
            if i == 0 || j == 0 {
                rows[i][j] = i + j;
                continue;
            }
            let replaced = rows[i - 1][j - 1] + usize::from(a[i - 1] != b[j - 1]);
            let mut best = replaced.min(rows[i - 1][j] + 1).min(rows[i][j - 1] + 1);
            if i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] {
                best = best.min(rows[i - 2][j - 2] + 1);
            }
            rows[i][j] = best;
        }
    }
    rows[a.len()][b.len()]
}

#[cfg(test)]
mod tests;
