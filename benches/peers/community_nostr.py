"""Measures a group on nostr-sdk's relay with LMDB. The relay and all clients are in this process.

Arguments: FOLDER MEMBERS ONLINE POSTS. It prints a list of [what, figure, unit].
"""

import asyncio
import json
import statistics
import sys
import time
from datetime import timedelta
from pathlib import Path

import nostr_sdk as nostr

PORT = 18446
ROUNDS = 9
PAGE = 20
BATCH = 500
THREAD = nostr.Kind(11)
GROUP = nostr.Filter.from_json('{"kinds": [11], "#h": ["choir"]}')


def loopback_kilobytes() -> float:
    rows = Path("/proc/net/dev").read_text().splitlines()
    return next(int(row.split()[1]) for row in rows if row.split()[0] == "lo:") / 1e3


def post(keys: nostr.Keys, text: str, date: int) -> nostr.Event:
    builder = nostr.EventBuilder(THREAD, text).tags([nostr.Tag.parse(["h", "choir"])])
    return builder.custom_created_at(nostr.Timestamp.from_secs(date)).finalize(keys)


async def fill(store: nostr.NostrLmdb, members: list[nostr.Keys], posts: int) -> None:
    now = int(time.time())
    for start in range(0, posts, BATCH):
        events = (
            post(
                members[number % len(members)],
                f"Post {number} is about the next rehearsal and who brings what",
                now - 60 * (posts - number),
            )
            for number in range(start, min(posts, start + BATCH))
        )
        await asyncio.gather(*map(store.save_event, events))


async def connect() -> nostr.Client:
    client = nostr.Client()
    await client.add_relay(nostr.RelayUrl.parse(f"ws://127.0.0.1:{PORT}"))
    await client.try_connect(timedelta(seconds=10))
    return client


async def receive(stream: nostr.ClientNotificationStream) -> None:
    while not (await stream.next()).is_new_event():
        pass


async def measure(folder: str, count: int, online: int, posts: int) -> list[tuple[str, float, str]]:
    nostr.uniffi_set_event_loop(asyncio.get_running_loop())
    members = [nostr.Keys.generate() for _ in range(count)]
    store = await nostr.NostrLmdb.open(folder)
    await fill(store, members, posts)
    relay = nostr.LocalRelayBuilder().addr("127.0.0.1").port(PORT).database(store).build()
    await relay.run()

    traffic, begin = loopback_kilobytes(), time.monotonic()
    author = await connect()
    if len(await author.fetch_events(nostr.ReqTarget.auto([GROUP.limit(PAGE)]))) != PAGE:
        sys.exit("the first page is incomplete")
    figures = [
        ("first page", time.monotonic() - begin, "s"),
        ("its traffic", loopback_kilobytes() - traffic, "kB"),
    ]

    readers = [await connect() for _ in range(online - 1)]
    streams = [reader.notifications() for reader in readers]
    for reader in readers:
        await reader.subscribe(nostr.ReqTarget.auto([GROUP.since(nostr.Timestamp.now())]))
    await asyncio.sleep(2)
    traffic, delays = loopback_kilobytes(), []
    for number in range(ROUNDS):
        begin = time.monotonic()
        await author.send_event(post(members[0], f"Who has the scores? {number}", int(time.time())))
        await asyncio.wait_for(asyncio.gather(*map(receive, streams)), 30)
        delays.append(time.monotonic() - begin)
    figures += [
        ("a post reaches all who are online", statistics.median(delays), "s"),
        ("its traffic for each", (loopback_kilobytes() - traffic) / ROUNDS / len(readers), "kB"),
    ]

    traffic = loopback_kilobytes()
    await asyncio.sleep(60)
    return [*figures, ("one idle member", (loopback_kilobytes() - traffic) / online, "kB a minute")]


print(json.dumps(asyncio.run(measure(sys.argv[1], *map(int, sys.argv[2:])))))
