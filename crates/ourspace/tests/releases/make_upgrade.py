"""Makes an archive of data directories just before an upgrade, for the tests in `upgrade/`.

    python3 make_upgrade.py PROGRAM COUNTERPART RELEASE-SCENARIO.tar.gz

The output's name selects one of `SCENARIOS`. PROGRAM is that release; it writes `home/` and
`mirror/`. COUNTERPART plays the other people, and was release 0.5.0 for the archives of 0.1.0 to
0.4.0. Never run this to make a test pass. The keys in the archives are for tests only.
"""

import contextlib
import json
import sys
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

from programs import (
    Home,
    archive,
    await_members,
    befriend,
    create_group,
    until,
    write_tone,
)


def new_account(program: Path, name: str) -> Home:
    home = Home(program, name)
    home.cli("init", "--yes")
    return home


def follower(program: Path, counterpart: Path, output: Path) -> None:
    """Release 0.1.0 exports its feed, and stores a friend request and a post that it cannot read."""
    home, friend = new_account(program, "home"), new_account(counterpart, "friend")
    post = home.cli("post", "我们去公园散步")["id"]
    assert home.cli("search", "公园") == []
    home.cli("export", "site", "--base-url", "https://a.example/")
    write_tone("tone.wav")
    with home.run() as old, friend.run() as ada:
        ada.cli("post", "--audience", "friends", "Encrypted", "--media", "tone.wav")
        ada.cli("post", "Public")
        old.follow(ada)
        ada.cli("friend", "add", old.account, "--history")
        until(lambda: "Update OurSpace" in json.dumps(old.cli("notifications", "--unread")))
        until(lambda: old.texts(ada.account) == ["Public"])
    archive(output, ["home", "friend", "site", "tone.wav"], {"post": post})


def friends(program: Path, counterpart: Path, output: Path) -> None:
    """Release 0.2.0 has a friend, an undelivered message, and a group invitation that it cannot read."""
    home, friend = new_account(program, "home"), Home(counterpart, "friend")
    phrase = " ".join(friend.cli("init", "--yes")["words"])
    with home.run() as old, friend.run() as ada:
        old.follow(ada)
        ada.follow(old)
        befriend(old, ada)
        old.cli("message", "send", ada.account, "Question")
        until(lambda: ada.messages(old.account))
        group = ada.cli("chat", "create", "Family", old.account)["id"]
        ada.cli("post", "--audience", "friends", "Before the upgrade")
        ada.cli("message", "send", old.account, "Answer")
        until(lambda: ada.messages(old.account, "status") == ["delivered"] * 2)
        until(lambda: old.texts(ada.account) == ["Before the upgrade"])
        ada.stop()
        old.cli("message", "send", ada.account, "Undelivered")
        until(lambda: old.messages(ada.account, "status")[-1] == "sent")
    archive(output, ["home", "friend"], {"friend": ada.account, "phrase": phrase, "group": group})


def move(program: Path, counterpart: Path, output: Path) -> None:
    """Release 0.2.0 is the guardian of a friend, who has since moved to the successor account."""
    home, guardian = new_account(program, "home"), new_account(counterpart, "guardian")
    lost, successor = Home(counterpart, "lost"), Home(counterpart, "successor")
    phrase = " ".join(lost.cli("init", "--yes")["successor_words"])
    with home.run() as old:
        with lost.run() as ada, guardian.run() as other:
            for node in (old, other):
                node.follow(ada)
                befriend(node, ada)
            ada.cli("guardians", "set", old.account, other.account, "--threshold", "2", "--mnemonic", "-", stdin=phrase)
            until(lambda: other.cli("guardians")["guarding"])
            ada.cli("post", "Public")
            ada.cli("post", "--audience", "friends", "Encrypted")
            until(lambda: old.texts(ada.account) == ["Encrypted", "Public"])
        successor.cli("recover", "--account", ada.account, "--yes", "--mnemonic", "-", stdin=phrase)
        with successor.run() as heir:
            heir.dial(old)
            until(lambda: "Public" in heir.texts(heir.account))
    archive(output, ["home", "successor"], {"friend": ada.account})


