"""A Tox client made of libtoxcore alone. It knows only the bootstrap node that it is given."""

import time
from collections.abc import Callable
from ctypes import (
    CDLL,
    CFUNCTYPE,
    c_bool,
    c_int,
    c_size_t,
    c_uint8,
    c_uint16,
    c_uint32,
    c_uint64,
    c_void_p,
    create_string_buffer,
)
from typing import Any

lib = CDLL("libtoxcore.so.2")
for constructor in (lib.tox_options_new, lib.tox_new, lib.toxav_new):
    constructor.restype = c_void_p

# The arguments of each callback, between the friend number and the user data.
CALLBACKS: dict[str, list[Any]] = {
    "tox_callback_friend_message": [c_int, c_void_p, c_size_t],
    "tox_callback_file_recv": [c_uint32, c_uint32, c_uint64, c_void_p, c_size_t],
    "tox_callback_file_recv_chunk": [c_uint32, c_uint64, c_void_p, c_size_t],
    "tox_callback_file_recv_control": [c_uint32, c_int],
    "tox_callback_file_chunk_request": [c_uint32, c_uint64, c_size_t],
    "toxav_callback_call": [c_bool, c_bool],
    "toxav_callback_call_state": [c_uint32],
    "toxav_callback_audio_receive_frame": [c_void_p, c_size_t, c_uint8, c_uint32],
    "toxav_callback_video_receive_frame": [c_uint16] * 2 + [c_void_p] * 3 + [c_int] * 3,
}


class Client:
    """An instance with at most one friend, whose number is 0."""

    def __init__(self, node: str) -> None:
        options = c_void_p(lib.tox_options_new(None))
        lib.tox_options_set_ipv6_enabled(options, False)
        lib.tox_options_set_local_discovery_enabled(options, False)
        self.tox = c_void_p(lib.tox_new(options, None))
        self.av = c_void_p(lib.toxav_new(self.tox, None))
        host, port, key = node.split(":")
        lib.tox_bootstrap(self.tox, host.encode(), int(port), bytes.fromhex(key), None)
        address = create_string_buffer(38)
        lib.tox_self_get_address(self.tox, address)
        self.id = address.raw
        self.callbacks: dict[str, Any] = {}

    def on(self, name: str, handle: Callable[..., object]) -> None:
        def call(*arguments: object) -> None:
            handle(*arguments[2:-1])

        kind = CFUNCTYPE(None, c_void_p, c_uint32, *CALLBACKS[name], c_void_p)
        self.callbacks[name] = kind(call)
        instance = self.av if name.startswith("toxav") else self.tox
        getattr(lib, name)(instance, self.callbacks[name], None)

    def run(self, is_done: Callable[[], object], interval: float = 0.005) -> None:
        deadline = time.monotonic() + 200
        while not is_done():
            if time.monotonic() > deadline:
                raise TimeoutError
            lib.tox_iterate(self.tox, None)
            lib.toxav_iterate(self.av)
            time.sleep(interval)

    def run_for(self, seconds: float, interval: float = 0.005) -> None:
        end = time.monotonic() + seconds
        self.run(lambda: time.monotonic() >= end, interval)

    def connect(self, key: bytes) -> None:
        """Waits for a friend who has added this client too."""
        lib.tox_friend_add_norequest(self.tox, key[:32], None)
        self.run(lambda: lib.tox_friend_get_connection_status(self.tox, 0, None))

    def send_text(self, text: bytes) -> None:
        lib.tox_friend_send_message(self.tox, 0, 0, text, c_size_t(len(text)), None)

    def send_packet(self, packet: bytes) -> None:
        length = c_size_t(len(packet))
        lib.tox_friend_send_lossless_packet(self.tox, 0, packet, length, None)

    def offer(self, name: bytes, size: int, kind: int = 0) -> int:
        """Offers a file whose bytes are all "x", and returns its number."""

        def send(file: int, position: int, length: int) -> None:
            chunk = (c_uint64(position), b"x" * length, c_size_t(length))
            lib.tox_file_send_chunk(self.tox, 0, file, *chunk, None)

        self.on("tox_callback_file_chunk_request", send)
        details = (c_uint64(size), None, name, c_size_t(len(name)))
        return int(lib.tox_file_send(self.tox, 0, kind, *details, None))
