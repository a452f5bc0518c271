//! The wallet: recovery phrases, keys and key files.
//!
//! This crate generates and stores an account's secrets and signs with them. It does not decide
//! what is signed: `ourspace-protocol` defines grants and records and supplies their 32-byte
//! digests, which a [`SecretKey`] signs through the [`Signer`](ourspace_protocol::seams::Signer)
//! trait.
//!
//! | module | contents |
//! |---|---|
//! | [`mnemonic`] | BIP-39 phrases and the Ethereum key derived from them |
//! | [`key`] | a secp256k1 signing key |
//! | [`keystore`] | the password-encrypted account key (Web3 Secret Storage, version 3) |
//! | [`strength`] | an estimate of how hard a password is to guess |
//! | [`device`] | the device key, without a password, so that restarts publish unattended |
//! | [`successor`] | the address that takes over the account if its key is lost |
//! | [`encryption_key`] | the unused encryption key field of a grant |
//! | [`backup`] | password encryption for data of any size |
//! | [`join`] | the exchange that gives a second device its grant |
//! | [`elsewhere`] | signatures from external wallets, in all their encodings |
//! | [`fingerprint`] | a six-word fingerprint of an account |
//!
//! It must not open sockets, read the clock, write to the terminal or prompt for a password:
//! callers do. No secret appears in `Debug` or `Display` output or in an error, with one exception
//! that [`mnemonic::MnemonicError::UnknownWord`] explains. Secrets are zeroized on drop, as far as
//! the underlying libraries allow.

pub mod backup;
pub mod device;
pub mod elsewhere;
pub mod encryption_key;
mod files;
pub mod fingerprint;
pub mod join;
mod kdf;
pub mod key;
pub mod keystore;
pub mod mnemonic;
pub mod pasted;
mod random;
pub mod storage_key;
pub mod strength;
pub mod successor;

pub use files::FileError;
pub use kdf::{KdfError, NO_PASSWORD, TEST_PASSWORD};
pub use key::{KeyError, SecretKey};
pub use keystore::KeystoreError;
pub use mnemonic::{Mnemonic, MnemonicError};
pub use random::RandomError;
