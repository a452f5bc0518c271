"""Prekeys, chat pair keys, extensions, links, and the groups of version 0.5 (chapter 16).

chats.py FILE      judges the vectors in FILE (../vectors/chats.json)
"""

import argparse
import base64
import hashlib
import json
import re
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric import mlkem

# isort: split
import items
import links
import sources
import verdicts
from encryption import (
    ACCOUNT,
    ENTRY,
    FLAG,
    ID,
    SUITE,
    TIME,
    Parser,
    account_bytes,
    array,
    cbor_reader,
    decode_grant,
    encoded,
    failing_as,
    fields,
    parse_json,
    refuse,
    signer_of,
    split,
    u64,
    unbase64,
    xwing_key,
)
from invitations import read_invitation, read_link_keys
from items import Json, demand
from rosters import MAX_MEMBERS, MAX_USES, roster_of
from verdicts import Refused

PREKEY, CHAT_PAIR_KEYS, GROUP_ENTRY = b"\x07", b"\x08", b"\x0b"
MAX_TEXT, MAX_TIMER = 8000, 2_419_200

decode_succession: Callable[[bytes, str, bytes, int], Json] = verdicts.decode_succession


def checked(of: Parser, rule: Callable[[Any], object]) -> Parser:
    """A parser like `of` whose result must also satisfy `rule`."""

    def parse(value: Any) -> Any:
        parsed = of(value)
        demand(rule(parsed))
        return parsed

    return parse


def number(least: int, most: int) -> Parser:
    return checked(lambda value: value, lambda one: type(one) is int and least <= one <= most)


def text(least: int, most: int) -> Parser:
    return checked(sources.string, lambda one: least <= len(one.encode()) <= most)


def blob(most: int) -> Parser:
    return checked(encoded(), lambda one: len(unbase64(one)) <= most)


def pair(first: Parser, second: Parser) -> Parser:
    def parse(value: Any) -> list[Any]:
        demand(isinstance(value, list) and len(value) == 2)
        return [first(value[0]), second(value[1])]

    return parse


def mapping(keys: Parser, values: Parser) -> Parser:
    def parse(value: Any) -> Json:
        demand(isinstance(value, dict))
        return {keys(key): values(one) for key, one in value.items()}

    return parse


def tagged(
    optional: dict[str, dict[str, Parser]] | None = None, /, **types: dict[str, Parser]
) -> Parser:
    """A parser for an object whose keys depend on its `type`. Other types are valid."""
    tag: dict[str, Parser] = {"type": sources.string}

    def parse(value: Any) -> Any:
        kind = fields(tag)(value)["type"]
        return fields(tag | types.get(kind, {}), **(optional or {}).get(kind, {}))(value)

    return parse


def parse_peer(value: Any) -> Any:
    account: Parser = ACCOUNT
    is_key = isinstance(value, str) and re.fullmatch("[0-9A-F]{64}", value)
    return value if is_key else account(value)


def is_empty(message: Json) -> bool:
    return not message["text"] and "file" not in message


def has_own_addresses(mirror: Json) -> bool:
    own = rf"/[!-~]*/p2p/{mirror['peer']}"
    addresses = mirror["addresses"]
    return len(addresses) <= 8 and all(re.fullmatch(own, one) for one in addresses)


def parse_signal(value: Any) -> Any:
    return fields({"id": ID, "date": TIME})(value) | PHASE(value)


def parse_body(value: Any) -> Any:
    demand(isinstance(value, dict) and list(value) == ["operation"])
    return OPERATION(value["operation"])


