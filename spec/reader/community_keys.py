"""The keys of a private community, and the decryption of its entries (19.10)."""

import hashlib
import hmac
from collections.abc import Iterable, Iterator
from contextlib import suppress

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes, hpke
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand

# isort: split
from encryption import SUITE as XWING
from encryption import account_bytes, kdf, split, unbase64, unseal, xwing_key
from items import Json
from rosters import of_type
from verdicts import Refused

SUITE = hpke.Suite(hpke.KEM.X25519, hpke.KDF.HKDF_SHA256, hpke.AEAD.CHACHA20_POLY1305)
SETTINGS = ("name", "rules", "picture", "chats")
ONLY_PUBLIC = ("item", "member", "join_button", *SETTINGS)
KEY_MATERIAL = ("key", "slots", "wraps")
REMOVALS = ("ban", "dismiss", "revoke", "leave", "revoke_devices")
ONLY_PRIVATE = ("rotate", "setting", "sealed_item", "member_key", "leave", "decline", *KEY_MATERIAL)
NEED_KEYS = ("rotate", "link", "setting", "sealed_item")
ONLY_GROUP = ("add", "handover", "claim", "retire", "timer", "sealed_message")


def fits(entry: Json, *, is_private: bool) -> bool:
    """Whether an entry has the form that its kind of community requires.

    The types of 16.4 never do, because this reader does not apply them.
    """
    if entry["type"] in ONLY_GROUP:
        return False
    has_keys = any(entry[key] for key in ("new_key", "access", "sealed"))
    if not is_private:
        return not has_keys and entry["type"] not in ONLY_PRIVATE
    return entry["type"] not in ONLY_PUBLIC and (has_keys or entry["type"] not in NEED_KEYS)


def private_key(secret: bytes) -> X25519PrivateKey:
    """`DeriveKeyPair` of RFC 9180, 7.1.3."""
    suite = b"HPKE-v1KEM\x00\x20"
    prk = hmac.digest(b"", suite + b"dkp_prk" + secret, "sha256")
    expand = HKDFExpand(hashes.SHA256(), 32, b"\x00\x20" + suite + b"sk")
    return X25519PrivateKey.from_private_bytes(expand.derive(prk))


def has_check(key: bytes | None, check: str) -> bool:
    return key is not None and kdf(key, b"ourspace/community-check/1", 16) == unbase64(check)


def unwrap(wrapped: str, key: bytes, context: bytes) -> bytes | None:
    with suppress(Refused):
        return unseal(kdf(key, b"ourspace/community-wrap/1" + context, 32), 0, b"", unbase64(wrapped))
    return None


def slot_size(body: Json) -> int:
    return 1176 if body.get("xwing") else 88


def open_slots(entry: Json, secret: bytes, psk: bytes) -> Iterator[bytes]:
    """The keys in those slots of an entry that are for a secret."""
    own, key_id = private_key(secret), unbase64(entry["key"])
    tag = hashlib.sha256(own.public_key().public_bytes_raw()).digest()[:8]
    info = b"ourspace/community-slot/1" + key_id
    mask = kdf(psk, b"ourspace/community-mask/1" + key_id, 32)
    for slot in split(unbase64(entry["slots"]), slot_size(entry)):
        if slot[:8] != tag:
            continue
        with suppress(InvalidTag, ValueError):
            if entry.get("xwing"):
                masked = XWING.decrypt(slot[8:], xwing_key(secret), info=info)
            else:
                masked = SUITE.decrypt(slot[8:], own, info=info)
            yield bytes(a ^ b for a, b in zip(masked, mask, strict=True))


def key_of(entry: Json) -> Json | None:
    """The check value of an entry's key, and what that names."""
    if entry["new_key"]:
        parents = entry["new_key"]["parents"]
        return {"check": entry["new_key"]["check"], "after": [parent for parent, _ in parents]}
    return entry if entry["type"] == "key" else None


