//! Properties of the formats: seeking, padding and unlinkability.

use std::io::{Cursor, Read};

use ourspace_e2ee::{
    Key, envelope,
    file::{Cipher, Decryptor, Encryptor, encrypted_size},
    message::Message,
};
use ourspace_protocol::{carrier::Carrier, feed::model::Item};
use ourspace_testkit::signing::NOW;

use crate::samples::{ID, person, plain, rng};

#[test]
fn files_decrypt_from_any_offset() {
    let key = rng().key();
    for size in [1, 4_096, 65_535, 65_536, 65_537, 131_072, 4_200_001] {
        let plaintext: Vec<u8> = (0..size).map(|at| (at % 253) as u8).collect();
        let mut ciphertext = Vec::new();
        Encryptor::new(&plaintext[..], key.clone())
            .read_to_end(&mut ciphertext)
            .unwrap();
        assert_eq!(ciphertext.len() as u64, encrypted_size(size), "{size}");
        for at in [0, 1, size / 2, size - 1, size] {
            let cipher = Cipher {
                key: key.clone(),
                size,
            };
            let mut read = Vec::new();
            Decryptor::new(Cursor::new(&ciphertext), cipher, at)
                .read_to_end(&mut read)
                .unwrap();
            assert!(read == plaintext[at as usize..], "{size} from {at}");
        }
    }
}

#[test]
fn swapped_chunks_fail() {
    let key = rng().key();
    let size = 200_000;
    let mut ciphertext = Vec::new();
    Encryptor::new(std::io::repeat(0).take(size), key.clone())
        .read_to_end(&mut ciphertext)
        .unwrap();
    ciphertext[..2 * 65_552].rotate_left(65_552);
    let mut file = Decryptor::new(Cursor::new(ciphertext), Cipher { key, size }, 0);
    assert!(file.read(&mut [0; 8]).is_err());
}

#[test]
fn posts_of_one_audience_share_no_bytes_and_hide_their_length() {
    let ada = person("ada");
    let mut rng = rng();
    let key = rng.key();
    let [short, long] = ["Hi", &"long ".repeat(150)].map(|text| {
        let sealed = plain(Item::new(ID, NOW, text)).seal(
            (ada.account, ID),
            (NOW, NOW),
            [&key, &key],
            &mut rng,
        );
        Carrier::read(&sealed.unwrap()).unwrap().payload
    });
    assert_eq!(short.len(), long.len());
    assert!(
        !short
            .windows(6)
            .any(|run| long.windows(6).any(|other| run == other))
    );
}

#[test]
fn envelopes_hide_the_number_of_recipients() {
    let ada = person("ada");
    let mut rng = rng();
    let pairs: Vec<Key> = (0..17).map(|_| rng.key()).collect();
    let mut size = |count: usize| {
        envelope::seal(
            &Message::default(),
            &pairs[..count],
            (ada.account, ID),
            &ada.device,
            &mut rng,
        )
        .unwrap()
        .len()
    };
    assert_eq!(size(1), size(16));
    assert!(size(17) > size(16));
}

#[test]
fn debug_output_hides_keys() {
    assert_eq!(format!("{:?} {:?}", Key([7; 32]), rng()), "Key(..) Rng(..)");
}
