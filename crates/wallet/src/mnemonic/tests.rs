//! The vectors of BIP-39, and phrases as people type them.

use super::*;
use data_encoding::HEXLOWER;

/// BIP-39 test vectors: entropy, phrase, and seed for the passphrase "TREZOR".
const VECTORS: [(&str, &str, &str); 8] = [
    (
        "00000000000000000000000000000000",
        "abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon \
             abandon about",
        "c55257c360c07c72029aebc1b53c05ed0362ada38ead3e3e9efa3708e53495531f09a6987599d182\
             64c1e1c92f2cf141630c7a3c4ab7c81b2f001698e7463b04",
    ),
    (
        "7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f7f",
        "legal winner thank year wave sausage worth useful legal winner thank yellow",
        "2e8905819b8723fe2c1d161860e5ee1830318dbf49a83bd451cfb8440c28bd6fa457fe1296106559\
             a3c80937a1c1069be3a3a5bd381ee6260e8d9739fce1f607",
    ),
    (
        "80808080808080808080808080808080",
        "letter advice cage absurd amount doctor acoustic avoid letter advice cage above",
        "d71de856f81a8acc65e6fc851a38d4d7ec216fd0796d0a6827a3ad6ed5511a30fa280f12eb2e47ed\
             2ac03b5c462a0358d18d69fe4f985ec81778c1b370b652a8",
    ),
    (
        "ffffffffffffffffffffffffffffffff",
        "zoo zoo zoo zoo zoo zoo zoo zoo zoo zoo zoo wrong",
        "ac27495480225222079d7be181583751e86f571027b0497b5b5d11218e0a8a13332572917f0f8e5a\
             589620c6f15b11c61dee327651a14c34e18231052e48c069",
    ),
    (
        "000000000000000000000000000000000000000000000000",
        "abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon \
             abandon abandon abandon abandon abandon abandon abandon agent",
        "035895f2f481b1b0f01fcf8c289c794660b289981a78f8106447707fdd9666ca06da5a9a56518159\
             9b79f53b844d8a71dd9f439c52a3d7b3e8a79c906ac845fa",
    ),
    (
        "808080808080808080808080808080808080808080808080",
        "letter advice cage absurd amount doctor acoustic avoid letter advice cage absurd \
             amount doctor acoustic avoid letter always",
        "107d7c02a5aa6f38c58083ff74f04c607c2d2c0ecc55501dadd72d025b751bc27fe913ffb796f841\
             c49b1d33b610cf0e91d3aa239027f5e99fe4ce9e5088cd65",
    ),
    (
        "0000000000000000000000000000000000000000000000000000000000000000",
        "abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon \
             abandon abandon abandon abandon abandon abandon abandon abandon abandon abandon \
             abandon abandon abandon art",
        "bda85446c68413707090a52022edd26a1c9462295029f2e60cd7c4f2bbd3097170af7a4d73245caf\
             a9c3cca8d561a7c3de6f5d4a10be8ed2a5e608d68f92fcc8",
    ),
    (
        "f585c11aec520db57dd353c69554b21a89b20fb0650966fa0a9d6f74fd989d8f",
        "void come effort suffer camp survey warrior heavy shoot primary clutch crush open \
             amazing screen patrol group space point ten exist slush involve unfold",
        "01f5bced59dec48e362f2c45b5de68b9fd6c92c6634f44d6d40aab69056506f0e35524a518034ddc\
             1192e1dacd32c1ed3eaa3c3b131c88ed8e7e54c49a5d0998",
    ),
];

#[test]
fn matches_bip_39_vectors() {
    for (entropy, words, seed) in VECTORS {
        let parsed = Mnemonic::parse(words).unwrap();
        assert_eq!(HEXLOWER.encode(&parsed.entropy), entropy);
        assert_eq!(*parsed.phrase(), words);
        assert_eq!(HEXLOWER.encode(parsed.seed("TREZOR").as_slice()), seed);
    }
}

