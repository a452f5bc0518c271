"""Prekeys, chat pair keys, extensions, group entries and rosters (chapter 16).

chats.py FILE      judges the vectors in FILE (../vectors/chats.json)
"""

import argparse
import base64
import hashlib
import json
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric import mlkem

# isort: split
import items
import sources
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
from items import Json, demand
from verdicts import Refused

PREKEY, CHAT_PAIR_KEYS, GROUP_ENTRY = b"\x07", b"\x08", b"\x0b"
MAX_MEMBERS, MAX_TEXT, MAX_TIMER = 50, 8000, 2_419_200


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


def tagged(**types: dict[str, Parser]) -> Parser:
    """A parser for an object whose keys depend on its `type`. Other types are valid."""
    tag: dict[str, Parser] = {"type": sources.string}
    return lambda value: fields(tag | types.get(fields(tag)(value)["type"], {}))(value)


def parse_peer(value: Any) -> Any:
    account: Parser = ACCOUNT
    is_key = isinstance(value, str) and re.fullmatch("[0-9A-F]{64}", value)
    return value if is_key else account(value)


def is_empty(message: Json) -> bool:
    return not message["text"] and "file" not in message


def parse_body(value: Any) -> Any:
    demand(isinstance(value, dict) and list(value) in (["message"], ["operation"]))
    return fields({}, message=GROUP_MESSAGE, operation=OPERATION)(value)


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
HAVE = fields({"held": mapping(ACCOUNT, array(pair(U32, U32))), "until": TIME})
UPDATE = fields({"group": GROUP_ID}, entries=array(encoded()), have=HAVE, partial=FLAG)
REQUEST = tagged(
    message={"message": MESSAGE, "complete": FLAG},
    invitation={"group": GROUP_ID, "name": sources.string, "round": U32},
)
EXTENSION = fields(
    {},
    events=array(checked(MESSAGE, is_empty)),
    details=array(pair(ID, DETAILS)),
    groups=array(UPDATE),
    conversations=array(pair(parse_peer, STATE)),
    prekey=encoded(),
    request=checked(REQUEST, lambda request: request["type"] in ("message", "invitation")),
)
GROUP_MESSAGE = checked(
    fields({"text": text(0, MAX_TEXT)}, file=FILE, details=DETAILS),
    lambda message: is_empty(message) if "event" in message.get("details", {}) else message["text"],
)
OPERATION = tagged(
    create={"salt": encoded(16)},
    add={"members": checked(mapping(ACCOUNT, U32), lambda added: len(added) <= MAX_MEMBERS)},
    join={"round": U32},
    remove={"account": ACCOUNT, "round": U32},
    appoint={"account": ACCOUNT},
    dismiss={"appointment": ID, "keep": array(ID)},
    name={"name": lambda name: items.line(name, 160)},
    picture={"webp": checked(encoded(), lambda webp: len(unbase64(webp)) <= 12_000)},
    timer={"seconds": SECONDS},
)
CONTENT = fields({"group": GROUP_ID, "seq": U32, "body": parse_body}, under=ID)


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


def read_entry(given: Json) -> Json:
    """Verifies a group entry (16.4)."""
    body, label = body_of(given, GROUP_ENTRY), b"ourspace/group-entry/1"
    grant, data, date = read_signed(body, label, lambda data: demand(len(data) <= 17_000))
    content, author = parse_json(data, CONTENT), account_bytes(grant["account"])
    operation = content["body"].get("operation", {})
    if operation.get("type") == "create":
        group = hashlib.sha256(b"ourspace/group/1" + author + unbase64(operation["salt"])).digest()
        refuse("content", group != unbase64(content["group"]))
    digest = hashlib.sha256(author + account_bytes(grant["device"]) + u64(date) + data).digest()
    return {
        "author": grant["account"],
        "content": content,
        "date": date,
        "device": grant["device"],
        "id": base64.b64encode(digest[:16]).decode().rstrip("="),
    }


