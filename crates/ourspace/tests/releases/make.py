"""Makes the artefacts of a release that `compat_release.rs` opens.

    python3 make.py PROGRAM ANVIL OUTPUT.tar.gz

The archive holds a data directory (`home/`), its `backup`, its exported `site/`, and
`expected.json`: an API token and what PROGRAM answered about that data. Run it once per
release, never to make a test pass. The keys in the archive are for tests only.
"""

import hashlib
import http.cookiejar
import json
import os
import re
import signal
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.parse
import urllib.request
import wave
from pathlib import Path

PROGRAM, ANVIL, OUTPUT = (Path(path).resolve() for path in sys.argv[1:])
PHOTO = Path(__file__).resolve().parents[2] / "demo/night.jpg"
ENV = {**os.environ, "OURSPACE_PASSWORD": "correct horse", "OURSPACE_LOCAL": "1"}
RUN = "run --local --no-tox --json --port 0 --feed-port 0 --node-port 0"
BLOCKED = "0x52908400098527886E0F7030069857D2E4169EE7"


def cli(home, *words):
    command = [PROGRAM, "--home", home, "--json", *words]
    done = subprocess.run(command, env=ENV, check=True, stdout=subprocess.PIPE)
    return json.loads(done.stdout)


def until(condition):
    for _ in range(300):
        if condition():
            return
        time.sleep(0.1)
    raise TimeoutError


class Node:
    def __init__(self, home):
        command = [PROGRAM, "--home", home, *RUN.split()]
        self.process = subprocess.Popen(command, env=ENV, stdout=subprocess.PIPE)
        self.said = json.loads(self.process.stdout.readline())
        self.origin = "http://" + urllib.parse.urlsplit(self.said["app"]).netloc
        cookies = urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        self.browser = urllib.request.build_opener(cookies)
        self.browser.open(self.said["app"])

    def send(self, method, path, body=None, kind="application/json"):
        headers = {"Origin": self.origin, "Content-Type": kind}
        request = urllib.request.Request(self.origin + path, body, headers, method=method)
        return self.browser.open(request).read()

    def api(self, method, path, sent=None):
        body = None if sent is None else json.dumps(sent).encode()
        return json.loads(self.send(method, "/api/v1" + path, body) or "null")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.send_signal(signal.SIGINT)
        self.process.wait()


def write_posts():
    with wave.open("tone.wav", "wb") as tone:
        tone.setparams((1, 2, 8000, 0, "NONE", ""))
        tone.writeframes(bytes(range(256)) * 16)
    cli("home", "profile", "--name", "Ada", "--bio", "Grüße, مرحبا")
    first = cli("home", "post", "First *post* about #owls")["id"]
    cli("home", "edit", first, "First *post* about #owls, edited")
    cli("home", "post", "A photo", "--media", str(PHOTO), "--alt", "Night sky")
    cli("home", "delete", "--yes", cli("home", "post", "Deleted again")["id"])
    cli("friend", "profile", "--name", "Bob")
    theirs = cli("friend", "post", "A tone", "--media", "tone.wav", "--alt", "A tone")["id"]
    return first, theirs


def socialize(node, other, first, theirs):
    own, friend = node.said["account"], other.said["account"]
    cli("home", "follow", friend, "--peer", other.said["listen"][0])
    cli("friend", "follow", own, "--peer", node.said["listen"][0])
    until(lambda: len(cli("friend", "timeline", "--account", own)) == 2)
    cli("friend", "post", "Which owls?", "--reply-to", f"ourspace:{own}/{first}")
    until(lambda: len(cli("home", "timeline", "--account", friend)) == 2)
    until(lambda: cli("home", "follows")["accounts"][0]["media_bytes"] > 0)
    cli("home", "post", "--like", f"ourspace:{friend}/{theirs}")
    node.api("PUT", f"/bookmarks/{friend}/{theirs}")
    node.api("POST", "/muted", {"kind": "word", "what": "spoilers"})
    node.api("PUT", "/lists", {"name": "Friends", "accounts": [friend]})
    node.api("PATCH", f"/moderation/{friend}", {"subscribed": True})
    node.api("PATCH", f"/moderation/{BLOCKED}", {"blocked": True})


def befriend(node, other):
    own, friend = node.said["account"], other.said["account"]
    cli("home", "friend", "add", friend)
    until(lambda: cli("friend", "friend", "list"))
    cli("friend", "friend", "add", own)
    until(lambda: cli("home", "friend", "list")[0]["state"] == "friends")
    node.api("PUT", "/audiences/Family", {"add": [friend]})
    cli("home", "post", "For friends", "--audience", "friends")
    cli("friend", "post", "Bob's secret", "--audience", "friends")
    until(lambda: len(cli("home", "timeline", "--account", friend)) == 3)
    cli("home", "message", "send", friend, "Hello Bob")
    until(lambda: cli("friend", "message", "list", own))
    cli("friend", "message", "send", own, "Hello Ada")
    until(lambda: [m["status"] for m in cli("home", "message", "list", friend)] == ["delivered"] * 2)
    Path("book.vcf").write_text("BEGIN:VCARD\nFN:Cleo\nEMAIL:cleo@example.org\nEND:VCARD\n")
    cli("home", "contacts", "import", "book.vcf")