GROUP_ID, SECONDS, U32 = encoded(32), number(0, MAX_TIMER), number(0, 2**32 - 1)
CID = checked(sources.string, items.cid_bytes)
FILE = fields({"size": number(1, 4 << 30), "cid": CID, "key": encoded(32)})
EVENT = tagged(
    react={"target": ID, "emoji": text(0, 64)},
    edit={"target": ID, "text": text(1, MAX_TEXT)},
    delete={"target": ID},
    timer={"seconds": SECONDS},
)
DETAILS = fields({}, reply_to=ID, voice=FLAG, timer=number(1, MAX_TIMER), event=EVENT)
MESSAGE = fields(
    {"id": ID, "from": ACCOUNT, "to": ACCOUNT, "date": TIME, "text": text(0, MAX_TEXT)}, file=FILE
)
STATE = fields({}, read=TIME, muted=pair(TIME, FLAG), timer=pair(TIME, SECONDS))
REQUEST_TYPES = ("message", "invitation", "answer", "rsvp")
PASS = fields({"link": ACCOUNT, "signature": encoded(64)})
REQUEST = tagged(
    {"invitation": {"pass": PASS, "parent": GROUP_ID}},
    message={"message": MESSAGE, "complete": FLAG},
    invitation={
        "group": GROUP_ID,
        "name": sources.string,
        "salt": ID,
        "holders": array(sources.string),
    },
    answer={"ticket": encoded(24)},
    rsvp={
        "event": checked(sources.string, lambda one: re.fullmatch("[a-z2-7]{16}", one)),
        "answer": checked(sources.string, lambda one: one in ("going", "maybe", "no")),
        "date": number(0, 2**64 - 1),
    },
)
TRACKS, SDP = fields({"audio": FLAG, "video": FLAG}), text(1, 12_000)
PHASE = tagged(
    {"active": {"sdp": lambda sdp: None if sdp is None else SDP(sdp)}},
    offer={"tracks": TRACKS, "sdp": SDP},
    active={"device": ACCOUNT, "tracks": TRACKS, "round": U32},
    end={"reason": sources.string},
)
EXTENSION = fields(
    {},
    events=array(checked(MESSAGE, is_empty)),
    details=array(pair(ID, DETAILS)),
    groups=array(fields({}, entries=array(encoded()))),
    conversations=array(pair(parse_peer, STATE)),
    read=array(pair(parse_peer, checked(array(ID), lambda ids: len(ids) <= 16))),
    prekey=encoded(),
    request=checked(REQUEST, lambda request: request["type"] in REQUEST_TYPES),
    calls=checked(array(parse_signal), lambda signals: len(signals) <= 8),
)
MIRROR = checked(
    fields(
        {
            "peer": checked(sources.string, lambda peer: re.fullmatch(links.ID, peer)),
            "addresses": array(text(1, 400)),
            "token": encoded(32),
            "log_key": encoded(32),
        }
    ),
    has_own_addresses,
)
TERMS = {"key": ACCOUNT, "id": encoded(32), "expires": TIME}
OPTIONAL_KEYS: dict[str, dict[str, Parser]] = {
    "add": {"link": ACCOUNT},
    "join": {"pass": PASS},
    "link": {"uses": number(1, MAX_USES), "approve": FLAG, "mirror": MIRROR},
}
OPERATION = tagged(
    OPTIONAL_KEYS,
    create={"salt": encoded(16)},
    add={"members": checked(mapping(ACCOUNT, U32), lambda added: len(added) <= MAX_MEMBERS)},
    join={"round": U32},
    remove={"account": ACCOUNT, "round": U32},
    appoint={"account": ACCOUNT},
    dismiss={"appointment": ID, "keep": array(ID)},
    name={"name": lambda name: items.line(name, 320)},
    picture={"webp": blob(12_000)},
    timer={"seconds": SECONDS},
    description={"text": text(0, 2000)},
    link=TERMS,
    revoke={"link": ACCOUNT},
    transfer={"term": U32, "account": ACCOUNT, "keep": array(ID)},
    claim={"term": U32, "keep": array(ID)},
    retire={"account": ACCOUNT, "round": U32, "proof": encoded()},
)
CONTENT = fields({"group": GROUP_ID, "body": parse_body}, under=ID)


def body_of(given: Json, kind: bytes) -> bytes:
    """The payload after its type, which must be `kind`."""
    payload = bytes.fromhex(given["bytes"])
    refuse("format", payload[:1] != kind)
    return payload[1:]


def read_signed(
    body: bytes, label: bytes, check: Callable[[bytes], None]
) -> tuple[Json, bytes, int]:
    """The grant, data and serial or date of a signed array. `check` judges the data's format."""
    with failing_as("format"):
        reader = cbor_reader(body)
        reader.array_of(4)
        grant_bytes, data = reader.take(reader.head(2)), reader.take(reader.head(2))
        stamp, signature = items.time(reader.uint()), reader.bytes(64)
        reader.end()
        check(data)
    with failing_as("signature"):
        grant = decode_grant(grant_bytes)
        demand(signer_of(label + u64(stamp) + data + grant_bytes, signature) == grant["device"])
    return grant, data, stamp


def check_public_key(key: bytes) -> None:
    demand(len(key) == 1216)
    mlkem.MLKEM768PublicKey.from_public_bytes(key[:1184])


def read_prekey(given: Json) -> Json:
    """Verifies a prekey (16.1). The input has no feed's account to compare."""
    grant, key, serial = read_signed(body_of(given, PREKEY), b"ourspace/prekey/1", check_public_key)
    return {
        "account": grant["account"],
        "device": grant["device"],
        "public_key": key.hex(),
        "serial": serial,
    }


