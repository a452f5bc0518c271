"""The entries of a community, and the state that they give (chapter 19).

communities.py FILE      judges the vectors in FILE (../vectors/communities.json)
"""

import base64
import hashlib
import re
import sys
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

import chats
import community_keys
import items
import links
import sources
from chats import GROUP_ID, PASS, U32, blob, checked, pair, tagged, text
from encryption import (
    ACCOUNT,
    FLAG,
    ID,
    TIME,
    Parser,
    account_bytes,
    array,
    encoded,
    failing_as,
    fields,
    parse_json,
    refuse,
    u64,
    unbase64,
)
from items import Json, demand
from rosters import of_type
from verdicts import Refused


def base64_of(data: bytes) -> str:
    return base64.b64encode(data).decode().rstrip("=")


def at_most(count: int, of: Parser) -> Parser:
    return checked(array(of), lambda values: len(values) <= count)


def one_of(*words: str) -> Parser:
    return checked(sources.string, lambda word: word in words)


def parse_avatar(value: Any) -> Any:
    demand(len(unbase64(encoded()(value))) <= 3000)
    return value


def parse_name(value: Any) -> str:
    return items.line(value, 320)


ZERO = base64_of(bytes(16))
IDS, ACCOUNTS = at_most(800, ID), at_most(800, ACCOUNT)
ITEM_ID = checked(sources.string, lambda one: re.fullmatch("[a-z2-7]{16}", one))
PEER = checked(sources.string, lambda peer: re.fullmatch(links.ID, peer))
CHAT = fields({"name": parse_name, "link": lambda link: items.line(link, 1500)})
WRAPPED, XWING_KEY = encoded(48), encoded(1216)
# The ciphertext of a file of 4 GiB has a tag of 16 bytes for each 64 KiB (11.7).
MAX_CIPHERTEXT = (4 << 30) + (1 << 20)
BODY_KEYS = tagged(
    {
        "link": chats.OPTIONAL_KEYS["link"],
        "create": {"psk": ID, "no_history": FLAG},
        "ban": {"ends": array(ID)},
        "key": {"readers": checked(encoded(), lambda tags: len(unbase64(tags)) % 8 == 0), "timed": FLAG},
        "slots": {"xwing": FLAG},
        "succeed": {"pass": PASS, "salt": ID, "public": fields({"key": encoded(32)}, xwing=XWING_KEY)},
        "handover": {"salt": lambda salt: salt if salt is None else ID(salt)},
        "sealed_message": {"file": pair(chats.CID, chats.number(0, MAX_CIPHERTEXT)), "event": FLAG},
        "sealed_item": {"files": at_most(104, chats.CID)},
        "member_key": {
            "withdrawn": FLAG,
            "prekey": fields({"serial": chats.number(0, 2**64 - 1), "xwing": XWING_KEY}, first=FLAG),
        },
    },
    create={"salt": ID},
    appoint={"account": ACCOUNT},
    dismiss={"appointment": ID, "keep": IDS},
    link=chats.TERMS,
    revoke={"link": ACCOUNT},
    admit={"members": IDS},
    decline={"members": IDS},
    approve={"accounts": ACCOUNTS},
    ban={"account": ACCOUNT, "keep": IDS},
    unban={"account": ACCOUNT},
    remove={"account": ACCOUNT, "item": ITEM_ID},
    name={"name": parse_name},
    rules={"text": text(0, 8000)},
    picture={"webp": blob(12_000)},
    pins={"items": at_most(10, pair(ACCOUNT, ITEM_ID))},
    chats={"chats": at_most(20, CHAT)},
    chat={"id": GROUP_ID, "name": lambda name: name if name == "" else parse_name(name), "everyone": FLAG},
    join_button={"link": ACCOUNT, "url": lambda url: items.line(url, 1500)},
    posting={"mode": one_of("members", "approved", "moderators"), "from": TIME},
    item={"item": checked(items.valid_item, lambda item: item["kind"] != "repost")},
    delete={"item": ITEM_ID},
    member={
        "name": lambda name: name if name == "" else parse_name(name),
        "presence": one_of("shown", "quiet", "left"),
    },
    revoke_devices={"devices": ACCOUNTS, "keep": IDS},
    holder={"peer": PEER, "addresses": array(text(1, 400))},
    use={"tag": ID},
    rotate={},
    key={"check": ID, "public": fields({"key": encoded(32)}, xwing=XWING_KEY), "after": IDS},
    slots={"key": ID, "slots": blob(26_400)},
    wraps={"key": ID, "wraps": at_most(300, pair(ID, WRAPPED))},
    leave={},
    setting={},
    sealed_item={
        "item": ITEM_ID,
        "kind": one_of("post", "reply", "quote", "like", "vote"),
        "date": TIME,
        "written": TIME,
    },
    member_key={"key": encoded(32)},
    add={"accounts": ACCOUNTS, "salt": ID},
    handover={"account": ACCOUNT},
    claim={},
    retire={"account": ACCOUNT, "proof": encoded(), "keep": IDS},
    succeed={"account": ACCOUNT, "proof": encoded()},
    expel={"account": ACCOUNT, "ends": IDS, "cause": ID},
    timer={"seconds": chats.SECONDS},
    sealed_message={"item": ITEM_ID},
)
BODY = checked(
    BODY_KEYS,
    lambda body: body["type"] != "slots" or len(unbase64(body["slots"])) % community_keys.slot_size(body) == 0,
)
PARENT = pair(ID, lambda wrapped: wrapped if wrapped is None else WRAPPED(wrapped))
# The keys of an entry in a private community, and the types that can have each (19.10).
PRIVATE_KEYS = {
    "new_key": fields({"check": ID, "parents": at_most(64, PARENT)}),
    "access": fields({"key": encoded(32), "psk": WRAPPED, "after": at_most(64, ID)}),
    "sealed": fields({"keys": at_most(64, ID), "salt": ID, "data": encoded()}),
}
VALID_ON = {
    "new_key": ("ban", "dismiss", "rotate", "setting"),
    "access": ("link",),
    "sealed": ("sealed_item", "sealed_message", "setting", "member_key"),
}
PLAINTEXT = fields({}, name=parse_name, avatar=parse_avatar, body=BODY)
ADMISSIONS = ("invitation", "open", "everyone")
CHAT_PARENT = fields({"id": GROUP_ID}, **{"admission": one_of(*ADMISSIONS), "pass": PASS, "salt": ID})
CONTENT = fields(
    {"community": GROUP_ID, "body": BODY},
    **{"under": ID, "pass": PASS, "salt": ID, "name": parse_name, "round": U32},
    avatar=parse_avatar,
    parent=CHAT_PARENT,
    **PRIVATE_KEYS,
    hints=at_most(10, encoded(8)),
)


