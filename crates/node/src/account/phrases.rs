//! A new account's recovery phrase and successor phrase, until the user has written them down.
//!
//! They are encrypted under the account key, so they need the password, and survive a change of it.
//! A backup has only the recovery phrase: the successor phrase is the rescue from a thief who opens one.

use std::io::Read as _;

use ourspace_e2ee::{
    Key,
    file::{Cipher, Encryptor},
};
use ourspace_protocol::account::Account;
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::{Mnemonic, SecretKey};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use zeroize::Zeroizing;

use crate::{
    home::{Home, HomeError},
    publishing::attach::random_seed,
};

/// The recovery phrase, then the successor phrase unless the data directory was restored.
pub type Phrases = Vec<Mnemonic>;

#[derive(Serialize, Deserialize)]
struct Sealed {
    salt: [u8; 32],
    /// The bytes of entropy in each phrase. It is 0 for one that is absent.
    sizes: [usize; 2],
    ciphertext: Vec<u8>,
}

/// The part of [`Sealed`] that each timeline needs. The padded ciphertext is slow to parse.
#[derive(Deserialize)]
struct Sizes {
    sizes: [usize; 2],
}

pub(crate) fn setting(account: Account) -> String {
    format!("account.phrases/{account}")
}

/// The setting with the recovery phrase alone, for backups.
pub(crate) fn recovery_setting(account: Account) -> String {
    setting(account) + "/recovery"
}

fn load<T: DeserializeOwned>(reader: &Reader<'_>, own: Account) -> Result<Option<T>, StoreError> {
    match reader.setting(&setting(own))? {
        None => reader.setting(&recovery_setting(own)),
        both => Ok(both),
    }
}

fn file_key(key: &SecretKey, salt: &[u8]) -> Key {
    Key(Key(*key.derive("ourspace/phrases")).derive(&[salt]))
}

/// Stores the phrases of an account that is about to be created.
pub fn keep(home: &Home, key: &SecretKey, phrases: [&Mnemonic; 2]) -> Result<(), StoreError> {
    let both = seal(key, phrases.map(Mnemonic::entropy))?;
    let recovery = seal(key, [phrases[0].entropy(), &[]])?;
    home.store().write(|writer| {
        writer.put_setting(&setting(key.address()), &both)?;
        writer.put_setting(&recovery_setting(key.address()), &recovery)
    })
}

fn seal(key: &SecretKey, entropy: [&[u8]; 2]) -> Result<Sealed, StoreError> {
    let salt = random_seed()?;
    let mut ciphertext = Vec::new();
    Encryptor::new(entropy[0].chain(entropy[1]), file_key(key, &salt))
        .read_to_end(&mut ciphertext)
        .map_err(StoreError::Input)?;
    Ok(Sealed {
        salt,
        sizes: entropy.map(<[u8]>::len),
        ciphertext,
    })
}

/// Whether the recovery phrase has yet to be saved.
pub(crate) fn are_pending(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(load(reader, own)?.is_some_and(|Sizes { sizes }| sizes[0] > 0))
}

pub(crate) fn is_any_pending(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(load::<Sizes>(reader, own)?.is_some())
}

/// The recovery phrase and the successor phrase, each until it is saved.
pub(crate) fn open(
    reader: &Reader<'_>,
    key: &SecretKey,
) -> Result<[Option<Mnemonic>; 2], StoreError> {
    let open = |Sealed {
                    salt,
                    sizes,
                    ciphertext,
                }| {
        let cipher = Cipher {
            key: file_key(key, &salt),
            size: (sizes[0] + sizes[1]) as u64,
        };
        let entropy = Zeroizing::new(cipher.decrypt(0, ciphertext).ok()?);
        let (own, successor) = entropy.split_at_checked(sizes[0])?;
        Some([own, successor].map(|bytes| Mnemonic::from_entropy(bytes.to_vec().into())))
    };
    Ok(load(reader, key.address())?
        .and_then(open)
        .unwrap_or_default())
}

/// Erases the recovery phrase alone.
pub(crate) fn erase_recovery_phrase(home: &Home, key: &SecretKey) -> Result<(), HomeError> {
    let [_, Some(successor)] = open(&home.store().read()?, key)? else {
        return erase(home, key.address());
    };
    let left = seal(key, [&[], successor.entropy()])?;
    home.writable(|home| {
        home.store().write(|writer| {
            writer.remove_setting(&recovery_setting(key.address()))?;
            writer.put_setting(&setting(key.address()), &left)
        })?;
        home.store().empty_log()?;
        Ok(())
    })
}

pub(crate) fn erase(home: &Home, own: Account) -> Result<(), HomeError> {
    home.writable(|home| {
        home.store().write(|writer| {
            writer.remove_setting(&recovery_setting(own))?;
            writer.remove_setting(&setting(own))
        })?;
        home.store().empty_log()?;
        Ok(())
    })
}
