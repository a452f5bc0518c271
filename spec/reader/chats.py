"""Prekeys, chat pair keys, extensions, group entries and rosters (chapter 16).

chats.py FILE      judges the vectors in FILE (../vectors/chats.json)
"""

import argparse
import base64
import hashlib
import hmac
import json
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.asymmetric import mlkem

# isort: split
import items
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
from items import Json, demand
from verdicts import Refused

PREKEY, CHAT_PAIR_KEYS, GROUP_ENTRY = b"\x07", b"\x08", b"\x0b"
MAX_MEMBERS, MAX_TEXT, MAX_TIMER = 50, 8000, 2_419_200
LAST_TERM = 99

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
    read=array(pair(parse_peer, checked(array(ID), lambda ids: len(ids) <= 16))),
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
    picture={"webp": blob(12_000)},
    timer={"seconds": SECONDS},
    transfer={"term": U32, "account": ACCOUNT, "keep": array(ID)},
    claim={"term": U32, "keep": array(ID)},
    retire={"account": ACCOUNT, "round": U32, "proof": encoded()},
)
CONTEXT = fields({}, members=blob(400), after=ID, original=TIME, seen=array(ID))
CONTENT = fields({"group": GROUP_ID, "seq": U32, "body": parse_body}, under=ID, context=CONTEXT)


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


def check_proof(proof: bytes, account: str) -> None:
    """Checks that `proof` is a claim about `account` which its own grant proves (6.4, 16.4)."""
    reader = cbor_reader(proof)
    reader.array_of(2)
    succession, grant = reader.take(reader.head(2)), decode_grant(reader.take(reader.head(2)))
    reader.end()
    commitment = bytes.fromhex(grant["successor_hash"].removeprefix("0x"))
    # The greatest time as the clock skips step 6 of 6.2.
    decode_succession(succession, account, commitment, verdicts.LAST_TIMESTAMP)
    demand(grant["account"] == account)


def read_entry(given: Json) -> Json:
    """Verifies a group entry (16.4)."""
    body, label = body_of(given, GROUP_ENTRY), b"ourspace/group-entry/1"
    grant, data, date = read_signed(body, label, lambda data: demand(len(data) <= 17_000))
    content, author = parse_json(data, CONTENT), account_bytes(grant["account"])
    operation = content["body"].get("operation", {})
    if operation.get("type") == "create":
        group = hashlib.sha256(b"ourspace/group/1" + author + unbase64(operation["salt"])).digest()
        refuse("content", group != unbase64(content["group"]))
    elif operation.get("type") == "retire":
        with failing_as("content"):
            check_proof(unbase64(operation["proof"]), operation["account"])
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


class Term(NamedTuple):
    """A term that has ended."""

    owner: str
    handovers: list[Json]


class Authority:
    """Who may change a group in the term after those in `ended` (16.5, steps 1 to 4)."""

    def __init__(self, owner: str, ended: list[Term], operations: list[Json]) -> None:
        self.owner, self.ended = owner, ended
        handovers = [(term.owner, one) for term in ended for one in term.handovers]
        carried = {(who, key) for who, one in handovers for key in one["keep"]}
        counting = [
            one
            for one in operations
            if one["author"] == owner or (one["author"], one["id"]) in carried
        ]
        self.handed_over = {one["id"]: who for who, one in handovers}
        self.appointed = {one["id"]: one["account"] for one in of_type(counting, "appoint")}
        self.appointed |= self.handed_over
        # The operations that still count, for each dismissed appointment.
        self.kept: dict[str, set[str]] = {}
        for one in of_type(counting, "dismiss"):
            self.kept.setdefault(one["appointment"], set()).update(one["keep"])
        self.admins = {owner} | {who for key, who in self.appointed.items() if key not in self.kept}

    def covers(self, appointment: str, operation: Json) -> bool:
        """Whether the appointment is not dismissed, or a dismissal keeps the operation."""
        return appointment not in self.kept or operation["id"] in self.kept[appointment]

    def authorizes(self, operation: Json) -> bool:
        author, under = operation["author"], operation["under"]
        if self.ended and not self.covers(under, operation):
            return False
        return author == self.owner or any(
            self.appointed.get(key) == author and self.covers(key, operation)
            for key in (under, *self.handed_over)
        )

    def pairs(self, operation: Json) -> Iterator[tuple[str, tuple[int, bool]]]:
        """The `(round, removed)` that an operation gives each account."""
        if operation["type"] == "add" and self.authorizes(operation):
            for account, round_ in operation["members"].items():
                yield account, (round_, False)
        elif operation["type"] == "remove":
            author, account = operation["author"], operation["account"]
            outranks = author == self.owner or account not in self.admins
            if author == account or (outranks and self.authorizes(operation)):
                yield account, (operation["round"], True)
        elif operation["type"] == "retire":
            yield operation["account"], (operation["round"], True)

    def rank(self, account: str, members: list[Json]) -> tuple[bool, int, bytes]:
        dates = (one["date"] for one in members if one["account"] == account)
        return account not in self.admins, next(dates, 2**64 - 1), account_bytes(account)


