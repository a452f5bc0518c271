//! Tests of pairing codes.

use super::*;

const PEER: &str = "12D3KooWKnDdG3iXw9eTFijk3EWSunZcFi54Zka4wmtqtt6rPxc8";

#[test]
fn a_code_survives_pasting_but_not_a_typo() {
    let addresses = vec![
        format!("/ip4/192.0.2.1/tcp/4011/p2p/{PEER}"),
        "/ip4/192.0.2.2/tcp/1".to_owned(),
    ];
    let code = PairingCode::new([7; 16], PEER.to_owned(), addresses);
    assert_eq!(code.addresses.len(), 1);
    let text = code.to_string();
    let (start, end) = text.split_at(60);
    for pasted in [
        text.to_uppercase(),
        format!("\u{feff}{start}\r\n> {end}\r\n"),
        format!("ourspace host add \"{text}\"."),
    ] {
        assert_eq!(pasted.parse(), Ok(code.clone()));
    }
    for wrong in [start, "", &text.replacen(":a", ":b", 1)] {
        assert_eq!(wrong.parse::<PairingCode>(), Err(InvalidCode));
    }
}
