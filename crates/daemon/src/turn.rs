//! Checks a mirror's TURN server as one of its users would use it (RFC 8656), over TCP. Nothing is relayed.

use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    time::Duration,
};

use anyhow::{Context as _, anyhow, bail, ensure};
use bytecodec::{DecodeExt as _, EncodeExt as _};
use futures::{AsyncReadExt as _, AsyncWriteExt as _};
use ourspace_node::{Home, hosting::TurnServer};
use ourspace_protocol::{
    host::call::IceServer,
    seams::{Dial, Stream, is_public},
};
use stun_codec::{
    Message, MessageClass, MessageDecoder, MessageEncoder, Method, TransactionId,
    rfc5389::attributes::{ErrorCode, MessageIntegrity, Nonce, Realm, Username},
    rfc5766::{
        attributes::{RequestedTransport, XorPeerAddress, XorRelayAddress},
        methods::{ALLOCATE, CREATE_PERMISSION},
    },
};
use tokio::time::timeout;

use crate::{
    egress::{Egress, Purpose},
    error::{Describe as _, Result},
};

stun_codec::define_attribute_enums!(
    Attribute,
    AttributeDecoder,
    AttributeEncoder,
    [
        ErrorCode,
        MessageIntegrity,
        Nonce,
        Realm,
        Username,
        RequestedTransport,
        XorPeerAddress,
        XorRelayAddress
    ]
);

const TIMEOUT: Duration = Duration::from_secs(8);
const HEADER_BYTES: usize = 20;
const UDP: u8 = 17;
const UNAUTHORIZED: u16 = 401;
/// One address of each range that the server must refuse.
const PRIVATE_PEERS: [Ipv4Addr; 6] = [
    Ipv4Addr::LOCALHOST,
    Ipv4Addr::new(10, 0, 0, 1),
    Ipv4Addr::new(100, 64, 0, 1),
    Ipv4Addr::new(169, 254, 0, 1),
    Ipv4Addr::new(172, 16, 0, 1),
    Ipv4Addr::new(192, 168, 0, 1),
];
const REMEDY: &str =
    "Install the file from `ourspace host turn` as coturn's configuration, and restart coturn.";

/// The finding or the problem, as a text for the operator; `None` if the mirror has no TURN server.
pub(crate) async fn check(
    home: &Home,
    egress: &Egress,
) -> Option<std::result::Result<String, String>> {
    let server = match TurnServer::load(home) {
        Ok(server) => server?,
        Err(error) => return Some(Err(error.to_string())),
    };
    let TurnServer { name, port, .. } = &server;
    let checked = timeout(TIMEOUT, probe(home, egress, &server)).await;
    Some(match checked {
        Ok(Ok(())) => Ok(format!(
            "{name}:{port} relays calls, and refuses private addresses. Its UDP ports were not tested from outside."
        )),
        Ok(Err(error)) => Err(format!("{name}:{port}: {}", error.describe())),
        Err(_) => Err(format!(
            "{name}:{port} does not answer. Check that coturn runs, and the firewall."
        )),
    })
}

async fn probe(home: &Home, egress: &Egress, server: &TurnServer) -> Result<()> {
    let to = Dial {
        host: &server.name,
        port: server.port,
        private: true,
    };
    let net = egress.net(Purpose::Services);
    let stream = net.dial(to).await;
    let mut client = Client {
        stream: stream
            .map_err(|error| anyhow!("{error}. Check that coturn runs, and the firewall."))?,
        credentials: server.credentials(home.account()?, ourspace_services::clock::now()),
        challenge: None,
    };
    let challenge = client
        .request(ALLOCATE, RequestedTransport::new(UDP))
        .await?;
    let code = challenge.get_attribute().map(ErrorCode::code);
    ensure!(
        code == Some(UNAUTHORIZED),
        "it asks for no credentials, so anyone can use it. {REMEDY}"
    );
    client.challenge = challenge
        .get_attribute()
        .cloned()
        .zip(challenge.get_attribute().cloned());
    let allocated = client
        .request(ALLOCATE, RequestedTransport::new(UDP))
        .await?;
    if let Some(code) = allocated.get_attribute().map(ErrorCode::code) {
        bail!("it refuses the mirror's credentials with error {code}. {REMEDY}");
    }
    for peer in PRIVATE_PEERS {
        let address = XorPeerAddress::new(SocketAddr::new(IpAddr::V4(peer), 9));
        let response = client.request(CREATE_PERMISSION, address).await?;
        ensure!(
            response.class() == MessageClass::ErrorResponse,
            "it would relay to {peer}, so users could reach your own network. {REMEDY}"
        );
    }
    let relay = allocated.get_attribute().map(XorRelayAddress::address);
    let relay = relay.context("it names no relay address")?.ip();
    ensure!(
        is_public(relay) || egress.local,
        "its relay address {relay} is not public. Run `ourspace host turn --external-ip ADDRESS`, and install the file again."
    );
    if is_public(relay) {
        let own = XorPeerAddress::new(SocketAddr::new(relay, 9));
        ensure!(
            client.request(CREATE_PERMISSION, own).await?.class() != MessageClass::ErrorResponse,
            "it refuses its own address, so a call fails if both sides need it. Run `ourspace host turn --external-ip {relay} --internal-ip ADDRESS` with the private address of its computer, and install the file again."
        );
    }
    Ok(())
}

struct Client {
    stream: Box<dyn Stream>,
    credentials: IceServer,
    challenge: Option<(Realm, Nonce)>,
}

impl Client {
    async fn request(
        &mut self,
        method: Method,
        attribute: impl Into<Attribute>,
    ) -> Result<Message<Attribute>> {
        let mut id = [0; 12];
        getrandom::fill(&mut id).map_err(anyhow::Error::msg)?;
        let mut request = Message::new(MessageClass::Request, method, TransactionId::new(id));
        request.add_attribute(attribute);
        if let Some((realm, nonce)) = &self.challenge {
            let IceServer {
                username,
                credential,
                ..
            } = &self.credentials;
            let name = Username::new(username.clone())?;
            request.add_attribute(name.clone());
            request.add_attribute(realm.clone());
            request.add_attribute(nonce.clone());
            let integrity =
                MessageIntegrity::new_long_term_credential(&request, &name, realm, credential)?;
            request.add_attribute(integrity);
        }
        let bytes = MessageEncoder::new().encode_into_bytes(request)?;
        self.stream.write_all(&bytes).await?;
        self.response().await.context("it is not a TURN server")
    }

    async fn response(&mut self) -> Option<Message<Attribute>> {
        let mut bytes = vec![0; HEADER_BYTES];
        self.stream.read_exact(&mut bytes).await.ok()?;
        bytes.resize(
            HEADER_BYTES + usize::from(u16::from_be_bytes([bytes[2], bytes[3]])),
            0,
        );
        self.stream
            .read_exact(&mut bytes[HEADER_BYTES..])
            .await
            .ok()?;
        decode(&bytes)
    }
}

fn decode(bytes: &[u8]) -> Option<Message<Attribute>> {
    MessageDecoder::new().decode_from_bytes(bytes).ok()?.ok()
}

/// The number of attributes in a STUN message, for fuzzing.
#[must_use]
pub fn attribute_count(bytes: &[u8]) -> Option<usize> {
    Some(decode(bytes)?.attributes().count())
}
