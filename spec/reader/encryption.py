"""Device keys, envelopes, encrypted posts, files and friend requests (chapter 11).

encryption.py FILE      judges the vectors in FILE (../vectors/encryption.json)
"""

import argparse
import base64
import hashlib
import json
import re
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import coincurve
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes, hpke
from cryptography.hazmat.primitives.asymmetric import ec, mlkem, x25519
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from eth_utils.crypto import keccak

# isort: split
import cbor
import items
import signing
import sources
import verdicts
from items import Json, demand
from verdicts import Refused

# Checks a JSON value and returns it without unknown keys, or raises `NotThis`.
Parser = Callable[[Any], Any]

# Types for the functions that come from untyped modules.
address: Callable[[bytes], str] = signing.address
array: Callable[[Parser], Parser] = sources.array
canonical: Callable[[Json], str] = sources.canonical
cbor_reader: Callable[[bytes], Any] = cbor.Reader
decode_grant: Callable[[bytes], Json] = verdicts.decode_grant
refuse: Callable[[str, object], None] = verdicts.refuse

CARRIER_TARGET = "https://ourspace.invalid/encrypted/1"
REQUEST_ID = "mzzgszlomqwxezlr"
DEVICE_KEY, PAIR_KEYS, ENVELOPE, POST = b"\1", b"\2", b"\3", b"\4"
TAG, SLOT, ENTRY, CHUNK = 16, 56, 1168, 65_536
SUITE = hpke.Suite(hpke.KEM.MLKEM768_X25519, hpke.KDF.HKDF_SHA256, hpke.AEAD.CHACHA20_POLY1305)


@contextmanager
def failing_as(verdict: str) -> Iterator[None]:
    """Turns any parsing or validation error in the block into `verdict`."""
    try:
        yield
    except (Refused, cbor.Malformed, sources.NotThis, ValueError, RecursionError) as error:
        raise Refused(verdict) from error


def u64(number: int) -> bytes:
    return number.to_bytes(8, "big")


def account_bytes(account: str) -> bytes:
    return bytes.fromhex(account[2:])


def id_bytes(item: Json) -> bytes:
    return base64.b32decode(item["id"].upper())


def unbase64(text: str) -> bytes:
    """Decodes Base64 without padding. Unused bits must be zero."""
    data = base64.b64decode(text + "=" * (-len(text) % 4))
    demand(base64.b64encode(data).decode().rstrip("=") == text)
    return data


def split(data: bytes, size: int) -> list[bytes]:
    return [data[at : at + size] for at in range(0, len(data), size)]


def kdf(key: bytes, info: bytes, length: int) -> bytes:
    return bytes(HKDF(hashes.SHA256(), length, None, info).derive(key))


def unseal(key: bytes, counter: int, aad: bytes, sealed: bytes) -> bytes:
    try:
        return bytes(ChaCha20Poly1305(key).decrypt(bytes(4) + u64(counter), sealed, aad))
    except InvalidTag as error:
        raise Refused("authentication") from error


def address_of(key: coincurve.PublicKey) -> str:
    return address(keccak(key.format(compressed=False)[1:])[12:])


