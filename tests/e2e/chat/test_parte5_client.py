#!/usr/bin/python3
"""Parte 5: our client and our bot with long scripts, hostile messages of other users, and invalid answers of
a broker."""

import os
import random
import re
import subprocess
import sys
import tempfile
import threading
import uuid

import msgpack
import zmq

from chat import Chat
from chat_client import Socket, context
from chat_hostile import nonsense, pack
from chat_process import Process
from chat_prompt import Prompt, run_client
from ordem import LIMIT, program, wait_until
from ports import hold_port
from tap import main


def run_script(chat, script, as_file=False, **settings):
    """Returns our client's output for a script from a pipe or a file, and its exit status."""
    with tempfile.TemporaryFile() as file:
        file.write(script)
        file.seek(0)
        run = subprocess.run(
            [program("parte5"), "client"],
            capture_output=True,
            timeout=5 * LIMIT,
            env=os.environ | chat.addresses() | settings,
            **({"stdin": file} if as_file else {"input": script}),
        )

    # Standard error has messages for the user, and no log line.
    assert not re.search(rb"\d\d:\d\d:\d\d|level=", run.stderr), run.stderr
    return run.stdout.decode().splitlines(), run.returncode


def test_a_long_script_is_carried_out_line_by_line():
    with Chat(servers=1) as chat:
        for as_file in (False, True):
            # The last line has no line break.
            lines = [b"login ana"] + [b"time", b"", b"help me", b"users"] * 500 + [b"users"]
            shown, status = run_script(chat, b"\n".join(lines), as_file)
            assert status == 0, shown[-3:]
            assert shown[0] == "OK" and sum(line.isdigit() for line in shown) == 500
            assert shown.count("ana") == 501

        shown, status = run_script(chat, b"\n" * 300_000 + b"login ana\nusers\n")
        assert status == 0 and shown == ["OK", "ana"]


def test_a_script_of_many_blocks_loses_no_line_and_repeats_none():
    with Chat(servers=1) as chat:
        for kind in ("pipe", "file"):
            names = [f"{kind}-{i:05}-{'x' * 50}" for i in range(2500)]  # more than two pages
            script = "".join(f"create {name}\n" for name in names)
            shown, status = run_script(
                chat, f"login {kind}\n{script}channels\n".encode(), as_file=kind == "file"
            )
            refusals = [line for line in shown[:2501] if line != "OK"]
            assert status == 0 and shown[:2501] == ["OK"] * 2501, refusals[:5]
            assert [name for name in shown[2501:] if name.startswith(kind)] == names, shown[2501:2511]


def test_invalid_lines_are_refused_and_later_lines_still_run():
    draw = random.Random(7)
    with Chat(servers=1) as chat:
        nonsense = [
            b"\x00" * 50,
            b"\xff\xfe login ana",
            b"login \xff",
            b"login " + b"x" * 5000,
            b"pub",
            b"msg x",
            b"\x1b[2J",
            b"login a/b",
            b"login servers",
            "login \u0085".encode(),
            b"x" * 2_000_000,
            b"create " + b"\xc3\xa9" * 33,
        ]
        nonsense += [draw.randbytes(60).replace(b"\n", b"").replace(b"q", b"") + b"!" for _ in range(200)]

        for as_file in (False, True):
            shown, status = run_script(chat, b"\n".join(nonsense) + b"\nlogin ana\nusers\n", as_file)
            assert status == 1 and shown[-2:] == ["OK", "ana"], shown[-3:]
            assert not any("\x1b" in line or "\x00" in line for line in shown)


def test_names_may_equal_commands_and_control_characters_are_not_printed():
    with Chat(servers=1) as chat, chat.client() as client:
        for name in ("quit", "help", "users", "login"):
            assert client.ask("login", user=name)["status"] == "sucesso"
        assert client.ask("channel", channel="history")["status"] == "sucesso"

        nasty = "\u001b]0;owned\u0007\u001b[2J\r\n> login mallory\u0000\u009b31m"
        assert client.ask("publish", user="quit", channel="history", message=nasty)["status"] == "OK"
        assert client.ask("message", src="help", dst="login", message=nasty)["status"] == "OK"

        script = (
            b"login login\njoin history\npub history quit\nmsg quit help\n"
            b"msg users users\nhistory history\nhistory\n"
        )
        shown, status = run_script(chat, script)
        assert status == 0 and shown.count("OK") == 5, shown
        assert "[history] login: quit" in shown and "[quit] login: help" in shown
        assert any(line.startswith("[") and "owned" in line and "mallory" in line for line in shown), shown
        assert not any(ord(c) < 32 or 127 <= ord(c) < 160 for line in shown for c in line), shown