def founded_id(create: Json, parent: Json | None, author: bytes) -> str:
    """The ID of the community or the group that a `create` founds (19.1, 19.10, 16.4, 16.9)."""
    psk = unbase64(create.get("psk", ""))
    if parent is not None:
        refuse("content", bool(psk) or not create.get("no_history"))
        admission = bytes([ADMISSIONS.index(parent.get("admission", "invitation"))])
        parts = [b"ourspace/chat/1", author, unbase64(create["salt"]), unbase64(parent["id"]), admission]
        return base64_of(hashlib.sha256(b"".join(parts)).digest())
    if create.get("no_history"):
        refuse("content", bool(psk))
        label = b"ourspace/group/2"
    else:
        label = b"ourspace/private-community/1" if psk else b"ourspace/community/1"
    return base64_of(hashlib.sha256(label + author + unbase64(create["salt"]) + psk).digest())


def check_move(content: Json, author: str) -> None:
    """Checks the proof of a `retire` or a `succeed` (19.13)."""
    body = content["body"]
    with failing_as("content"):
        successor = chats.check_proof(unbase64(body["proof"]), body["account"])
    if body["type"] == "succeed":
        refuse("content", author != successor or author == body["account"])
        if "pass" in body:
            chats.check_pass(body["pass"], content["community"], account_bytes(body["account"]), 0)