#[test]
fn derives_the_standard_wallet_account() {
    let words = "test test test test test test test test test test test junk";
    let key = Mnemonic::parse(words).unwrap().account_key().unwrap();
    assert_eq!(
        key.address().to_string(),
        "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
    );
}

#[test]
fn generated_phrases_are_valid_and_distinct() {
    for (length, words) in [(Length::Twelve, 12), (Length::TwentyFour, 24)] {
        let one = Mnemonic::generate(length, true).unwrap();
        assert_eq!(
            Mnemonic::parse(&one.phrase()).unwrap().is_tor_only(),
            Some(true)
        );
        assert_eq!(one.words().len(), words);
        assert_eq!(Mnemonic::parse(&one.phrase()).unwrap().entropy, one.entropy);
        assert_ne!(
            Mnemonic::generate(length, true).unwrap().entropy,
            one.entropy
        );
    }
}

#[test]
fn entropy_round_trips_through_the_phrase() {
    proptest::proptest!(|(bytes: [u8; 32], fours in 4_usize..=8)| {
        let entropy = Zeroizing::new(bytes[..fours * 4].to_vec());
        let mnemonic = Mnemonic { entropy };
        let read = Mnemonic::parse(&mnemonic.phrase()).unwrap();
        proptest::prop_assert_eq!(&read.entropy, &mnemonic.entropy);
    });
}

#[test]
fn case_and_white_space_do_not_matter() {
    let text = "  Legal winner\tTHANK year\nwave sausage worth useful legal winner thank yellow\n";
    assert_eq!(*Mnemonic::parse(text).unwrap().phrase(), VECTORS[1].1);
}

#[test]
fn errors_give_the_word_position_and_a_suggestion() {
    let error = |text: &str| Mnemonic::parse(text).unwrap_err().to_string();
    assert_eq!(
        error("legal winner thank"),
        "found 3 words, but a phrase has 12 (or 15, 18, 21 or 24)"
    );
    for (typed, meant) in [
        ("sausag", "sausage"),
        ("suasage", "sausage"),
        ("sausagee", "sausage"),
        ("yaer", "year"),
    ] {
        let text = VECTORS[1].1.replacen(meant, typed, 1);
        let position = VECTORS[1]
            .1
            .split(' ')
            .position(|word| word == meant)
            .unwrap()
            + 1;
        assert_eq!(
            error(&text),
            format!("word {position} is not in the BIP-39 word list (did you mean \"{meant}\"?)")
        );
    }
    assert_eq!(
        error(&VECTORS[1].1.replacen("wave", "correcthorsebattery", 1)),
        "word 5 is not in the BIP-39 word list (did you mean \"correct\"?)"
    );
    assert_eq!(
        error(&VECTORS[1].1.replacen("wave", "\u{1f980}qqqqq", 1)),
        "word 5 is not in the BIP-39 word list"
    );
    let swapped = VECTORS[1].1.replacen("legal winner", "winner legal", 1);
    assert_eq!(
        Mnemonic::parse(&swapped).unwrap_err(),
        MnemonicError::Checksum
    );
}

#[test]
fn arbitrary_text_never_panics() {
    proptest::proptest!(|(text in "\\PC{0,400}")| {
        drop(Mnemonic::parse(&text));
    });
}

#[test]
fn debug_and_errors_do_not_leak_the_phrase() {
    let shown = format!("{:?}", Mnemonic::parse(VECTORS[1].1).unwrap());
    assert_eq!(shown, "Mnemonic(12 words)");
    let error = Mnemonic::parse(&VECTORS[1].1.replacen("wave", "xqxqxqxq", 1)).unwrap_err();
    let shown = format!("{error} {error:?}");
    assert!(
        VECTORS[1]
            .1
            .split(' ')
            .chain(["xqxqxqxq"])
            .all(|word| !shown.contains(word))
    );
}