def members_of(create: Json, operations: list[Json], authority: Authority) -> list[Json]:
    """The members, sorted by account (16.5, steps 4 to 7)."""
    decided = {create["author"]: ((0, False), create)}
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
    ranked = sorted(members, key=lambda one: authority.rank(one["account"], members))
    return sorted(ranked[:MAX_MEMBERS], key=lambda one: account_bytes(one["account"]))


def handovers_of(create: Json, operations: list[Json], authority: Authority) -> list[Json]:
    """The operations that end the term of `authority` (16.5, "Terms")."""
    owner = authority.owner
    in_term = [one for one in operations if one.get("term") == len(authority.ended)]
    if transfers := [one for one in of_type(in_term, "transfer") if one["author"] == owner]:
        return transfers
    own = [one for one in operations if one["author"] == owner]
    exits = of_type(operations, "retire") + of_type(own, "remove")
    claims = of_type(in_term, "claim")
    if not claims or all(one["account"] != owner for one in exits):
        return []
    no_removals = [one for one in operations if one["type"] not in ("remove", "retire")]
    members = members_of(create, no_removals, authority)
    winner = min((one["author"] for one in claims), key=lambda who: authority.rank(who, members))
    return [one for one in claims if one["author"] == winner]


def last_authority(create: Json, operations: list[Json]) -> Authority:
    """Follows the handovers from term 0 to the last term."""
    authority = Authority(create["author"], [], operations)
    for _ in range(LAST_TERM):
        handovers = handovers_of(create, operations, authority)
        if not handovers:
            break
        first = handovers[0]
        owner = first["account"] if first["type"] == "transfer" else first["author"]
        ended = [*authority.ended, Term(authority.owner, handovers)]
        authority = Authority(owner, ended, operations)
    return authority


def read_roster(given: Json) -> Json:
    """The owner, name and members that a set of operations gives (16.5)."""
    operations = [read_operation(payload) for payload in given["entries"]]
    operations.sort(key=lambda one: (one["date"], unbase64(one["id"])))
    creations = of_type(operations, "create")
    if not creations:
        return {"members": [], "name": None, "owner": None}
    authority = last_authority(creations[0], operations)
    names = [one["name"] for one in of_type(operations, "name") if authority.authorizes(one)]
    return {
        "members": members_of(creations[0], operations, authority),
        "name": names[-1] if names else None,
        "owner": authority.owner,
    }


def read_invitation(given: Json) -> Json:
    """An invitation link (16.10), as the device with the given ticket key reads it."""
    with failing_as("format"):
        account, rest = given["text"].split("?invite=")
        token, _, peers = rest.partition("&")
        link = f"{account}?{peers}" if peers else account
        data = base64.urlsafe_b64decode(token + "==")
        payload = data[:-4]
        if len(payload) < 25 or hashlib.sha256(link.encode() + payload).digest()[:4] != data[-4:]:
            raise ValueError("checksum")
        name, group = payload[25 : 25 + payload[24]], payload[25 + payload[24] :]
        tag = hmac.digest(bytes.fromhex(given["key"]), payload[:10], "sha256")[:14]
        return {
            "name": name.decode(),
            "expires": int.from_bytes(payload[:4], "big") * 60_000,
            "own": hmac.compare_digest(tag, payload[10:24]),
            "group": [group[:32].hex(), group[32:].decode()] if group else None,
        }


def judge(given: Json) -> tuple[str, Json | None]:
    """The verdict on a vector's `input`, and the decoded value if it is valid."""
    read = {
        "prekey": read_prekey,
        "chat_pair_keys": read_chat_pair_keys,
        "extension": read_extension,
        "entry": read_entry,
        "roster": read_roster,
        "invitation": read_invitation,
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
