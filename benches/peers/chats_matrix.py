"""Measures an encrypted room on Synapse, on loopback without TLS. All clients are in this process.

Arguments: FOLDER MEMBERS. It prints a list of [what, figure, unit].
"""

import asyncio
import json
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import nio

PORT = 18448
ROUNDS = 5
IDLE_SECONDS = 60
PAUSE_SECONDS = 5
UNLIMITED = {"per_second": 10_000, "burst_count": 10_000}
SETTINGS = {
    "listeners": [
        {
            "port": PORT,
            "type": "http",
            "bind_addresses": ["127.0.0.1"],
            "resources": [{"names": ["client"], "compress": True}],
        }
    ],
    "enable_registration": True,
    "enable_registration_without_verification": True,
    "bcrypt_rounds": 4,
    "trusted_key_servers": [],
    "federation_domain_whitelist": [],
    "presence": {"enabled": False},
    "rc_message": UNLIMITED,
    "rc_registration": UNLIMITED,
    "rc_key_requests": UNLIMITED,
    "rc_joins": {"local": UNLIMITED},
    "rc_joins_per_room": UNLIMITED,
}


def loopback_kilobytes() -> float:
    rows = Path("/proc/net/dev").read_text().splitlines()
    return next(int(row.split()[1]) for row in rows if row.split()[0] == "lo:") / 1e3


def start_synapse(folder: Path) -> subprocess.Popen[bytes]:
    program = [sys.executable, "-m", "synapse.app.homeserver", "-c", "server.yaml"]
    generate = ["--server-name", "localhost", "--generate-config", "--report-stats=no"]
    subprocess.run([*program, *generate], cwd=folder, check=True, capture_output=True)
    (folder / "bench.yaml").write_text(json.dumps(SETTINGS))
    quiet = subprocess.DEVNULL
    return subprocess.Popen([*program, "-c", "bench.yaml"], cwd=folder, stdout=quiet, stderr=quiet)


async def wait_for_port() -> None:
    while True:
        try:
            _, writer = await asyncio.open_connection("127.0.0.1", PORT)
        except OSError:
            await asyncio.sleep(0.2)
        else:
            writer.close()
            return


class Member:
    """A client, and the texts that it has decrypted."""

    def __init__(self, folder: Path) -> None:
        folder.mkdir()
        config = nio.AsyncClientConfig(encryption_enabled=True)
        url = f"http://127.0.0.1:{PORT}"
        self.client = nio.AsyncClient(url, store_path=str(folder), config=config)
        self.texts: set[str] = set()
        self.client.add_event_callback(self.note, nio.RoomMessageText)

    async def note(self, _room: Any, event: Any) -> None:
        self.texts.add(event.body)


async def deliver(members: list[Member], sender: Member, room: str, text: str) -> float:
    """The seconds until all have decrypted a message."""
    start = time.monotonic()
    content = {"msgtype": "m.text", "body": text}
    await sender.client.room_send(room, "m.room.message", content, ignore_unverified_devices=True)
    while any(text not in member.texts for member in members):
        await asyncio.sleep(0.005)
    return time.monotonic() - start


async def measure(folder: Path, count: int) -> list[tuple[str, float, str]]:
    await wait_for_port()
    members = [Member(folder / str(number)) for number in range(count)]
    for number, member in enumerate(members):
        await member.client.register(f"singer{number}", "a long password")
        await member.client.keys_upload()
    created = await members[0].client.room_create(
        preset=nio.RoomPreset.public_chat,
        initial_state=[nio.EnableEncryptionBuilder().as_dict()],
    )
    for member in members[1:]:
        await member.client.join(created.room_id)
    loops = [asyncio.create_task(member.client.sync_forever(30_000)) for member in members]
    await asyncio.sleep(IDLE_SECONDS / 2)

    before = loopback_kilobytes()
    await asyncio.sleep(IDLE_SECONDS)
    idle = (loopback_kilobytes() - before) / count
    figures = [("a minute at rest", idle, "kB per member")]
    for label in ("a sender's first message", "a later message"):
        times, sizes = [], []
        for number, sender in enumerate(members[:ROUNDS]):
            before = loopback_kilobytes()
            times.append(await deliver(members, sender, created.room_id, f"{label} {number}"))
            await asyncio.sleep(PAUSE_SECONDS)
            sizes.append((loopback_kilobytes() - before) / count)
        figures.append((label, statistics.median(sizes), "kB per member"))
        figures.append((f"all have decrypted {label}", statistics.median(times), "s"))
    for loop in loops:
        loop.cancel()
    for member in members:
        await member.client.close()
    return figures


def main() -> None:
    folder = Path(sys.argv[1])
    folder.mkdir()
    server = start_synapse(folder)
    try:
        figures = asyncio.run(asyncio.wait_for(measure(folder, int(sys.argv[2])), 900))
    finally:
        server.kill()
        server.wait()
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
