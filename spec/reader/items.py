"""Validation of items and their strings (chapters 4.1 and 4.2).

`sources` checks an item's shape; this module checks its values. Every failure raises `NotThis`.
"""

import base64
import re
from collections.abc import Callable
from typing import Any

import sources
import verdicts

Json = dict[str, Any]

demand: Callable[[object], None] = sources.demand

MAX_NUMBER = 2**53 - 1
RAW, DAG_PB = 0x55, 0x70
SPACE = r"\t-\r \x85\xa0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000"
VISIBLE = rf"[^{SPACE}\xad\u200b-\u200f\u2060\ufeff]"
NOT_IN_TEXT = r"[\x00-\x08\x0b-\x1f\x7f-\x9f\ud800-\udfff\ufffe\uffff]"
NOT_IN_LINE = r"[\n\t\u2028-\u202e\u2066-\u2069]"
URL = r"https?://(?![/?#:])(?![^/?#]*@)[A-Za-z0-9._~:/?#\[\]@!$&'()*+,;=%-]+"
LANGUAGE = r"[A-Za-z]{2,8}(-[A-Za-z0-9]{1,8})*"
MEDIA_PATH = r"media/([0-9]{4})/(?:0[1-9]|1[0-2])/([a-z2-7]+)\.([a-z0-9]{1,5})"
MEDIA_TYPE = r"[a-z0-9][a-z0-9!#$&^_.+-]*/[a-z0-9][a-z0-9!#$&^_.+-]*"
EXTENSIONS = {
    "image/jpeg": ["jpg"],
    "image/png": ["png"],
    "image/gif": ["gif"],
    "image/webp": ["webp"],
    "video/mp4": ["mp4"],
    "video/quicktime": ["mov"],
    "video/webm": ["webm"],
    "video/ogg": ["ogg"],
    "audio/mp4": ["m4a"],
    "audio/mpeg": ["mp3"],
    "audio/aac": ["aac"],
    "audio/ogg": ["ogg", "opus"],
    "audio/flac": ["flac"],
    "audio/wav": ["wav"],
    "audio/webm": ["webm"],
}


def time(value: object) -> int:
    if type(value) is not int or not 0 <= value <= verdicts.LAST_TIMESTAMP:
        raise sources.NotThis
    return value


def text(value: object, limit: int) -> str:
    if not isinstance(value, str) or re.search(NOT_IN_TEXT, value):
        raise sources.NotThis
    demand(len(value.encode()) <= limit)
    return value


def line(value: object, limit: int = 512) -> str:
    checked = text(value, limit)
    demand(re.search(VISIBLE, checked) and not re.search(NOT_IN_LINE, checked))
    return checked


def cid_bytes(value: object) -> bytes:
    """The 36 bytes of a CID in text form (chapter 5.1)."""
    if not isinstance(value, str) or not re.fullmatch("b[a-z2-7]{57}[aeimquy4]", value):
        raise sources.NotThis
    data = base64.b32decode(value[1:].upper() + "======")
    demand(data[0] == 1 and data[1] in (RAW, DAG_PB, 0x71) and data[2:4] == b"\x12\x20")
    return data


def check_codec(cid: str, size: int) -> None:
    demand(cid_bytes(cid)[1] == (RAW if size <= 1 << 20 else DAG_PB))


def written(item: Json) -> int:
    return time(item.get("written", item["date"]))


def previews(attachment: Json) -> list[Json]:
    """An attachment's files other than its main one."""
    named = [attachment[key] for key in ("original", "poster") if key in attachment]
    return [*attachment.get("variants", []), *named]


def files(item: Json) -> list[Json]:
    attachments = item.get("attachments", [])
    return [file for one in attachments for file in (one["file"], *previews(one))]


def check_url(value: str) -> None:
    demand(re.fullmatch(URL, value) and len(value) <= 2048)


def check_file(file: Json) -> None:
    path = re.fullmatch(MEDIA_PATH, file["path"])
    if not path:
        raise sources.NotThis
    year, cid, extension = path.groups()
    demand(1970 <= int(year) <= 9998 and file["size"] <= MAX_NUMBER)
    check_codec(cid, file["size"])
    demand(re.fullmatch(MEDIA_TYPE, file["type"]) and len(file["type"]) <= 127)
    demand(extension in EXTENSIONS.get(file["type"], ["bin"]))
    demand(all(1 <= side <= 1_000_000 for side in file.get("pixels", [])))


def check_attachment(attachment: Json) -> None:
    text(attachment.get("alt", ""), 4096)
    if "title" in attachment:
        line(attachment["title"])
    demand(0 < attachment.get("duration", 1) <= MAX_NUMBER)
    demand(len(attachment.get("variants", [])) <= 8)
    for file in previews(attachment):
        demand(file["type"] in EXTENSIONS and file["type"].startswith("image/"))
    if "thumbhash" in attachment:
        encoded = attachment["thumbhash"]
        demand(re.fullmatch("[A-Za-z0-9+/]+={0,2}", encoded) and len(encoded) % 4 == 0)
        data = base64.b64decode(encoded)
        demand(5 <= len(data) <= 48 and base64.b64encode(data).decode() == encoded)


def check_labels(labels: Json) -> None:
    if "language" in labels:
        demand(re.fullmatch(LANGUAGE, text(labels["language"], 35)))
    if "warning" in labels:
        line(labels["warning"])
    for values in (labels.get("tags", []), labels.get("mentions", [])):
        demand(len(set(values)) == len(values) <= 64)
    for tag in labels.get("tags", []):
        demand(not re.search(f"[#{SPACE}]", line(tag, 128)))


def check_kind(item: Json) -> None:
    """Checks `about`, and which keys the item's kind allows."""
    kind, about = item["kind"], item.get("about", {})
    demand(bool(about) == (kind != "post"))
    for key in ("target", "thread"):
        if about.get(key, "").startswith("http"):
            check_url(about[key])
    demand("thread" not in about or about["thread"] != about["target"])
    if "value" in about:
        line(about["value"], 256)
    demand(kind in ("like", "vote") if "value" in about else kind != "vote")
    if kind in ("repost", "like", "vote"):
        demand(not item.keys() & {"title", "text", "attachments"})
        demand(kind == "repost" or "labels" not in item)


def valid_item(value: object) -> Json:
    item: Json = sources.ITEM(value)
    demand(item == value and item["renderer"] == 1)
    demand(time(item["date"]) != item.get("written"))
    time(item.get("written", 0))
    text(item.get("text", ""), 131_072)
    if "title" in item:
        line(item["title"])
    if "origin" in item:
        check_url(item["origin"])
    check_labels(item.get("labels", {}))
    check_kind(item)
    demand(len(item.get("attachments", [])) <= 32 and len(item.get("more", {})) <= 16)
    for attachment in item.get("attachments", []):
        check_attachment(attachment)
    by_path: Json = {}
    for file in files(item):
        check_file(file)
        demand(by_path.setdefault(file["path"], file) == file)
    for name, named in item.get("more", {}).items():
        demand(re.fullmatch("[a-z0-9_.-]{1,64}", name) and text(named, 4096))
    return item
