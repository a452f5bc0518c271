"""Downloads magnet links into the current folder with libtorrent, from the peers that they name."""

import sys
import time

import libtorrent

session = libtorrent.session({
    "listen_interfaces": "127.0.0.1:0",
    "enable_dht": False,
    "enable_lsd": False,
    "enable_upnp": False,
    "enable_natpmp": False,
    "min_reconnect_time": 1,
})
handles = []
for link in sys.argv[1:]:
    params = libtorrent.parse_magnet_uri(link)
    params.save_path = "."
    params.flags &= ~(libtorrent.torrent_flags.auto_managed | libtorrent.torrent_flags.paused)
    handles.append(session.add_torrent(params))
deadline = time.monotonic() + 90
while not all(handle.status().is_seeding for handle in handles):
    if time.monotonic() > deadline:
        sys.exit(str([(it.status().state, it.status().errc.message()) for it in handles]))
    time.sleep(0.05)
