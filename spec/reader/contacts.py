"""Contact keys, entries and claims (chapter 14).

contacts.py FILE      judges the vectors in FILE (../vectors/contacts.json)
"""

import functools
import hashlib
import json
import sys
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.argon2 import Argon2id
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

# isort: split
from encryption import cbor_reader, decode_grant, signer_of


def derive(key: bytes, info: bytes) -> bytes:
    """HKDF-SHA256 without a salt."""
    return bytes(HKDF(hashes.SHA256(), 32, None, info).derive(key))


@functools.cache
def contact_key(claimed: str, reader: str | None) -> bytes:
    """The key of a pair, or the public key of one identifier (14.2)."""
    password = "\n".join(sorted([claimed, reader])) if reader else claimed
    salt = b"ourspace/contact-pair/1" if reader else b"ourspace/contact-public/1"
    slow = Argon2id(salt=salt, length=32, iterations=3, lanes=1, memory_cost=262_144)
    return bytes(slow.derive(password.encode()))


def location_of(key: bytes, *, public: bool) -> bytes:
    """The key in the DHT (14.2)."""
    location = derive(key, b"ourspace/contact-location/1")
    if public:
        return hashlib.sha256(b"ourspace/contact-bucket/1" + location[:2]).digest()
    return location


def claimant(key: bytes, claimed: str, entry: bytes, owner: str) -> str | None:
    """The account that claims the identifier in an entry (14.3)."""
    issued, salt, ciphertext = entry[:8], entry[8:24], entry[24:448]
    try:
        cipher = ChaCha20Poly1305(derive(key, b"ourspace/contact-payload/1" + salt))
        plaintext = cipher.decrypt(bytes(12), ciphertext, b"")
    except InvalidTag:
        return None
    claim = plaintext[2 : 2 + int.from_bytes(plaintext[:2], "big")]
    fields = cbor_reader(claim[1:])
    fields.array_of(4)
    encoded, binding = fields.take(fields.head(2)), fields.bytes(32)
    date, signature = fields.uint(), fields.bytes(64)
    grant = decode_grant(encoded)
    context = b"ourspace/contact-binding/1" + bytes.fromhex(owner[2:]) + claimed.encode()
    signed = b"ourspace/contact-claim/1" + issued + binding + encoded
    valid = (
        claim[0] == 1
        and binding == derive(key, context)
        and date == int.from_bytes(issued, "big") <= grant["expires_at"]
        and signer_of(signed, signature) == grant["device"]
    )
    return str(grant["account"]) if valid else None


def main(path: str) -> None:
    """Exits with a message at the first vector that it reads differently."""
    vectors = json.loads(Path(path).read_text(encoding="utf-8"))
    for vector in vectors:
        key = contact_key(vector["claimed"], vector["reader"])
        entry = bytes.fromhex(vector["entry"])
        location = location_of(key, public=not vector["reader"])
        owner = signer_of(b"ourspace/contact-entry/1" + location + entry[:448], entry[448:])
        ours = [key.hex(), location.hex(), owner, claimant(key, vector["claimed"], entry, owner)]
        if ours != [vector[name] for name in ("key", "location", "owner", "account")]:
            sys.exit(f"{vector['name']}: {ours}")
    sys.stdout.write(f"{len(vectors)} vectors agree\n")


if __name__ == "__main__":
    main(sys.argv[1])
