"""The keys of a private community, and the decryption of its entries (19.10)."""

import hashlib
import hmac
from collections.abc import Iterable
from contextlib import suppress

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes, hpke
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand

# isort: split
from encryption import account_bytes, kdf, split, unbase64, unseal
from items import Json
from rosters import of_type
from verdicts import Refused

SUITE = hpke.Suite(hpke.KEM.X25519, hpke.KDF.HKDF_SHA256, hpke.AEAD.CHACHA20_POLY1305)
SETTINGS = ("name", "rules", "picture", "chats")
ONLY_PUBLIC = ("item", "member", "join_button", *SETTINGS)
ONLY_PRIVATE = ("rotate", "slots", "setting", "sealed_item", "member_key")
NEED_KEYS = ("ban", "rotate", "link", "setting", "sealed_item")


def fits(entry: Json, *, is_private: bool) -> bool:
    """Whether an entry has the form that its kind of community requires."""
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


def open_slot(slot: bytes, secret: bytes, psk: bytes, key_id: bytes) -> bytes | None:
    own = private_key(secret)
    if slot[:8] == hashlib.sha256(own.public_key().public_bytes_raw()).digest()[:8]:
        with suppress(InvalidTag, ValueError):
            masked = SUITE.decrypt(slot[8:], own, info=b"ourspace/community-slot/1" + key_id)
            mask = kdf(psk, b"ourspace/community-mask/1" + key_id, 32)
            return bytes(a ^ b for a, b in zip(masked, mask, strict=True))
    return None


class Graph:
    """The keys, by their IDs."""

    def __init__(self, entries: list[Json], decisions: list[Json]) -> None:
        self.decisions = decisions
        self.psk_check = of_type(entries, "create")[0]["psk"]
        self.keys = {one["id"]: one["new_key"] for one in entries if one["new_key"]}
        authorized = {one["id"] for one in decisions if one["new_key"]}
        self.heads = authorized - self.ancestry(self.parents(authorized))

    def parents(self, ids: Iterable[str]) -> set[str]:
        return {parent for one in ids if one in self.keys for parent, _ in self.keys[one]["parents"]}

    def ancestry(self, ids: Iterable[str]) -> set[str]:
        found = set(ids)
        while new := self.parents(found) - found:
            found |= new
        return found

    def predates_a_ban(self, link: Json) -> bool:
        known = self.ancestry(link["access"]["after"])
        bans = {one["id"] for one in of_type(self.decisions, "ban")}
        return known <= self.keys.keys() and not bans <= known

    def learn(self, secrets: list[bytes]) -> dict[str, bytes]:
        """The keys that some secrets open. The first is a link's, and opens the pre-shared key."""
        links = of_type(self.decisions, "link")
        unwrapped = (unwrap(one["access"]["psk"], secrets[0], b"") for one in links)
        psk = next(key for key in unwrapped if key and has_check(key, self.psk_check))
        candidates = [
            (one["key"], open_slot(slot, secret, psk, unbase64(one["key"])))
            for one in of_type(self.decisions, "slots")
            if one["key"] in self.heads
            for slot in split(unbase64(one["slots"]), 88)
            for secret in secrets
        ]
        found: dict[str, bytes] = {}
        while candidates:
            key_id, key = candidates.pop()
            public = self.keys.get(key_id)
            if key and public and key_id not in found and has_check(key, public["check"]):
                found[key_id] = key
                candidates += [
                    (parent, unwrap(wrapped, key, unbase64(parent)))
                    for parent, wrapped in public["parents"]
                    if wrapped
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


def key_holders(published: list[Json]) -> set[str]:
    """The accounts that have a current key."""
    epochs: dict[str, int] = {}
    for one in published:
        epochs[one["author"]] = max(epochs.get(one["author"], 0), one["epoch"])
    withdrawn = {(one["author"], one["key"]) for one in published if one.get("withdrawn")}
    return {
        one["author"]
        for one in published
        if one["epoch"] == epochs[one["author"]] and (one["author"], one["key"]) not in withdrawn
    }
