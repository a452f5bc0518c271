//! The parsers of succession claims, vault keys, shares and recovery codes.

use ourspace_e2ee::{
    Key,
    share::{self, Share},
    vault,
};
use ourspace_protocol::{account::Account, succession};

const ACCOUNT: Account = Account([1; 20]);

/// A list of claims: each one that parses has one encoding.
pub fn claims(bytes: &[u8]) {
    assert!(succession::unpack(bytes).count() <= succession::MAX_CLAIMS);
    for claim in succession::unpack(bytes).chain([bytes]) {
        if let Ok((statement, grant)) = succession::read_claim(claim) {
            assert_eq!(succession::claim(&statement, grant.as_ref()), claim);
        }
    }
}

/// A vault's or a guardian's payload, which opens nothing for another account, or recovery codes.
pub fn secrets(bytes: &[u8]) {
    assert!(!matches!(vault::verify(ACCOUNT, bytes), Ok(Some(_))));
    assert!(
        share::open(bytes, (ACCOUNT, ACCOUNT), &[Key([3; 32])])
            .unwrap_or_default()
            .is_empty()
    );
    let text = String::from_utf8_lossy(bytes);
    for share in text.lines().filter_map(|line| line.parse::<Share>().ok()) {
        assert_eq!(share.code().parse(), Ok(share));
    }
    drop(ourspace_node::recovery::guardians::combine(&text));
}