def read_chat_pair_keys(given: Json) -> Json:
    """Opens the entries that are for the reader's prekey (16.1)."""
    body = body_of(given, CHAT_PAIR_KEYS)
    refuse("format", len(body) % ENTRY or not 1 <= len(body) // ENTRY <= 32)
    accounts = account_bytes(given["account"]) + account_bytes(given["reader"])
    key, opened = xwing_key(bytes.fromhex(given["secret_key"])), []
    for entry in split(body, ENTRY):
        with suppress(InvalidTag):
            opened.append(SUITE.decrypt(entry, key, b"ourspace/chat-pair-key/1" + accounts).hex())
    return {"pair_keys": opened}


def read_extension(given: Json) -> Json:
    """Checks an envelope's `more` (16.2)."""
    with failing_as("content"):
        EXTENSION(given["more"])
    return {}


def check_proof(proof: bytes, account: str) -> str:
    """The successor in a claim about `account`, which its own grant has to prove (6.4, 19.13)."""
    reader = cbor_reader(proof)
    reader.array_of(2)
    succession, grant = reader.take(reader.head(2)), decode_grant(reader.take(reader.head(2)))
    reader.end()
    commitment = bytes.fromhex(grant["successor_hash"].removeprefix("0x"))
    # The greatest time as the clock skips step 6 of 6.2.
    statement = decode_succession(succession, account, commitment, verdicts.LAST_TIMESTAMP)
    demand(grant["account"] == account)
    return str(statement["successor"])


def check_pass(given: Json, group: str, author: bytes, round_: int) -> None:
    """Checks a link's signature for an account (16.11)."""
    signed, signer = unbase64(group) + author + round_.to_bytes(4, "big"), None
    with suppress(Refused):
        signer = signer_of(b"ourspace/pass/1" + signed, unbase64(given["signature"]))
    refuse("content", signer != given["link"])


def verify_operation(given: Json) -> Json:
    """Verifies an operation of version 0.5 (16.8)."""
    body, label = body_of(given, GROUP_ENTRY), b"ourspace/group-entry/1"
    grant, data, date = read_signed(body, label, lambda data: demand(len(data) <= 17_000))
    content, author = parse_json(data, CONTENT), account_bytes(grant["account"])
    operation = content["body"]
    if operation["type"] == "link":
        operation.setdefault("approve", False)
    elif operation["type"] == "create":
        group = hashlib.sha256(b"ourspace/group/1" + author + unbase64(operation["salt"])).digest()
        refuse("content", group != unbase64(content["group"]))
    elif operation["type"] == "retire":
        with failing_as("content"):
            check_proof(unbase64(operation["proof"]), operation["account"])
    elif "pass" in operation:
        check_pass(operation["pass"], content["group"], author, operation["round"])
    digest = hashlib.sha256(author + account_bytes(grant["device"]) + u64(date) + data).digest()
    return {
        "author": grant["account"],
        "date": date,
        "device": grant["device"],
        "id": base64.b64encode(digest[:16]).decode().rstrip("="),
        "operation": operation,
        "under": content.get("under"),
    }


def read_entry(given: Json) -> Json:
    entry = verify_operation(given)
    del entry["under"]
    return entry


def read_operation(payload: str) -> Json:
    """An operation's own keys together with those of its entry."""
    entry = verify_operation({"bytes": payload})
    return {**entry.pop("operation"), **entry}


def read_roster(given: Json) -> Json:
    """The owner, name and members that a set of operations gives (16.8)."""
    state = read_link_roster(given)
    for member in state["members"]:
        del member["link"]
    return {key: state[key] for key in ("members", "name", "owner")}


def read_link_roster(given: Json) -> Json:
    """The same, with the description, the open links and the banned accounts."""
    return roster_of([read_operation(payload) for payload in given["entries"]])


def judge(given: Json) -> tuple[str, Json | None]:
    """The verdict on a vector's `input`, and the decoded value if it is valid."""
    read = {
        "prekey": read_prekey,
        "chat_pair_keys": read_chat_pair_keys,
        "extension": read_extension,
        "entry": read_entry,
        "roster": read_roster,
        "link_roster": read_link_roster,
        "invitation": read_invitation,
        "link_keys": read_link_keys,
    }[given["kind"]]
    try:
        return "valid", read(given)
    except Refused as refused:
        return refused.name, None


def main(chapter: int, judge: Callable[[Json], tuple[str, Json | None]]) -> int:
    parser = argparse.ArgumentParser(description=f"Judge the vectors of chapter {chapter}.")
    parser.add_argument("file", type=Path, metavar="FILE")
    vectors = json.loads(parser.parse_args().file.read_text("utf-8"))
    disagreements = []
    for vector in vectors:
        # Compared as text, because `True == 1` in Python.
        got = json.dumps(judge(vector["input"]), sort_keys=True)
        expected = json.dumps([vector["verdict"], vector["decoded"]], sort_keys=True)
        if got != expected:
            disagreements.append(f"{vector['name']}: {got} instead of {expected}")
    print("\n".join(disagreements) or f"{len(vectors)} vectors agree")
    return 1 if disagreements else 0


if __name__ == "__main__":
    sys.exit(main(16, judge))
