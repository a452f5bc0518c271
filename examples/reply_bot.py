"""Answers "pong" to each recent mention that says "ping". docs/reference/api.md shows how to generate its client.

OURSPACE_TOKEN=$(ourspace token create bot --write) PYTHONPATH=. python3 examples/reply_bot.py
"""

import os

from ourspace_client import AuthenticatedClient
from ourspace_client.api.posts import create_item, get_notifications
from ourspace_client.models import NewItem


def main() -> None:
    url = os.environ.get("OURSPACE_URL", "http://127.0.0.1:7878")
    client = AuthenticatedClient(f"{url}/api/v1", token=os.environ["OURSPACE_TOKEN"])
    notifications = get_notifications.sync(client=client)
    if not isinstance(notifications, list):
        raise SystemExit(notifications.detail)
    for one in notifications:
        if one.reason == "mention" and one.item and "ping" in one.item.content_text.split():
            # With the same key, a second run publishes nothing.
            reply = NewItem(text="pong", reply_to=one.item.uri)
            create_item.sync(client=client, body=reply, idempotency_key=one.item.uri)


if __name__ == "__main__":
    main()
