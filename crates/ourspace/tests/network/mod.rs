//! Nodes on a network: libp2p, the DHTs, HTTP and GitTorrent.

mod flooded;
mod gittorrent_settings;
mod idle;
mod loopback;
mod meeting;
mod nodes_killed_slow;
mod peers_gittorrent;
mod peers_gittorrent_hostile;
mod peers_gittorrent_lab;
mod peers_hidden;
mod peers_hostile_slow;
mod peers_http;
mod peers_internet;
mod peers_ipfs_program_slow;
mod peers_lab_slow;
mod peers_ports;
mod peers_upnp;
