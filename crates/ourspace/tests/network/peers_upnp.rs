//! Port mapping on a lab LAN, against a minimal UPnP gateway.

use std::{
    io::{BufRead as _, BufReader, Read as _, Write as _},
    net::{Ipv4Addr, TcpListener, TcpStream, UdpSocket},
    sync::Arc,
    time::Duration,
};

use ourspace_testkit::lab::{Lab, Weather};

use crate::{
    nodes::{Node, within},
    support::{Done, Shell},
};

const GATEWAY: Ipv4Addr = Ipv4Addr::new(192, 168, 7, 3);
const DEVICE: &str = "<root><device><serviceList><service>\
    <serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType>\
    <SCPDURL>/actions</SCPDURL><controlURL>/control</controlURL></service></serviceList></device></root>";
const ACTIONS: &str = "<scpd><actionList><action><name>AddPortMapping</name><argumentList><argument>\
    <name>NewInternalClient</name><direction>in</direction></argument></argumentList></action></actionList></scpd>";
const RESULTS: &str = "<Envelope><Body><AddPortMappingResponse/><GetExternalIPAddressResponse>\
    <NewExternalIPAddress>11.0.0.99</NewExternalIPAddress></GetExternalIPAddressResponse></Body></Envelope>";

/// Answers one HTTP request, and returns its body.
fn respond(mut stream: &TcpStream) -> std::io::Result<String> {
    stream.set_read_timeout(Some(Duration::from_secs(2)))?;
    let mut reader = BufReader::new(stream);
    let mut head = String::new();
    let mut body = String::new();
    while reader.read_line(&mut head)? > 2 {}
    let head = head.to_lowercase();
    let length = head
        .lines()
        .find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader.take(length.unwrap_or(0)).read_to_string(&mut body)?;
    let xml = match head.split(' ').nth(1) {
        Some("/actions") => ACTIONS,
        Some("/control") => RESULTS,
        _ => DEVICE,
    };
    write!(stream, "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{xml}")?;
    Ok(body)
}

#[test]
fn the_gateway_is_searched_for_on_each_new_network() {
    let mut lab = Lab::new(Weather::FINE).unwrap();
    let [computer, gateway] = lab.lan().unwrap();
    let mut shell = Shell::new();
    let bind = || {
        (
            UdpSocket::bind("0.0.0.0:1900").unwrap(),
            TcpListener::bind((GATEWAY, 5000)).unwrap(),
        )
    };
    let (ssdp, http) = gateway.within(bind).unwrap();
    let computer = Arc::new(computer);
    ssdp.join_multicast_v4(&Ipv4Addr::new(239, 255, 255, 250), &GATEWAY)
        .unwrap();
    ssdp.set_nonblocking(true).unwrap();
    http.set_nonblocking(true).unwrap();
    let ip = |words: &str| {
        Done::of(
            &computer
                .command("ip")
                .args(words.split(' '))
                .output()
                .unwrap(),
        )
        .ok()
        .len()
    };
    // A link-local address keeps the multicast route while there is no other.
    ip("addr add 169.254.7.2/16 dev lan scope host");
    ip("route add 239.0.0.0/8 dev lan");
    ip("addr del 192.168.7.2/24 dev lan");
    shell.host = Some(Arc::clone(&computer));
    shell.run_options = ["--no-tox", "--no-well-known-hosts"]
        .map(str::to_owned)
        .into();
    let _node = Node::of(shell);
    for address in ["192.168.7.8", "192.168.7.9"] {
        while ssdp.recv(&mut [0; 512]).is_ok() {}
        ip(&format!("addr add {address}/24 dev lan"));
        let mut has_searched = false;
        // Sooner than the retry of a failed search.
        within(Duration::from_secs(25), "a search and a mapping", || {
            if let Ok((_, from)) = ssdp.recv_from(&mut [0; 512]) {
                let response =
                    format!("HTTP/1.1 200 OK\r\nLOCATION: http://{GATEWAY}:5000/\r\n\r\n");
                has_searched = ssdp.send_to(response.as_bytes(), from).is_ok();
            }
            let body = http
                .accept()
                .and_then(|(stream, _)| respond(&stream))
                .unwrap_or_default();
            has_searched && body.contains("AddPortMapping") && body.contains(address)
        });
        ip(&format!("addr del {address}/24 dev lan"));
    }
}
