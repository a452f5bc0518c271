"""Makes the archive of a release that the tests in `upgrade/` open.

    python3 make.py PROGRAM ANVIL OUTPUT.tar.gz

| Entry | Contents |
| --- | --- |
| `home/` | Ada's data directory. Two of her messages have not reached Bob |
| `friend/` | Bob's data directory |
| `mirror/` | Ada's mirror, with her feed, her links, and a backup with increments |
| `backup`, `phrase-backup` | Her backup files, for the password and for the recovery phrase |
| `site/` | Her exported feed |
| `expected.json` | Her phrase, an API token, her links, and what PROGRAM answered about her data |

Archives before 0.5.0 have only `home/`, `backup`, `site/` and the answers. Run this once per
release, never to make a test pass. The keys in the archive are for tests only.
"""

import contextlib
import hashlib
import json
import re
import subprocess
import sys
import tempfile
import urllib.request
from pathlib import Path
from typing import Any

from programs import Home, Node, archive, befriend, create_group, until, write_tone

PHOTO = Path(__file__).resolve().parents[2] / "demo/night.jpg"
BLOCKED = "0x52908400098527886E0F7030069857D2E4169EE7"
# Far enough ahead that the events stay upcoming.
EVENT_START = "2099-05-01T19:00+02:00"


def write_posts(ada: Home, bob: Home) -> tuple[str, str]:
    """Returns the IDs of each one's first post."""
    write_tone("tone.wav")
    ada.cli("profile", "--name", "Ada", "--bio", "Grüße, مرحبا")
    first = ada.cli("post", "First *post* about #owls")["id"]
    ada.cli("edit", first, "First *post* about #owls, edited")
    ada.cli("post", "A photo", "--media", str(PHOTO), "--alt", "Night sky")
    ada.cli("delete", "--yes", ada.cli("post", "Deleted again")["id"])
    bob.cli("profile", "--name", "Bob")
    return first, bob.cli("post", "A tone", "--media", "tone.wav", "--alt", "A tone")["id"]


def socialize(ada: Node, bob: Node, first: str, theirs: str) -> None:
    ada.follow(bob)
    bob.follow(ada)
    until(lambda: len(bob.texts(ada.account)) == 2)
    bob.cli("post", "Which owls?", "--reply-to", f"ourspace:{ada.account}/{first}")
    until(lambda: len(ada.texts(bob.account)) == 2)
    until(lambda: ada.cli("follows")["accounts"][0]["media_bytes"] > 0)
    ada.cli("post", "--like", f"ourspace:{bob.account}/{theirs}")
    ada.api("PUT", f"/bookmarks/{bob.account}/{theirs}")
    ada.api("POST", "/muted", {"kind": "word", "what": "spoilers"})
    ada.api("PUT", "/lists", {"name": "Friends", "accounts": [bob.account]})
    ada.api("PATCH", f"/moderation/{bob.account}", {"subscribed": True})
    ada.api("PATCH", f"/moderation/{BLOCKED}", {"blocked": True})


def share_privately(ada: Node, bob: Node) -> None:
    befriend(ada, bob)
    ada.api("PUT", "/audiences/Family", {"add": [bob.account]})
    ada.cli("post", "For friends", "--audience", "friends")
    bob.cli("post", "Bob's secret", "--audience", "friends")
    until(lambda: len(ada.texts(bob.account)) == 3)
    ada.cli("message", "send", bob.account, "Hello Bob")
    until(lambda: bob.messages(ada.account))
    bob.cli("message", "send", ada.account, "Hello Ada")
    until(lambda: ada.messages(bob.account, "status") == ["delivered"] * 2)
    Path("book.vcf").write_text("BEGIN:VCARD\nFN:Cleo\nEMAIL:cleo@example.org\nEND:VCARD\n")
    ada.cli("contacts", "import", "book.vcf")


def chat_and_blog(ada: Node, bob: Node) -> str:
    """Returns the group's ID."""
    group = create_group(ada, bob)
    ada.cli("message", "send", group, "Hello all")
    until(lambda: bob.messages(group))
    bob.cli("message", "react", group, bob.messages(group, "id")[-1], "👍")
    bob.cli("message", "send", group, "Hello group")
    until(lambda: "Hello group" in ada.messages(group))
    poll = bob.cli("post", "Lunch?", "--poll", "Pizza", "--poll", "Sushi")["id"]
    until(lambda: len(ada.texts(bob.account)) == 4)
    ada.cli("vote", f"ourspace:{bob.account}/{poll}", "2")
    Path("draft.md").write_text("---\ntitle: Barn owls\n---\nNot *yet* public.\n")
    ada.cli("article", "draft.md", "--draft")
    ada.cli("website", "--title", "Owl notes", "--theme", "magazine")
    ada.cli("feed", "set", "Owls", "--word", "owls")
    return group


def found_community(ada: Node, bob: Node, name: str, *options: str) -> dict[str, str]:
    """Ada founds a community, Bob joins by its link, and both post. Returns its ID, name and link."""
    community = ada.cli("community", "create", name, "--rules", "Be kind.", *options)["id"]
    ada.cli("post", "--community", community, f"Welcome to {name}")
    link = ada.cli("invite", "create", "--community", community, "--uses", "3", "--yes")
    bob.cli("invite", "accept", link["url"])
    bob.cli("post", "--community", community, f"Glad to be in {name}")
    until(lambda: all(len(node.cli("timeline", "--community", community)) == 2 for node in (ada, bob)))
    return {"id": community, "name": name, "link": link["link"]}


def invite_to_event(organizer: Node, guest: Node, title: str, answer: str, *options: str) -> str:
    """Returns the event's link, once the organizer has the answer."""
    event: str = organizer.cli("event", "create", title, "--start", EVENT_START, *options)["uri"]
    until(lambda: any(item["uri"] == event for item in guest.cli("event", "list")))
    guest.cli("event", "answer", event, answer)
    until(lambda: organizer.cli("event", "guests", event))
    return event