def verify(payload: str) -> Json:
    """The keys of an entry's body, with those of the entry (19.1)."""
    body, label = chats.body_of({"bytes": payload}, b"\x0c"), b"ourspace/community-entry/1"
    grant, data, date = chats.read_signed(body, label, lambda data: demand(len(data) <= 40_000))
    content, author = parse_json(data, CONTENT), account_bytes(grant["account"])
    if content["body"]["type"] == "create":
        refuse("content", founded_id(content["body"], content.get("parent"), author) != content["community"])
    if content["body"]["type"] in ("retire", "succeed"):
        check_move(content, grant["account"])
    if "pass" in content.get("parent", {}):
        chats.check_pass(content["parent"]["pass"], content["parent"]["id"], author, 0)
    # Only a plaintext has this type (16.6).
    refuse("content", content["body"]["type"] == "message")
    if "sealed" in content:
        refuse("content", not content["sealed"]["keys"] and "new_key" not in content)
    if content["body"]["type"] == "holder":
        refuse("content", not chats.has_own_addresses(content["body"]))
    for key in VALID_ON.keys() & content.keys():
        refuse("content", content["body"]["type"] not in VALID_ON[key])
    if "pass" in content:
        chats.check_pass(content["pass"], content["community"], author, 0)
    signed = author + account_bytes(grant["device"]) + u64(grant["epoch"]) + u64(date) + data
    return {
        **content["body"],
        **{key: content.get(key) for key in PRIVATE_KEYS},
        "id": base64_of(hashlib.sha256(signed).digest()[:16]),
        "author": grant["account"],
        "device": grant["device"],
        "epoch": grant["epoch"],
        "date": date,
        "community": content["community"],
        "under": content.get("under"),
        "pass_link": content.get("pass", {}).get("link"),
        "tag_salt": content.get("salt", ZERO),
        "round": content.get("round", 0),
    }


def kept_by(entries: Iterable[Json]) -> set[str]:
    return {key for one in entries for key in one["keep"]}


@dataclass
class Appointment:
    account: str
    dismissers: list[set[str]]
    resignations: list[Json]


