//! A web page on loopback.

use std::{
    io::{self, BufRead as _, BufReader, Write as _},
    net::TcpListener,
    thread,
};

/// Serves a page to the first request, and returns its URL.
///
/// # Errors
/// If no port is free.
pub fn serve_once(page: String) -> io::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}/", listener.local_addr()?);
    thread::spawn(move || {
        let (mut stream, _) = listener.accept()?;
        let mut request = BufReader::new(&stream).lines().map_while(Result::ok);
        request.find(String::is_empty);
        write!(stream, "HTTP/1.1 200 OK\r\n\r\n{page}")
    });
    Ok(url)
}
