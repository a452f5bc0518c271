"""Runs a released program on data directories in the working directory, and archives them."""

import http.cookiejar
import json
import os
import signal
import subprocess
import tarfile
import time
import urllib.parse
import urllib.request
import wave
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ENV = {
    "PATH": os.environ["PATH"],
    "OURSPACE_PASSWORD": "correct horse",
    "OURSPACE_LOCAL": "1",
    "OURSPACE_KEYRING": "off",
}
RUN = "run --local --json --port 0 --feed-port 0 --node-port 0"
TIMEOUT_SECONDS = 90


def until(condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.3)


@dataclass
class Home:
    """A data directory, and the program that writes it."""

    program: Path
    name: str

    def command(self, *words: str) -> list[str]:
        return [str(self.program), "--home", self.name, *words]

    def cli(self, *words: str, stdin: str = "") -> Any:
        command = self.command("--json", *words)
        done = subprocess.run(command, env=ENV, check=True, input=stdin.encode(), stdout=subprocess.PIPE)
        return json.loads(done.stdout)

    def texts(self, account: str) -> list[str]:
        """The texts of an account's stored posts, newest first."""
        return [item.get("content_text") for item in self.cli("timeline", "--account", account)]

    def messages(self, peer: str, field: str = "text") -> list[str]:
        """One field of each message of a conversation, oldest first."""
        return [message[field] for message in self.cli("message", "list", peer)]

    @contextmanager
    def run(self) -> Iterator["Node"]:
        usage = subprocess.run(self.command("run", "--help"), env=ENV, check=True, stdout=subprocess.PIPE)
        # Release 0.1.0 has no Tox.
        options = ["--no-tox"] if b"--no-tox" in usage.stdout else []
        command = self.command(*RUN.split(), *options)
        with subprocess.Popen(command, env=ENV, stdout=subprocess.PIPE) as process:
            try:
                yield Node(self, process)
            finally:
                process.send_signal(signal.SIGINT)


class Node(Home):
    """A running node, with a browser that is signed in to its app."""

    def __init__(self, home: Home, process: "subprocess.Popen[bytes]") -> None:
        super().__init__(home.program, home.name)
        assert process.stdout
        started = json.loads(process.stdout.readline())
        self.process = process
        self.account: str = started["account"]
        self.listen: str = started["listen"][0]
        self.origin = "http://" + urllib.parse.urlsplit(started["app"]).netloc
        cookies = urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar())
        self.browser = urllib.request.build_opener(cookies)
        self.browser.open(started["app"])

    def send(self, method: str, path: str, body: bytes | None = None, kind: str = "application/json") -> bytes:
        headers = {"Origin": self.origin, "Content-Type": kind}
        request = urllib.request.Request(self.origin + path, body, headers, method=method)
        return bytes(self.browser.open(request).read())

    def api(self, method: str, path: str, sent: object = None) -> Any:
        body = None if sent is None else json.dumps(sent).encode()
        return json.loads(self.send(method, "/api/v1" + path, body) or "null")

    def follow(self, other: "Node") -> None:
        self.cli("follow", other.account, "--peer", other.listen)

    def dial(self, other: "Node") -> None:
        self.cli("peers", "--dial", other.listen)

    def stop(self) -> None:
        self.process.send_signal(signal.SIGINT)
        self.process.wait()


def befriend(one: Node, other: Node) -> None:
    """Makes two connected nodes friends."""
    one.cli("friend", "add", other.account)
    until(lambda: any(friend["account"] == one.account for friend in other.cli("friend", "list")))
    other.cli("friend", "add", one.account)
    until(lambda: all(friend["state"] == "friends" for friend in one.cli("friend", "list")))


def create_group(owner: Node, *members: Node) -> str:
    """Creates the group "Family", waits until everyone knows of every join, and returns its ID."""
    group: str = owner.cli("chat", "create", "Family", *(member.account for member in members))["id"]
    for member in members:
        join_group(member, group)
    for node in (owner, *members):
        await_members(node, group, 1 + len(members))
    return group


def join_group(member: Node, group: str) -> None:
    until(lambda: member.cli("chat", "list"))
    member.cli("chat", "join", group)


def await_members(node: Node, group: str, count: int) -> None:
    until(lambda: [member["joined"] for member in node.cli("chat", "show", group)["members"]] == [True] * count)


def write_tone(name: str) -> None:
    with wave.open(name, "wb") as tone:
        tone.setparams((1, 2, 8000, 0, "NONE", ""))
        tone.writeframes(bytes(range(256)) * 16)


def anonymize(entry: tarfile.TarInfo) -> tarfile.TarInfo | None:
    # `reserve` holds random bytes that only reserve disk space.
    if Path(entry.name).name == "reserve":
        return None
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def archive(output: Path, names: list[str], expected: dict[str, Any]) -> None:
    """Archives files of the working directory with `expected.json`, which gains the Unix time as `made`."""
    Path("expected.json").write_text(json.dumps({**expected, "made": int(time.time()) + 1}, indent=1))
    # Mode "x" fails if the archive exists.
    with tarfile.open(output, "x:gz") as tar:
        for name in (*names, "expected.json"):
            tar.add(name, filter=anonymize)