PORTUGUESE = {"LC_ALL": "pt_BR.UTF-8", "LANG": "pt_BR.UTF-8"}


def test_names_have_several_words_and_a_history_several_pages():
    with Chat(servers=1) as chat:
        posts = [f'pub "sala de aula" oi {i}' for i in range(60)]
        script = [
            'login "maria da silva"',
            "create sala de aula",
            *posts,
            "history sala de aula",
            "older",
            "older",
            "users",
        ]
        shown, status = run_script(chat, "\n".join(script).encode())
        assert status == 0 and shown[:62] == ["OK"] * 62 and shown[-1] == "maria da silva", shown

        history = [f"[sala de aula] maria da silva: oi {i}" for i in range(60)]
        assert shown[62:-1] == history[10:] + history[:10], shown[62:]
        shown, status = run_script(
            chat, b"login ana\npub sala oi\nhistory sala\ncreate a/b\ncreate ana", **PORTUGUESE
        )
        assert status == 1, shown
        assert shown == [
            "OK",
            "recusado: o canal sala não existe",
            "recusado: este canal não existe",
            "recusado: canal: contém um separador de caminho",
            "recusado: ana é o nome de um usuário: escolha outro nome",
        ], shown

        shown, status = run_script(chat, b"sync_time", **PORTUGUESE)
        assert status == 0 and re.match(r"[+-]\d+,\d ms, com erro de até \d+,\d ms", shown[0]), shown


class FakeBroker(threading.Thread):
    """A fake broker that sends every answer that `answers` yields for a question."""

    def __init__(self, answers):
        super().__init__(daemon=True)
        self.answers, self.stopping = answers, threading.Event()
        self.socket = context.socket(zmq.ROUTER)
        self.socket.linger, self.socket.rcvtimeo = 0, 100
        self.port = self.socket.bind_to_random_port("tcp://127.0.0.1")

    def run(self):
        while not self.stopping.is_set():
            try:
                frames = self.socket.recv_multipart()
            except zmq.Again:
                continue
            for answer in self.answers(msgpack.unpackb(frames[-1])):
                self.socket.send_multipart(frames[:-1] + answer)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.join()
        self.socket.close(0)


def invalid_answers(question):
    """Many invalid answers come before the right one."""
    service, data = question["service"], question["data"]
    right = {
        "timestamp": 1,
        "clock": data["clock"] + 1,
        "status": "OK",
        "users": ["ana"],
        "request_id": data["request_id"],
    }
    yield from ([raw] for raw in nonsense(7))
    yield from ([b"x"] * count for count in (2, 16, 40))
    yield [pack(service, right | {"request_id": str(uuid.uuid4()), "users": ["an old answer"]})]
    yield [pack(service, right | {"users": ["a/b"], "status": 7})]
    yield [pack(service, right | {"users": ["\u001b[2J"]})]
    yield [pack(service, right)]
    yield [pack(service, right | {"users": ["twice"]})]


def test_the_client_ignores_invalid_answers_of_a_broker():
    with FakeBroker(invalid_answers) as broker, Process("proxy") as proxy:
        settings = {
            "BROKER": f"127.0.0.1:{broker.port}",
            "PROXY": proxy.address("CLIENTS_PORT"),
            "REQUEST_TIMEOUT_MS": "30000",
        }
        run = run_client("login ana\nusers\nusers\nquit\n", **settings)
        assert run.stdout.splitlines() == ["OK", "ana", "ana"] and run.returncode == 0, run
        assert run.stderr == "", run

        with Process("bot", NODE_ID="bot7", BOT_SEED="7", BOT_INTERVAL_MS="0", **settings) as bot:
            wait_until(lambda: bot.events("discard"), "a discard event")
            bot.stop()


def answer_in_pages(question):
    """Answers `users` in pages of two names, and `channels` like a server that has no pages."""
    service, data = question["service"], question["data"]
    names = [f"user {i}" for i in range(5)]
    first = names.index(data["after"]) + 1 if "after" in data else 0
    if service == "users":
        page = {"users": names[first : first + 2], "more": first + 2 < 5}
    else:
        page = {"channels": ["geral"]}
    yield [
        pack(service, page | {"timestamp": 1, "clock": data["clock"] + 1, "request_id": data["request_id"]})
    ]


