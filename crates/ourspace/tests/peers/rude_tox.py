"""Sends a node bad input. It fails unless the node refuses the three files that it must refuse."""

import sys
from ctypes import c_size_t

from bare_tox import Client, lib

CANCEL = 2
client, node = Client(sys.argv[1]), bytes.fromhex(sys.argv[2])
controls, answers = {}, []
client.on("tox_callback_file_recv_control", controls.__setitem__)
client.on("tox_callback_friend_message", lambda *message: answers.append(message))
lib.tox_friend_add(client.tox, node, b"<b>hi</b>", c_size_t(9), None)
client.run(lambda: lib.tox_friend_get_connection_status(client.tox, 0, None))

for packet in [b"{", b"\xff", b'{"account":"0x' + b"1" * 40 + b'","want":[1]}']:
    client.send_packet(bytes([171, 1]) + packet)
client.send_text(b"a\xffb")
refused = [
    client.offer(b"endless", 2**64 - 1),
    client.offer(b"huge", 2**40),
    client.offer(b"avatar", 100, kind=1),
]
client.run(lambda: len(controls) == 3)
assert controls == dict.fromkeys(refused, CANCEL), controls
client.offer(b"../../.ssh/authorized_keys", 5000)
client.run(lambda: answers)
client.run_for(0.2)
