"""Deletions, filters and lists, with the requests that Tusky and Ice Cubes send."""

from pathlib import Path

import requests
from harness import PHOTO, URL, ada, api, bob, token, until

SECRET = token("--friends", "--messages")
call = api(SECRET)


def deletions():
    photo = requests.post(f"{URL}/api/v2/media?access_token={SECRET}", files={"file": Path(PHOTO).read_bytes()}).json()
    start = Path(PHOTO).read_bytes()[:5000]
    cut_off = requests.post(f"{URL}/api/v2/media?access_token={SECRET}", files={"file": start}).json()
    both = [photo["id"], cut_off["id"]]
    call("POST v1/statuses", 422, status=f"@{bob.account} Look", visibility="direct", media_ids=both)
    sent = call("POST v1/statuses", status=f"@{bob.account} Look", visibility="direct", media_ids=[photo["id"]]).json()
    assert requests.get(sent["media_attachments"][0]["url"]).ok
    assert call(f"GET v1/statuses/{sent['id']}/context").json()["ancestors"] == []
    assert len(ada("message", "list", bob.account)) == 2
    until(lambda: len(bob("message", "list", ada.account)) == 2)
    call(f"DELETE v1/statuses/{sent['id']}")
    until(lambda: bob("message", "list", ada.account) == [])

    for option in ("--title=Mine", "--replies=nobody"):
        ada("post", option, "Text")
        line = f"DELETE v1/statuses/{call('GET v1/timelines/home').json()[0]['id']}"
        call(line, 422)
        call(line, delete_media=True)
    assert ada("timeline") == []


def filters():
    def muted():
        return {one["what"]: "until" in one for one in ada("mute")["muted"]}

    call("POST v1/filters", phrase="golf")
    path = "v2/filters/" + call("POST v2/filters", title="Sport", context=["home"], expires_in=3600).json()["id"]
    ids = [call(f"POST {path}/keywords", keyword=word).json()["id"] for word in ("Polo", "judo", "darts")]
    assert muted() == {"golf": False, "polo": True, "judo": True, "darts": True}
    call(f"PUT v2/filters/keywords/{ids[0]}", keyword="chess")
    call(f"DELETE v2/filters/keywords/{ids[1]}")
    call(f"PUT {path}", title="Games", expires_in="", keywords_attributes=[{"id": ids[2], "_destroy": True}, {"keyword": "go"}])
    assert {one["title"]: len(one["keywords"]) for one in call("GET v2/filters").json()} == {"Games": 2, "golf": 1}
    assert muted() == {"golf": False, "chess": False, "go": False}
    call("POST v2/filters", 422, title="Games")
    call(f"DELETE {path}")
    assert muted() == {"golf": False}


def feeds():
    for number in range(6):
        bob("post", f"Post {number}")
    until(lambda: len(ada("timeline")) == 6)
    ada("list", "Near", "--add", bob.account)
    ada("feed", "set", "Mine", "--source", "list:Near")
    lists = {one["title"]: one["id"] for one in call("GET v1/lists").json()}
    call(f"PUT v1/lists/{lists['Near']}", title="Close")

    def page(query):
        return [one["id"] for one in call(f"GET v1/timelines/list/{lists['Mine']}?{query}").json()]

    ids = page("")
    assert len(ids) == 6
    assert page(f"limit=2&min_id={ids[5]}") == page(f"limit=2&max_id={ids[2]}") == ids[3:5]
    assert page(f"limit=2&since_id={ids[5]}") == ids[:2]