def signer_of(data: bytes, signature: bytes) -> str:
    """The address that made `Sign(data)` (11.2 and chapter 1.2)."""
    parity, s = divmod(int.from_bytes(signature[32:], "big"), 1 << 255)
    with failing_as("signature"):
        demand(len(signature) == 64 and 0 < s <= signing.ORDER // 2)
        recoverable = signature[:32] + s.to_bytes(32, "big") + bytes([parity])
        digest = hashlib.sha256(data).digest()
        key = coincurve.PublicKey.from_signature_and_message(recoverable, digest, hasher=None)
    return address_of(key)


def fields(required: dict[str, Parser], **optional: Parser) -> Parser:
    """A parser for an object that drops unknown keys."""

    def parse(value: Any) -> Json:
        demand(isinstance(value, dict) and required.keys() <= value.keys())
        return {key: of(value[key]) for key, of in (required | optional).items() if key in value}

    return parse


def encoded(size: int | None = None) -> Parser:
    """A parser for Base64, of `size` bytes if that is given."""

    def parse(value: Any) -> Any:
        demand(isinstance(value, str) and size in (None, len(unbase64(value))))
        return value

    return parse


def parse_devices(value: Any) -> Any:
    demand(len(array(sources.address)(value)) <= 16)
    return value


def parse_files(value: Any) -> Json:
    demand(isinstance(value, dict))
    entry = fields({"cid": sources.string, "key": encoded(32)})
    return {path: entry(file) for path, file in value.items()}


def parse_json(data: bytes, of: Parser) -> Json:
    with failing_as("content"):
        parsed: Json = of(json.loads(data.decode()))
    return parsed


ACCOUNT, FLAG, TIME, ID = sources.address, sources.boolean, items.time, encoded(16)
AUDIENCE_KEY = fields({"owner": ACCOUNT, "audience": ID, "created": TIME, "key": encoded(32)})
STATUS = fields({"account": ACCOUNT, "since": TIME, "ack": TIME, "active": FLAG})
MEMBERSHIP = fields(
    {
        "audience": ID,
        "account": ACCOUNT,
        "active": FLAG,
        "history": FLAG,
        "since": TIME,
        "changed": TIME,
        "ended": TIME,
        "devices": parse_devices,
    }
)
GROUP = fields(
    {"id": ID, "name": lambda name: items.line(name, 160), "deleted": FLAG, "changed": TIME}
)
MESSAGE = fields(
    {},
    keys=array(AUDIENCE_KEY),
    statuses=array(STATUS),
    memberships=array(MEMBERSHIP),
    groups=array(GROUP),
    device_key=encoded(),
    name=lambda name: name if name == "" else items.line(name),
)
PROOF = fields(
    {"name": sources.string, "grant": encoded(), "signature": encoded()},
    avatar=fields({"webp": encoded(), "signature": encoded(64)}),
)
PLAINTEXT = fields({"item": items.valid_item}, files=parse_files, proof=PROOF)


def payload_of(item: Json) -> bytes:
    """The joined parts of a carrier (11.1)."""
    more, payload = item.get("more", {}), b""
    with failing_as("format"):
        for digit in "0123456789abcd":
            if "p" + digit not in more:
                break
            payload += unbase64(more["p" + digit])
        demand(1 <= len(payload) <= 43_008)
    return payload


def detached_files(carrier: Json) -> list[tuple[str, int]]:
    """The CID and size of each usable entry in `f0` and `f1` (11.1)."""
    found = []
    for name in ("f0", "f1"):
        for entry in carrier["more"].get(name, "").split(" ")[:52]:
            cid, _, size = entry.partition(":")
            with suppress(sources.NotThis):
                demand(re.fullmatch("[0-9]+", size) and 1 <= int(size) <= items.MAX_NUMBER)
                items.check_codec(cid, int(size))
                found.append((cid, int(size)))
    return found


def read_device_key(body: bytes, account: str) -> Json:
    """Verifies a device key of `account` (11.3)."""
    with failing_as("format"):
        reader = cbor_reader(body)
        reader.array_of(4)
        grant_bytes, public_key = reader.take(reader.head(2)), reader.bytes(1216)
        created, signature = items.time(reader.uint()), reader.bytes(64)
        reader.end()
        mlkem.MLKEM768PublicKey.from_public_bytes(public_key[:1184])
    with failing_as("signature"):
        grant = decode_grant(grant_bytes)
        signed = b"ourspace/device-key/1" + u64(created) + public_key + grant_bytes
        demand(signer_of(signed, signature) == grant["device"] and grant["account"] == account)
    return {
        "created": created,
        "device": grant["device"],
        "epoch": grant["epoch"],
        "expires": grant["expires_at"],
        "public_key": public_key.hex(),
    }


def xwing_key(secret: bytes) -> hpke.MLKEM768X25519PrivateKey:
    """Expands a 32-byte secret key, as X-Wing's `expandDecapsulationKey` does."""
    seed = hashlib.shake_256(secret).digest(96)
    return hpke.MLKEM768X25519PrivateKey(
        mlkem.MLKEM768PrivateKey.from_seed_bytes(seed[:64]),
        x25519.X25519PrivateKey.from_private_bytes(seed[64:]),
    )


def read_pair_keys(body: bytes, account: str, reader: str, secrets: list[bytes]) -> Json:
    """Opens the entries that are for one of `secrets` (11.4)."""
    refuse("format", len(body) % ENTRY or not 1 <= len(body) // ENTRY <= 32)
    info = b"ourspace/pair-key/1" + account_bytes(account) + account_bytes(reader)
    keys, opened = [xwing_key(secret) for secret in secrets], []
    for entry in split(body, ENTRY):
        for key in keys:
            with suppress(InvalidTag):
                opened.append(SUITE.decrypt(entry, key, info).hex())
    return {"pair_keys": opened}


def read_envelope(body: bytes, place: bytes, pair_keys: list[bytes]) -> Json:
    """Opens an envelope (11.5)."""
    salt, count = body[:16], int.from_bytes(body[16:18], "big")
    end = 18 + count * SLOT
    refuse("format", count not in (16, 64, 256, 512) or len(body) - end < 64 + TAG)
    derived = [kdf(key, b"ourspace/slot/1" + salt, 40) for key in pair_keys]
    slots = split(body[18:end], SLOT)
    matches = [(one[8:], slot[8:]) for one in derived for slot in slots if slot[:8] == one[:8]]
    refuse("locked", not matches)
    slot_key, sealed_key = matches[0]
    plaintext = unseal(unseal(slot_key, 0, b"", sealed_key), 0, place, body[end:])
    signature, message = plaintext[:64], plaintext[64:]
    signer = signer_of(b"ourspace/message/1" + place + message, signature)
    return {"message": parse_json(message, MESSAGE), "signer": signer}


def check_files(post: Json, carrier: Json) -> None:
    """Compares the detached files with the item's ciphertexts (11.6, step 3)."""
    known = post.get("files", {})
    expected = {
        (known[file["path"]]["cid"], ciphertext_size(file["size"]))
        for file in items.files(post["item"])
        if file["path"] in known
    }
    with failing_as("content"):
        ordered = sorted(expected, key=lambda file: items.cid_bytes(file[0])[4:])
        demand(detached_files(carrier) == ordered)


def proven_author(proof: Json, item: Json) -> str:
    """The account that signed a reply or like (11.6, step 4)."""
    with failing_as("signature"):
        grant = decode_grant(unbase64(proof["grant"]))
        signed = b"ourspace/reply/1" + account_bytes(grant["account"])
        signed += (canonical(item) + proof["name"]).encode()
        demand(signer_of(signed, unbase64(proof["signature"])) == grant["device"])
        demand(items.written(item) <= grant["expires_at"])
        avatar = proof.get("avatar")
        if avatar:
            signed = b"ourspace/reply-avatar/1" + unbase64(proof["signature"])
            signed += unbase64(avatar["webp"])
            demand(signer_of(signed, unbase64(avatar["signature"])) == grant["device"])
    with failing_as("content"):
        demand(proof["name"] == "" or items.line(proof["name"]))
        demand(not avatar or len(unbase64(avatar["webp"])) <= 3000)
    return str(grant["account"])


def root_of(item: Json, author: str) -> str:
    """The first post of the item's thread (11.6, step 5)."""
    itself = f"ourspace:{author}/{item['id']}"
    if item["kind"] in ("post", "quote"):
        return itself
    refuse("content", item["kind"] not in ("reply", "like"))
    root: str = item["about"].get("thread", item["about"]["target"])
    refuse("content", not root.startswith("ourspace:") or root == itself)
    return root


def read_post(body: bytes, account: str, carrier: Json, audience_keys: list[bytes]) -> Json:
    """Opens a post, reply, like or relay (11.6)."""
    salt, sealed = body[:16], body[32:]
    refuse("format", not TAG <= len(sealed) <= 40_960 + TAG)
    tags = {key: kdf(key, b"ourspace/post-tags/1" + salt, 16) for key in audience_keys}
    current = next((key for key, tag in tags.items() if tag[:8] == body[16:24]), None)
    thread = next((key for key, tag in tags.items() if tag[8:] == body[24:32]), None)
    if current is None or thread is None:
        raise Refused("locked")
    key = kdf(current, b"ourspace/post-key/1" + salt + thread, 32)
    date, written = carrier["date"], items.written(carrier)
    aad = account_bytes(account) + id_bytes(carrier) + u64(date) + u64(written)
    post = parse_json(unseal(key, 0, aad, sealed), PLAINTEXT)
    check_files(post, carrier)
    item = post["item"]
    author = proven_author(post["proof"], item) if "proof" in post else account
    root = root_of(item, author)
    own_thread = root.startswith(f"ourspace:{account}/")
    with failing_as("content"):
        if author == account:
            demand(item["id"] == carrier["id"] and item["date"] == date)
            demand(items.written(item) == written)
            demand(("proof" in post) != own_thread)
        else:
            demand(own_thread)
            demand(max(item["date"], items.written(item)) <= written)
            info = b"ourspace/relay/1" + account_bytes(author) + id_bytes(item)
            demand(id_bytes(carrier) == kdf(thread, info, 10))
    return {"author": author, "post": post, "root": root}


def ciphertext_size(size: int) -> int:
    """The Padmé size, plus a tag for each chunk (11.7)."""
    padded = max(size, 4096)
    exponent = padded.bit_length() - 1
    padded += -padded % (1 << (exponent - exponent.bit_length()))
    return padded + TAG * ((padded + CHUNK - 1) // CHUNK)


def read_file(given: Json) -> Json:
    """Decrypts a file (11.7)."""
    key, ciphertext = bytes.fromhex(given["key"]), bytes.fromhex(given["ciphertext"])
    refuse("format", len(ciphertext) != ciphertext_size(given["size"]))
    chunks = enumerate(split(ciphertext, CHUNK + TAG))
    padded = b"".join(unseal(key, counter, b"", chunk) for counter, chunk in chunks)
    return {"sha256": hashlib.sha256(padded[: given["size"]]).hexdigest()}


def read_request(given: Json) -> Json:
    """Opens a friend request (11.8).

    The input has no clock and no epoch, so it does not check that the device key is current.
    """
    item, reader = given["item"], given["reader"]
    payload = payload_of(item)
    refuse("format", item["kind"] != "post" or item["id"] != REQUEST_ID or payload[:1] != ENVELOPE)
    sender_key, curve = bytes.fromhex(given["sender_key"]), ec.SECP256K1()
    sender = ec.EllipticCurvePublicKey.from_encoded_point(curve, b"\4" + sender_key)
    secret = ec.derive_private_key(int(given["device_secret"], 16), curve)
    point = secret.public_key().public_numbers()
    device_key = point.x.to_bytes(32, "big") + point.y.to_bytes(32, "big")
    info = b"ourspace/request/1" + keccak(sender_key)[12:] + keccak(device_key)[12:]
    pair_key = kdf(secret.exchange(ec.ECDH(), sender), info, 32)
    opened = read_envelope(payload[1:], account_bytes(reader) + id_bytes(item), [pair_key])
    message = opened["message"]
    refuse("content", "device_key" not in message or len(message.get("statuses", [])) != 1)
    published = unbase64(message["device_key"])
    refuse("format", published[:1] != DEVICE_KEY)
    device = read_device_key(published[1:], message["statuses"][0]["account"])["device"]
    refuse("signature", device != opened["signer"])
    return opened


def read_carrier(given: Json) -> Json:
    """Reads a carrier by its payload's type. Other items are `ignored`, other types `locked`."""
    item, account = given["item"], given["account"]
    refuse("ignored", item["kind"] != "like" or item["about"]["target"] != CARRIER_TARGET)
    payload = payload_of(item)
    kind, body = payload[:1], payload[1:]

    def keys(name: str) -> list[bytes]:
        return [bytes.fromhex(key) for key in given[name]]

    if kind == DEVICE_KEY:
        return read_device_key(body, account)
    if kind == PAIR_KEYS:
        return read_pair_keys(body, account, given["reader"], keys("secret_keys"))
    if kind == ENVELOPE:
        return read_envelope(body, account_bytes(account) + id_bytes(item), keys("pair_keys"))
    if kind == POST:
        return read_post(body, account, item, keys("audience_keys"))
    raise Refused("locked")


def judge(given: Json) -> tuple[str, Json | None]:
    """The verdict on a vector's `input`, and the decoded value if it is valid."""
    read = {"carrier": read_carrier, "request": read_request, "file": read_file}[given["kind"]]
    try:
        return "valid", read(given)
    except Refused as refused:
        return refused.name, None


def main() -> int:
    parser = argparse.ArgumentParser(description="Judge the vectors of chapter 11.")
    parser.add_argument("file", type=Path, metavar="FILE")
    vectors = json.loads(parser.parse_args().file.read_text("utf-8"))
    disagreements = []
    for vector in vectors:
        verdict, decoded = judge(vector["input"])
        # Compared as text, because `True == 1` in Python.
        got, expected = (json.dumps(one, sort_keys=True) for one in (decoded, vector["decoded"]))
        if verdict != vector["verdict"]:
            disagreements.append(f"{vector['name']}: {verdict} instead of {vector['verdict']}")
        elif got != expected:
            disagreements.append(f"{vector['name']}: decoded {got} instead of {expected}")
    print("\n".join(disagreements) or f"{len(vectors)} vectors agree")
    return 1 if disagreements else 0


if __name__ == "__main__":
    sys.exit(main())
