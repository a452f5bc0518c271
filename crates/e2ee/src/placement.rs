//! Orders a block of chat pair keys as a cuckoo hash table, so that a reader tries four entries and
//! not all (spec 16.1). Every key has four positions in every block, so they name no recipient.

use ourspace_protocol::hash::sha256;

use crate::{Rng, pair::ENTRY_BYTES};

const LABEL: &[u8] = b"ourspace/chat-pair-position/1";
const CHOICES: usize = 4;

type Entry = [u8; ENTRY_BYTES];
type Positions = [usize; CHOICES];

/// Where the entry for a public key may be. The order of the entries makes no difference.
pub(crate) fn positions(entries: &[Entry], public: &[u8]) -> Positions {
    let salt = entries.iter().min().map_or(&[][..], |least| &least[..32]);
    let hash = sha256(&[LABEL, salt, public].concat());
    std::array::from_fn(|at| usize::from(hash[at]) % entries.len().max(1))
}

/// Finds a position for a recipient, moving others aside (Kuhn's algorithm).
fn assign(
    recipient: usize,
    choices: &[Positions],
    table: &mut [Option<usize>],
    tried: &mut Vec<usize>,
) -> bool {
    for at in choices[recipient] {
        if !tried.contains(&at) {
            tried.push(at);
            if table[at].is_none_or(|other| assign(other, choices, table, tried)) {
                table[at] = Some(recipient);
                return true;
            }
        }
    }
    false
}

/// Moves each recipient's entry to one of its positions. If that is impossible or saves nothing, the
/// entries stay sorted.
pub(crate) fn arrange(sorted: &mut [Entry], recipients: &[(&[u8], Vec<u8>)], rng: &mut Rng) {
    let choices = Vec::from_iter(
        recipients
            .iter()
            .map(|(public, _)| positions(sorted, public)),
    );
    let mut table = vec![None; sorted.len()];
    if sorted.len() <= CHOICES
        || !(0..choices.len()).all(|one| assign(one, &choices, &mut table, &mut Vec::new()))
    {
        return;
    }
    // Decoys in ascending order would stand out.
    let mut decoys = sorted.to_vec();
    decoys.retain(|entry| recipients.iter().all(|(_, real)| real != entry));
    decoys.sort_by_cached_key(|_| rng.bytes::<8>());
    for (entry, recipient) in sorted.iter_mut().zip(table) {
        match recipient {
            Some(one) => entry.copy_from_slice(&recipients[one].1),
            None => *entry = decoys.pop().unwrap_or(*entry),
        }
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::account::Account;

    use crate::{Key, Rng, device, pair, prekey};

    #[test]
    fn every_recipient_finds_its_key_whether_or_not_the_entries_fit() {
        let account = Account([1; 20]);
        let all = Vec::from_iter((0..32).map(|n| {
            (
                account,
                device::public_key(&Key([n; 32])).unwrap(),
                Key([n; 32]),
            )
        }));
        let mut rng = Rng::new([1; 32]);
        let mut sorted = Vec::new();
        for count in [4, 5, 16, 25, 32, 32, 32] {
            let block = prekey::seal_pairs(account, &all[..count], &mut rng).unwrap();
            sorted.push(block[1..].chunks(pair::ENTRY_BYTES).is_sorted());
            for (at, (.., key)) in all.iter().enumerate() {
                let opened = prekey::open_pairs(&block, account, account, key).unwrap();
                assert!(
                    opened.iter().eq((at < count).then_some(key)),
                    "{at} of {count}"
                );
            }
        }
        assert!(
            sorted[0] && !sorted[3] && sorted[4..].contains(&true),
            "{sorted:?}"
        );
    }
}
