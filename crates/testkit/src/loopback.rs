//! A dialer that reaches only loopback, whatever the request allows.

use std::{io, net::Ipv4Addr};

use ourspace_protocol::seams::{BoxFuture, Dial, Net, Stream};
use tokio::net::TcpStream;
use tokio_util::compat::TokioAsyncReadCompatExt as _;

/// Connects to the requested port on 127.0.0.1, for any host.
#[derive(Clone, Copy, Debug)]
pub struct Loopback;

impl Net for Loopback {
    fn dial<'a>(&'a self, to: Dial<'a>) -> BoxFuture<'a, io::Result<Box<dyn Stream>>> {
        Box::pin(async move {
            let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, to.port)).await?;
            stream.set_nodelay(true)?;
            Ok(Box::new(stream.compat()) as Box<dyn Stream>)
        })
    }
}