class Community:
    """The state of the entries, which are sorted by version."""

    def __init__(self, founder: str, entries: list[Json]) -> None:
        self.entries = entries
        revocations = of_type(entries, "revoke_devices")
        self.count_revocations(revocations)
        self.appointments: dict[str, Appointment] = {}
        level = [(ZERO, founder)]
        while level:
            for key, account in level:
                self.settle(key, account)
            new = [one for one in self.decisions("appoint") if one["id"] not in self.appointments]
            new.sort(key=lambda one: (one["date"], unbase64(one["id"])))
            level = [(one["id"], one["account"]) for one in new]
        self.appointed = {one.account for one in self.appointments.values()}
        self.moderators = [
            one.account
            for one in self.appointments.values()
            if not one.dismissers and not one.resignations
        ]
        revoked = {one["link"] for one in self.decisions("revoke")}
        self.links = {
            one["key"]: one for one in self.decisions("link") if one["key"] not in revoked
        }
        self.bans = self.find_bans()
        self.count_revocations([one for one in revocations if self.proves_membership(one)])

    def count_revocations(self, entries: Iterable[Json]) -> None:
        self.revocations: list[Json] = []
        for one in sorted(entries, key=lambda one: -one["epoch"]):
            if not self.is_revoked(one):
                self.revocations.append(one)

    def is_revoked(self, entry: Json) -> bool:
        """19.2."""
        epochs = defaultdict(list)
        for one in self.revocations:
            if one["author"] == entry["author"] and entry["device"] in one["devices"]:
                epochs[one["epoch"]].append(one)
        return any(
            epoch > entry["epoch"] and entry["id"] not in kept_by(those)
            for epoch, those in epochs.items()
        )

    def settle(self, key: str, account: str) -> None:
        """Adds an appointment, after all senior ones (19.3)."""
        by_dismisser, resignations = defaultdict(list), []
        for one in of_type(self.entries, "dismiss"):
            if one["appointment"] != key:
                continue
            if self.authorizes(one):
                by_dismisser[one["under"]].append(one)
            elif (one["under"], one["author"]) == (key, account) and not self.is_revoked(one):
                resignations.append(one)
        dismissers = [kept_by(those) for those in by_dismisser.values()]
        self.appointments[key] = Appointment(account, dismissers, resignations)

    def authorizes(self, entry: Json) -> bool:
        under = self.appointments.get(entry["under"])
        if under is None or under.account != entry["author"]:
            return False
        if under.dismissers:
            return all(entry["id"] in keep for keep in under.dismissers)
        is_kept = not under.resignations or entry["id"] in kept_by(under.resignations)
        return is_kept and not self.is_revoked(entry)

    def decisions(self, *kinds: str) -> list[Json]:
        return [one for one in self.entries if one["type"] in kinds and self.authorizes(one)]

    def find_bans(self) -> dict[str, set[str]]:
        """The banned accounts, with the entries that stay (19.4)."""
        last = {one["account"]: one["round"] for one in self.decisions("ban", "unban")}
        bans: dict[str, set[str]] = defaultdict(set)
        for one in self.decisions("ban"):
            if one["round"] == last[one["account"]] and one["account"] not in self.moderators:
                bans[one["account"]].update(one["keep"])
        return dict(bans)

    def proves_membership(self, entry: Json) -> bool:
        start = b"ourspace/community-member/1" + unbase64(entry["community"])
        tags = {
            base64_of(
                hashlib.sha256(start + account_bytes(entry["author"]) + unbase64(salt)).digest()[:16]
            )
            for salt in (entry["tag_salt"], ZERO)
        }
        link = self.links.get(entry["pass_link"])
        return (
            entry["author"] in self.appointed
            or (link is not None and not link.get("approve"))
            or any(tags.intersection(one["members"]) for one in self.decisions("admit"))
        )

    def was_invited(self, entry: Json) -> bool:
        links = {one["key"] for one in self.decisions("link")}
        return entry["pass_link"] in links or self.proves_membership(entry)

    def counts(self, entry: Json) -> bool:
        """For a removal, a link or key material (19.6)."""
        if entry["type"] in community_keys.KEY_MATERIAL:
            is_erased = self.bans.get(entry["author"]) == set() and not self.authorizes(entry)
            return self.was_invited(entry) and not is_erased
        if entry["type"] == "leave":
            return self.was_invited(entry) and not self.is_revoked(entry)
        if entry["type"] == "revoke_devices":
            return entry in self.revocations
        resignations = (one for each in self.appointments.values() for one in each.resignations)
        return self.authorizes(entry) or entry in resignations

    def is_settled(self, removal: Json) -> bool:
        if removal["type"] in ("leave", "revoke_devices"):
            return self.was_invited(removal)
        return removal["under"] in self.appointments

    def is_current(self, entry: Json) -> bool:
        """Whether its author is a member now, with the membership and the device that signed it (19.10)."""
        author = entry["author"]
        leaves = filter(self.counts, of_type(self.entries, "leave"))
        return (
            self.proves_membership(entry)
            and author not in self.bans
            and all((one["author"], one["tag_salt"]) != (author, entry["tag_salt"]) for one in leaves)
            and not self.is_revoked(entry | {"id": None})
        )

    def is_erased(self, author: str, item: str) -> bool:
        intact = (one for one in of_type(self.entries, "delete") if not self.is_revoked(one))
        deletions = filter(self.proves_membership, intact)
        return any((one["author"], one["item"]) == (author, item) for one in deletions) or any(
            (one["account"], one["item"]) == (author, item) for one in self.decisions("remove")
        )

    def judge(self, entry: Json) -> str:
        """`refused`, `held` or `shown`, for an `item` or a `member` entry (19.5)."""
        author, is_authorized = entry["author"], self.authorizes(entry)
        if (
            not self.proves_membership(entry)
            or (self.is_revoked(entry) and not is_authorized)
            or entry["id"] not in self.bans.get(author, {entry["id"]})
        ):
            return "refused"
        if entry["type"] in ("member", "member_key"):
            return "shown"
        item = entry["item"]
        modes = [one["mode"] for one in self.decisions("posting") if one["from"] <= item["date"]]
        mode = modes[-1] if modes else "members"
        is_restricted = mode == "moderators" and item["kind"] in ("post", "quote")
        if self.is_erased(author, item["id"]) or (is_restricted and not is_authorized):
            return "refused"
        approved = self.appointed.union(*(one["accounts"] for one in self.decisions("approve")))
        return "held" if mode == "approved" and author not in approved else "shown"

    def accepted(self, kind: str) -> list[Json]:
        return [one for one in of_type(self.entries, kind) if self.judge(one) != "refused"]

    def items(self, verdict: str) -> list[Json]:
        """The entries that count for their items and have this verdict, by author and item."""
        newest = {
            (account_bytes(one["author"]), base64.b32decode(one["item"]["id"].upper())): one
            for one in self.accepted("item")
        }
        return [newest[key] for key in sorted(newest) if self.judge(newest[key]) == verdict]

    def members(self) -> list[list[str]]:
        stated = {one["author"]: one for one in self.accepted("member")}
        listed = {
            one["author"]
            for one in self.items("shown")
            if one["item"]["kind"] in ("post", "reply", "quote")
            and stated.get(one["author"], {}).get("presence") != "left"
        }
        listed |= {account for account, one in stated.items() if one["presence"] == "shown"}
        listed = listed.difference(self.bans).union(self.moderators)
        return [
            [account, stated.get(account, {}).get("name", "")]
            for account in sorted(listed, key=account_bytes)
        ]