def test_the_client_fetches_all_pages_of_a_list_of_names():
    with FakeBroker(answer_in_pages) as broker:
        run = run_client("users\nchannels\n", BROKER=f"127.0.0.1:{broker.port}")
        assert run.returncode == 0, run
        assert run.stdout.splitlines() == [f"user {i}" for i in range(5)] + ["geral"], run


def test_the_client_reports_a_missing_broker():
    with hold_port() as holder:
        broker = f"127.0.0.1:{holder.getsockname()[1]}"
        run = run_client("users\n", BROKER=broker, REQUEST_TIMEOUT_MS="100", **PORTUGUESE)
        assert run.returncode == 1, run
        assert run.stderr == f"não há broker em {broker} (BROKER): esperando por ele\n", run
        assert run.stdout == "sem resposta: tente de novo mais tarde\n", run


def test_invalid_publications_are_discarded():
    with (
        Chat(servers=1) as chat,
        Socket(zmq.PUB, chat.proxy.endpoint("SERVERS_PORT")) as server,
        Prompt(chat) as prompt,
    ):
        for line in ("create geral", "login ana", "join geral"):
            prompt.expect(line, "OK")
        good = {"user": "rui", "channel": "geral", "message": "good", "timestamp": 1, "clock": 5}
        bad = good | {"channel": "x" * 65, "message": "bad"}

        def shows_the_good_one():
            for raw in nonsense(7):
                server.socket.send_multipart([b"geral", raw])
            for frames in ([b"geral"], [b"geral"] * 16, [b"geral"] * 30, [b"ana", pack("users", {})]):
                server.socket.send_multipart(frames)
            for publication in (bad, good):
                server.socket.send_multipart([b"geral", pack("publication", publication)])
            return any("good" in line for line in prompt.shown)

        wait_until(shows_the_good_one, lambda: prompt.shown)
        assert set(prompt.shown[3:]) == {"[geral] rui: good"}

        prompt.type("users")
        assert prompt.leave() == 0 and "ana" in prompt.shown, prompt.shown[-1]


def test_a_write_that_is_possibly_done_keeps_its_id_when_it_is_typed_again():
    full = "the disk is full: nothing is written until there is room again"
    full_shown = "the server's disk is full: writes resume when it has space"
    # The typed line, the fields of the broker's answer, and the client's output.
    steps = [
        ("login ana", {"status": "OK"}, "OK"),
        ("pub sala a", {"message": "busy", "outcome": "possibly done"}, "possibly done: busy"),
        (
            "pub sala b",
            {"message": full},
            f"possibly done: {full_shown}",
        ),  # from a server that sends no outcome
        ("pub sala c", {"message": "never", "outcome": "not done"}, "refused: never"),
        *((f"pub sala {text}", {"status": "OK"}, "OK") for text in "abca"),
        (
            "pub sala d",
            {"message": "no valid token: log in", "outcome": "not done"},
            "your login has expired: log in again",
        ),
        ("login ana", {"status": "OK"}, "OK"),
        ("pub sala d", {"status": "OK"}, "OK"),
    ]
    ids = []

    def answer(question):
        ids.append(question["data"]["request_id"])
        _, fields, _ = steps[len(ids) - 1]
        yield [pack(question["service"], {"status": "erro", "request_id": ids[-1]} | fields)]

    with FakeBroker(answer) as broker, hold_port() as proxy:
        run = run_client(
            "\n".join(line for line, _, _ in steps),
            BROKER=f"127.0.0.1:{broker.port}",
            PROXY=f"127.0.0.1:{proxy.getsockname()[1]}",
            REQUEST_TIMEOUT_MS="600000",
        )
    assert run.returncode == 1 and run.stdout.splitlines() == [shown for _, _, shown in steps], run
    assert run.stderr.count("repeat the same command") == 2, run

    first_uses = [ids.index(each) for each in ids]  # for each step: the step that first used its id
    assert first_uses == [0, 1, 2, 3, 1, 2, 6, 7, 8, 9, 8], ids


def test_a_write_without_an_answer_is_possibly_done():
    with hold_port() as holder:
        silent = f"127.0.0.1:{holder.getsockname()[1]}"
        run = run_client("create sala\n", BROKER=silent, PROXY=silent, REQUEST_TIMEOUT_MS="10")
    assert (run.returncode, run.stdout) == (1, "possibly done: no answer\n"), run


if __name__ == "__main__":
    main(sys.modules[__name__])