def read_operation(payload: str) -> Json:
    """An operation's own keys together with those of its entry, and `under`."""
    entry = read_entry({"bytes": payload})
    content = entry.pop("content")
    return {**content["body"]["operation"], **entry, "under": content.get("under")}


def of_type(operations: list[Json], kind: str) -> list[Json]:
    return [one for one in operations if one["type"] == kind]


class Authority:
    """Who may change a group (16.5, steps 2 to 4)."""

    def __init__(self, owner: str, operations: list[Json]) -> None:
        own = [one for one in operations if one["author"] == owner]
        self.owner = owner
        self.appointed = {one["id"]: one["account"] for one in of_type(own, "appoint")}
        # The operations that still count, for each dismissed appointment.
        self.kept: dict[str, set[str]] = {}
        for one in of_type(own, "dismiss"):
            self.kept.setdefault(one["appointment"], set()).update(one["keep"])
        self.admins = {owner} | {who for key, who in self.appointed.items() if key not in self.kept}

    def authorizes(self, operation: Json) -> bool:
        author, under = operation["author"], operation["under"]
        stands = under not in self.kept or operation["id"] in self.kept[under]
        return author == self.owner or (self.appointed.get(under) == author and stands)

    def pairs(self, operation: Json) -> Iterator[tuple[str, tuple[int, bool]]]:
        """The `(round, removed)` that an operation gives each account."""
        if operation["type"] == "add" and self.authorizes(operation):
            for account, round_ in operation["members"].items():
                yield account, (round_, False)
        elif operation["type"] == "remove":
            account = operation["account"]
            as_admin = self.authorizes(operation) and account not in self.admins
            if as_admin or operation["author"] in (account, self.owner):
                yield account, (operation["round"], True)


def members_of(create: Json, operations: list[Json], authority: Authority) -> list[Json]:
    """The members, sorted by account (16.5, steps 4 to 7)."""
    decided = {authority.owner: ((0, False), create)}
    for operation in operations:
        for account, state in authority.pairs(operation):
            if account not in decided or state > decided[account][0]:
                decided[account] = state, operation
    joins = {(one["author"], one["round"]) for one in of_type(operations, "join")}
    members: list[Json] = [
        {
            "account": account,
            "admin": account in authority.admins,
            "date": operation["date"],
            "joined": operation is create or (account, round_) in joins,
            "round": round_,
        }
        for account, ((round_, removed), operation) in decided.items()
        if not removed
    ]
    members.sort(key=lambda one: (not one["admin"], one["date"], account_bytes(one["account"])))
    return sorted(members[:MAX_MEMBERS], key=lambda one: account_bytes(one["account"]))


def read_roster(given: Json) -> Json:
    """The owner, name and members that a set of operations gives (16.5)."""
    operations = [read_operation(payload) for payload in given["entries"]]
    operations.sort(key=lambda one: (one["date"], unbase64(one["id"])))
    creations = of_type(operations, "create")
    if not creations:
        return {"members": [], "name": None, "owner": None}
    authority = Authority(creations[0]["author"], operations)
    names = [one["name"] for one in of_type(operations, "name") if authority.authorizes(one)]
    return {
        "members": members_of(creations[0], operations, authority),
        "name": names[-1] if names else None,
        "owner": authority.owner,
    }


def judge(given: Json) -> tuple[str, Json | None]:
    """The verdict on a vector's `input`, and the decoded value if it is valid."""
    read = {
        "prekey": read_prekey,
        "chat_pair_keys": read_chat_pair_keys,
        "extension": read_extension,
        "entry": read_entry,
        "roster": read_roster,
    }[given["kind"]]
    try:
        return "valid", read(given)
    except Refused as refused:
        return refused.name, None


def main() -> int:
    parser = argparse.ArgumentParser(description="Judge the vectors of chapter 16.")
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
    sys.exit(main())