def read_entry(given: Json) -> Json:
    entry = verify(given["bytes"])
    return {key: entry[key] for key in ("id", "author", "epoch")}


def state_of(given: Json) -> Community:
    distinct = {one["id"]: one for one in map(verify, given["entries"])}
    entries = [one for one in distinct.values() if one["community"] == given["id"]]
    entries.sort(key=lambda one: (one["round"], unbase64(one["id"])))
    create = of_type(entries, "create")[0]
    is_private = "psk" in create or create.get("no_history", False)
    entries = [one for one in entries if community_keys.fits(one, is_private=is_private)]
    return Community(create["author"], entries)


def read_private_community(given: Json) -> Json:
    """What someone reads who has some secrets, the first of which is a link's (19.10)."""
    state = state_of(given)
    removals = [one for one in state.entries if one["type"] in community_keys.REMOVALS]
    settled = {one["id"] for one in removals if state.is_settled(one)}
    graph = community_keys.Graph(state.entries, list(filter(state.counts, state.entries)), settled)
    keys = graph.learn([bytes.fromhex(secret) for secret in given["secrets"]])
    state.links = {
        key: one | {"approve": one.get("approve", False) or graph.predates_a_ban(one)}
        for key, one in state.links.items()
    }
    for entry in of_type(state.entries, "setting") + of_type(state.entries, "sealed_item"):
        plaintext = community_keys.decrypt(entry, keys)
        body = parse_json(plaintext, PLAINTEXT).get("body") if plaintext else None
        if body and community_keys.matches(entry, body):
            entry.update(body)
    names = ["", *(one["name"] for one in state.decisions("name"))]
    published = list(filter(state.is_current, of_type(state.entries, "member_key")))
    makers = {
        one["id"]: one["author"]
        for one in of_type(state.entries, "key")
        if state.is_current(one) and graph.honors([one["id"]], community_keys.REMOVALS)
    }
    members = community_keys.key_holders(published, state.revocations).union(state.moderators, makers.values())
    return {
        "name": names[-1],
        "heads": sorted(graph.heads(set(makers)), key=unbase64),
        "links": [[key, state.links[key]["approve"]] for key in sorted(state.links, key=account_bytes)],
        "members": sorted(members, key=account_bytes),
        "texts": sorted(one["item"]["text"] for one in state.items("shown")),
    }


def read_community(given: Json) -> Json:
    state = state_of(given)
    names = ["", *(one["name"] for one in state.decisions("name"))]
    return {
        "name": names[-1],
        "moderators": state.moderators,
        "links": sorted(state.links, key=account_bytes),
        "banned": sorted(state.bans, key=account_bytes),
        "members": state.members(),
        "shown": [one["id"] for one in state.items("shown")],
        "held": [one["id"] for one in state.items("held")],
    }


def judge(given: Json) -> tuple[str, Json | None]:
    """The verdict on a vector's `input`, and the decoded value if it is valid."""
    read = {
        "entry": read_entry,
        "community": read_community,
        "private community": read_private_community,
    }[given["kind"]]
    try:
        return "valid", read(given)
    except Refused as refused:
        return refused.name, None


if __name__ == "__main__":
    sys.exit(chats.main(19, judge))
