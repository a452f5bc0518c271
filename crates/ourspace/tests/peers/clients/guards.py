"""Scopes, bad input and paging."""

import json
import re
from pathlib import Path
from urllib.parse import parse_qs, urlparse

import requests
from harness import APP, PHOTO, ROOT, URL, ada, api, bob, token, until

# RFC 7636, appendix B.
VERIFIER, CHALLENGE = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"


def privacy():
    full, secret = api(token("--friends", "--messages")), token()
    limited = api(secret)
    streams = [requests.get(f"{URL}/api/v1/streaming/{name}access_token={secret}", stream=True) for name in ("user?", "direct?", "public?", "hashtag?tag=lake&")]
    bob("post", f"zqcanary @{ada.account} #lake", "--audience", "friends", "--media", PHOTO, "--alt", "zqcanary", "--poll", "zqcanary", "--poll", "b")
    Path("zqcanary.txt").write_text("zqcanary")
    bob("message", "send-file", ada.account, "zqcanary.txt")
    post = until(lambda: full("GET v1/timelines/home").json())[0]
    message = until(lambda: full("GET v1/conversations").json())[0]["last_status"]
    full(f"POST v1/statuses/{post['id']}/bookmark")
    ada("list", "Near", "--add", bob.account)
    ada("feed", "rank", "Ranked", ada.sees("zqcanary")["uri"])
    ids = [one["id"] for one in [post, message, post["account"], *full("GET v1/lists").json(), *full("GET v1/notifications").json()]]

    source = "".join(path.read_text() for path in (ROOT / "crates/mastodon/src/routes").iterdir())
    leaks = set()
    for method, pattern in re.findall(r'"(GET|POST|PUT|DELETE) (v[12][^"]*)"', source):
        for id in (ids if method == "GET" else ids[:2]) if "#" in pattern else ids[:1]:
            path = re.sub(r"\|\w+", "", pattern).replace("#", id).replace("*", "lake")
            line = f"{method} {path}?q=lake&id[]={ids[0]}&id[]={ids[1]}"
            assert "zqcanary" not in limited(line, None).text, line
            if method == "GET" and "zqcanary" in full(line, None).text:
                leaks.add(pattern)
    assert len(leaks) >= 10, leaks
    limited(f"POST v1/conversations/{ids[2]}/read", 403)
    for visibility in ("private", "direct"):
        limited("POST v1/statuses", 403, status=f"@{bob.account} x", visibility=visibility)
    limited("POST v1/statuses", 404, status="x", in_reply_to_id=post["id"])
    assert full("POST v1/statuses", status="zqcanary", in_reply_to_id=post["id"], visibility="public").json()["visibility"] == "private"
    full("POST v1/statuses", 422, status="x", in_reply_to_id=message["id"])
    full(f"POST v1/statuses/{post['id']}/reblog", 422)
    ada("audience", "add", "Family", bob.account)
    ada("post", "For a few", "--audience", "Family")
    full(f"DELETE v1/statuses/{full('GET v1/timelines/home').json()[0]['id']}", 422)
    ada("community", "create", "Choir", "--public")
    ada("post", "For the choir", "--community", "Choir")
    sung = full("GET v1/timelines/home").json()[0]
    assert "choir" in sung["content"] and sung["visibility"] == "public"
    full("POST v1/statuses", 422, status="x", in_reply_to_id=sung["id"], visibility="private")
    full(f"POST v1/statuses/{sung['id']}/reblog", 422)

    files = [one["media_attachments"][0]["url"] for one in (post, message)]
    until(lambda: all(requests.get(url).ok for url in files))
    assert not requests.get(re.sub(r"/files/[^/]+", "/files/x", files[0])).ok
    full(f"POST v1/statuses/{post['id']}/mute")
    assert full(f"GET {APP}api/v1/muted").json()["muted"] and not limited(f"GET {APP}api/v1/muted").json()["muted"]
    limited("POST v1/statuses", status="The end")
    for line in streams[0].iter_lines(decode_unicode=True):
        assert "zqcanary" not in line
        if "The end" in line:
            break
    ada("token", "revoke", "test")
    assert not any(requests.get(url).ok for url in files)
    assert not any("zqcanary" in stream.text for stream in streams[1:])
    limited("GET v1/timelines/home", 401)


