"""Prints the seconds that one libtorrent session takes to download a file from another."""

import os
import sys
import tempfile
import time

import libtorrent


def session(port: int) -> libtorrent.session:
    return libtorrent.session({
        "listen_interfaces": f"127.0.0.1:{port}",
        "enable_dht": False,
        "enable_lsd": False,
        "enable_upnp": False,
        "enable_natpmp": False,
        "enable_outgoing_utp": False,
        "out_enc_policy": 2,
    })


def add(client: libtorrent.session, info: libtorrent.torrent_info, folder: str) -> libtorrent.torrent_handle:
    params = libtorrent.add_torrent_params()
    params.ti, params.save_path = info, folder
    params.flags &= ~(libtorrent.torrent_flags.auto_managed | libtorrent.torrent_flags.paused)
    return client.add_torrent(params)


def wait(handle: libtorrent.torrent_handle) -> None:
    deadline = time.monotonic() + 120
    while not handle.status().is_seeding:
        if time.monotonic() > deadline:
            sys.exit("libtorrent timed out")
        time.sleep(0.005)


def main(path: str) -> None:
    files = libtorrent.file_storage()
    libtorrent.add_files(files, path)
    torrent = libtorrent.create_torrent(files, 1 << 20, libtorrent.create_torrent.v1_only)
    libtorrent.set_piece_hashes(torrent, os.path.dirname(path))
    info = libtorrent.torrent_info(torrent.generate())
    seeder, reader = session(0), session(0)
    wait(add(seeder, info, os.path.dirname(path)))
    with tempfile.TemporaryDirectory(dir=os.path.dirname(path)) as folder:
        download = add(reader, info, folder)
        started = time.monotonic()
        download.connect_peer(("127.0.0.1", seeder.listen_port()))
        wait(download)
        print(time.monotonic() - started)


main(sys.argv[1])
