//! Mock web hosts for web feed tests.

use std::{
    collections::HashMap,
    io::Write,
    sync::{
        Mutex,
        atomic::{AtomicU64, AtomicUsize, Ordering},
    },
    time::Duration,
};

use ourspace_protocol::seams::{BoxFuture, Web, WebAnswer, WebAsk, WebError};

/// One second of silence as WAV, with different bytes for each seed.
pub(crate) fn sound(seed: u8) -> Vec<u8> {
    let data = vec![seed; 8000];
    let mut wav = Vec::new();
    wav.extend(b"RIFF");
    wav.extend((36 + data.len() as u32).to_le_bytes());
    wav.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0");
    wav.extend(8000u32.to_le_bytes());
    wav.extend(8000u32.to_le_bytes());
    wav.extend(b"\x01\0\x08\0data");
    wav.extend((data.len() as u32).to_le_bytes());
    wav.extend(data);
    wav
}

/// Mock web hosts with canned responses and a request counter.
#[derive(Default)]
pub(crate) struct Hosts {
    says: Mutex<HashMap<String, Answer>>,
    pub(crate) asked: AtomicUsize,
    /// Bytes served.
    pub(crate) given: AtomicU64,
}

#[derive(Clone, Default)]
pub(crate) struct Answer {
    pub(crate) status: u16,
    pub(crate) body: Vec<u8>,
    pub(crate) etag: Option<&'static str>,
    pub(crate) moved: Option<&'static str>,
    pub(crate) wait: Option<Duration>,
    pub(crate) charset: Option<&'static str>,
}

impl Hosts {
    pub(crate) fn say(&self, url: &str, answer: Answer) {
        self.says.lock().unwrap().insert(url.to_owned(), answer);
    }

    pub(crate) fn page(&self, url: &str, body: impl Into<Vec<u8>>) {
        let body = body.into();
        self.say(
            url,
            Answer {
                status: 200,
                body,
                ..Answer::default()
            },
        );
    }
}

impl Web for Hosts {
    fn fetch<'a>(
        &'a self,
        ask: WebAsk<'a>,
        body: &'a mut (dyn Write + Send),
    ) -> BoxFuture<'a, Result<WebAnswer, WebError>> {
        Box::pin(async move {
            self.asked.fetch_add(1, Ordering::SeqCst);
            let said = self.says.lock().unwrap().get(ask.url).cloned();
            let said = said.ok_or_else(|| WebError {
                text: "no such host".to_owned(),
                wait: None,
                too_large: false,
            })?;
            let same = said.etag.is_some() && said.etag == ask.etag;
            let status = if same { 304 } else { said.status };
            if status == 200 {
                if said.body.len() as u64 > ask.limit {
                    return Err(WebError {
                        text: "more than was allowed".to_owned(),
                        wait: None,
                        too_large: true,
                    });
                }
                self.given
                    .fetch_add(said.body.len() as u64, Ordering::SeqCst);
                body.write_all(&said.body).unwrap();
            }
            Ok(WebAnswer {
                status,
                url: said.moved.unwrap_or(ask.url).to_owned(),
                moved: said.moved.map(str::to_owned),
                etag: said.etag.map(str::to_owned),
                last_modified: None,
                charset: said.charset.map(str::to_owned),
                fresh_for: None,
                retry_after: said.wait,
            })
        })
    }
}

/// An RSS feed containing `items`.
pub(crate) fn rss(items: &str) -> String {
    format!(
        "<rss version='2.0'><channel><title>A Blog</title><link>https://blog.example/</link>\
         <ttl>120</ttl>{items}</channel></rss>"
    )
}

/// An RSS item dated on day `n`.
pub(crate) fn item(n: u32, text: &str) -> String {
    format!(
        "<item><guid>https://blog.example/{n}</guid><link>https://blog.example/{n}</link>\
         <title>Post {n}</title><pubDate>Mon, 0{n} Sep 2025 10:00:00 GMT</pubDate>\
         <description><![CDATA[{text}]]></description></item>"
    )
}