def pay(anvil_program: Path, ada: Node, bob: Node) -> None:
    with subprocess.Popen([anvil_program, "--port", "0"], stdout=subprocess.PIPE, text=True) as anvil:
        try:
            assert anvil.stdout
            url = "http://" + next(line for line in anvil.stdout if "Listening" in line).split()[-1]
            call = {"jsonrpc": "2.0", "id": 0, "method": "anvil_setBalance"}
            body = json.dumps({**call, "params": [ada.account, hex(10**18)]}).encode()
            headers = {"Content-Type": "application/json"}
            urllib.request.urlopen(urllib.request.Request(url, body, headers))
            ada.cli("chain", "set", "Local", "--default", "--rpc", url)
            ada.cli("pay", bob.account, "0.25", "--yes")
        finally:
            anvil.kill()


def full_backup(ada: Node) -> bytes:
    return Path("mirror/backups", ada.account, ada.cli("whoami")["device"]).read_bytes()


def write_increments(ada: Node, friend: str, group: str) -> None:
    """Makes the changes that follow the full backup. Bob is offline."""
    for peer, text in ((friend, "Undelivered to Bob"), (group, "Undelivered to all")):
        ada.cli("message", "send", peer, text)
    until(lambda: all(ada.messages(peer, "status")[-1] == "sent" for peer in (friend, group)))
    ada.cli("host", "wait")
    # Drafts are in no feed, so only an increment can restore this one.
    Path("later.md").write_text("---\ntitle: Only in an increment\n---\nWritten after the backup.\n")
    ada.cli("article", "later.md", "--draft")
    ada.cli("host", "wait")


def answers(node: Node, commands: list[str], paths: list[str]) -> dict[str, Any]:
    return {
        "cli": {words: node.cli(*words.split()) for words in commands},
        "api": {path: node.api("GET", path) for path in paths},
    }


def record(ada: Node, friend: str, first: str, group: str, event: str, communities: list[str]) -> dict[str, Any]:
    form = "application/x-www-form-urlencoded"
    page = ada.send("POST", "/tokens", b"name=test&friends=1&messages=1&address_book=1", form).decode()
    token = re.findall(r"<code>([^<]+)</code>", page)[0]
    commands = ["timeline", "profile", "notifications", "search owls", f"thread {first}"]
    paths = ["/timeline", "/follows", "/me", "/bookmarks", "/muted", "/lists", "/moderation"]
    commands += ["friend list", "audience", f"message list {friend}", "payments", "contacts list"]
    paths += ["/friends", "/audiences", "/contacts", f"/contacts/{friend}/messages"]
    paths += ["/payments", "/chains", "/discovery/book"]
    commands += ["chat list", f"message list {group}", "drafts", "feed list", "feed show Owls"]
    paths += ["/chats", f"/contacts/{group}/messages", "/drafts", "/feeds", "/website"]
    commands += ["event list", "community list"]
    paths += ["/calendar/events", "/communities"]
    for community in communities:
        commands += [f"timeline --community {community}", f"community members {community}"]
        paths += [f"/communities/{community}/posts", f"/communities/{community}/members"]
    media = {}
    for item in ada.cli("timeline"):
        for attachment in item.get("attachments", []):
            path = f"/api/v1/accounts/{item['account']}/{attachment['url']}"
            media[path] = hashlib.sha256(ada.send("GET", path)).hexdigest()
    expected = {"account": ada.account, "token": token, "media": media, **answers(ada, commands, paths)}
    # These hold only at the archive's date and with confirmed friends: links expire, and only a friend's answer counts.
    guests = f"/items/{event.removeprefix('ourspace:')}/guests"
    expected["resumed"] = answers(ada, ["invite list", f"event guests {event}"], ["/invitations", guests])
    return expected


def main(program: Path, anvil: Path, output: Path) -> None:
    home, friend, host = (Home(program, name) for name in ("home", "friend", "mirror"))
    phrase = " ".join(home.cli("init", "--yes")["words"])
    friend.cli("init", "--yes")
    host.cli("init", "--mirror-only")
    first, theirs = write_posts(home, friend)
    with host.run() as mirror, home.run() as ada, friend.run() as bob:
        socialize(ada, bob, first, theirs)
        share_privately(ada, bob)
        group = chat_and_blog(ada, bob)
        pay(anvil, ada, bob)
        ada.cli("host", "add", mirror.cli("host", "pair")["code"])
        link = ada.cli("invite", "create", "--group", group, "--uses", "3", "--yes")
        assert link["on_mirror"]
        communities = [found_community(ada, bob, "Choir"), found_community(ada, bob, "Board", "--private")]
        invite_to_event(bob, ada, "Concert", "maybe")
        event = invite_to_event(ada, bob, "Owl walk", "going", "--audience", "friends")
        bob.stop()
        ada.cli("host", "backup")
        full = full_backup(ada)
        write_increments(ada, bob.account, group)
        expected = record(ada, bob.account, first, group, event, [community["id"] for community in communities])
        ada.stop()
        assert full_backup(ada) == full, "a full backup has replaced the increments"
    expected |= {"phrase": phrase, "communities": communities}
    expected["group"] = {"id": group, "link": link["link"], "url": link["url"]}
    home.cli("export", "site")
    home.cli("backup", "backup")
    home.cli("backup", "phrase-backup", "--for-phrase")
    archive(output, ["home", "friend", "mirror", "backup", "phrase-backup", "site"], expected)


if __name__ == "__main__":
    arguments = [Path(path).resolve() for path in sys.argv[1:]]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        main(*arguments)