class Graph:
    """The keys, by their IDs. `counting` are the entries that count, and `settled` the IDs of the settled removals."""

    def __init__(self, entries: list[Json], counting: list[Json], settled: set[str]) -> None:
        self.counting = counting
        self.settled = settled
        self.create = of_type(entries, "create")[0]
        self.keys = {one["id"]: key for one in entries if (key := key_of(one))}
        self.wraps = [
            (one["key"], other, wrapped)
            for one in of_type(counting, "wraps")
            for other, wrapped in one["wraps"]
        ] + [
            (one["id"], other, wrapped)
            for one in entries
            if one["new_key"]
            for other, wrapped in one["new_key"]["parents"]
            if wrapped
        ]

    def named(self, ids: Iterable[str]) -> set[str]:
        """Some IDs, and all that their keys name."""
        found = set(ids)
        while new := {id_ for one in found & self.keys.keys() for id_ in self.keys[one]["after"]} - found:
            found |= new
        return found

    def honors(self, ids: Iterable[str], kinds: Iterable[str]) -> bool | None:
        """Whether some keys honor the removals of some types that count; `None` if they are incomplete."""
        named = self.named(ids)
        if not named <= self.settled | self.keys.keys():
            return None
        return all(one["id"] in named for one in self.counting if one["type"] in kinds)

    def predates_a_ban(self, link: Json) -> bool:
        return self.honors(link["access"]["after"], ["ban"]) is False

    def heads(self, current: set[str]) -> set[str]:
        return current - self.named(id_ for one in current for id_ in self.keys[one]["after"])

    def psk(self, link_secret: bytes) -> bytes:
        """The pre-shared key that a link opens. A group's ID stands in for one."""
        if self.create.get("no_history"):
            return unbase64(self.create["community"])
        links = of_type(self.counting, "link")
        unwrapped = (unwrap(one["access"]["psk"], link_secret, b"") for one in links)
        return next(key for key in unwrapped if key and has_check(key, self.create["psk"]))

    def learn(self, secrets: list[bytes]) -> dict[str, bytes]:
        """The keys that some secrets open. The first is a link's, and opens the pre-shared key."""
        psk = self.psk(secrets[0])

        def opened_by(secret: bytes) -> list[tuple[str, bytes | None]]:
            slots = of_type(self.counting, "slots")
            return [(one["key"], key) for one in slots for key in open_slots(one, secret, psk)]

        candidates = [one for secret in secrets for one in opened_by(secret)]
        found: dict[str, bytes] = {}
        while candidates:
            key_id, key = candidates.pop()
            public = self.keys.get(key_id)
            if key and public and key_id not in found and has_check(key, public["check"]):
                found[key_id] = key
                candidates += opened_by(kdf(key, b"ourspace/community-key-secret/1", 32))
                candidates += [
                    (other, unwrap(wrapped, key, unbase64(other)))
                    for under, other, wrapped in self.wraps
                    if under == key_id
                ]
        return found


def decrypt(entry: Json, keys: dict[str, bytes]) -> bytes | None:
    sealed = entry["sealed"]
    with suppress(KeyError, Refused):
        joined = hashlib.sha256(b"".join(keys[one] for one in sealed["keys"])).digest()
        key = kdf(joined, b"ourspace/community-content/1" + unbase64(sealed["salt"]), 32)
        associated = unbase64(entry["community"]) + account_bytes(entry["author"])
        return unseal(key, 0, associated, unbase64(sealed["data"]))
    return None


def matches(entry: Json, body: Json) -> bool:
    """Whether a decrypted body is what holders take its entry for. Files are not compared."""
    if entry["type"] == "setting":
        return body["type"] in SETTINGS
    item = body["item"] if body["type"] == "item" else {}
    return [item.get(key) for key in ("id", "kind", "date")] == [
        entry[key] for key in ("item", "kind", "date")
    ]


def key_holders(published: list[Json], revocations: list[Json]) -> set[str]:
    """The accounts that have a current key."""
    epochs: dict[str, int] = {}
    for one in published + revocations:
        epochs[one["author"]] = max(epochs.get(one["author"], 0), one["epoch"])
    withdrawn = {(one["author"], one["key"]) for one in published if one.get("withdrawn")}
    return {
        one["author"]
        for one in published
        if one["epoch"] == epochs[one["author"]] and (one["author"], one["key"]) not in withdrawn
    }