def chat_and_blog(other):
    friend = other.said["account"]
    group = cli("home", "chat", "create", "Family", friend)["id"]
    until(lambda: cli("friend", "chat", "list"))
    cli("friend", "chat", "join", group)
    until(lambda: all(one["joined"] for one in cli("home", "chat", "show", group)["members"]))
    cli("home", "message", "send", group, "Hello all")
    until(lambda: cli("friend", "message", "list", group))
    cli("friend", "message", "react", group, cli("friend", "message", "list", group)[-1]["id"], "👍")
    cli("friend", "message", "send", group, "Hello group")
    until(lambda: "Hello group" in json.dumps(cli("home", "message", "list", group)))
    poll = cli("friend", "post", "Lunch?", "--poll", "Pizza", "--poll", "Sushi")["id"]
    until(lambda: len(cli("home", "timeline", "--account", friend)) == 4)
    cli("home", "vote", f"ourspace:{friend}/{poll}", "2")
    Path("draft.md").write_text("---\ntitle: Barn owls\n---\nNot *yet* public.\n")
    cli("home", "article", "draft.md", "--draft")
    cli("home", "website", "--title", "Owl notes", "--theme", "magazine")
    cli("home", "feed", "set", "Owls", "--word", "owls")
    return group


def pay(own, friend):
    with subprocess.Popen([ANVIL, "--port", "0"], stdout=subprocess.PIPE, text=True) as anvil:
        try:
            url = "http://" + next(one for one in anvil.stdout if "Listening" in one).split()[-1]
            call = {"jsonrpc": "2.0", "id": 0, "method": "anvil_setBalance"}
            body = json.dumps({**call, "params": [own, hex(10**18)]}).encode()
            headers = {"Content-Type": "application/json"}
            urllib.request.urlopen(urllib.request.Request(url, body, headers))
            cli("home", "chain", "set", "Local", "--default", "--rpc", url)
            cli("home", "pay", friend, "0.25", "--yes")
        finally:
            anvil.kill()


def record(node, friend, first, group):
    own = node.said["account"]
    form = "application/x-www-form-urlencoded"
    page = node.send("POST", "/tokens", b"name=test&friends=1&messages=1&address_book=1", form).decode()
    token = re.search(r"<code>([^<]+)</code>", page)[1]
    commands = ["timeline", "profile", "notifications", "search owls", f"thread {first}"]
    paths = ["/timeline", "/follows", "/me", "/bookmarks", "/muted", "/lists", "/moderation"]
    commands += ["friend list", "audience", f"message list {friend}", "payments", "contacts list"]
    paths += ["/friends", "/audiences", "/contacts", f"/contacts/{friend}/messages"]
    paths += ["/payments", "/chains", "/discovery/book"]
    commands += ["chat list", f"message list {group}", "drafts", "feed list", "feed show Owls"]
    paths += ["/chats", f"/contacts/{group}/messages", "/drafts", "/feeds", "/website"]
    media = {}
    for item in cli("home", "timeline"):
        for attachment in item.get("attachments", []):
            path = f"/api/v1/accounts/{item['account']}/{attachment['url']}"
            media[path] = hashlib.sha256(node.send("GET", path)).hexdigest()
    return {
        "account": own,
        "token": token,
        "cli": {words: cli("home", *words.split()) for words in commands},
        "api": {path: node.api("GET", path) for path in paths},
        "media": media,
    }


def main():
    for home in ("home", "friend"):
        cli(home, "init", "--yes")
    first, theirs = write_posts()
    with Node("home") as node, Node("friend") as other:
        socialize(node, other, first, theirs)
        befriend(node, other)
        group = chat_and_blog(other)
        pay(node.said["account"], other.said["account"])
        expected = record(node, other.said["account"], first, group)
    cli("home", "export", "site")
    cli("home", "backup", "backup")
    Path("expected.json").write_text(json.dumps(expected, indent=1))
    # Random bytes that only reserve disk space.
    Path("home/reserve").unlink(missing_ok=True)
    with tarfile.open(OUTPUT, "w:gz") as archive:
        for name in ("home", "backup", "site", "expected.json"):
            archive.add(name)


with tempfile.TemporaryDirectory() as folder:
    os.chdir(folder)
    main()
