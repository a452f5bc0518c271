//! Tickets, links, recovery codes, the sizes of files, and Web Push.

use std::io::Read as _;

use aws_lc_rs::{
    aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{self, ECDH_P256, PrivateKey},
    signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey},
};
use data_encoding::BASE64URL_NOPAD;
use hkdf::Hkdf;
use ourspace_e2ee::{
    Key,
    file::{Cipher, Encryptor, encrypted_size},
    invitation::{Invitation, Ticket},
    link_keys::{ShortLink, ShortSecret},
    post,
    share::{self, Share},
    web_push,
};
use ourspace_protocol::{carrier::Carrier, feed::model::Item, hash::sha256, link::Link};
use ourspace_testkit::signing::NOW;
use serde_json::json;
use sha2::Sha256;

use crate::samples::{ACCOUNT, ID, audience_key, plain, rng};

#[test]
fn a_ticket_expires_on_a_whole_minute() {
    let ticket = Ticket::new(&[1; 32], 179_999, [255; 6]);
    assert_eq!(ticket.expires(), 120_000);
    assert_eq!(ticket.id(), "AAAAAv_______w");
}

#[test]
fn a_damaged_link_is_still_recognized_as_one() {
    assert!(
        Invitation::is_meant("see ourspace:0x12?invite=ab")
            && ShortLink::is_meant("a.example/join#")
    );
    assert!(
        !Invitation::is_meant("a.example/?invite=ab") && !ShortLink::is_meant("a.example/join")
    );
}

#[test]
fn an_invitation_in_pieces_is_found_up_to_2_048_bytes() {
    let invitation = Invitation {
        link: Link::new(ACCOUNT, [""; 0]),
        name: "Ada".to_owned(),
        ticket: Ticket::new(&[1; 32], 0, [2; 6]),
        group: None,
        is_community: false,
        is_private: false,
    };
    let link = invitation.encode();
    let (start, end) = link.split_at(link.len() - 20);
    let find = |bytes: usize| {
        Invitation::find(&format!("{start}\n{end}{}", ".".repeat(bytes - link.len())))
    };
    assert_eq!((find(2_048), find(2_049)), (Some(invitation.clone()), None));
}

#[test]
fn an_invitation_with_part_of_a_group_id_is_refused() {
    let account = Link::new(ACCOUNT, [""; 0]).to_string();
    let find = |group: &[u8]| {
        let ticket = [1; 24];
        let payload = [&ticket[..], b"\x03Ada", group].concat();
        let sum = sha256(&[account.as_bytes(), &payload].concat());
        let token = BASE64URL_NOPAD.encode(&[&payload, &sum[..4]].concat());
        Invitation::find(&format!("{account}?invite={token}"))
    };
    assert_eq!(find(&[]).unwrap().name, "Ada");
    assert_eq!(find(&[7; 8]), None);
}

#[test]
fn a_short_link_keeps_its_scheme_and_its_preview_has_no_secret() {
    let link = ShortLink {
        origin: "http://localhost:8080".to_owned(),
        secret: ShortSecret([1; 16]),
    };
    assert_eq!(ShortLink::find(&link.encode()).as_ref(), Some(&link));
    let id = data_encoding::HEXLOWER.encode(&link.secret.id());
    assert_eq!(
        link.preview_url(),
        format!("http://localhost:8080/join/{id}")
    );
}

#[test]
fn a_recovery_code_is_read_with_look_alike_digits_up_to_512_bytes() {
    let commitment = [9; 32];
    let shares = share::split((ACCOUNT, &commitment), &[1; 32], (2, 10), &mut rng()).unwrap();
    for one in &shares {
        assert!(one.set.is_for(&commitment) && !one.set.is_for(&[8; 32]));
        let typed = one
            .code()
            .replace('o', "0")
            .replace('l', "1")
            .replace('b', "8");
        assert_eq!(format!("{typed:512}").parse::<Share>().as_ref(), Ok(one));
        assert!(format!("{typed:513}").parse::<Share>().is_err());
    }
}

#[test]
fn a_recovery_code_has_a_threshold_of_2_to_10() {
    let mut shares = share::split((ACCOUNT, &[9; 32]), &[1; 32], (2, 2), &mut rng()).unwrap();
    let is_valid = [1, 2, 10, 11].map(|threshold| {
        shares[0].threshold = threshold;
        shares[0].code().parse::<Share>().is_ok()
    });
    assert_eq!(is_valid, [false, true, true, false]);
}