def mirror(program: Path, counterpart: Path, output: Path) -> None:
    """A mirror of release 0.3.0 or later has two users, and the one of its own release follows the other."""
    home, host, friend = Home(program, "home"), Home(program, "mirror"), new_account(counterpart, "friend")
    phrase = " ".join(home.cli("init", "--yes")["words"])
    host.cli("init", "--mirror-only")
    Path("a.css").write_text("p { color: red }")
    Path("draft.md").write_text("---\ntitle: Only in the backup\n---\nNot public.\n")
    with host.run() as server, home.run() as old, friend.run() as ada:
        for user in (ada, old):
            user.cli("host", "add", server.cli("host", "pair")["code"])
        ada.cli("website", "--css", "a.css")
        ada.cli("post", "Styled")
        old.cli("follow", ada.account)
        old.cli("post", "Before the upgrade")
        old.cli("article", "draft.md", "--draft")
        until(lambda: old.texts(ada.account) == ["Styled"])
        # Release 0.3.0 sends no backups.
        if "backup" in old.cli("host")["hosts"][0]:
            old.cli("host", "backup")
        for user in (ada, old):
            user.cli("host", "wait")
    archive(output, ["home", "mirror"], {"account": old.account, "followed": ada.account, "phrase": phrase})


def member(program: Path, counterpart: Path, output: Path) -> None:
    """Release 0.3.0 or later is in a group that has changed its owner, and that someone has joined by a link."""
    home = new_account(program, "home")
    founder, owner, newcomer = (new_account(counterpart, name) for name in ("founder", "owner", "newcomer"))
    with home.run() as old, founder.run() as ada, owner.run() as bea, newcomer.run() as cy:
        for node in (old, bea):
            node.dial(ada)
        group = create_group(ada, bea, old)
        ada.cli("chat", "owner", group, bea.account)
        ada.cli("chat", "leave", group)
        for node in (bea, old):
            await_members(node, group, 2)
        bea.cli("chat", "rename", group, "Cousins")
        cy.cli("invite", "accept", bea.cli("invite", "create", "--group", group)["link"])
        old.dial(cy)
        for node in (bea, old, cy):
            await_members(node, group, 3)
        bea.cli("message", "send", group, "Before the upgrade")
        until(lambda: all(node.messages(group) == ["Before the upgrade"] for node in (old, cy)))
    archive(output, ["home", "owner", "newcomer"], {"group": group})


def link(program: Path, _counterpart: Path, output: Path) -> None:
    """Release 0.4.0 owns a group with an open link, and has an open invitation to be friends."""
    home, friend = new_account(program, "home"), new_account(program, "friend")
    with home.run() as ada, friend.run() as bob:
        group = ada.cli("chat", "create", "Family")["id"]
        bob.cli("invite", "accept", ada.cli("invite", "create", "--group", group)["link"])
        for node in (ada, bob):
            await_members(node, group, 2)
        ada.cli("invite", "create")
        ada.cli("message", "send", group, "Before the upgrade")
        until(lambda: bob.messages(group))
    archive(output, ["home", "friend"], {"group": group})


def ticket(program: Path, _counterpart: Path, output: Path) -> None:
    """Release 0.4.0 has given out a group's link, which nobody has used yet."""
    with new_account(program, "home").run() as ada:
        group = ada.cli("chat", "create", "Family")["id"]
        unused = ada.cli("invite", "create", "--group", group)["link"]
    archive(output, ["home"], {"link": unused})


def blog(program: Path, _counterpart: Path, output: Path) -> None:
    """Release 0.3.0 has website settings outside its feed, and articles due in 30 minutes and in 2 days."""
    home = new_account(program, "home")
    Path("a.css").write_text("p { color: red }")
    home.cli("website", "--title", "Owl notes", "--theme", "magazine", "--css", "a.css")
    for title, delay in (("Soon", timedelta(minutes=30)), ("Later", timedelta(days=2))):
        Path(f"{title}.md").write_text(f"---\ntitle: {title}\n---\nScheduled.\n")
        home.cli("article", f"{title}.md", "--at", f"{datetime.now(UTC) + delay:%Y-%m-%dT%H:%M:%SZ}")
    archive(output, ["home"], {})


SCENARIOS = {scenario.__name__: scenario for scenario in (follower, friends, move, mirror, member, link, ticket, blog)}

if __name__ == "__main__":
    arguments = [Path(path).resolve() for path in sys.argv[1:]]
    name = arguments[-1].name.removesuffix(".tar.gz").partition("-")[2]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        SCENARIOS[name](*arguments)
