"""Measures two bare toxcore instances, each in its own process. Prints one JSON object."""

import json
import os
import statistics
import sys
import time
from ctypes import c_size_t, create_string_buffer, string_at
from multiprocessing import Pipe, Process
from multiprocessing.connection import Connection

from bare_tox import Client, lib

NODE, FILE_BYTES, CALL_SECONDS = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
MESSAGES = 50
WIDTH, HEIGHT = 640, 480


def connect(pipe: Connection) -> Client:
    client = Client(NODE)
    pipe.send(client.id)
    client.connect(pipe.recv())
    return client


def receive(pipe: Connection) -> None:
    client = connect(pipe)
    delays: list[float] = []
    audio: list[object] = []
    video: list[object] = []
    events: list[float] = []

    def on_message(_: int, text: int, length: int) -> None:
        delays.append(time.time() - float(string_at(text, length)))

    def on_offer(file: int, *_: object) -> None:
        events.append(time.time())
        lib.tox_file_control(client.tox, 0, file, 0, None)

    def on_chunk(_file: int, _position: int, _data: int, length: int) -> None:
        if length == 0:
            events.append(time.time())

    client.on("tox_callback_friend_message", on_message)
    client.on("tox_callback_file_recv", on_offer)
    client.on("tox_callback_file_recv_chunk", on_chunk)
    client.on("toxav_callback_call", lambda *_: events.append(0))
    client.on("toxav_callback_call_state", lambda _: events.append(0))
    client.on("toxav_callback_audio_receive_frame", lambda *_: audio.append(0))
    client.on("toxav_callback_video_receive_frame", lambda *_: video.append(0))
    client.run_for(5)
    cpu = time.process_time()
    client.run_for(30, 0.05)
    idle = (time.process_time() - cpu) / 30
    pipe.send("messages")
    client.run(lambda: len(delays) == MESSAGES)
    client.run(lambda: len(events) >= 2, 0.001)
    client.run(lambda: len(events) >= 3)
    lib.toxav_answer(client.av, 0, 48, 0, None)
    client.run(lambda: len(events) >= 4)
    figures = {
        "idle": 100 * idle,
        "message": 1000 * statistics.median(delays),
        "file": FILE_BYTES / 1e6 / (events[1] - events[0]),
        "audio": 100 * len(audio) / (50 * CALL_SECONDS),
        "video": 100 * len(video) / (20 * CALL_SECONDS),
    }
    print(json.dumps(figures))


def call(client: Client) -> None:
    """Sends noise, and a picture with a moving stripe."""
    states: list[int] = []
    client.on("toxav_callback_call_state", states.append)
    # A call fails to start without a callback for frames.
    client.on("toxav_callback_audio_receive_frame", lambda *_: None)
    # 1 Mbit/s: versions before 0.2.20 multiply the video bit rate by 1,000.
    lib.toxav_call(client.av, 0, 48, 1 if lib.tox_version_patch() < 20 else 1000, None)
    client.run(lambda: states)
    start, chroma = time.monotonic(), b"\x80" * (WIDTH * HEIGHT // 4)
    for tick in range(100 * CALL_SECONDS):
        client.run_for(start + tick / 100 - time.monotonic(), 0.002)
        if tick % 2 == 0:
            pcm = os.urandom(1920)
            lib.toxav_audio_send_frame(client.av, 0, pcm, c_size_t(960), 1, 48000, None)
        if tick % 5 == 0:
            row = (b"\x60" * (tick % 600) + b"\xe0" * 40).ljust(WIDTH, b"\x60")
            planes = (row * HEIGHT, chroma, chroma)
            lib.toxav_video_send_frame(client.av, 0, WIDTH, HEIGHT, *planes, None)
    client.run_for(1)
    lib.toxav_call_control(client.av, 0, 2, None)
    client.run_for(1)


def send(pipe: Connection) -> None:
    client = connect(pipe)
    client.run(pipe.poll, 0.05)
    for _ in range(MESSAGES):
        client.send_text(str(time.time()).encode())
        client.run_for(0.1)
    file = client.offer(b"file", FILE_BYTES)
    # The library knows the file until it has been received.
    file_id = create_string_buffer(32)
    client.run(
        lambda: not lib.tox_file_get_file_id(client.tox, 0, file, file_id, None), 0.001
    )
    call(client)


if __name__ == "__main__":
    ours, theirs = Pipe()
    receiver = Process(target=receive, args=(theirs,), daemon=True)
    receiver.start()
    send(ours)
    receiver.join(10)
