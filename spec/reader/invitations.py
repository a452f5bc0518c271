"""Invitation links, and the keys that their tickets derive (16.10, 16.11)."""

import base64
import hashlib
import hmac

import coincurve
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

# isort: split
from encryption import address_of, failing_as
from items import Json
from verdicts import Refused


def read_invitation(given: Json) -> Json:
    """An invitation link (16.10, 19.8), as the device with the given ticket key reads it."""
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
        kind = {b"\xff": "public", b"\xfe": "private"}.get(group[32:33])
        return {
            **({"community": kind} if kind else {}),
            "name": name.decode(),
            "expires": int.from_bytes(payload[:4], "big") * 60_000,
            "own": hmac.compare_digest(tag, payload[10:24]),
            "group": [group[:32].hex(), group[33 if kind else 32 :].decode()] if group else None,
        }


def derive(purpose: str, secret: bytes) -> bytes:
    return hashlib.sha256(f"ourspace/invite/{purpose}\n".encode() + secret).digest()


def read_link_keys(given: Json) -> Json:
    """What a ticket derives, and the long form that its short form opens (16.11)."""
    ticket, sealed = bytes.fromhex(given["ticket"]), bytes.fromhex(given["sealed"])
    short = derive("short", ticket)[:16]
    guest = derive("guest", short)[:16]
    try:
        long_form = AESGCM(derive("open", short)).decrypt(sealed[:12], sealed[12:], b"")
    except InvalidTag:
        raise Refused("authentication") from None
    return {
        "url": f"{given['origin']}/join#{base64.b32encode(short).decode().rstrip('=').lower()}",
        "guest_secret": guest.hex(),
        "id": hashlib.sha256(guest).hexdigest(),
        "key": address_of(coincurve.PublicKey.from_secret(derive("sign", ticket))),
        "log_key": derive("log", ticket).hex(),
        "long_form": long_form.decode(),
    }