def bad_input():
    anonymous, browser = api(""), requests.Session()
    browser.get(ada.app)
    app = anonymous("POST v1/apps", client_name="<i>App", redirect_uris="icecubesapp://", scopes="read write").json()
    client = {"client_id": app["client_id"], "client_secret": app["client_secret"], "redirect_uri": "icecubesapp://"}
    query = {**client, "response_type": "code", "state": "a b", "code_challenge": CHALLENGE, "code_challenge_method": "S256"}

    def consent(scope, **choices):
        page = browser.get(f"{URL}/oauth/authorize/", params={**query, "scope": scope})
        assert "<i>" not in page.text and requests.get(page.url).status_code == 401
        form = {**parse_qs(urlparse(page.url).query), **choices}
        assert browser.post(page.url, form, headers={"Origin": URL}).status_code == 403
        answer = parse_qs(urlparse(browser.post(page.url, form, headers={"Origin": APP[:-1]}, allow_redirects=False).headers["location"]).query)
        assert answer["state"] == ["a b"]
        return {**client, "grant_type": "authorization_code", "code_verifier": VERIFIER, **answer}

    for wrong in ({"redirect_uri": "icecubesapp://x"}, {"scope": "push"}, {"code_challenge_method": "plain"}):
        assert requests.get(f"{URL}/oauth/authorize", {**query, **wrong}, allow_redirects=False).status_code == 400
    assert consent("read")["error"] == ["access_denied"]
    grant = consent("read write", approve=1)
    for wrong in ({"redirect_uri": "x://"}, {"code_verifier": "x" * 43}, {"code_verifier": ""}, {"code": "x"}):
        assert anonymous("POST /oauth/token", 400, **{**grant, **wrong}).json()["error"] == "invalid_grant"
    anonymous("POST /oauth/token", 401, **{**grant, "client_secret": "x"})
    ours = api(anonymous("POST /oauth/token", **grant).json()["access_token"], f"{APP}api/v1/")
    anonymous("POST /oauth/token", 400, **grant)
    ours("GET timeline")
    for line in ("POST payments", "GET balance", "GET devices", "POST tokens", "PUT export", "GET contacts"):
        ours(line, 403)
    assert browser.get(f"{URL}/api/v1/timelines/home").status_code == 401
    anonymous("GET v1/instance", 421, {"Host": "evil.example"})
    anonymous("POST v1/apps", 422, client_name="x", redirect_uris="javascript:alert(1)")
    assert 429 in [anonymous("POST v1/apps", None, client_name="x", redirect_uris="x://").status_code for _ in range(45)]
    narrow = api(anonymous("POST /oauth/token", **consent("read write:favourites", approve=1)).json()["access_token"])
    narrow("POST v1/statuses", 403, status="x")

    full = api(token("--friends", "--messages"))
    public = full("POST v1/statuses", status="The only one").json()["id"]
    for wrong in (
        *({"visibility": one} for one in ("unlisted", "Private", "direct", ["private", "public"], {"a": "private"})),
        {"visibility": "direct", "status": f"@{bob.account} @0x{'1' * 40} x"},
        {"visibility": "direct", "status": f"Hey @cy, a party for @{bob.account}"},
        {"visibility": "private", "in_reply_to_id": public},
        {"scheduled_at": "2099-01-01T00:00:00Z"},
        {"media_ids": ["1"]},
        {"poll": {"options": ["a", "b"], "multiple": True}},
    ):
        assert full("POST v1/statuses", 422, **{"status": "x", **wrong}).json()["error"]
    full(f"POST v1/statuses/{public}/reblog", 422, visibility="private")
    full("PATCH v1/accounts/update_credentials", 422, hide_collections=True)
    assert len(ada("timeline")) == 1 and ada("message", "list", bob.account) == []


def paging():
    call, late = api(token()), []
    items = [{"id": str(n), "url": f"https://example.org/{n}", "content_text": f"Old {n}", "date_published": f"2020-01-{n % 28 + 1:02}T00:00:00Z"} for n in range(10_000)]
    Path("feed.json").write_text(json.dumps({"version": "https://jsonfeed.org/version/1.1", "title": "Old", "items": items}))
    ada("import", "feed.json")

    def walk(url, direction):
        ids = []
        while page := (response := call(f"GET {url}")).json():
            ids += [int(one["id"]) for one in page][:: 1 if direction == "next" else -1]
            url = response.links[direction]["url"]
            if len(ids) % 4_000 == 0:
                late.append(bob("post", "Late", "--date", "2020-01-02"))
                until(lambda: len(ada("timeline", "--account", bob.account)) == len(late))
        return ids

    down = walk("v1/timelines/home?limit=40", "next")
    up = walk("v1/timelines/home?limit=40&min_id=0", "prev")
    assert up == sorted(set(up)) and len(up) == 10_004 and up[:10_000] == down[::-1]
