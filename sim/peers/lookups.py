"""What a lookup of a signed record costs among stock Kubo or libtorrent nodes on loopback.

Usage: lookups.py kubo|libtorrent NODES CONNECTIONS. Run it in a network namespace of its own. It prints
the mean requests, dials and IP bytes of a lookup, less those of an idle period.
"""

import hashlib
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import libtorrent

LOOKUPS = 30
PORT = 7000
# Seconds for the connections of a lookup to be pruned.
WINDOW = 45


def loopback_bytes() -> int:
    rows = Path("/proc/self/net/dev").read_text()
    return int(rows.split("lo:")[1].split()[0])


def measure(counters: Callable[[], list[float]], look_up: Callable[[int], None], window: float) -> None:
    def sample() -> list[float]:
        return [*counters(), loopback_bytes()]

    time.sleep(window)
    start = sample()
    time.sleep(window)
    idle = sample()
    end = time.monotonic() + window
    for number in range(LOOKUPS):
        look_up(number)
    if time.monotonic() > end:
        sys.exit("the lookups took longer than the idle period")
    time.sleep(end - time.monotonic())
    print(*((c - 2 * b + a) / LOOKUPS for a, b, c in zip(start, idle, sample(), strict=True)))


def known_nodes(number: int) -> set[int]:
    """The earlier nodes that a node starts from, as for the OurSpace nodes."""
    return {number // 3, number // 2, max(number - 1, 0)} - {number}


class Kubo:
    """A daemon whose RPC socket is a file, so that its calls are no traffic."""

    def __init__(self, repo: Path, port: int, connections: int, stack: ExitStack) -> None:
        program = os.environ["OURSPACE_KUBO"]
        env = {**os.environ, "IPFS_PATH": str(repo), "IPFS_TELEMETRY": "off", "GOMAXPROCS": "1"}
        # With one port for both directions, two nodes that dial each other at once both fail.
        env["LIBP2P_TCP_REUSEPORT"] = "false"
        subprocess.run([program, "init", "--empty-repo"], env=env, check=True, capture_output=True)
        config = json.loads((repo / "config").read_text())
        self.socket = repo / "api.sock"
        self.id: str = config["Identity"]["PeerID"]
        listen = f"/ip4/127.0.0.1/tcp/{port}"
        self.address = f"{listen}/p2p/{self.id}"
        config["Addresses"] = {"Swarm": [listen], "API": f"/unix{self.socket}", "Gateway": []}
        config["Bootstrap"] = []
        config["AutoConf"] = config["AutoTLS"] = {"Enabled": False}
        config["DNS"] = {"Resolvers": {}}
        config["Ipns"]["DelegatedPublishers"] = []
        config["Routing"] = {"Type": "dhtserver", "DelegatedRouters": [], "LoopbackAddressesOnLanDHT": True}
        config["Discovery"]["MDNS"]["Enabled"] = False
        config["Swarm"]["DisableNatPortMap"] = True
        config["Swarm"]["ConnMgr"] = {"Type": "basic", "LowWater": connections, "HighWater": connections + 1}
        (repo / "config").write_text(json.dumps(config))
        daemon = subprocess.Popen([program, "daemon"], env=env, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        stack.enter_context(daemon)
        stack.callback(daemon.kill)
        if not any(b"Daemon is ready" in line for line in daemon.stdout or []):
            sys.exit("Kubo did not start")

    def call(self, path: str, method: str = "POST") -> str:
        connection = HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        with connection.sock:
            connection.sock.settimeout(120)
            connection.sock.connect(str(self.socket))
            connection.request(method, path)
            response = connection.getresponse()
            body = response.read().decode()
        if response.status != 200:
            sys.exit(f"{path}: {body}")
        return body

    def counters(self) -> list[float]:
        text = self.call("/debug/metrics/prometheus", "GET")
        names = [r"rpc_outbound_requests_total\{.*", r'libp2p_swarm_connections_opened_total\{dir="outbound".*']
        return [sum(float(value) for value in re.findall(rf"^{name} (\S+)$", text, re.MULTILINE)) for name in names]


def kubo(count: int, connections: int) -> None:
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack, ThreadPoolExecutor(2) as pool:
        nodes = list(pool.map(lambda at: Kubo(Path(folder, str(at)), PORT + at, connections, stack), range(count)))
        for number, node in enumerate(nodes):
            for known in known_nodes(number):
                node.call(f"/api/v0/swarm/connect?arg={nodes[known].address}")
        time.sleep(WINDOW)
        for number in range(LOOKUPS):
            nodes[number * 3 % count].call("/api/v0/name/publish?arg=/ipfs/bafkqaaa&resolve=false")

        def look_up(number: int) -> None:
            reader = nodes[(number * 3 + count // 2 + 1) % count]
            reader.call(f"/api/v0/name/resolve?arg={nodes[number * 3 % count].id}&nocache=true")

        measure(lambda: [sum(column) for column in zip(*map(Kubo.counters, nodes), strict=True)], look_up, WINDOW)


def wait_for(session: Any, is_wanted: Callable[[Any], bool]) -> Any:
    deadline = time.monotonic() + 30
    while time.monotonic() < deadline:
        session.wait_for_alert(100)
        for alert in session.pop_alerts():
            if is_wanted(alert):
                return alert
    sys.exit("libtorrent did not respond")


def mainline_node(port: int) -> Any:
    settings: dict[str, object] = {
        "listen_interfaces": f"127.0.0.1:{port}",
        "dht_bootstrap_nodes": "",
        # All nodes have one address.
        "dht_block_ratelimit": 1_000_000,
        "dht_upload_rate_limit": 100_000_000,
        "alert_mask": libtorrent.alert_category.dht,
    }
    off = "enable_lsd enable_upnp enable_natpmp dht_restrict_routing_ips dht_restrict_search_ips"
    off += " dht_prefer_verified_node_ids dht_enforce_node_id dht_ignore_dark_internet"
    return libtorrent.session(settings | dict.fromkeys(off.split(), False))


def mainline(count: int) -> None:
    """Looks up mutable items (BEP 44) with the second test key of RFC 8032, and a salt for each."""
    seed = bytes.fromhex("4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb")
    public = bytes.fromhex("3d4017c3e843895a92b70aa74d1b7ebc9c982ccf2ec4968cc0cd55f12af4660c")
    secret = bytearray(hashlib.sha512(seed).digest())
    secret[0] &= 248
    secret[31] = secret[31] & 63 | 64
    nodes = [mainline_node(PORT + number) for number in range(count)]
    for number, node in enumerate(nodes):
        for known in known_nodes(number):
            node.add_dht_node(("127.0.0.1", PORT + known))
    # A node adds one to its routing table every five seconds.
    time.sleep(4 * WINDOW)
    for number in range(LOOKUPS):
        node = nodes[number * 3 % count]
        node.dht_put_mutable_item(bytes(secret), public, bytes(400), b"%d" % number)
        wait_for(node, lambda alert: isinstance(alert, libtorrent.dht_put_alert))

    def look_up(number: int) -> None:
        node = nodes[(number * 3 + count // 2 + 1) % count]
        node.dht_get_mutable_item(public, b"%d" % number)
        item = wait_for(node, lambda alert: isinstance(alert, libtorrent.dht_mutable_item_alert) and alert.authoritative)
        if item.seq == 0:
            sys.exit("an item was not found")

    def requests(node: Any) -> float:
        node.post_session_stats()
        stats = wait_for(node, lambda alert: isinstance(alert, libtorrent.session_stats_alert))
        return float(stats.values["dht.dht_get_out"])

    measure(lambda: [sum(map(requests, nodes)), 0], look_up, 10)


if __name__ == "__main__":
    if sys.argv[1] == "kubo":
        kubo(int(sys.argv[2]), int(sys.argv[3]))
    else:
        mainline(int(sys.argv[2]))
