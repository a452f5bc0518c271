//! Images generated from an address: default avatar, default banner and QR code. All are inline SVG
//! with plain attributes only.

use qrcodegen::{QrCode, QrCodeEcc};

use crate::{
    account::Account,
    feed::text::{push_number, put},
    hash::sha256,
};

/// Paths in a 20 x 20 square, rotated in 90-degree steps.
const SHAPES: [&str; 8] = [
    "M0 0h20a20 20 0 0 1-20 20z",
    "M0 10a10 10 0 0 1 20 0z",
    "M10 2a8 8 0 1 1 0 16a8 8 0 1 1 0-16z",
    "M0 0h20L0 20z",
    "M0 0h20a20 20 0 0 1-20 20v-9a11 11 0 0 0 11-11H0z",
    "M0 20V10A10 10 0 0 1 10 0h10v10a10 10 0 0 1-10 10z",
    "M0 0h20v5H0zM0 10h20v5H0z",
    "M0 0h10v20H0z",
];

/// An account's palette: a light background and three foreground colors.
struct Colours([String; 4]);

impl Colours {
    fn of(hash: &[u8; 32]) -> Self {
        let hue = u32::from(hash[0]) * 360 / 256;
        let hsl = |turn: u32, saturation: u32, lightness: u32| {
            format!("hsl({},{saturation}%,{lightness}%)", (hue + turn) % 360)
        };
        Self([
            hsl(20, 36, 84),
            hsl(0, 42, 34),
            hsl(160, 34, 48),
            hsl(40, 62, 62),
        ])
    }

    fn get(&self, nth: u8) -> &str {
        &self.0[usize::from(nth % 4)]
    }
}

/// Appends the generated avatar: four shapes in the account's colors.
pub(super) fn push_face(out: &mut String, account: &Account) {
    let hash = sha256(&account.0);
    let colours = Colours::of(&hash);
    out.push_str("<svg class=\"u-photo face\" viewBox=\"0 0 40 40\" aria-hidden=\"true\">");
    for (nth, byte) in hash.iter().skip(1).take(4).enumerate() {
        push_tile(out, &colours, *byte, nth % 2, nth / 2);
    }
    out.push_str("</svg>");
}

/// Appends the generated banner: a wide grid of the same shapes.
pub(super) fn push_banner(out: &mut String, account: &Account) {
    let hash = sha256(&account.0);
    let colours = Colours::of(&hash);
    out.push_str(
        "<svg class=\"banner\" viewBox=\"0 0 240 60\" preserveAspectRatio=\"xMidYMid slice\" aria-hidden=\"true\">",
    );
    // 36 tiles from 27 bytes; the repetition across rows is not noticeable.
    for nth in 0..36 {
        let byte = hash[5 + nth % 27].rotate_left((nth / 27) as u32);
        push_tile(out, &colours, byte, nth % 12, nth / 12);
    }
    out.push_str("</svg>\n");
}

fn push_tile(out: &mut String, colours: &Colours, byte: u8, column: usize, row: usize) {
    let x = 20 * column as u64;
    let y = 20 * row as u64;
    let shape = byte & 7;
    let turn = byte >> 3 & 3;
    let colour = byte >> 5 & 3;
    out.push_str("<g transform=\"translate(");
    push_number(out, x);
    out.push(' ');
    push_number(out, y);
    // The background and the shape always differ in color.
    let ground = if byte >> 7 == 1 { colour + 1 } else { 0 };
    let front = if ground == colour { colour + 1 } else { colour };
    put(
        out,
        &[
            ")\"><path fill=\"",
            colours.get(ground),
            "\" d=\"M0 0h20v20H0z\"/><path fill=\"",
            colours.get(front),
        ],
    );
    if turn > 0 {
        out.push_str("\" transform=\"rotate(");
        push_number(out, u64::from(turn) * 90);
        out.push_str(" 10 10)");
    }
    put(out, &["\" d=\"", SHAPES[usize::from(shape)], "\"/></g>"]);
}

/// Appends the QR code for following the account.
pub(super) fn push_qr(out: &mut String, address: &str) {
    // An address always fits. If it did not, the page would still show it as text.
    let Ok(code) = QrCode::encode_text(&format!("ourspace:{address}"), QrCodeEcc::Medium) else {
        return;
    };
    let size = code.size();
    let number = |n: i32| u64::try_from(n).unwrap_or(0);
    out.push_str(
        "<svg class=\"qr\" role=\"img\" aria-label=\"QR code of the address\" viewBox=\"-4 -4 ",
    );
    push_number(out, number(size + 8));
    out.push(' ');
    push_number(out, number(size + 8));
    out.push_str("\"><path fill=\"#fff\" d=\"M-4-4h99v99h-99z\"/><path fill=\"#000\" d=\"");
    for y in 0..size {
        let mut x = 0;
        while x < size {
            let run = (x..size).take_while(|x| code.get_module(*x, y)).count() as i32;
            if run > 0 {
                out.push('M');
                push_number(out, number(x));
                out.push(' ');
                push_number(out, number(y));
                out.push('h');
                push_number(out, number(run));
                out.push_str("v1h-");
                push_number(out, number(run));
                out.push('z');
            }
            x += run + 1;
        }
    }
    out.push_str("\"/></svg>\n");
}
