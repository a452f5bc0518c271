"""A day's use with each client, through Caddy."""

import json
import sys
from pathlib import Path

import requests
from harness import PHOTO, ada, approve_by_code, bob, caddy, run, sign_in, until
from mastodon import CallbackStreamListener, Mastodon


def mastodon_py():
    with caddy() as url:
        app = Mastodon(*Mastodon.create_app("Day", api_base_url=url), api_base_url=url)
        app.log_in(code=approve_by_code(app.auth_request_url()))
        updates, deleted, alerts = [], [], []
        stream = app.stream_user(CallbackStreamListener(update_handler=updates.append, delete_handler=deleted.append, notification_handler=alerts.append), run_async=True)
        until(stream.is_receiving)
        own, reply = posting(app)
        reading(app, reply)
        people(app, reply.account)
        messages(app)
        redraft = app.status_delete(own)
        assert app.status_post(redraft.text, media_ids=redraft.media_attachments).media_attachments[0].description == "Water"
        until(lambda: own.id in map(str, deleted) and reply.id in [one.id for one in updates] and "favourite" in [one.type for one in alerts])
        app.revoke_access_token()
        assert ada("token") == []
        until(lambda: not stream.is_alive())


def posting(app):
    text = "# 2*3*4 is *not* <b>bold</b> #Lake"
    arguments = {"media_ids": [app.media_post(PHOTO, description="A lake")], "idempotency_key": "once"}
    own = app.status_post(text, **arguments)
    assert app.status_post(text, **arguments).id == own.id and app.status_source(own).text == text
    assert own.content.startswith("<p># 2*3*4 is *not* &lt;b&gt;"), own.content
    for image in (own.media_attachments[0].preview_url, own.account.avatar):
        assert requests.get(image).headers["content-type"].startswith("image/")
    link = bob.sees("bold")["uri"]
    bob("like", link)
    bob("reply", link, "Nice")
    reply = until(lambda: app.notifications(types=["mention"]))[0].status
    answer = app.status_reply(reply, "Thanks")
    assert bob.sees("Thanks")["mentions"] == [bob.account]
    context = app.status_context(reply)
    assert [one.id for one in context.ancestors + context.descendants] == [own.id, answer.id]
    app.status_update(own, "Edited #Lake", media_attributes=[app.generate_media_edit_attributes(own.media_attachments[0].id, description="Water")])
    assert len(app.status_history(own)) == 2 and bob.sees("Edited")
    assert until(lambda: app.status_favourited_by(own))[0].acct == bob.account
    assert app.status_pin(own).pinned and app.account_statuses(own.account, pinned=True)[0].id == own.id
    assert app.status_post("Among us", visibility="private").visibility == "private"
    assert bob.sees("Among us")["audience"] == "friends"
    poll = app.status_post("Tea?", poll=app.make_poll(["Yes", "No"], 3600)).poll
    bob("vote", bob.sees("Tea?")["uri"], "2")
    until(lambda: app.poll(poll.id).options[1].votes_count == 1)
    return own, reply


def reading(app, reply):
    assert app.status_favourite(reply).favourited and app.favourites()[0].id == reply.id
    assert app.status_reblog(reply).reblog.id == reply.id and not app.status_unreblog(reply).reblogged
    assert app.status_bookmark(reply).bookmarked and app.bookmarks()[0].id == reply.id
    assert app.timeline_hashtag("lake")[0].id == reply.in_reply_to_id
    until(lambda: [one.id for one in app.search_v2("nice", resolve=False).statuses] == [reply.id])
    assert app.search_v2(reply.url, resolve=False).statuses[0].id == reply.id
    app.markers_set("home", reply.id)
    assert app.markers_get(["home"])["home"]["last_read_id"] == reply.id
    photos = next(one for one in app.lists() if one.title == "Photos")
    assert [one.id for one in app.timeline_list(photos)] == [reply.in_reply_to_id]
    word = app.filter_create("nice", ["home"])
    assert reply.id not in [one.id for one in app.timeline_home()]
    app.filter_delete(word)
    bob("post", "Cake?", "--poll", "Yes", "--poll", "No")
    ada.sees("Cake?")
    assert app.poll_vote(app.timeline_home()[0].poll.id, [1]).own_votes == [1]


def people(app, friend):
    assert app.account_search("bo")[0].id == app.account_lookup(friend.acct).id == friend.id
    near = app.list_create("Near")
    app.list_accounts_add(near, [friend.id])
    assert app.list_update(near, "Close").id == near.id and ada("list")["lists"][0]["name"] == "Close"
    assert len(app.timeline_list(near)) == 2
    assert app.account_mute(friend).muting and not app.timeline_list(near) and len(app.mutes()) == 1
    assert not app.account_unmute(friend).muting
    stranger = app.account_lookup("0x" + "1" * 40)
    assert app.account_follow(stranger).following and not app.account_unfollow(stranger).following
    assert app.account_update_credentials(note="*Hi*", fields=[("Web", "https://example.org/")]).source.note == "*Hi*"
    assert ada("profile")["links"][0]["label"] == "Web"


def messages(app):
    before = ada("status")["posts"]
    app.status_post(f"@{bob.account} Psst", visibility="direct")
    until(lambda: [one["text"] for one in bob("message", "list", ada.account)] == ["Psst"])
    bob("message", "send", ada.account, "Yes?")
    conversation = until(lambda: [one for one in app.conversations() if one.unread])[0]
    assert "Psst" in app.status_context(conversation.last_status).ancestors[0].content
    assert not app.conversations_read(conversation).unread and ada("status")["posts"] == before


def toot():
    with caddy() as url:
        sign_in(["toot", "login", "-i", url], "n\n")
        own = json.loads(run("toot", "post", "From toot", "--media", PHOTO, "--json"))
        bob("reply", bob.sees("From toot")["uri"], "Welcome")
        ada.sees("Welcome")
        until(lambda: "Welcome" in run("toot", "notifications"))
        reply = json.loads(run("toot", "thread", own["id"], "--json"))["descendants"][0]["id"]
        for action in ("favourite", "reblog", "bookmark"):
            run("toot", action, reply)
        assert "Welcome" in run("toot", "timelines", "home", "--no-pager") and "Bob" in run("toot", "whois", bob.account)
        until(lambda: bob.sees("Welcome")["counts"] == {"likes": 1, "reposts": 1, "replies": 0})
        run("toot", "delete", own["id"])
        assert ada("search", "toot") == []


def javascript():
    with caddy() as url:
        for library in ("masto", "megalodon"):
            sign_in(["node", Path(__file__).with_name("days.mjs"), library, url, PHOTO, sys.argv[1]], "")
