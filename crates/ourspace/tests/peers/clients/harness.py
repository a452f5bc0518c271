"""The two nodes of a scenario, Caddy in front of Ada's Mastodon API, and her consent."""

import contextlib
import json
import os
import re
import socket
import subprocess
import sys
import time
from pathlib import Path
from urllib.parse import urljoin

import requests

JOB = json.loads(sys.argv[1])
ROOT = Path(__file__).parents[5]
PHOTO = str(ROOT / "crates/ourspace/demo/lake.jpg")
CLIENTS = Path(os.environ["OURSPACE_CLIENTS"])
os.environ.update(HOME=os.getcwd(), OURSPACE_LOCAL="1", no_proxy="*")
os.environ.update({f"XDG_{name}_HOME": os.getcwd() for name in ("DATA", "CONFIG", "CACHE")})
os.environ["PATH"] = f"{CLIENTS}/venv/bin:{CLIENTS}/node/node_modules/.bin:" + os.environ["PATH"]
socket.setdefaulttimeout(90)


def run(*command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=400, check=False, input="")
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def until(check):
    deadline = time.monotonic() + 60
    while not (found := check()):
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.3)
    return found


class Node:
    def __init__(self, name):
        self.home, self.account, self.app = (JOB[name][key] for key in ("home", "account", "app"))
        self("profile", "--name", name.title())

    def __call__(self, *arguments):
        return json.loads(run(JOB["program"], "--home", self.home, "--json", *arguments))

    def sees(self, text):
        return until(lambda: [one for one in self("timeline") if text in one["content_text"]])[0]


ada, bob = Node("ada"), Node("bob")
URL = until(lambda: ada("apps").get("url"))
APP = urljoin(ada.app, "/")


@contextlib.contextmanager
def caddy():
    with socket.create_server(("127.0.0.1", 0)) as free:
        url = f"https://localhost:{free.getsockname()[1]}"
    options = "{\nadmin off\nskip_install_trust\nauto_https disable_redirects\nservers {\nprotocols h1 h2\n}\n}\n"
    Path("Caddyfile").write_text(f"{options}{url} {{\nbind 127.0.0.1\ntls internal\nreverse_proxy {URL}\n}}\n")
    os.environ["REQUESTS_CA_BUNDLE"] = os.environ["NODE_EXTRA_CA_CERTS"] = os.path.abspath("caddy/pki/authorities/local/root.crt")
    ada("apps", "on", "--external-url", url)

    def is_ready():
        with contextlib.suppress(OSError):
            return requests.get(f"{url}/api/v1/instance").ok

    with subprocess.Popen(["caddy", "run"], stderr=subprocess.DEVNULL) as process:
        try:
            until(is_ready)
            yield url
        finally:
            process.kill()


def approve_by_code(url):
    """Signs in as from a phone, and returns the authorization code."""
    waiting = requests.get(url)
    ada("apps", "approve", re.search(r"[A-Z]{4}-[A-Z]{4}", waiting.text)[0].lower(), "--friends", "--messages")
    return re.search(r'data-copy="(\w+)"', requests.get(waiting.url).text)[1]


def sign_in(command, answer):
    """Runs a client that prints its authorization URL and reads the code."""
    with subprocess.Popen(["timeout", "200", *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
        url = next(line for line in client.stdout if "/oauth/authorize" in line)
        client.communicate(f"{answer}{approve_by_code(url.strip())}\n")
        assert client.returncode == 0


def api(token, base=f"{URL}/api/"):
    def call(line, expected=200, headers=None, **body):
        method, path = line.split(" ", 1)
        response = requests.request(method, urljoin(base, path), json=body or None, headers={"Authorization": f"Bearer {token}", **(headers or {})})
        assert expected in (None, response.status_code), (line, body, response.status_code, response.text)
        return response

    return call


def token(*flags):
    return ada("token", "create", "test", "--write", *flags)["token"]