#[test]
fn a_file_is_padded_and_read_by_chunks() {
    let sizes = [1, 4_097, 65_536, 65_537, 1_000_000].map(encrypted_size);
    assert_eq!(sizes, [4_112, 4_368, 65_552, 67_616, 1_016_064]);
    let plaintext = Vec::from_iter((0..70_000).map(|at| (at % 251) as u8));
    let key = Key([1; 32]);
    let mut encryptor = Encryptor::new(&plaintext[..], key.clone());
    let mut ciphertext = Vec::new();
    encryptor.read_to_end(&mut ciphertext).unwrap();
    assert_eq!(encryptor.size(), 70_000);
    let cipher = Cipher { key, size: 70_000 };
    assert_eq!(cipher.locate(66_000), (65_552, ciphertext.len() - 65_552));
    let last = cipher.decrypt(66_000, ciphertext[65_552..].to_vec());
    assert_eq!(last.unwrap(), plaintext[66_000..]);
}

#[test]
fn a_post_shows_which_key_is_its_current_one() {
    let keys = [1, 2, 3].map(|byte| audience_key(ACCOUNT, byte));
    let used = [&keys[1].key, &keys[0].key];
    let sealed = plain(Item::new(ID, NOW, "Hi")).seal((ACCOUNT, ID), (NOW, NOW), used, &mut rng());
    let payload = Carrier::read(&sealed.unwrap()).unwrap().payload;
    assert_eq!(post::current_key(&payload, &keys), Some(&keys[1].key));
    assert_eq!(post::current_key(&payload, &keys[2..]), None);
}

fn hkdf<const N: usize>(salt: &[u8], secret: &[u8], info: &[u8]) -> [u8; N] {
    let mut output = [0; N];
    Hkdf::<Sha256>::new(Some(salt), secret)
        .expand(info, &mut output)
        .unwrap();
    output
}

#[test]
fn a_browser_decrypts_a_push_message_as_in_rfc_8291() {
    let secret = [3; 32];
    let auth = [4; 16];
    let public = web_push::public_key(&secret).unwrap();
    let [p256dh, encoded_auth] = [&public[..], &auth].map(|bytes| BASE64URL_NOPAD.encode(bytes));
    let subscription = json!({ "endpoint": "https://push.example/", "p256dh": p256dh, "auth": encoded_auth, "vapid": "" });
    let subscription = serde_json::from_value(subscription).unwrap();
    let mut body = web_push::encrypt(&subscription, "Hi", &mut rng()).unwrap();
    let (header, record) = body.split_at_mut(86);
    assert_eq!(header[16..21], [0, 0, 16, 0, 65]);
    let salt = &header[..16];
    let sender = &header[21..];
    let info = [b"WebPush: info\0", &public[..], sender].concat();
    let material: [u8; 32] = agreement::agree(
        &PrivateKey::from_private_key(&ECDH_P256, &secret).unwrap(),
        agreement::UnparsedPublicKey::new(&ECDH_P256, sender),
        (),
        |shared| Ok(hkdf(&auth, shared, &info)),
    )
    .unwrap();
    let key: [u8; 16] = hkdf(salt, &material, b"Content-Encoding: aes128gcm\0");
    let nonce = Nonce::assume_unique_for_key(hkdf(salt, &material, b"Content-Encoding: nonce\0"));
    let key = LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key).unwrap());
    assert_eq!(
        key.open_in_place(nonce, Aad::empty(), record).unwrap(),
        b"Hi\x02"
    );
}

#[test]
fn a_push_service_verifies_the_authorization() {
    let header = web_push::authorization(&[3; 32], "{}").unwrap();
    let (token, key) = header
        .strip_prefix("vapid t=")
        .unwrap()
        .split_once(", k=")
        .unwrap();
    let (signed, signature) = token.rsplit_once('.').unwrap();
    assert!(signed.ends_with(".e30"));
    let [key, signature] =
        [key, signature].map(|text| BASE64URL_NOPAD.decode(text.as_bytes()).unwrap());
    let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, key);
    assert!(key.verify(signed.as_bytes(), &signature).is_ok());
}
