//! The system RNG, this crate's only source of randomness.

use zeroize::Zeroizing;

/// The system RNG failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("could not get random bytes from the operating system; nothing was created")]
pub struct RandomError;

/// Returns `N` secure random bytes, zeroized on drop.
pub(crate) fn bytes<const N: usize>() -> Result<Zeroizing<[u8; N]>, RandomError> {
    let mut bytes = Zeroizing::new([0; N]);
    getrandom::fill(bytes.as_mut_slice()).map_err(|_| RandomError)?;
    Ok(bytes)
}
