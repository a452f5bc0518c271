//! Link cards from pages as real servers send them.

use std::{
    io::{BufRead as _, BufReader, Cursor, Write as _},
    net::{TcpListener, TcpStream},
    process::{Command, Stdio},
    time::{Duration, Instant},
};

use image::{ImageFormat, RgbImage};

use crate::{owner::node, served::Guest};

const GERMAN: &[u8] = b"<title>Gr\xf6\xdfere B\xe4nke</title>";
const JAPANESE: &[u8] = b"<meta charset=Shift_JIS><title>\x92\xeb</title>";

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(bytes).unwrap();
    std::io::Seek::rewind(&mut file).unwrap();
    let output = Command::new("gzip").stdin(Stdio::from(file)).output();
    output.unwrap().stdout
}

/// A page whose title comes after an element of this size.
fn padded(start: &str, bytes: usize, end: &str) -> Vec<u8> {
    format!("{start}{}{end}<title>Late</title>", "x".repeat(bytes)).into()
}

fn respond(mut stream: TcpStream) {
    let lines = BufReader::new(&stream).lines().map(Result::unwrap);
    let request = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
    let long = || "<title>Long</title></head>".to_owned() + &"<p>Text.</p>".repeat(1_000_000);
    let (head, body): (&str, Vec<u8>) = match request[0].split(' ').nth(1).unwrap() {
        "/german" => (
            "200 OK\r\nContent-Type: text/html; charset=iso-8859-1",
            GERMAN.into(),
        ),
        "/unknown" => (
            "200 OK\r\nContent-Type: text/html; charset=x-mine",
            GERMAN.into(),
        ),
        "/japanese" => ("200 OK", JAPANESE.into()),
        "/late" => {
            let script = "'</head>',".repeat(200_000);
            let page = format!("<script>{script}</script><title>Late</title>");
            ("200 OK", page.into())
        }
        "/scripts-within" => ("200 OK", padded("<script>", (4 << 20) - 100, "</script>")),
        "/scripts-beyond" => ("200 OK", padded("<script>", 5 << 20, "</script>")),
        "/tags-within" => ("200 OK", padded("<link href=", (1 << 20) - 100, ">")),
        "/tags-beyond" => ("200 OK", padded("<link href=", 1 << 20, ">")),
        "/long" => ("200 OK", long().into()),
        "/packed" => ("200 OK\r\nContent-Encoding: gzip", gzip(long().as_bytes())),
        "/short" => ("301 Moved\r\nLocation: /news/story", Vec::new()),
        "/news/story" => (
            "200 OK",
            "<title>Story</title><meta property=og:image content=a.png>".into(),
        ),
        "/news/a.png" => {
            let mut png = Cursor::new(Vec::new());
            let image = RgbImage::new(8, 8);
            image.write_to(&mut png, ImageFormat::Png).unwrap();
            ("200 OK", png.into_inner())
        }
        "/endless" => {
            stream
                .write_all(b"HTTP/1.1 200 OK\r\n\r\n<script>")
                .unwrap();
            while stream.write_all(&[b'x'; 8192]).is_ok() {}
            return;
        }
        _ => ("404 Not Found", Vec::new()),
    };
    let length = body.len();
    let head = format!("HTTP/1.1 {head}\r\nConnection: close\r\nContent-Length: {length}\r\n\r\n");
    // The node hangs up at the end of a page's head.
    drop(stream.write_all(&[head.as_bytes(), &body].concat()));
}

#[test]
fn cards_come_from_any_charset_size_and_redirect() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    std::thread::spawn(move || listener.incoming().flatten().for_each(respond));
    let ada = node();
    let guest = Guest::enter(&ada.app);
    for (path, expected) in [
        ("german", ">Größere Bänke<"),
        ("japanese", ">庭<"),
        ("late", ">Late<"),
        ("scripts-within", ">Late<"),
        ("scripts-beyond", "No link preview"),
        ("tags-within", ">Late<"),
        ("tags-beyond", "No link preview"),
        ("long", ">Long<"),
        ("packed", ">Long<"),
        ("short", "card-picture"),
        ("unknown", "No link preview"),
        ("endless", "No link preview"),
    ] {
        let begin = Instant::now();
        let url = format!("http://{address}/{path}");
        let card = guest.send("/card", &[("url", &url)]).ok().text();
        assert!(card.contains(expected), "{path}: {card}");
        assert!(begin.elapsed() < Duration::from_secs(12), "{path}");
    }
}
